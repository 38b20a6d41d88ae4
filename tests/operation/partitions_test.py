"""Partitions that are created ahead of load, with the command line against real nodes."""
import json
import subprocess
import unittest

from site_of_nodes import PROGRAMS, SiteTest, until


def partitions(site, queue):
    return site.json("queue", "show", queue).get("parts", [])


class Ahead(SiteTest):
    def test_a_minimum_is_created_shown_checked_and_restored(self):
        site = self.site_of(1).start()
        site.quern("queue", "create", "jobs", "--partitions", 4, "--min-partitions", 2)
        until(lambda: len(partitions(site, "jobs")) == 2, "the partitions exist")
        self.assertEqual(len({one["group"] for one in partitions(site, "jobs")}), 2)
        self.assertRegex(site.quern("queue", "show", "jobs").stdout, r"min_partitions +2\n")
        for words, sentence in [
                (("set", "jobs", "--min-partitions", 5), "cannot exceed"),
                (("set", "jobs", "--partitions", 1), "cannot exceed"),
                (("create", "jobs", "--partitions", 4, "--min-partitions", 3), "min_partitions is 2, not 3"),
                (("create", "a.fifo", "--min-partitions", 2), "FIFO"),
                (("create", "b", "--min-partitions", 2, "--max-messages", 5), "size limit")]:
            self.refused(site.quern("queue", *words, check=False), 1, sentence)

        declared = '[[queues]]\nname = "{}"\nmin_partitions = 3\n'
        self.refused(site.quern("queue", "apply", "-", stdin=declared.format("new"), check=False), 1, "stdin:3")
        site.quern("queue", "apply", "-", stdin=declared.format("jobs"))
        until(lambda: len(partitions(site, "jobs")) == 3, "the third partition exists")
        site.quern("send", "jobs", "hello")
        site.quern("backup", "create", "backup")
        restore = "backup", "restore", site.folder / "backup", "--without-users"

        low = self.site_of(2).start(program=PROGRAMS / "quernd-chaos", QUERND_TEST_LEVEL="6")
        self.refused(low.quern(*restore, check=False), 1, "min_partitions")
        self.refused(low.quern("queue", "create", "jobs", "--partitions", 2, "--min-partitions", 2, check=False),
                     1, "level")

        new = self.site_of(3).start()
        new.quern(*restore)
        until(lambda: len(partitions(new, "jobs")) == 3, "the restored queue has its partitions")
        self.assertEqual(new.json("queue", "show", "jobs")["attributes"]["min_partitions"], 3)
        self.assertEqual(new.quern("receive", "jobs").stdout.splitlines()[-1], "hello")


class OneQueue(SiteTest):
    def setUp(self):
        self.site = site = self.site_of(1).start()
        site.quern("queue", "create", "jobs", "--partitions", 3, "--min-partitions", 3)
        until(lambda: len(partitions(site, "jobs")) == 3, "the partitions exist")
        sender = site.begin("quern", "send", "jobs", "--lines", "-", stdin=subprocess.PIPE)
        for count in range(1, 10):
            print(count, file=sender.stdin, flush=True)
            until(lambda: site.counters("jobs")["sent"] == count, "each line is a request of its own")
        self.first, *others = partitions(site, "jobs")
        self.assertTrue(all(one["counters"]["ready"] > 0 for one in others))

    def messages(self, command, *words):
        return [json.loads(line) for line in self.site.quern("--json", command, "jobs", *words).stdout.splitlines()]

    def test_peek_shows_all_partitions(self):
        self.assertEqual(sorted(int(one["body"]) for one in self.messages("peek")), list(range(1, 10)))
        self.assertEqual(len(self.messages("peek", "--max", 7)), 7)
        self.assertEqual(len(self.messages("peek", "--from", 2)), 9 - 3)
        self.assertEqual(len(self.messages("peek", "--part", self.first["id"])), self.first["counters"]["ready"])

    def test_a_receive_that_cannot_cover_them_says_so(self):
        self.assertIn("stopped after", self.site.quern("receive", "jobs", "--max", 100, "--visibility", "0s").stderr)

    def test_explain_counts_the_others_when_the_first_is_empty(self):
        for one in self.messages("receive", "--max", 100):
            if int(one["id"].split("-")[0], 16) == self.first["id"]:
                self.site.quern("delete", "jobs", one["receipt"])
        said = self.site.quern("queue", "explain", "jobs").stdout
        self.assertIn(f"leased by consumers: {9 - self.first['counters']['ready']}", said)
        self.assertNotIn("no messages", said)


class Outage(SiteTest):
    def test_a_queue_stays_usable_without_the_majority_of_its_first_partition(self):
        site = self.site_of(1, 2, 3, 4, 5).start()
        site.until_ok("cluster", "set", "balance=off")
        site.quern("queue", "create", "jobs", "--partitions", 4, "--min-partitions", 4)
        until(lambda: len(partitions(site, "jobs")) == 4, "the partitions exist")
        first = partitions(site, "jobs")[0]["group"]

        def group():
            status = json.loads(site.quern("--json", "cluster", "status", check=False).stdout)
            return next(one for one in status["groups"] if one["group"] == first)
        stopped = [site.nodes[one["node"] - 1] for one in group()["replicas"]][:2]
        for node in stopped:
            node.stop()
        until(lambda: group()["leader"] == 0, "the group has no leader")
        bodies = [str(number) for number in range(8)]
        for body in bodies:
            site.quern("send", "jobs", body)
        received = [site.json("receive", "jobs", "--visibility", "1h") for _ in bodies]
        self.assertEqual(sorted(message["body"] for message in received), bodies)
        self.assertIn("a consumer has it", site.quern("explain", "jobs", received[0]["id"]).stdout)

        for node in stopped:
            node.start()
        site.await_health()
        self.assertEqual(site.counters("jobs")["sent"], len(bodies))


if __name__ == "__main__":
    unittest.main()
