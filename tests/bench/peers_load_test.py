"""Builds the load generator of bench/peers and runs it against Quern. The argument is Quern's build folder."""
import json
import os
import shutil
import signal
import socket
import subprocess
import sys
import tempfile
import time
import unittest
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from unittest import mock

PEERS = Path(__file__).resolve().parents[2] / "bench/peers"
sys.path.insert(0, str(PEERS))
import measure  # noqa: E402
import meters  # noqa: E402
import network  # noqa: E402
import production  # noqa: E402
import rows  # noqa: E402
import servers  # noqa: E402


class Load(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        folder = Path(cls.enterClassContext(tempfile.TemporaryDirectory()))
        subprocess.run(["cmake", "-S", PEERS / "load", "-B", folder, "-G", "Ninja", f"-DQUERN={BUILD}"], check=True)
        subprocess.run(["cmake", "--build", folder, "--parallel", "2"], check=True)
        cls.load = meters.LoadGenerator(folder / "load")
        cls.cluster = cls.enterClassContext(servers.Quern("quern", folder / "cluster", BUILD / "bin"))

    def fill(self, queue):
        options = {"queue": queue, "count": 25, "size": 64}
        self.assertNotIn("error", self.load.run(self.cluster, "fill", options))
        return options

    def take_one(self, queue):
        return json.loads(self.cluster.command("receive", queue, "--delete"))["body"]

    def test_native_and_sqs_rows_pass_their_checks(self):
        unpaced = [row for row in rows.DEFAULT_ROWS if "rate" not in row.options]  # a busy machine may not keep a pace
        for run in measure.compare(self.load, [self.cluster], unpaced, rounds=1, seconds=3):
            self.assertNotIn("error", run)
            self.assertGreater(run["server_cpu_us"], 0)

    def test_rows_with_their_own_cluster_pass_their_checks(self):
        chosen = [row for row in rows.ROWS if row.name in ("tls", "fifo", "idle")]
        runs = list(measure.compare(None, [self.cluster], chosen, rounds=1, seconds=1))
        for row, run in zip(chosen, runs, strict=True):
            self.assertNotIn("error", run)
            self.assertGreater(run[row.figure], 0)

    def tiny_run(self, name, **options):
        row = next(row for row in rows.ROWS if row.name == name)
        row = row._replace(options=row.options | {"warmup-ms": 200} | options)
        run, = measure.compare(self.load, [self.cluster], [row], 1, 2, production.Scale(tail_seconds=2, mib=2))
        self.assertNotIn("error", run)
        self.assertGreater(run[row.figure], 0)
        return run

    def need_namespaces(self):
        if network.obstacle():
            self.skipTest(network.obstacle())
        try:
            with network.namespaces(self.load.program.with_name("delay_line"), 0):
                pass
        except OSError as error:
            if "not permitted" not in str(error):  # as for root in a container
                raise
            self.skipTest(str(error))

    def test_a_tail_run_keeps_a_backlog_takes_a_backup_and_delivers_everything(self):
        for name in "tail", "sqs-tail":
            run = self.tiny_run(name, rate=50, backlog=300)
            self.assertGreater(run["waiting"], 200)
            self.assertEqual(run["backup"]["queues"], 1)
            self.assertEqual((run["missing"], run["duplicates"]), (0, 0))
            self.assertEqual(max(run["max_us_by_second"]), int(run["max_us"]))

    def test_sqs_receivers_do_not_connect_while_the_backlog_is_filled(self):
        """The gateway would close their unused connections. They start before the sender, so they would come first."""
        with ThreadPoolExecutor() as pool, socket.create_server(("127.0.0.1", 0)) as gateway:
            ports = ",".join([str(gateway.getsockname()[1])] * 3)
            pool.submit(self.load.run, self.cluster, "steady",
                        {"queue": "unused", "sqs-ports": ports, "rate": 1, "in-flight": 1, "backlog": 9}, sqs=True)
            gateway.settimeout(120)
            with gateway.accept()[0] as first, first.makefile("rb") as request:
                self.assertIn(b"X-Amz-Target: AmazonSQS.SendMessage\r\n", request)

    def test_sends_that_are_due_during_a_stall_count_it(self):
        cluster = self.enterContext(self.cluster.another(Path(f"{self.cluster.folder}+stalled")))

        def stall():
            time.sleep(1)
            for process in cluster.processes:
                process.send_signal(signal.SIGSTOP)
            time.sleep(7)
            for process in cluster.processes:
                process.send_signal(signal.SIGCONT)
            return {}

        # Timed from its submission, only the one send in flight would be slow. A busy machine only adds to the wait.
        run = self.load.run(cluster, "steady", {"rate": 20, "in-flight": 1, "measure-ms": 6000}, meanwhile=stall)
        self.assertNotIn("error", run)
        self.assertGreaterEqual(run["timed"], 120)
        self.assertGreater(run["p50_us"], 1e6)

    def test_snapshots_that_appear_during_a_run_are_counted(self):
        cluster = self.cluster.another(self.cluster.folder / "watched")
        cluster.ports, cluster.env = self.cluster.ports, self.cluster.env
        old, new = (cluster.folder / f"data0/snapshots/{name}.snap" for name in "ab")
        old.parent.mkdir(parents=True)
        old.touch()
        with mock.patch.object(production, "time", wraps=time) as clock:
            clock.sleep = lambda seconds: (new.touch(), time.sleep(seconds))
            record = production.snapshots_and_backup(cluster, 0.1)
        self.assertEqual(len(record["snapshots_s"]), 1)

    def test_large_bodies_and_many_queues_pass_their_checks(self):
        for run in self.tiny_run("cycle-64k"), self.tiny_run("sqs-cycle-64k"), self.tiny_run("queues", queues=9):
            self.assertEqual((run["missing"], run["duplicates"]), (0, 0))

    def test_messages_are_spread_evenly_over_queues(self):
        self.assertNotIn("error", self.load.run(self.cluster, "fill", {"queue": "many", "queues": 3, "count": 12}))
        for number in range(3):
            self.assertIn('"ready":4,', self.cluster.command("queue", "show", f"manys{number}"))

    def test_every_replica_writes_each_byte(self):
        if subprocess.check_output(["stat", "-f", "--format=%T", self.cluster.folder]).strip() in (b"tmpfs", b"ramfs"):
            self.skipTest("TMPDIR is in memory, where the kernel counts no writes")
        for name in "written-flow", "written-backlog":
            self.assertGreater(self.tiny_run(name)["written"], 0.6)  # a third replica may lag

    def test_a_send_between_zones_waits_for_the_wire(self):
        self.need_namespaces()
        run = self.tiny_run("zones-send-1")
        self.assertGreaterEqual(min(run["round_trip_us"], run["p50_us"]), 2000)

    def test_a_rebuilt_replica_has_all_messages(self):
        self.need_namespaces()
        run = self.tiny_run("zones-rebuild")
        self.assertEqual((run["drain_messages"], run["drain_missing"]), (2048, 0))

    def test_namespaces_end_with_their_block(self):
        self.need_namespaces()
        own = os.readlink("/proc/thread-self/ns/net")
        with network.namespaces(self.load.program.with_name("delay_line"), 0) as wired, wired.at(1):
            self.assertNotEqual(os.readlink("/proc/thread-self/ns/net"), own)
        self.assertEqual(os.readlink("/proc/thread-self/ns/net"), own)
        self.assertFalse(any(map(os.path.exists, wired.paths)))

    def test_a_drain_gets_what_was_filled(self):
        result = self.load.run(self.cluster, "drain", self.fill("whole"))
        self.assertEqual([result.get(key) for key in ("messages", "missing", "duplicates", "error")], [25, 0, 0, None])

    def test_a_duplicate_does_not_make_up_for_a_missing_message(self):
        options = self.fill("swapped")
        self.take_one("swapped")
        body = self.take_one("swapped")
        for _ in range(2):
            self.cluster.command("send", "swapped", body)
        self.assertIn("1 are missing; 1 duplicates", self.load.run(self.cluster, "drain", options)["error"])

    def test_a_changed_body_is_noticed(self):
        options = self.fill("changed")
        self.cluster.command("send", "changed", self.take_one("changed")[:-1] + "!")
        self.assertIn("damaged", self.load.run(self.cluster, "drain", options)["error"])

    def test_wrong_options_are_refused(self):
        for options in {"size": 8}, {"batch": 0}, {"count": "1e3"}, {"queue": "a;b"}, {"colour": 1}, {"backlog": 1}:
            self.assertIn("exited with 2", self.load.run(self.cluster, "fill", options)["error"])


if __name__ == "__main__":
    BUILD = Path(sys.argv.pop(1)).resolve()
    libraries = ["librabbitmq", "libnats", "hiredis"]
    if not shutil.which("pkg-config") or subprocess.run(["pkg-config", "--exists", *libraries]).returncode:
        print("skipped: apt-get install pkgconf librabbitmq-dev libnats-dev libhiredis-dev")
        sys.exit(77)
    unittest.main()
