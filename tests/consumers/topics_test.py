"""`quern-sim test` with a worker that gets its input from one topic and publishes to another."""
import shlex
import sys
import unittest
from pathlib import Path

from command_test import Case

WORKER = [sys.executable, "-S", str(Path(__file__).resolve().with_name("publishing_worker.py"))]
LEDGER = """
[[queues]]
name = "ledger.fifo"

[[topics]]
name = "paid.fifo"

[[topics.subscriptions]]
queue = "ledger.fifo"
"""
OPTIONS = ["--queue", "orders", "--topic", "placed=orders", "--publish", "orders.txt", "--queues", "ledger.toml",
           "--state", shlex.join([*WORKER, "drain"]), "--work-limit", "500ms", "--no-confirm", "--seeds", "0"]


class Topics(Case):
    def setUp(self) -> None:
        super().setUp()
        (self.here / "ledger.toml").write_text(LEDGER)

    def test_a_repeated_publish_is_caught_and_the_idempotent_twin_passes(self) -> None:
        output = self.sim(1, *OPTIONS, "--rule", "on publish paid.fifo/1 after: kill", "--", *WORKER)
        self.assertIn("1 line too many, compared with a run without faults\n  + a\n", output)
        self.assertRegex(output, "(?s)publishes paid.fifo/1.*killed after its publish.*publishes paid.fifo/[23]")
        output = self.sim(0, *OPTIONS, "--", *WORKER, "idempotent")
        fired = output.partition("Faults that did not fire")[0]
        for fault in ("kill before", "kill after", "error attempts=all before", "error scope=entry before",
                      "drop attempts=all after"):
            self.assertIn(f"1 {fault} publish\n", fired)

    def test_an_ignored_entry_is_found_shrunk_and_replayed(self) -> None:
        output = self.sim(1, *OPTIONS, "--", *WORKER, "idempotent", "careless")
        self.assertIn("FAILED failed-publish-entry: the state has 1 line", output)
        self.assertIn("Shrunk to 1 message and 1 fault", output)
        replay = ["--replay", "quern-scenarios/failed-publish-entry.plan", "--no-confirm"]
        self.assertIn("gets a failed entry for paid.fifo/1 in its PublishBatch", self.sim(1, *replay))
        self.sim(0, *replay, "--", *WORKER, "idempotent")


if __name__ == "__main__":
    unittest.main()
