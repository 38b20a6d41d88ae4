"""`quern-sim test` finds six typical bugs in boto3, Celery and sqs-consumer workers, and passes the corrected workers.

QUERN_SEEDS is the number of random scenarios that a correct worker must pass, and QUERN_REPLAYS how often a saved
failure is replayed. With QUERN_BUSY_CORES set, other processes keep every core busy during the replays.
"""
import contextlib
import os
import pathlib
import re
import shlex
import shutil
import signal
import subprocess
import time
import unittest
from xml.etree import ElementTree

from sandbox import BUILD, HERE, SOURCE, SandboxTest
from conda_packages import conda_prefix
from npm_packages import node_modules
from site_of_nodes import until
from tutorial_test import EXAMPLE, apply_the_fix

SEEDS = int(os.environ.get("QUERN_SEEDS", 5))
REPLAYS = int(os.environ.get("QUERN_REPLAYS", 3))


@contextlib.contextmanager
def busy_cores():
    count = len(os.sched_getaffinity(0)) if "QUERN_BUSY_CORES" in os.environ else 0
    with contextlib.ExitStack() as stack:
        for _ in range(count):
            stack.callback(stack.enter_context(subprocess.Popen(["sha256sum", "/dev/zero"])).kill)
        yield


class ConsumerTest(SandboxTest):
    arguments = ""

    def setUp(self):
        super().setUp()
        shutil.copytree(HERE, self.folder, dirs_exist_ok=True)
        shutil.copytree(EXAMPLE, self.folder, dirs_exist_ok=True)

    def command(self, *options):
        return "quern-sim", "test", "--junit", "out.xml", *options, *shlex.split(self.arguments)

    def sim(self, *options, status, **variables):
        started = time.monotonic()
        output = self.execute(*self.command(*options), status=status, **variables)
        print(f"{self.id()}: {time.monotonic() - started:.1f} s\n{output}", flush=True)
        self.execute("xmllint", "--noout", "--schema", SOURCE / "tests/unit/consumer/junit.xsd", "out.xml")
        return output

    def assert_caught(self, bug, reason, share=1.0):
        """`share` of the replays must fail too, and the corrected worker must pass the same scenario."""
        self.assertRegex(self.sim("--seeds", 50, status=1, BUG=bug), f"(?m)^FAILED .*{reason}")
        self.assertTrue(ElementTree.parse(self.folder / "out.xml").findall(".//failure"))
        (saved,) = self.folder.glob("quern-scenarios/*.plan")
        text = saved.read_text()
        self.assertIn(len(re.findall("^on ", text, re.M)), (1, 2), text)
        self.assertLessEqual(len(re.findall("^message ", text, re.M)), 3, text)

        with busy_cores():
            outputs = [self.start("quern-sim", "test", "--no-confirm", "--replay", saved, BUG=bug).communicate()[0]
                       for _ in range(REPLAYS)]
        others = [output for output in outputs if not re.search(f"(?m)^FAILED .*{reason}", output)]
        print(f"{self.id()}: {REPLAYS - len(others)} of {REPLAYS} replays failed in the same way", flush=True)
        self.assertGreaterEqual(REPLAYS - len(others), int(share * REPLAYS), "\n".join(others))
        self.execute("quern-sim", "test", "--replay", saved)

    def assert_correct(self):
        self.sim("--seeds", SEEDS, status=0)
        cases = [case.get("name") for case in ElementTree.parse(self.folder / "out.xml").iter("testcase")]
        self.assertEqual(sum(name.startswith("seed-") for name in cases), SEEDS)


class Payments(ConsumerTest):
    arguments = "--queue orders --send orders.txt --setup ./reset.sh --check ./check.sh -- python3 worker.py"

    def test_charges_twice(self):
        self.assertRegex(self.sim(status=1), "(?s)Confirming it in real time.*FAILED .* was charged 2 times")

    def test_corrected(self):
        apply_the_fix(self.folder)
        self.assert_correct()


class Prices(ConsumerTest):
    arguments = """--queues queues.toml --send prices.fifo=prices.txt --check 'python3 check.py prices'
                   -- python3 prices_worker.py"""

    def test_stale_write(self):
        self.assert_caught("stale-write", "has the price of version")

    def test_corrected(self):
        self.assert_correct()


class Invoices(ConsumerTest):
    arguments = """--queue orders --queue invoices --send orders.txt --check 'python3 check.py invoices'
                   -- python3 invoices_worker.py"""

    def test_ignores_a_failed_batch_entry(self):
        self.assert_caught("ignores-failed-entry", "has no invoice")

    def test_corrected(self):
        self.assert_correct()


class RecommendedLoop(ConsumerTest):
    """One of the messages names a missing file, so the worker backs off until that message is dead-lettered.

    Each process prints to its own file: an unbuffered print takes several writes, which would interleave.
    """
    arguments = f"""--queues queues.toml --send jobs=jobs.txt --check 'python3 check.py line_counts'
                    -- sh -c 'exec python3 "$0" jobs >>"$QUERN_SIM_DIR/counts.$$"'
                    {shlex.quote(str(SOURCE / "docs/examples/worker.py"))}"""

    def test_corrected(self):
        self.assert_correct()


class Shipping(ConsumerTest):
    arguments = "--queue orders --send orders.txt --check 'python3 check.py shipping' -- node shipping_worker.js"

    def setUp(self):
        super().setUp()
        self.environment["NODE_PATH"] = node_modules(BUILD)

    def test_check_then_act(self):
        self.assert_caught("check-then-act", "was shipped 2 times", share=0.9)

    def test_stops_polling_after_an_error(self):
        self.assert_caught("stops-polling", "neither deleted nor dead-lettered")

    def test_corrected(self):
        self.assert_correct()


class Billing(ConsumerTest):
    arguments = """--queue celery --visibility 30s --produce 'python3 billing_tasks.py'
                   --check 'python3 check.py billing' -- python3 -m celery -A billing_tasks worker --concurrency 1"""

    def test_not_idempotent(self):
        self.assert_caught("not-idempotent", "was charged 2 times")

    def test_deletes_first(self):
        self.assert_caught("deletes-first", "was charged 0 times")

    def test_corrected(self):
        self.assert_correct()


class CurrentBilling(Billing):
    """Debian's Celery and boto3 speak the Query protocol. Those of conda-forge speak JSON."""

    def setUp(self):
        super().setUp()
        self.environment["PATH"] = f"{conda_prefix(BUILD)}/bin:{self.environment['PATH']}"


class LongLease(ConsumerTest):
    """The message is redelivered after 30 simulated minutes, and the SDKs' calls still succeed."""

    def assert_redelivered(self, arguments, queue):
        self.arguments = arguments
        self.sim("--rule", f"on delete {queue}/1 delivery=1 before: kill", status=0)
        report = "".join(ElementTree.parse(self.folder / "out.xml").getroot().itertext())
        seconds = re.search(rf"([\d.]+) worker \d receives .*{queue}/1 \(delivery 2\)", report)
        self.assertTrue(seconds, report)
        self.assertGreaterEqual(float(seconds[1]), 1800)
        self.assertNotRegex(report, "(?i)signature|skew|RequestExpired")

    def test_boto3(self):
        self.assert_redelivered("--visibility 30m " + Invoices.arguments, "orders")

    def test_celery(self):
        self.assert_redelivered(Billing.arguments.replace("30s", "30m"), "celery")

    def test_sqs_consumer(self):
        self.environment["NODE_PATH"] = node_modules(BUILD)
        self.assert_redelivered("--visibility 30m " + Shipping.arguments, "orders")


class NoVerdict(ConsumerTest):
    def processes(self):
        """Those that have this test's environment."""
        found = []
        for file in pathlib.Path("/proc").glob("[0-9]*/environ"):
            with contextlib.suppress(OSError):
                if f"HOME={self.folder}\0".encode() in file.read_bytes():
                    found.append(file.parent)
        return found

    def test_a_worker_that_never_connects_is_inconclusive(self):
        self.arguments = "--queue orders --send orders.txt --command-limit 1s -- sleep 600"
        self.assertIn("INCONCLUSIVE", self.sim(status=3))
        self.assertEqual(self.processes(), [])

    def test_ctrl_c_ends_celery_and_its_pool(self):
        self.arguments = Billing.arguments
        sim = self.start(*self.command("--seeds", 1000))
        until(lambda: len(self.processes()) >= 5, "quern-sim, two workers and their children run", 300)
        sim.send_signal(signal.SIGINT)
        self.assertIn("INTERRUPTED", sim.communicate()[0])
        self.assertEqual(self.processes(), [])


if __name__ == "__main__":
    unittest.main()
