"""Builds the load generator of bench/peers and runs it against Quern. The argument is Quern's build folder."""
import json
import shutil
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

PEERS = Path(__file__).resolve().parents[2] / "bench/peers"
sys.path.insert(0, str(PEERS))
import measure  # noqa: E402
import rows  # noqa: E402
import servers  # noqa: E402


class Load(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        folder = Path(cls.enterClassContext(tempfile.TemporaryDirectory()))
        subprocess.run(["cmake", "-S", PEERS / "load", "-B", folder, "-G", "Ninja", f"-DQUERN={BUILD}"], check=True)
        subprocess.run(["cmake", "--build", folder, "--parallel", "2"], check=True)
        cls.load = measure.LoadGenerator(folder / "load")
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
        for options in {"size": 8}, {"batch": 0}, {"count": "1e3"}, {"queue": "a;b"}, {"colour": 1}:
            self.assertIn("exited with 2", self.load.run(self.cluster, "fill", options)["error"])


if __name__ == "__main__":
    BUILD = Path(sys.argv.pop(1)).resolve()
    libraries = ["librabbitmq", "libnats", "hiredis"]
    if not shutil.which("pkg-config") or subprocess.run(["pkg-config", "--exists", *libraries]).returncode:
        print("skipped: apt-get install pkgconf librabbitmq-dev libnats-dev libhiredis-dev")
        sys.exit(77)
    unittest.main()
