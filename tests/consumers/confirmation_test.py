"""Verdicts of `quern-sim test` that take real time. A short --settle-limit scales the waits down."""
import unittest

from command_test import KILL, ONCE, ORDERS, WORKER, Case

STATE = ["--state", 'touch "$QUERN_SIM_DIR/done"; cat "$QUERN_SIM_DIR/done"']
# A confirming run lingers for 2.25 s, and at most for 9 s.
SHORT = [*ORDERS, "--settle-limit", "3s", "--visibility", "5s"]


class Confirmation(Case):
    def test_a_failure_that_nothing_explains_is_inconclusive(self) -> None:
        output = self.sim(3, *SHORT, "--check", "test -e seen || { touch seen; echo lost; exit 1; }",
                          "--rule", "on delete orders/1 after: kill", "--", *WORKER)
        self.assertRegex(output, "(?s)INCONCLUSIVE .*lost; this did not recur.*is killed after its delete")

    def test_a_slow_outbox_passes_its_check(self) -> None:
        self.sim(0, *SHORT, "--check", ONCE, "--rule", "on receive before: error", "--", *WORKER, "slow-outbox",
                 "idempotent")

    def test_a_slow_outbox_that_a_restart_flushes_has_the_right_state(self) -> None:
        self.sim(0, *SHORT, *STATE, *KILL, "--", *WORKER, "slow-outbox", "idempotent")

    def test_a_message_that_is_stuck_for_three_leases_fails(self) -> None:
        # As with the defaults, the lease is two settle limits.
        output = self.sim(1, *ORDERS, "--settle-limit", "3s", "--work-limit", "600ms", "--visibility", "6s",
                          "--workers", "1", "--rule", "on change_visibility orders/1 before: kill",
                          "--", *WORKER, "claim", "for-ever")
        self.assertIn("orders/1 was neither deleted nor dead-lettered", output)


if __name__ == "__main__":
    unittest.main()
