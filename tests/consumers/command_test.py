#!/usr/bin/python3
"""`quern-sim test` as a command: its options, its programs' environment, and what it does with bad input."""
import os
import pty
import shlex
import signal
import subprocess
import sys
import tempfile
import time
import unittest
import xml.etree.ElementTree as ElementTree
from pathlib import Path

SIM = str(Path(os.environ["QUERN_BUILD"]).resolve() / "bin" / "quern-sim")
WORKER = [sys.executable, "-S", str(Path(__file__).resolve().with_name("tiny_worker.py"))]
ORDERS = ["--queue", "orders", "--send", "orders.txt"]
ONCE = 'sort "$QUERN_SIM_DIR/done" | cmp -s - "$QUERN_SIM_INPUT" || { echo "not done exactly once"; exit 1; }'
KEEP = 'cp "$QUERN_SIM_DIR/done" done'
KILL = ["--rule", "on delete orders/1 delivery=1 before: kill"]
# One child stays in the process group, and one leaves it and ignores SIGTERM.
CHILDREN = "sleep 600 & (trap '' TERM; exec setsid sleep 600) & "
DEADLINE = 120


class Case(unittest.TestCase):
    def setUp(self):
        folder = tempfile.TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        self.here = Path(folder.name)
        (self.here / "tmp").mkdir()
        (self.here / "orders.txt").write_text("a\nb\n")
        self.env = {**os.environ, "TMPDIR": str(self.here / "tmp")}
        self.addCleanup(self.kill_leftovers)

    def processes(self):
        """Returns the processes that this test has started, however indirectly."""
        found = []
        for entry in Path("/proc").glob("[0-9]*"):
            try:
                if f"TMPDIR={self.here}/tmp".encode() in (entry / "environ").read_bytes().split(b"\0"):
                    found.append(int(entry.name))
            except OSError:
                pass
        return found

    def kill_leftovers(self):
        for pid in self.processes():
            try:
                os.kill(pid, signal.SIGKILL)
            except ProcessLookupError:
                pass

    def start(self, *arguments, **streams):
        streams = {"stdout": subprocess.PIPE, "stderr": subprocess.STDOUT, **streams}
        return subprocess.Popen([SIM, "test", *arguments], cwd=self.here, env=self.env, stdin=subprocess.DEVNULL,
                                start_new_session=True, errors="replace", **streams)

    def finish(self, process, status):
        output = "".join(text or "" for text in process.communicate(timeout=DEADLINE))
        self.assertEqual(process.returncode, status, output)
        self.assertEqual(self.processes(), [])
        self.assertEqual(list((self.here / "tmp").iterdir()), [])
        return output

    def sim(self, status, *arguments):
        return self.finish(self.start(*arguments), status)

    def says_once(self, status, message, *arguments):
        output = self.sim(status, *arguments)
        self.assertEqual(output.count(message), 1, output)
        return output

    def wait_for(self, condition):
        deadline = time.monotonic() + DEADLINE
        while not condition():
            self.assertLess(time.monotonic(), deadline)
            time.sleep(0.02)

    def lines(self, name):
        return (self.here / name).read_text().splitlines()


class Usage(Case):
    def test_wrong_options_get_one_message(self):
        for name, content in {"empty.txt": b"\n \n", "binary.txt": b"a\n\xff\x01\n", "wide.txt": "a\n".encode("utf-16"),
                              "huge.txt": b"x" * (1024 * 1024 + 1), "many.txt": b"x\n" * 10_001, "group.txt": b"a b\tc",
                              "bad.toml": b'[[queues]]\nname = "a"\nvisibility = "soon"\n'}.items():
            (self.here / name).write_bytes(content)
        for message, options in {
            "give --send FILE, --publish FILE or --produce CMD": "--queue orders",
            "--publish needs a topic": "--queue orders --publish orders.txt",
            "--topic 'events': there is no queue 'typo'": "--queue orders --topic events=typo --publish orders.txt",
            "needs a topic whose name ends with .fifo": "--queue a.fifo --topic events=a.fifo --publish orders.txt",
            "--send needs a queue": "--send orders.txt",
            "cannot read missing.txt": "--queue orders --send missing.txt",
            "empty.txt has no lines": "--queue orders --send empty.txt",
            "binary.txt:2: SQS messages must be UTF-8": "--queue orders --send binary.txt",
            "save it as UTF-8": "--queue orders --send wide.txt",
            "huge.txt:1: the message is larger than 1MiB": "--queue orders --send huge.txt",
            "at most 10000 messages": "--queue orders --send many.txt",
            "group.txt:1: the group": "--queue a.fifo --send group.txt",
            "there is no queue 'other'": "--queue orders --send other=orders.txt",
            "--queue 'a b'": "--queue 'a b' --send orders.txt",
            "bad.toml:3": "--queues bad.toml --send orders.txt",
            "must both be FIFO": "--queue a.fifo --dead-letter-queue dead --send orders.txt",
            "--max-receives requires --dead-letter-queue": "--queue a --max-receives 3",
            "--workers: '0'": "--workers 0",
            "--work-limit: 'soon'": "--work-limit soon",
            "--seeds: give a count": "--seeds 5..2",
            "--rule 'on lunch: kill'": "--queue orders --send orders.txt --rule 'on lunch: kill'",
            "unexpected 'check.py'": "--queue orders --send orders.txt --check python3 check.py",
            "orders.txt/out.xml cannot be written": "--queue orders --send orders.txt --junit orders.txt/out.xml",
            "cannot read missing.plan": "--replay missing.plan",
        }.items():
            with self.subTest(options):
                output = self.says_once(2, message, *shlex.split(options), "--", "touch", "started")
                self.assertLessEqual(len(output.splitlines()), 2, output)
                self.assertFalse((self.here / "started").exists())

    def test_worker_is_required(self):
        self.says_once(2, "give the worker's command", *ORDERS)
        self.says_once(2, "give the worker's command", *ORDERS, "--")

    def test_help_warns_that_a_replay_runs_commands(self):
        self.says_once(0, "A scenario file contains commands, and --replay runs them", "--help")


class Runs(Case):
    def test_failure_is_saved_and_replayed_and_the_fix_passes(self):
        output = self.sim(1, *ORDERS, "--check", ONCE, "--junit", "reports/out.xml", "--", *WORKER)
        self.assertIn("FAILED crash-before-delete: check: not done exactly once", output)
        self.assertEqual(len(ElementTree.parse(self.here / "reports/out.xml").findall(".//failure")), 1)
        replay = shlex.split(output.rsplit("Replay: ", 1)[1].splitlines()[0])[2:]
        replay.append("--no-confirm")
        self.assertIn("not done exactly once", self.sim(1, *replay))
        self.assertIn("PASSED", self.sim(0, *replay, "--", *WORKER, "idempotent"))

        saved = self.here / replay[1]
        text = saved.read_text()
        saved.write_bytes(b"\xef\xbb\xbf" + text.replace("\n", "\r\n").encode())
        self.sim(1, *replay)
        for damaged in text[:len(text) // 2], "\0\1\2", "":
            saved.write_text(damaged)
            self.assertEqual(len(self.says_once(2, replay[1], *replay).splitlines()), 1)
        saved.write_text(text.replace("scenario 1\n", "scenario 999\n", 1))
        self.says_once(2, "newer", *replay)

    def test_correct_worker_passes_with_the_faults_listed(self):
        output = self.sim(0, *ORDERS, "--check", ONCE, "--seeds", "1", "--", *WORKER, "idempotent")
        self.assertIn("kill", output[output.index("PASSED"):])
        self.assertNotIn("\x1b", output)

    def test_check_that_fails_without_a_fault_is_reported_as_such(self):
        output = self.sim(1, *ORDERS, "--check", "exit 7", "--no-shrink", "--scenarios", "saved", "--", *WORKER)
        self.assertIn("exited with status 7", output)
        self.assertIn("without any fault", output)
        self.assertNotIn("Shrunk", output)
        self.assertEqual(len(list(self.here.glob("saved/*.plan"))), 1)

    def test_rule_that_does_not_fire_is_inconclusive(self):
        self.says_once(3, "INCONCLUSIVE", *ORDERS, "--rule", "on delete orders/9 before: kill", "--", *WORKER)

    def test_steps_run_in_order_with_a_fresh_directory(self):
        self.sim(0, "--queue", "orders", "--setup", 'echo setup $(ls "$QUERN_SIM_DIR") >> steps', "--produce",
                 "echo produce >> steps; " + shlex.join([*WORKER, "send", "x"]), "--check",
                 'echo check $(cat "$QUERN_SIM_DIR/done") >> steps', *KILL, "--repeat", "2", "--", *WORKER)
        self.assertEqual(self.lines("steps"), ["setup", "produce", "check x x"] * 2)

    def test_input_may_come_from_windows_and_have_fifo_groups(self):
        (self.here / "in.txt").write_bytes("\ufeffg\tä\r\n\r\ng\tä\r\ng\tc\td\r\n".encode())
        self.sim(0, "--queue", "orders.fifo", "--queue", "other", "--send", "orders.fifo=in.txt", "--check", KEEP,
                 "--rule", "on delete orders.fifo/3 after: kill", "--", *WORKER, "groups")
        self.assertEqual(self.lines("done"), ["g:ä", "g:ä", "g:c\td"])

    def test_poison_message_is_dead_lettered(self):
        (self.here / "orders.txt").write_text("a\npoison\n")
        (self.here / "queues.toml").write_bytes(
            b'\xef\xbb\xbf[[queues]]\r\nname = "dead"\r\n'
            b'[[queues]]\r\nname = "orders"\r\ndead_letter_queue = "dead"\r\nmax_receives = 3\r\n')
        for queues in "--queues queues.toml", "--queue orders --dead-letter-queue dead --max-receives 3":
            self.sim(0, *queues.split(), "--send", "orders.txt", "--check", KEEP, *KILL, "--", *WORKER)
            self.assertEqual(self.lines("done").count("poison"), 3)

    def test_visibility_sets_when_a_message_returns(self):
        options = [*ORDERS, "--visibility", "5 min", "--check", ONCE, *KILL]
        self.says_once(3, "is too long to wait for", *options, "--", *WORKER)
        output = self.sim(1, *options, "--no-confirm", "--", *WORKER)
        self.assertRegex(output, r" 3\d\d\.\d\d worker \d receives orders/1 \(delivery 2\)")

    def test_arguments_reach_the_worker_unchanged(self):
        words = ["[a,b]", "", "--help", "--", "run", "a b"]
        self.sim(3, *ORDERS, "--workers", "1", "--", "sh", "-c", 'printf "%s\\n" "$@" > words', "sh", *words)
        self.assertEqual(self.lines("words"), words)

    def test_programs_do_not_get_the_users_aws_settings(self):
        for name in ("ACCESS_KEY_ID SECRET_ACCESS_KEY SESSION_TOKEN PROFILE ENDPOINT_URL_SQS ENDPOINT_URL_S3 REGION "
                     "CONFIG_FILE SHARED_CREDENTIALS_FILE WEB_IDENTITY_TOKEN_FILE EC2_METADATA_DISABLED").split():
            self.env["AWS_" + name] = "of-the-user"
        self.env.pop("no_proxy", None)
        self.env.update(NO_PROXY="intranet", DATABASE="kept")
        self.sim(0, *ORDERS, "--queue", "my-jobs.fifo", "--setup", "env -0 > setup", "--produce", "env -0 > produce",
                 "--check", "env -0 > check", *KILL, "--", "sh", "-c", 'env -0 > worker$QUERN_SIM_WORKER; exec "$@"',
                 "sh", *WORKER)
        keys = set()
        for program in "setup", "produce", "check", "worker1", "worker2":
            env = dict(entry.split("=", 1) for entry in (self.here / program).read_text().split("\0")[:-1])
            self.assertNotIn("of-the-user", env.values())
            self.assertRegex(env["AWS_ENDPOINT_URL"], r"^http://127\.0\.0\.1:\d+$")
            for name in "AWS_ENDPOINT_URL_SQS", "QUERN_SIM_URL", "QUEUE_URL":
                self.assertTrue(env[name].startswith(env["AWS_ENDPOINT_URL"]), name)
            self.assertTrue(env["QUEUE_URL"].endswith("/orders"))
            self.assertTrue(env["QUERN_SIM_QUEUE_URL_MY_JOBS_FIFO"].endswith("/my-jobs.fifo"))
            expected = {"AWS_CONFIG_FILE": "/dev/null", "AWS_SHARED_CREDENTIALS_FILE": "/dev/null", "DATABASE": "kept",
                        "AWS_EC2_METADATA_DISABLED": "true", "no_proxy": "intranet,127.0.0.1,localhost",
                        "NO_PROXY": "intranet,127.0.0.1,localhost", "AWS_DEFAULT_REGION": "us-east-1"}
            self.assertEqual({name: env.get(name) for name in expected}, expected)
            keys.add(env["AWS_ACCESS_KEY_ID"])
        self.assertEqual(len(keys), 3)

    def test_terminal_shows_what_a_run_waits_for(self):
        screen, terminal = pty.openpty()
        self.addCleanup(os.close, screen)
        self.addCleanup(os.close, terminal)
        os.set_blocking(screen, False)
        self.env["TERM"] = "xterm"
        process = self.start(*ORDERS, "--setup", "sleep 600", "--", *WORKER, stderr=terminal)
        with open(screen, "rb", buffering=0, closefd=False) as shown:
            self.wait_for(lambda: b"running --setup" in (shown.read(4096) or b""))
        process.terminate()
        self.finish(process, 143)


class BadPrograms(Case):
    def test_missing_worker(self):
        self.says_once(2, "cannot start the worker: run ./missing: No such file", *ORDERS, "--", "./missing")
        self.says_once(2, "cannot start the worker: run ./orders.txt: Permission denied", *ORDERS, "--", "./orders.txt")
        self.says_once(2, "status 127 before it polls", *ORDERS, "--", "sh", "-c", "./missing")

    def test_missing_failing_or_hanging_command(self):
        for option in "--setup", "--produce", "--check":
            with self.subTest(option):
                self.says_once(2, f"{option} exited with status 127", *ORDERS, option, "./missing", "--", *WORKER)
        for option in "--setup", "--produce":
            self.says_once(2, f"{option} exited with status 4: no database", *ORDERS, option,
                           r"printf 'first\n\033[31mno database\033[0m\n\n' >&2; exit 4", "--", *WORKER)
        self.says_once(2, "--setup did not finish within 200ms", *ORDERS, "--setup", CHILDREN + "wait",
                       "--command-limit", "200ms", "--stop-limit", "200ms", "--", *WORKER)

    def test_missing_or_windows_script_is_not_blamed_on_the_consumer(self):
        (self.here / "dos.sh").write_bytes(b"#!/bin/sh\r\ntrue\r\n")
        (self.here / "dos.sh").chmod(0o755)
        for command, message in {"./dos.sh": "dos.sh has Windows line endings",
                                 "sh dos.sh": "dos.sh has Windows line endings",
                                 f"{sys.executable} missing.py x": "there is no file missing.py"}.items():
            with self.subTest(command):
                self.says_once(2, message, *ORDERS, "--check", command, "--", *WORKER)
                self.says_once(2, message, *ORDERS, "--", *command.split())
        self.assertFalse((self.here / "quern-scenarios").exists())

    def test_hanging_check(self):
        # The limit also bounds the worker's start, so it cannot be short.
        self.says_once(2, "--check did not finish within 5s", *ORDERS, "--check", CHILDREN + "wait", "--command-limit",
                       "5s", "--", *WORKER)

    def test_worker_that_exits_at_once(self):
        self.says_once(3, "exits with status 1 before it polls a queue, 3 times in a row: no module", *ORDERS, "--",
                       "sh", "-c", CHILDREN + "echo no module; exit 1")

    def test_worker_that_never_connects(self):
        output = self.says_once(3, "INCONCLUSIVE", *ORDERS, "--command-limit", "300ms", "--", "yes")
        self.assertLess(len(output), 100_000)

    def test_worker_that_keeps_polling_a_missing_queue(self):
        self.says_once(3, "no worker polled the queue orders", *ORDERS, "--work-limit", "400ms", "--settle-limit", "2s",
                       "--", "sh", "-c", 'QUEUE_URL=${QUEUE_URL}x; while :; do "$@"; sleep 0.1; done', "sh", *WORKER)

    def test_slow_work_on_a_dead_lettered_message_is_not_a_failure(self):
        options = [*ORDERS, "--dead-letter-queue", "dead", "--max-receives", "1", "--visibility", "5s", "--work-limit",
                   "200ms", "--check", ONCE, *KILL]
        self.says_once(0, "passed in real time", *options, "--", *WORKER, "slow-threads")
        self.says_once(1, "FAILED", *options, "--settle-limit", "2s", "--", *WORKER, "abandon")

    def test_stuck_message_is_a_failure_only_if_its_lease_can_pass_in_real_time(self):
        options = [*ORDERS, "--work-limit", "200ms", "--settle-limit", "1s", *KILL]
        self.says_once(1, "FAILED", *options, "--visibility", "1s", "--", *WORKER, "abandon")
        self.says_once(3, "is too long to wait for", *options, "--visibility", "5s", "--", *WORKER, "abandon")

    def test_claim_of_a_killed_worker_gets_the_time_to_expire(self):
        (self.here / "orders.txt").write_text("a\n")
        self.sim(0, *ORDERS, "--dead-letter-queue", "dead", "--max-receives", "2", "--visibility", "3s",
                 "--check", ONCE, "--rule", "on change_visibility orders/1 before: kill", "--", *WORKER, "claim")

    def test_all_attempts_of_a_client_that_does_not_mark_its_retries(self):
        options = [*ORDERS, "--queue", "out", "--dead-letter-queue", "dead", "--max-receives", "2", "--workers", "1",
                   "--work-limit", "1s", "--check", ONCE, "--rule", "on send out/1 before: error attempts=all", "--",
                   *WORKER, "forward"]
        self.assertIn("(attempt 4)", self.sim(1, *options, "4"))
        self.sim(0, *options, "1000")
        self.sim(0, *options, "1", "keep-unsent")

    def test_worker_that_exits_by_itself_is_restarted(self):
        self.sim(0, *ORDERS, "--check", ONCE, *KILL, "--", *WORKER, "idempotent", "exit-when-empty")
        output = self.sim(1, *ORDERS, "--workers", "1", "--check", ONCE, "--rule", "on delete orders/1 before: error",
                          "--", *WORKER)
        self.assertRegex(output, r"(?s)worker 1 exits with status 1.*worker 1 receives orders/1 \(delivery 2\)")

    def test_flood_of_output_is_cut(self):
        output = self.says_once(1, "Reports keep only the last 16KiB", *ORDERS, "--workers", "1", "--check", ONCE,
                                *KILL, "--junit", "out.xml", "--", *WORKER, "flood")
        self.assertLess(len(output), 100_000)
        self.assertLess((self.here / "out.xml").stat().st_size, 200_000)
        self.assertIn("the last words", "".join(ElementTree.parse(self.here / "out.xml").getroot().itertext()))

    def test_worker_that_ignores_sigterm_is_killed(self):
        self.says_once(0, "raise --stop-limit", *ORDERS, "--check", ONCE, "--stop-limit", "200ms", "--rule",
                       "on delete orders/1 after: term", "--junit", "out.xml", "--", *WORKER, "idempotent",
                       "ignore-term")
        self.assertRegex((self.here / "out.xml").read_text(),
                         r"(?s)\d worker \d still runs 200ms after SIGTERM.*at the end, worker \d still runs")

    def test_check_waits_for_a_worker_behind_a_shell_script(self):
        self.sim(0, *ORDERS, "--workers", "1", "--check", KEEP, *KILL, "--", "sh", "-c", '"$@"; true', "sh", *WORKER,
                 "finish-slowly")
        self.assertEqual(self.lines("done")[-1], "finished")

    def test_children_end_with_their_worker(self):
        self.sim(0, *ORDERS, *KILL, "--stop-limit", "200ms", "--", "sh", "-c", CHILDREN + 'exec "$@"', "sh", *WORKER)

    def test_server_of_the_setup_lives_until_the_check(self):
        self.sim(0, *ORDERS, *KILL, "--setup", "sleep 600 & echo $! > pid", "--check", 'kill -0 "$(cat pid)"', "--",
                 *WORKER)


class Interruptions(Case):
    HANG = CHILDREN + "touch started; wait"

    def start_hanging(self, *arguments):
        (self.here / "started").unlink(missing_ok=True)
        process = self.start(*ORDERS, "--command-limit", "10m", "--stop-limit", "10m", *arguments)
        self.wait_for((self.here / "started").exists)
        return process

    def test_signal_ends_every_step(self):
        for number, arguments in ((signal.SIGINT, ["--", "sh", "-c", self.HANG]),
                                  (signal.SIGINT, ["--check", self.HANG, "--", *WORKER]),
                                  (signal.SIGTERM, ["--setup", self.HANG, "--", *WORKER])):
            with self.subTest(arguments):
                process = self.start_hanging("--junit", "out.xml", *arguments)
                os.killpg(process.pid, number)
                self.assertEqual(self.finish(process, 128 + number).count("INTERRUPTED"), 1)
                ElementTree.parse(self.here / "out.xml")

    def test_sigkill_leaves_no_process(self):
        process = self.start_hanging("--setup", CHILDREN + "true", "--", "sh", "-c", self.HANG)
        self.assertGreater(len(self.processes()), 4)
        os.killpg(process.pid, signal.SIGKILL)
        process.communicate(timeout=DEADLINE)
        self.wait_for(lambda: not self.processes())

    def test_closed_output(self):
        read_end, unread = os.pipe()
        os.close(read_end)
        self.addCleanup(os.close, unread)
        for streams in {"stdout": unread}, {"preexec_fn": lambda: os.close(1)}:
            process = self.start(*ORDERS, *KILL, "--", *WORKER, stderr=subprocess.PIPE, **streams)
            self.assertEqual(self.finish(process, 2).count("cannot write the report"), 1)
        self.finish(self.start(*ORDERS, "--time-limit", "1h", "--", *WORKER, stdout=unread), 128 + signal.SIGPIPE)


if __name__ == "__main__":
    unittest.main()
