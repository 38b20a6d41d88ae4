"""That the soak notices failed batch entries and bad stops, refuses wrong options, and cleans up after signals."""
import itertools
import os
import pathlib
import signal
import subprocess
import sys
import tempfile
import unittest
from types import SimpleNamespace
from unittest import mock

import soak
import upkeep
from clients import Interrupted
from site_of_nodes import PROGRAMS, Node, Site, has_exited, until
from workload import Workload


class Batches(unittest.TestCase):
    def send_two(self, **response):
        site = mock.Mock(environment={"QUERN_AUTHORITY": None})
        self.load = Workload(site)
        self.load.send(mock.Mock(protocol="SQS", call=lambda *_, **__: response), "plain", 2)

    def test_a_whole_batch_counts(self):
        self.send_two(Successful=[{"Id": "0"}, {"Id": "1"}])
        self.assertEqual(self.load.all_counts(), {"batches sent": 1, "sent: SQS": 2, "ledger: acknowledged": 2})

    def test_a_failure_at_the_server_is_an_interruption(self):
        with self.assertRaises(Interrupted):
            self.send_two(Successful=[{"Id": "1"}], Failed=[{"Id": "0", "SenderFault": False}])
        self.assertEqual(self.load.all_counts(), {"ledger: acknowledged": 1})

    def test_a_refused_or_unanswered_entry_fails_the_run(self):
        for failed in [{"Id": "0", "SenderFault": True}], []:
            with self.assertRaises(AssertionError):
                self.send_two(Successful=[{"Id": "1"}], Failed=failed)


class Length(unittest.TestCase):
    def test_a_run_is_doubled_once_and_only_if_it_needs_longer(self):
        for needs_longer, end in (False, 60), (True, 120):
            with mock.patch("soak.time", monotonic=itertools.count(0, 10).__next__):
                self.assertEqual(list(soak.sample_times(60, lambda: needs_longer))[-1], end - 10)


class WithFolder(unittest.TestCase):
    def setUp(self):
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))


class Stops(WithFolder):
    def failures(self, number, status=0, damage=0):
        """Stops a script that stands in for a node."""
        program, node, load = self.folder / "program", Node(self.folder), SimpleNamespace(failures=[])
        program.write_text(f"#!/bin/sh\ntrap 'exit {status}' TERM\necho up\nfor _ in $(seq 600); do sleep 0.1; done\n")
        program.chmod(0o755)
        (self.folder / "log").write_text("")
        upkeep.adopt_nodes()
        node.start(program, PATH=os.defpath)
        self.addCleanup(node.stop)
        until(node.log, "the trap is set")
        with mock.patch.object(upkeep, "metric", lambda *_: damage if node.pid() else None):
            upkeep.stop_node(load, node, number)
        return [failure.partition(": ")[2] for failure in load.failures]

    def test_a_node_must_exit_with_0_after_sigterm(self):
        self.assertEqual(self.failures(signal.SIGTERM) + self.failures(signal.SIGKILL), [])
        self.assertEqual(self.failures(signal.SIGTERM, status=3), ["exit status 3 after SIGTERM"])

    def test_damage_is_read_before_the_stop(self):
        self.assertEqual(self.failures(signal.SIGKILL, damage=2), ["damage_found_total is 2"])


class Closing(unittest.TestCase):
    def test_unsent_input_leaves_no_nodes_and_no_files(self):
        site = Site()
        for node in site.nodes:
            self.addCleanup(node.stop)
        running = [node.pid() for node in site.start().nodes]
        sender = site.begin("true", stdin=subprocess.PIPE)
        sender.wait(60)
        sender.stdin.write("unsent")
        site.close()
        self.assertEqual([has_exited(pid) for pid in running], [True] * 3)
        self.assertFalse(site.folder.exists())


class Command(WithFolder):
    def begin(self, *words):
        """With a relative QUERN_BUILD."""
        def default_signals():
            for number in signal.SIGINT, signal.SIGHUP:
                signal.signal(number, signal.SIG_DFL)
        environment = os.environ | {"TMPDIR": str(self.folder), "QUERN_BUILD": PROGRAMS.parent.name}
        process = self.enterContext(subprocess.Popen(
            [sys.executable, "-B", soak.__file__, *map(str, words)], cwd=PROGRAMS.parents[1], env=environment,
            stderr=subprocess.PIPE, text=True, preexec_fn=default_signals))
        self.addCleanup(process.terminate)
        return process

    def test_wrong_usage_leaves_the_samples_alone(self):
        samples = self.folder / "samples"
        samples.write_text("earlier")
        for minutes, complaint in (1, "at least 1.5"), (29, "needs --ledger-only"):
            process = self.begin("--samples", samples, "--minutes", minutes)
            self.assertIn(complaint, process.communicate(timeout=60)[1])
            self.assertEqual((process.returncode, samples.read_text()), (2, "earlier"))

    def test_a_signal_leaves_no_nodes_and_no_files(self):
        for number in signal.SIGHUP, signal.SIGINT:
            process = self.begin()

            def pids():
                self.assertIsNone(process.poll())
                found = [Node(file.parent).pid() for file in self.folder.glob("*/quern-cluster/*/pid")]
                return len(found) == 3 and all(found) and found
            running = until(pids, "the nodes run")
            for file in self.folder.glob("*/quern-cluster/*/pid"):
                self.addCleanup(Node(file.parent).stop)
            process.send_signal(number)
            self.assertEqual(process.communicate(timeout=60)[1], f"not passed: ended by {number.name}\n")
            self.assertEqual((process.returncode, list(self.folder.iterdir())), (1, []))
            self.assertTrue(all(map(has_exited, running)))


if __name__ == "__main__":
    unittest.main()
