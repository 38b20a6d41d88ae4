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

    def test_a_stuck_message_fails_only_if_it_returns_three_times_within_the_wait(self) -> None:
        options = [*ORDERS, "--settle-limit", "3s", "--work-limit", "600ms", "--workers", "1",
                   "--rule", "on change_visibility orders/1 before: kill"]
        output = self.sim(1, *options, "--visibility", "3s", "--", *WORKER, "claim", "for-ever")
        self.assertIn("orders/1 was neither deleted nor dead-lettered", output)
        self.assertIn("If a lock of the worker lasts longer than 12s, raise --settle-limit", output)
        # As with the defaults, the lease is two settle limits.
        self.says_once(3, "still unfinished after 12s", *options, "--visibility", "6s",
                       "--", *WORKER, "claim", "for-ever")

    def test_a_state_that_is_never_reset_is_inconclusive(self) -> None:
        self.says_once(3, "--state prints the same before and after", *SHORT, "--setup", "touch kept", "--check",
                       'cat "$QUERN_SIM_DIR/done" >> kept', "--state", "sort -u kept", *KILL, "--", *WORKER)


if __name__ == "__main__":
    unittest.main()
