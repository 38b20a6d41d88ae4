"""What programs written against earlier releases use is still there."""
import json
import re
import shutil
import unittest

import interface
import user_files
from releases import FIRST, PROGRAMS, RECORDED, SECOND, SOURCE, THIRD, ReleasedSite, fetch, until

CMAKE = shutil.which("cmake")
VERSION = re.search(r'program_version = "(.*)"', (SOURCE / "system/base/version.h").read_text())[1]


class OneNode(unittest.TestCase):
    def setUp(self):
        self.site = ReleasedSite()
        self.addCleanup(self.site.close)


class Released(OneNode):
    def compare(self, release):
        recorded = json.loads((RECORDED / f"{release}-interface.json").read_text())
        now = interface.examine(self.site.start_alone(sqs=release == THIRD), release, recorded["commands"])
        missing = [(kind, name, fact) for kind, part in recorded.items() for name, facts in part.items()
                   for fact in facts if fact not in now[kind].get(name, ())]
        self.assertEqual(missing, [])

    def test_first_release(self):
        self.compare(FIRST)

    def test_second_release(self):
        self.compare(SECOND)

    def test_third_release(self):
        self.compare(THIRD)

    def test_queue_file(self):
        recorded = json.loads((RECORDED / f"{THIRD}-queues.json").read_text())
        now = user_files.apply_queues(self.site.start_alone(), THIRD)
        self.assertEqual(list(now), list(recorded))
        for name, queue in recorded.items():
            known = {key: now[name]["attributes"].get(key) for key in queue["attributes"]}
            self.assertEqual({"attributes": known, "tags": now[name]["tags"]}, queue, name)

    def test_saved_scenario_finds_the_bug_and_passes_once_it_is_fixed(self):
        user_files.install_worker(self.site)
        replay = "quern-sim", "test", "--replay", RECORDED / f"{THIRD}-scenario.plan"
        failed = self.site.run(*replay, check=False)
        self.assertEqual(failed.returncode, 1, failed.stdout + failed.stderr)
        self.assertIn('done twice: first "order" ✓', failed.stdout)
        self.assertTrue((self.site.folder / "was-set-up").exists())
        self.site.run(*replay, "--", *user_files.WORKER, "idempotent")

    def test_frozen_client(self):
        self.site.start_alone().run(PROGRAMS / "frozen_client")

    def test_find_package_accepts_the_released_versions(self):
        for minor in 1, 2:
            (self.site.folder / "ask.cmake").write_text(
                f"set(PACKAGE_FIND_VERSION 0.{minor})\nset(PACKAGE_FIND_VERSION_MAJOR 0)\n"
                f"set(PACKAGE_FIND_VERSION_MINOR {minor})\n"
                f"include({PROGRAMS.parent}/quern-config-version.cmake)\nmessage(${{PACKAGE_VERSION_COMPATIBLE}})\n")
            self.assertEqual(self.site.run(CMAKE, "-P", "ask.cmake").stderr, "TRUE\n")

    def test_revoking_what_a_user_lacks_succeeds_and_all_includes_observe(self):
        site = self.site.start_alone()
        site.make_user("watcher", "observe", "send")
        self.assertFalse(site.json("user", "revoke", "watcher", "purge")["changed"])
        self.assertEqual(site.json("user", "revoke", "watcher", "all")["grants"], [])
        site.quern("user", "grant", "watcher", "all", "--deny", "--queue", "jobs")


class Metrics(OneNode):
    def scrape(self, query=""):
        text = fetch(f"{self.site.nodes[0].url()}/metrics{query}")[1]
        families = re.findall(r"^# TYPE (\S+)", text, re.M)
        self.assertEqual(len(families), len(set(families)))
        return {name: float(value) for name, value in re.findall(r"^quern_(\S+) (\S+)$", text, re.M)}

    def test_older_names_have_the_values_of_the_newer_ones(self):
        self.site.start_alone().quern("queue", "create", "jobs")
        self.site.quern("send", "missing", "one", check=False)
        self.site.begin("quern", "receive", "jobs", "--follow")
        until(lambda: self.scrape()["polls_parked"] == 1, "the receive waits")
        values = self.scrape()
        pairs = {"disk_free_bytes": 'disk_bytes{kind="free"}', "groups_leading": 'groups{role="leader"}',
                 "balancer_sessions": 'connections{role="client"}', "balancer_polls_parked": "polls_parked",
                 "balancer_requests_queue_does_not_exist": 'errors_total{code="queue_does_not_exist"}'}
        for name in "balancer_nodes_suspected", "balancer_nodes_quiet", "balancer_deletions_finished":
            pairs[name] = name + "_total"
        self.assertEqual({old: values[old] for old in pairs}, {old: values[new] for old, new in pairs.items()})
        self.assertEqual(values["balancer_requests_ok"], sum(values[name] for name in values if 'result="ok"' in name))

    def test_a_scrape_can_ask_for_either_releases_form_of_groups(self):
        self.site.start_alone()
        total, roles = {"groups": 3}, {'groups{role="leader"}': 3, 'groups{role="follower"}': 0}
        for query, expected in ("", total | roles), ("?groups=total", total), ("?groups=by_role", roles):
            self.assertEqual({name: value for name, value in self.scrape(query).items()
                              if name.split("{")[0] == "groups"}, expected)
        self.assertEqual(fetch(self.site.nodes[0].url() + "/metrics?groups=some")[0], 400)


class Version(OneNode):
    def test_programs_name_version_and_commit(self):
        for program in "quern", "quernd", "quern-disk", "quern-sim":
            self.assertRegex(self.site.run(program, "--version").stdout,
                             rf"^{program} {re.escape(VERSION)} \(commit ([0-9a-f]{{12}}|unknown)\)\n$")
        self.assertEqual(self.site.json("version")["version"], VERSION)

    def commit_of(self, tree):
        output = self.site.folder / "commit.cc"
        self.site.run(CMAKE, f"-DSOURCE={self.site.folder / tree}", f"-DOUTPUT={output}", "-DVERSION=1.2.3",
                      "-P", SOURCE / "system/cmake/write_commit.cmake")
        return re.search(r'program_commit = "(.*)"', output.read_text())[1]

    @unittest.skipUnless(shutil.which("git"), "git is not installed")
    def test_the_commit_is_found_in_a_checkout_and_in_an_archive(self):
        commit = self.site.run("sh", "-ec", """
            mkdir -p checkout/system/cmake archive; cd checkout; cp "$0/.gitattributes" .
            echo '$Format:%H$' > system/cmake/archived_commit.txt; cp -r . ../copy
            git init -q; git add .; git -c user.name=test -c user.email=test@example.org commit -qm first
            git archive HEAD | tar -x -C ../archive; mv ../copy .; git rev-parse HEAD""", SOURCE).stdout[:12]
        self.assertEqual([self.commit_of(tree) for tree in ("checkout", "archive", "checkout/copy")],
                         [commit, commit, "unknown"])


if __name__ == "__main__":
    unittest.main()
