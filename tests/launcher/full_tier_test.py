#!/usr/bin/python3
"""Tests full_tier.py with the real ctest, on a checkout whose tests are shell commands."""
import pathlib
import re
import shutil
import subprocess
import sys
import tempfile
import unittest

HERE = pathlib.Path(__file__).absolute().parent


class FullTier(unittest.TestCase):
    def setUp(self):
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.root = self.folder / "check out"
        shutil.copytree(HERE, self.root / "tests/launcher")
        (self.root / "quern").write_text(f'#!/bin/sh\n[ ! -e {self.folder}/broken_build ]\n')
        (self.root / "quern").chmod(0o755)

    def define(self, tests, preset="release"):
        """Each test notes its name, then runs its command outside the checkout. They run in this order."""
        build = self.root / "build" / preset
        build.mkdir(parents=True, exist_ok=True)
        (build / "CTestTestfile.cmake").write_text("".join(
            f'add_test({name} sh -c [[cd {self.folder}; echo {name} >>ran; {command}]])\n'
            f'set_tests_properties({name} PROPERTIES SKIP_RETURN_CODE 77 RUN_SERIAL ON COST {100 - number})\n'
            for number, (name, command) in enumerate(tests.items())))

    def tier(self, status, *words):
        """Returns the tests that ran."""
        (self.folder / "ran").write_text("")
        done = subprocess.run(["sh", "-c", f'echo $$ >{self.folder}/pid; exec "$@"', "sh", sys.executable, "-B",
                               self.root / "tests/launcher/full_tier.py", *words],
                              capture_output=True, text=True, timeout=120)
        self.output = done.stdout + done.stderr
        self.assertEqual(done.returncode, status, self.output)
        return (self.folder / "ran").read_text().split()

    def row(self, stage):
        return " ".join(re.search(rf"(?m)^{stage}  +(.*)", self.output)[1].split())

    def test_each_test_of_the_release_build_is_in_one_stage(self):
        names = ["determinism.other_build", "clients.php", "raft.a", "harness.View.a_browser_shows", "install.a",
                 "compatibility.upgrade.Rolling", "planted_bugs.a", "models.a"]
        self.define(dict.fromkeys(names, "true"))
        for preset in "asan", "tsan", "clang":
            self.define({f"os.{preset}": "true"}, preset)
        self.assertCountEqual(self.tier(0), names + ["os.asan", "os.tsan", "os.clang"])
        self.assertEqual([self.row(stage) for stage in ("release", "sanitizers", "slow")],
                         ["passed 2 0 0", "passed 2 0 0", "not run 0 0 0"])

    def test_a_pass_holds_until_the_source_changes(self):
        self.define({"raft.a": "true", "clients.a": "true"})
        self.assertEqual(self.tier(0, "clients"), ["clients.a"])
        self.assertEqual(self.tier(0, "clients", "release"), ["raft.a"])
        self.assertEqual(self.tier(0, "clients", "--again"), ["clients.a"])
        (self.root / "full.log").touch()
        self.assertEqual(self.tier(0, "clients"), [])
        with open(self.root / "tests/launcher/run_tests.sh", "a") as source:
            source.write("\n")
        self.assertEqual(self.tier(0, "--status"), [])
        self.assertEqual(self.row("clients"), "not run 0 0 0")
        self.assertEqual(self.tier(0, "clients"), ["clients.a"])

    def test_a_failed_stage_does_not_stop_the_next_and_runs_whole_again(self):
        self.define({"a": "true", "b": "test -e fixed", "clients.a": "true"})
        self.tier(1, "release", "clients")
        self.assertEqual([self.row("release"), self.row("clients")], ["FAILED 1 1 0", "passed 1 0 0"])
        self.tier(1, "--status")
        (self.folder / "fixed").touch()
        self.assertCountEqual(self.tier(0, "release", "clients"), ["a", "b"])

    def test_an_interrupted_stage_continues_and_remembers_its_failures(self):
        wait = "for i in $(seq 600); do grep -q failed check*/build/stages/release && break; sleep 0.1; done"
        self.define({"a": "true", "b": "false", "c": f"test -e go || {{ {wait}; kill $(cat pid); sleep 60; }}"})
        self.assertEqual(self.tier(130, "release"), ["a", "b", "c"])
        (self.folder / "go").touch()
        self.assertEqual(self.tier(1, "release"), ["c"])
        self.assertEqual(self.row("release"), "FAILED 2 1 0")

    def test_an_interrupted_second_run_leaves_no_old_pass(self):
        wait = "for i in $(seq 600); do grep -q passed check*/build/stages/release && break; sleep 0.1; done"
        self.define({"a": "true", "b": f"! test -e stop || {{ {wait}; kill $(cat pid); sleep 60; }}", "clients.a": ":"})
        self.tier(0, "release", "clients")
        (self.folder / "stop").touch()
        self.tier(130, "release", "clients", "--again")
        self.assertEqual([self.row("release"), self.row("clients")], ["interrupted 1 0 0", "not run 0 0 0"])

    def test_a_crash_and_a_test_without_a_result_fail(self):
        self.define({"a": "kill -ABRT $$", "b": "kill -KILL $PPID", "c": "true"})
        self.tier(1, "release")
        self.assertEqual(self.row("release"), "FAILED 0 3 0")
        self.assertIn("release: failed: a\n", self.output)

    def test_slow_tests_run_only_in_their_stage(self):
        self.define({"a": "true", "b": "true"})
        file = self.root / "build/release/CTestTestfile.cmake"
        first, second = file.read_text().split("add_test(b")
        file.write_text(f"{first}if(CTEST_CONFIGURATION_TYPE STREQUAL slow)\nadd_test(b{second}"
                        "set_tests_properties(b PROPERTIES LABELS slow)\nendif()\n")
        self.assertEqual([self.tier(0, "release"), self.tier(0, "slow")], [["a"], ["b"]])

    def test_a_skip_is_no_pass_and_is_tried_again(self):
        self.define({"a": "true", "b": "echo 'skipped: no FUSE'", "c": "echo 'OK (skipped=2)' >&2",
                     "clients.a": "test -e php || { echo 'a.cc:1: Skipped'; echo no PHP; exit 77; }"})
        self.tier(0, "release", "clients")
        self.assertEqual([self.row("release"), self.row("clients")], ["partly skipped 1 0 2", "skipped 0 0 1"])
        self.assertIn("release: skipped: b: no FUSE", self.output)
        self.assertIn("clients: skipped: clients.a: no PHP", self.output)
        (self.folder / "php").touch()
        self.assertCountEqual(self.tier(0, "release", "clients"), ["b", "c", "clients.a"])
        self.assertEqual(self.row("clients"), "passed 1 0 0")

    def test_a_stage_without_tests_or_without_a_build_fails(self):
        self.define({"a": "true"})
        self.tier(1, "clients")
        (self.folder / "broken_build").touch()
        self.assertEqual(self.tier(1, "release"), [])

    def test_a_sanitizer_report_fails_the_stage_although_its_test_passed(self):
        (self.folder / "report").write_text('eval "${1%:*}"; echo "report $2" >"$log_path.7"')
        self.define({"a": 'sh report "$ASAN_OPTIONS" 1; sh report "$UBSAN_OPTIONS" 2'}, "asan")
        self.define({"os.a": 'sh report "$TSAN_OPTIONS" 3'}, "tsan")
        self.tier(1, "sanitizers")
        self.assertCountEqual(re.findall(r"report (\d)", self.output), "123")

    def test_results_do_not_count_if_the_source_changed_meanwhile(self):
        self.define({"a": "touch check*/tests/launcher/stages.py"})
        self.tier(1, "release")
        self.assertIn("sources changed: tests/launcher/stages.py", self.output)
        self.tier(0, "--status")
        self.assertEqual(self.row("release"), "not run 0 0 0")

    def test_an_unknown_stage_is_refused(self):
        self.tier(2, "sanitisers")
        self.assertIn("choose from release, sanitizers", self.output)


if __name__ == "__main__":
    unittest.main()
