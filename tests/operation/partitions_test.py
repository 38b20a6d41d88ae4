"""Partitions that are created ahead of load, with the command line against real nodes."""
import json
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
