"""The real programs of earlier releases: rolling upgrades as the manual describes them, and old clients."""
import itertools
import json
import re
import signal
import sys
import threading
import unittest

from releases import FIRST, PROGRAMS, RECORDED, RELEASES, SECOND, SOURCE, THIRD, ReleasedSite, programs_of, until
from stored_data import receive_twice

MANUAL = (SOURCE / "docs/operating/upgrade.md").read_text()
CHECK = re.search(r"\*\*Check the configuration.*?```sh\n(.*?)```", MANUAL, re.S)[1]
ROLLING_RESTART = re.search(r"\*\*Rolling restart.*?```sh\n(.*?)```", MANUAL, re.S)[1]
NEWEST_LEVEL = re.search(r"quern cluster set (level=\d+)", MANUAL)[1]


class Ledger:
    """Sends and receives with one release's command line, and notes what was acknowledged and what arrived."""

    def __init__(self, site, program):
        self.site, self.program = site, program
        self.acknowledged, self.received, self.errors = set(), set(), []
        self.ending = threading.Event()
        self.ask("queue", "create", "load", "--visibility", "5s")
        self.threads = [threading.Thread(target=work, daemon=True) for work in (self.produce, self.consume)]
        for thread in self.threads:
            thread.start()

    def ask(self, *words, **options):
        done = self.site.run(self.program, "--json", *words, check=False, **options)
        if done.returncode != 0:
            self.errors.append(done.stdout + done.stderr)
        return done

    def produce(self):
        numbers = itertools.count()
        while not self.ending.wait(0.1):
            bodies = [str(next(numbers)) for _ in range(50)]
            if self.ask("send", "load", "--lines", "-", stdin="\n".join(bodies)).returncode == 0:
                self.acknowledged.update(bodies)

    def receive(self):
        printed = self.ask("receive", "load", "--max", 1000, "--wait", "1s", "--delete").stdout
        self.received.update(json.loads(line).get("body") for line in printed.splitlines())

    def consume(self):
        while not self.ending.wait(0.3):
            self.receive()

    def await_progress(self):
        before = len(self.received)
        until(lambda: len(self.received) > before, f"messages flow; errors: {self.errors}")

    def stop(self):
        self.ending.set()
        for thread in self.threads:
            thread.join()


class Rolling(unittest.TestCase):
    def assert_state(self, level, versions):
        """Asks through each node, so that balancers of both releases answer."""
        def is_shown(endpoints):
            checked = json.loads(self.site.until_ok("--json", "upgrade", "check", *endpoints))
            return checked["level"] == level and [node["version"] for node in checked["nodes"]]
        until(lambda: is_shown([]) == versions, f"level {level} and versions {versions} are shown")
        for node in self.site.nodes:
            alone = "--only-endpoints", "--endpoint", f"{node.host}:7400"
            until(lambda: is_shown(alone), f"{node.host} shows level {level}")
            self.site.until_ok("cluster", "status", *alone)
            # Whichever release writes these entries, the other must read them, also after a rollback.
            for command in ("queue create brief", "send brief one", "receive brief --delete", "queue delete brief",
                            "user create brief", "user grant brief send", "user delete brief"):
                self.site.quern(*command.split(), *alone)
        self.ledger.await_progress()

    def assert_upgrade_is_advised(self):
        site = self.site
        for node in site.nodes[:2]:
            alone = "--only-endpoints", "--endpoint", f"{node.host}:7400"
            self.assertIn("upgrade", site.quern("cluster", "set", NEWEST_LEVEL, *alone, check=False).stderr)
        site.until_ok("cluster", "transfer-leader", 0, 2)
        reset = site.run("quernd", "--config", site.nodes[0].folder / "node.toml", "--reset-admin", check=False)
        self.assertIn("it runs the first release, so upgrade it first", reset.stderr)

    def assert_topics_are_refused(self):
        for node in self.site.nodes:
            alone = "--only-endpoints", "--endpoint", f"{node.host}:7400"
            refused = self.site.quern("topic", "create", "news", *alone, check=False)
            self.assertRegex(refused.stderr, "^quern: unsupported_operation: .*upgrade")

    def restart(self, *numbers):
        self.site.run("sh", "-ec", ROLLING_RESTART, HOSTS=" ".join(self.site.nodes[n - 1].host for n in numbers))
        for number in numbers:  # a release may have today's version number
            self.assertTrue((PROGRAMS / "quernd").samefile(f"/proc/{self.site.nodes[number - 1].pid()}/exe"))

    def upgrade(self, release, level, shown_alone, shown_beside):
        old = programs_of(release)
        site = self.site = ReleasedSite(numbers=(1, 2, 3))
        self.addCleanup(site.close)
        new = site.json("version")["version"]
        site.start(old / "quernd")
        backlog = [f"kept {number}" for number in range(500)]
        site.run(old / "quern", "queue", "create", "backlog")
        site.run(old / "quern", "send", "backlog", "--lines", "-", stdin="\n".join(backlog))
        stored = [message["body"] for message in site.messages("peek", "backlog", "--max", 1000)]
        self.assertCountEqual(stored, backlog)  # the first release's batches may overtake each other
        ledger = self.ledger = Ledger(site, old / "quern")
        self.addCleanup(ledger.stop)

        site.run("sh", "-ec", CHECK, HOSTS=" ".join(node.host for node in site.nodes))
        self.assert_state(level, [shown_alone] * 3)
        self.restart(1)
        for leader in 1, 2:  # either release leads the catalogue
            site.until_ok("cluster", "transfer-leader", 0, leader)
            self.assert_state(level, [new, shown_beside, shown_beside])
        self.assert_topics_are_refused()
        if release == FIRST:
            self.assert_upgrade_is_advised()
        self.restart(2)
        self.assert_state(level, [new, new, shown_beside])

        for number in 2, 1:  # the rollback
            site.quern("cluster", "safe-to-stop", number, "--wait", "2m")
            site.nodes[number - 1].stop(signal.SIGTERM)
            refused = site.quern("cluster", "safe-to-stop", 3, check=False)
            self.assertEqual((refused.returncode, refused.stdout[:8]), (1, "not now:"), refused.stderr)
            site.nodes[number - 1].start(old / "quernd")
        self.assert_state(level, [shown_alone] * 3)

        self.restart(1, 2, 3)
        self.assert_state(level, [new] * 3)
        self.assert_topics_are_refused()
        site.until_ok("cluster", "set", NEWEST_LEVEL)
        self.assert_state(int(NEWEST_LEVEL.split("=")[1]), [new] * 3)
        for command in "topic create news", "topic subscribe news load", "publish news published":
            site.quern(*command.split())
        ledger.acknowledged.add("published")
        ledger.stop()
        until(lambda: ledger.receive() or ledger.received >= ledger.acknowledged, "every message has arrived")
        self.assertEqual((ledger.errors, ledger.received), ([], ledger.acknowledged))
        self.assertEqual(site.counters("load")["sent"], len(ledger.acknowledged), "none was stored twice")
        self.assertEqual([message["body"] for message in site.messages("peek", "backlog", "--max", 1000)], stored)
        print(f"{release}: {len(ledger.acknowledged)} messages and seven restarts without an error")

    def test_from_the_first_release(self):
        self.upgrade(FIRST, 1, "unknown", "earlier")

    def test_from_the_second_release(self):
        self.upgrade(SECOND, 6, "0.1.0", "0.1.0")

    def test_from_the_third_release(self):
        self.upgrade(THIRD, 7, "0.2.0", "0.2.0")

    def test_options_that_the_second_release_lacks_advise_the_upgrade(self):
        site = ReleasedSite()
        self.addCleanup(site.close)
        site.start(programs_of(SECOND) / "quernd")
        for queue, *options in ("wide", "--partitions", 2, "--min-partitions", 2), ("late", "--late-deletes", "accept"):
            for verb, advice in ("create", "finish the upgrade"), ("set", "quern upgrade check"):
                done = site.quern("queue", verb, queue, *options, check=False)
                self.assertEqual(done.returncode, 1, done.stdout)
                self.assertIn(advice, done.stderr)


class OldClients(unittest.TestCase):
    def begin(self, release, numbers=(1,)):
        self.program = programs_of(release) / "quern"
        self.site = ReleasedSite(numbers=numbers)
        self.addCleanup(self.site.close)
        return self.site.start()

    def old(self, *words):
        return [json.loads(line) for line in self.site.run(self.program, "--json", *words).stdout.splitlines()]

    def refusal(self, *words):
        done = self.site.run(self.program, *words, check=False)
        self.assertEqual(done.returncode, 1, done.stdout)
        self.assertNotIn("protocol_error", done.stderr)
        return done.stderr

    def test_first_release_uses_queues_with_newer_features(self):
        site = self.begin(FIRST)
        site.make_dead_letters("failing", 2)
        site.quern("queue", "create", "urgent", "--priorities", 3)
        site.quern("queue", "create", "wide", "--partitions", 4)
        for queue in "failing", "urgent", "wide":
            self.assertEqual(self.old("queue", "set", queue, "--visibility", "1m")[0]["queue"], queue)
            self.old("send", queue, "one", "--timeout", 3600)
            self.assertEqual(self.old("queue", "show", queue)[0]["counters"]["ready"], 1)
            self.assertEqual(self.old("peek", queue)[0]["body"], "one")
            receipt = self.old("receive", queue)[0]["receipt"]
            self.old("visibility", queue, receipt, "2m")
            self.old("delete", queue, receipt)
            self.old("queue", "purge", queue)
        self.assertEqual(site.json("queue", "show", "failing")["attributes"]["dead_letter_queue"], "failing-dead")
        self.assertEqual(len(self.old("receive", "failing-dead", "--max", 5, "--delete")), 2)
        site.quern("queue", "pause", "urgent")
        self.assertIn("sends to the queue are paused", self.refusal("send", "urgent", "one", "--timeout", 3))
        self.assertEqual(self.old("queue", "create", "orders.fifo")[0]["queue"], "orders.fifo")
        self.assertIn("upgrade this client", self.refusal("send", "orders.fifo", "one"))
        site.quern("send", "orders.fifo", "paid", "--group", "g", "--deduplication-id", "d")
        self.assertEqual(self.old("queue", "show", "orders.fifo")[0]["counters"]["ready"], 1)
        self.assertEqual(self.old("receive", "orders.fifo", "--delete")[0]["body"], "paid")
        for queue in self.old("queue", "list")[0]["queues"]:
            self.old("queue", "delete", queue)
        self.assertEqual(site.json("queue", "list")["queues"], [])

    def test_first_release_manages_users(self):
        site = self.begin(FIRST)
        site.make_user("watcher", "observe", "peek")
        self.assertEqual(self.old("user", "list")[0]["users"][1]["grants"][0]["actions"], ["peek"])
        self.old("user", "revoke", "watcher", "all")
        self.old("user", "revoke", "watcher", "purge")
        self.old("user", "grant", "watcher", "all", "--prefix", "z")
        grant, = site.json("user", "list")["users"][1]["grants"]
        self.assertEqual((grant["queue_prefix"], len(grant["actions"])), ("z", 11))
        self.assertNotIn("administer", grant["actions"])
        self.assertIn("whole cluster", self.refusal("user", "grant", "watcher", "administer", "--prefix", "z"))

    def test_first_release_shows_a_cluster_with_a_lost_node(self):
        site = self.begin(FIRST, numbers=(1, 2, 3))
        site.nodes[2].stop()
        site.until_ok("cluster", "set", "replace_after=1s")
        until(lambda: " lost " in site.quern("cluster", "status", check=False).stdout, "node 3 is lost")
        shown = site.run(self.program, "--json", "cluster", "status", check=False).stdout
        self.assertEqual([node["reachable"] for node in json.loads(shown)["nodes"]], [True, True, False])

    def test_each_release_receives_from_topics_without_seeing_them(self):
        for release in RELEASES:
            with self.subTest(release):
                site = self.begin(release)
                for command in ("queue create orders", "topic create news", "topic subscribe news orders",
                                "publish news 1"):
                    site.quern(*command.split())
                self.assertEqual(self.old("queue", "list")[0]["queues"], ["orders"])
                self.assertEqual(self.old("receive", "orders", "--wait", "20s", "--delete")[0]["body"], "1")
                self.assertIn("invalid_name", self.refusal("send", "~news", "2"))
                if release != FIRST:  # which has no backups
                    self.assertRegex(self.refusal("backup", "create", "backup"), 'upgrade `quern`.*topic "news"')
                    site.quern("topic", "delete", "news")
                    until(lambda: site.run(self.program, "backup", "create", "backup", check=False).returncode == 0,
                          "a backup succeeds without the topic")
                    site.quern("backup", "verify", "backup")

    def assert_sees_everything(self, release):
        site = self.begin(release)
        self.assertEqual(self.old("queue", "create", "orders.fifo")[0]["queue"], "orders.fifo")
        self.old("send", "orders.fifo", "paid", "--group", "g", "--deduplication-id", "d")
        self.assertEqual(self.old("receive", "orders.fifo")[0]["group"], "g")
        self.old("queue", "pause", "orders.fifo")
        self.assertEqual(self.old("queue", "show", "orders.fifo")[0]["attributes"]["paused"], 3)
        site.make_user("watcher", "observe")
        self.assertEqual(self.old("user", "list")[0]["users"][1]["grants"][0]["actions"], ["observe"])
        self.assertIn("whole cluster", self.refusal("user", "grant", "watcher", "all", "administer", "--prefix", "z"))
        for command in "cluster status", "top --once", "events", "disk", "upgrade check", "backup create backup":
            self.assertTrue(self.old(*command.split()), command)

    def test_second_release_still_sees_everything(self):
        self.assert_sees_everything(SECOND)
        self.site.quern("queue", "create", "newer", "--late-deletes", "accept")
        self.assertIn("upgrade `quern`", self.refusal("backup", "create", "backup"))
        self.site.quern("queue", "set", "newer", "--late-deletes", "default")
        self.assertEqual(self.old("backup", "create", "backup")[0]["queues"], 2)
        self.site.quern("backup", "verify", "backup")

    def test_third_release_still_sees_everything(self):
        self.assert_sees_everything(THIRD)
        site, queues = self.site, RECORDED / f"{THIRD}-queues.toml"
        self.assertEqual(len(self.old("queue", "apply", queues)[0]["created"]), 4)
        self.assertEqual(len(site.json("queue", "apply", queues)["unchanged"]), 4)
        self.assertEqual(self.old("queue", "show", "images")[0]["attributes"]["late_deletes"], "accept")
        self.old("send", "clicks", "in a partition")
        self.assertEqual(self.old("receive", "clicks", "--wait", "20s")[0]["body"], "in a partition")
        site.quern("queue", "create", "slow")
        self.assertIn("receipt_stale", self.refusal("delete", "slow", receive_twice(site, "slow", "late")))
        self.assertEqual(self.old("queue", "show", "slow")[0]["counters"]["late_deletes_ignored"], 1)
        self.old("backup", "create", "backup")
        site.quern("backup", "verify", "backup")


if __name__ == "__main__":
    try:
        for one in RELEASES:
            programs_of(one)
    except unittest.SkipTest as reason:
        print(f"skipped: {reason}")
        sys.exit(77)
    unittest.main()
