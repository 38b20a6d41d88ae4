"""quern-sim as people and CI systems use it. QUERN_SIM names the program."""
import json
import os
import pathlib
import re
import shlex
import shutil
import signal
import subprocess
import tempfile
import time
import unittest
from xml.etree import ElementTree

SIM = os.environ["QUERN_SIM"]
SHORT = "chaos_ms 1s\nsqs_json on\nfault kill at=200ms for=300ms a=s2\n"
# The heal leaves no majority, so the cluster cannot recover.
DOOMED = "chaos_ms 300ms\nsettle_ms 1s\nclients 1\ncore_size 1\nfault kill at=100ms for=9s a=s1,s2,s3\n"


class Simulator(unittest.TestCase):
    def setUp(self):
        self.folder = pathlib.Path(tempfile.mkdtemp())
        self.addCleanup(shutil.rmtree, self.folder)
        self.environment = {"PATH": "/usr/bin:/bin", "TMPDIR": str(self.folder)}

    def shell(self, command, status=0, stdin=""):
        done = subprocess.run(command, shell=True, cwd=self.folder, env=self.environment, input=stdin,
                              capture_output=True, text=True, timeout=300)
        self.assertEqual(done.returncode, status, f"{command}\n{done.stdout[-3000:]}{done.stderr[-3000:]}")
        return done

    def sim(self, arguments, status=0, stdin=""):
        return self.shell(f"{shlex.quote(SIM)} {arguments}", status, stdin)

    def write(self, name, text):
        (self.folder / name).write_text(text)

    def cases(self, name):
        return {case.get("name"): case for case in ElementTree.parse(self.folder / name).iter("testcase")}


class Summary(Simulator):
    def test_it_has_about_ten_lines_and_ends_with_the_verdict(self):
        printed = self.sim("run --seeds 1..1 --no-canary --junit out.xml --out part").stdout
        self.assertLessEqual(len(printed.splitlines()), 12)
        for words in ("native, ", " of 23 SQS actions", "faults: ", "checked strictly", "occurred; missing: ",
                      "\ntrace hash "):
            self.assertIn(words, printed)
        self.assertTrue(printed.endswith("\nPASSED: no violation\n"), printed)
        self.assertEqual([(name, len(case)) for name, case in self.cases("out.xml").items()], [("seed 1", 0)])
        verbose = self.sim("merge part --verbose", 1).stdout
        for words in "swr = snapshot_writing", "pairs that did not occur: ", "fault points:":
            self.assertIn(words, verbose)
        merged = json.loads(self.sim("merge part --json", 1).stdout)
        self.assertEqual(merged["pairs_met"] + len(merged["pairs_missing"]), merged["pairs_legal"])
        self.assertEqual(sum(merged["operations_by_protocol"].values()), merged["operations"])

    def test_help_is_text_and_a_wrong_shape_lists_the_right_ones(self):
        for command in "", "run", "replay", "plan", "merge", "shrink":
            self.assertNotRegex(self.sim(f"{command} --help").stdout, r"[\x00-\x09\x0b-\x1f]")
        self.assertIn("swarm, small, members", self.sim("run --shape tiny", 2).stderr)

    def test_a_missing_canary_is_reported_before_any_seed(self):
        shutil.copy(SIM, self.folder / "alone")
        printed = self.shell("./alone run --seeds 1..1000000 --junit out.xml", 1).stdout
        self.assertRegex(printed, r"^VOID: .*alone-planted cannot run; .*--no-canary\n$")
        self.assertEqual([element.tag for element in self.cases("out.xml")["campaign"]], ["error"])

    def test_the_time_limit_names_the_seeds_that_it_cuts_off(self):
        self.write("long.plan", "chaos_ms 1d\n")
        printed = self.sim("run --plan long.plan --seeds 4..9 --jobs 2 --time-limit 1 --no-canary --junit out.xml "
                           "--out part", 1).stdout
        self.assertIn("--time-limit cut off seeds 4, 5; 4 more did not start\nVOID", printed)
        for name in "seed 5", "4 more seeds":
            self.assertEqual([element.tag for element in self.cases("out.xml")[name]], ["skipped"])
        self.assertEqual(json.loads(self.sim("merge part --json", 1).stdout)["cut_off_seeds"], [4, 5])

    def test_a_seed_whose_process_is_killed_runs_again(self):
        self.write("long.plan", "chaos_ms 100s\n")
        with subprocess.Popen([SIM, *"run --plan long.plan --seeds 1..1 --no-canary".split()], cwd=self.folder,
                              env=self.environment, text=True, stdout=subprocess.PIPE) as campaign:
            children = pathlib.Path(f"/proc/{campaign.pid}/task/{campaign.pid}/children")
            while campaign.poll() is None and not children.read_text():
                time.sleep(0.001)
            os.kill(int(children.read_text()), signal.SIGKILL)
            self.assertRegex(campaign.communicate(timeout=300)[0],
                             r"\n1 seeds, (.*\n)*seed 1 .* second try\n(.*\n)*PASSED")

    def test_results_are_neither_left_from_an_earlier_campaign_nor_overwritten_by_a_report(self):
        self.write("p", SHORT)
        self.sim("run --plan p --seeds 1..1 --no-canary --out part")
        self.assertIn("holds the results", self.sim("merge --report part part", 2).stderr)
        self.assertIn("--no-canary", self.sim("merge part", 1).stdout)
        self.write("p", "chaos_sm 1s\n")
        self.sim("run --plan p --seeds 1..1 --no-canary --out part", 2)
        self.sim("merge part", 2)

    def test_an_interrupted_campaign_reports_the_seeds_that_finished(self):
        self.write("doomed.plan", DOOMED)
        part = self.folder / "part"
        arguments = "run --plan doomed.plan --seeds 1..1000000 --jobs 2 --no-canary --junit out.xml --out part"
        with subprocess.Popen([SIM, *arguments.split()], cwd=self.folder, env=self.environment, text=True,
                              stdout=subprocess.PIPE, start_new_session=True) as campaign:
            while campaign.poll() is None and not (part.exists() and part.read_bytes().count(b"\n") > 1):
                time.sleep(0.05)
            os.killpg(campaign.pid, signal.SIGTERM)
            printed = campaign.communicate(timeout=300)[0]
        self.assertEqual(campaign.returncode, -signal.SIGTERM)
        self.assertRegex(printed, r"\nVOID: interrupted after \d+ of 1000000 seeds\nFAILED: seeds? 1")
        self.assertEqual([element.tag for element in self.cases("out.xml")["campaign"]], ["error"])
        self.assertNotIn("the process died", (self.folder / "out.xml").read_text())
        self.assertIn("was not run to its end", self.sim("merge part", 1).stdout)


class Plans(Simulator):
    def test_events_that_are_not_checked_are_not_passed_over_in_silence(self):
        self.write("p", SHORT + "seed 7\nreaches the moon\n")
        self.assertIn("apply only to seed 7", self.sim("run --plan p --seeds 1..1 --no-canary").stderr)
        self.assertNotIn("without reaching", self.sim("replay --plan p --until 0.5").stdout)
        self.assertRegex(self.sim("replay --plan p --until 9999", 1).stdout, "without reaching 9999\nVIOLATION missed")

    def test_one_that_misses_its_event_fails_until_it_is_reseeded(self):
        plan = "# kept\r\nseed 1  # too\r\nchaos_ms 1s\r\nweight_send 1\r\n"
        self.write("p", plan)
        self.assertIn("states no event", self.sim("reseed p", 2).stderr)
        first = re.search(r"core heals: (s\d)", self.sim("replay --plan p").stdout)[1]
        self.write("p", f"{plan}reaches clients begin\nreaches phase*heals: {first}\n")
        self.sim("replay --quiet --plan p")
        self.write("p", f"{plan}reaches core heals\nreaches clients begin\n")
        self.assertIn("does not reach 'clients begin' after 'core heals'",
                      self.sim("replay --quiet --plan p", 1).stdout)
        self.assertNotIn("ran again", self.sim("run --no-canary --seeds 1..1 --plan p", 1).stdout)
        self.sim("replay 2 --quiet --plan p")
        self.assertIn("none of", self.sim("reseed p --seconds 1", 1).stderr)
        plan += f"reaches core heals: {'s2' if first == 's1' else 's1'}\n"
        self.write("p", plan)
        self.sim("replay --quiet --plan p", 1)
        seed = self.sim("reseed p").stdout.split()[-1]
        self.assertEqual((self.folder / "p").read_text().split(), plan.replace("seed 1", f"seed {seed}").split())
        self.sim("replay --quiet --plan p")

    def test_workloads_that_run_beside_the_clients_leave_them_their_work(self):
        for switch in "accounts", "small_disks":
            self.write("p", f"{switch} on\n")
            self.assertRegex(self.sim("plan --plan p").stdout, r"weight_send [1-9]")

    def listed(self, flag):
        """Returns the default, range and meaning of each name that `plan --settings` or `--limits` lists."""
        lines = self.sim(f"plan {flag}").stdout.splitlines()
        rows = [re.split(r"  +", line.strip()) for line in lines if re.match("  [a-z]", line)]
        for row in rows:
            self.assertEqual(len(row), 4, row)
            self.assertRegex(row[3], r"^[A-Z0-9]\S* \S")
        self.assertEqual(len(rows), len({row[0] for row in rows}), "a name is listed twice")
        return {row[0]: row[1:] for row in rows}

    def printed_settings(self, arguments, stdin=""):
        lines = self.sim(f"plan {arguments}", stdin=stdin).stdout.splitlines()
        return dict(line.split() for line in lines if line.split()[0] not in ("fault", "aim", "attack", "op"))

    def test_every_setting_is_listed_with_its_default_and_a_meaning(self):
        listed = self.listed("--settings")
        defaults = self.printed_settings("--plan -", "weight_send 0")
        self.assertEqual(set(listed), set(defaults))
        plan = "".join(f"{name} {row[0]}\n" for name, row in listed.items())
        self.assertEqual(self.printed_settings("--plan -", plan), defaults)
        self.assertEqual(listed["election_ms"], ["500ms", "10ms to 1m", "Election timeout"])

    def test_every_limit_is_listed_with_its_range_and_a_meaning(self):
        listed = self.listed("--limits")
        # A plan prints only the limits that it sets, and about one seed in forty sets them all.
        generated = {name for seed in range(1, 201) for name in self.printed_settings(seed) if name[:6] == "limit_"}
        self.assertEqual(set(listed), generated)
        for end in 0, 1:
            plan = "".join(f"{name} {row[1].split(' to ')[end]}\n" for name, row in listed.items())
            self.assertLess(generated, set(self.printed_settings("--plan -", plan)))
        self.assertEqual(listed["limit_repair_pause"][:2], ["200ms", "10ms to 1d"])
        self.assertIn("give 10ms to 1d", self.sim("plan --plan -", 2, "limit_repair_pause 9ms").stderr)

    def test_a_list_goes_with_no_plan(self):
        for arguments in "7 --settings", "--limits --plan -", "--settings --limits":
            self.assertIn("excludes", self.sim(f"plan {arguments}", 2).stderr)

    def test_shards_of_a_plan_add_up_to_the_whole(self):
        self.write("a.plan", SHORT)
        self.write("b.plan", SHORT + "clients 2\n")
        whole = json.loads(self.sim("run --plan - --seeds 1..2 --jobs 2 --no-canary --json", stdin=SHORT).stdout)
        self.assertEqual(whole["faults"]["kill"], 2)
        self.assertGreater(whole["operations_by_kind"]["send"]["ok"], 0)
        for plan, shard in ("a", 0), ("a", 1), ("b", 1):
            self.sim(f"run --plan {plan}.plan --seeds 1..2 --shard {shard}/2 --out {plan}{shard} --no-canary")
        self.assertEqual(json.loads(self.sim("merge a0 a1 --json", 1).stdout)["trace_hash"], whole["trace_hash"])
        self.assertIn("it ran another plan", self.sim("merge a0 b1", 1).stdout)

    def test_what_is_no_plan_is_refused(self):
        self.write("typo.plan", "chaos_ms 1s\nfault slow_link a=s1 b=s2 factr=100\n")
        (self.folder / "wide.plan").write_text(SHORT, encoding="utf-16")
        for path, words in (("typo.plan", "typo.plan: line 2: .*did you mean factor"), ("wide.plan", "UTF-16"),
                            (".", "directory"), ("none.plan", "No such file"), ("/dev/zero", "binary"), ("-", "empty")):
            self.assertRegex(self.sim(f"run --plan {path}", 2).stderr, words)
        self.assertIn("--shape", self.sim("run --plan typo.plan --shape small", 2).stderr)

    def test_a_plan_that_tests_nothing_is_an_error(self):
        for plan in "chaos_ms 0", "chaos_ms 1s\nweight_receive 1", "chaos_ms 1ms\nthink_ms 1h":
            for command in "run --seeds 1..1 --no-canary", "replay --quiet":
                self.assertIn("the plan tests nothing", self.sim(f"{command} --plan -", 2, plan).stderr)

    def test_a_drill_or_an_aim_that_no_run_reaches_gets_a_warning(self):
        for line, words in (("drill hand_over\nstorage_nodes 1\nreplication 1", "reached a verdict in no run"),
                            ("aim kill state=repair for=1s", "no aim struck")):
            self.assertIn(words, self.sim("run --seeds 1 --no-canary --plan -", 0, "chaos_ms 1s\n" + line).stderr)

    def test_a_mistake_leaves_no_old_results_and_destroys_no_plan(self):
        self.write("a.plan", "tags on\n")
        for command, words in ("run --plan a.plan", "the default workload has them"), ("merge none", "cannot be read"):
            self.write("out.xml", "<testsuites/>")
            self.assertIn(words, self.sim(f"{command} --junit out.xml", 2).stderr)
            self.assertEqual((self.folder / "out.xml").read_text(), "")
        self.write("a.plan", SHORT)
        self.assertIn("is the plan", self.sim("view --plan a.plan -o ./a.plan", 2).stderr)
        self.assertIn("--plan a.plan", self.sim("replay a.plan", 2).stderr)
        self.assertIn("no effect on a plan", self.sim("plan --plan a.plan --no-faults").stderr)

    def test_a_replay_ends_without_teardown(self):
        printed = self.sim("replay --plan -", stdin=SHORT).stdout
        self.assertEqual(re.findall(r"(\S+) machine process killed", printed), ["s2"])


class Failures(Simulator):
    def test_a_failure_shows_the_guarantee_the_shrunk_plan_and_commands_that_work(self):
        self.write("it's <doomed>.plan", DOOMED)
        printed = self.sim('run --plan "it\'s <doomed>.plan" --seeds 3..3 --no-canary --shrink 2 --junit out.xml',
                           1).stdout
        guarantee = re.search(r"^broken guarantee L\d+: [A-Z].*\.$", printed, re.M)[0]
        self.assertRegex(printed, r"shrunk plan of seed 3:\n(    .*\n)*    fault 1 kill")
        self.assertTrue(printed.endswith("\nFAILED: seed 3\n"), printed)
        commands = re.findall(rf"(?:replay|or): ('?{re.escape(SIM)}.*)", printed)
        self.assertEqual(len(commands), 2, printed)
        for command in commands:
            self.assertIn(guarantee, self.shell(command + " --quiet", 1).stdout)
        failure = self.cases("out.xml")["seed 3"].find("failure").text
        for words in guarantee, *commands:
            self.assertIn(words, failure)

    def test_commands_name_the_launcher_and_a_copy_of_a_piped_plan(self):
        self.environment["QUERN_COMMAND"] = "./quern"
        result = json.loads(self.sim("run --plan - --seeds 3..3 --no-canary --json", 1, DOOMED).stdout)
        self.assertEqual((result["verdict"], result["failed_seeds"], "shrunk" in result), ("failed", [3], False))
        launcher, arguments = result["failure_details"][0]["replay"].split(" replay ")
        self.assertEqual(launcher, "./quern sim")
        self.assertIn("VIOLATION", self.sim(f"replay {arguments} --quiet", 1).stdout)


if __name__ == "__main__":
    unittest.main()
