"""A cluster is created once. Emptied nodes wait and say why, and nothing advises erasing what may be the last copy."""
import re
import shutil
import unittest

from site_of_nodes import Node, SiteTest, address, fetch, has_exited, until

ERASE = re.compile(r"empty (this|its|the) data|delete (everything|that)|replace the disk|aside|--lost")


class Fixture(SiteTest):
    def with_messages(self, *numbers):
        self.site = self.site_of(*numbers).start()
        self.site.quern("queue", "create", "jobs")
        self.site.quern("send", "jobs", "--lines", "-", stdin="a\nb\nc\n")
        return self.site.nodes

    def stop(self, *nodes):
        for node in nodes:
            node.stop()
            (node.folder / "log").write_text("")

    def lose_data(self, *nodes, record=False):
        """With `record`, the record of membership goes too, as on a new machine or with a read-only /etc."""
        self.stop(*nodes)
        for node in nodes:
            (node.folder / "data").rename(node.folder / "old")
            for path in node.folder.glob("member-*") if record else ():
                path.unlink()

    def put_back(self, *nodes):
        self.stop(*nodes)
        for node in nodes:
            shutil.rmtree(node.folder / "data", ignore_errors=True)
            (node.folder / "old").rename(node.folder / "data")

    def start(self, *nodes):
        for node in nodes:
            node.start()

    def says(self, node, text):
        until(lambda: text in node.log(), f"{node.host} logs '{text}'")

    def waits(self, node, reason):
        until(lambda: reason in node.log() or " is up" in node.log(), f"{node.host} logs '{reason}'")
        status = self.site.quern("--endpoint", node.host + ":7400", "--timeout", 2, "cluster", "status", check=False)
        self.assertNotIn(" is up", node.log())
        self.assertEqual(status.returncode, 1)
        code, ready, _ = fetch(node.url() + "/ready")
        self.assertEqual(code, 503)
        for text in node.log(), ready, status.stderr:
            for part in reason, "quern-disk salvage", "--new-cluster":
                self.assertIn(part, text)
            self.assertNotRegex(text, ERASE)

    def quernd(self, node, *words):
        return self.site.run("quernd", "--config", node.folder / "node.toml", *words, check=False)

    def has_messages(self):
        self.site.await_health()
        self.assertEqual(self.site.counters("jobs")["ready"], 3)


class Emptied(Fixture):
    def test_a_majority_waits_for_the_survivor_and_its_log_says_to_keep_the_data(self):
        one, two, three = self.with_messages(1, 2, 3)
        self.stop(one)
        self.lose_data(two, three)
        self.start(two, three)
        self.waits(two, "has been a member")
        self.start(one)
        self.waits(three, "joining it needs a majority")
        self.says(one, "Keep this node's data")
        self.assertNotRegex(one.log(), ERASE)
        self.put_back(two, three)
        self.start(two, three)
        self.has_messages()

    def test_a_majority_waits_without_any_record_of_its_past(self):
        one, two, three = self.with_messages(1, 2, 3)
        self.stop(one)
        self.lose_data(two, three, record=True)
        self.start(two, three)
        self.waits(two, f"{one.host}:7500 has not answered")
        # The first release kept no file of nodes, and no watermark, up to which the log would be applied.
        (one.folder / "data/nodes").unlink()
        with open(one.folder / "data/superblock", "r+b") as superblock:
            for slot in 4 << 10, 260 << 10:
                superblock.seek(slot)
                superblock.write(bytes(4096))
        self.start(one)
        self.waits(three, f"{one.host}:7500 has data of this cluster")
        self.put_back(two)
        self.start(two)
        self.says(three, "node 4 is up")
        self.has_messages()

    def test_initial_members_that_are_all_empty_hear_of_a_later_node(self):
        nodes = list(self.with_messages(1, 2, 3))
        self.site.quern("init", "--nodes", address(4), "--join", nodes[0].host)
        self.site.nodes.append(later := Node(self.site.cluster / address(4)))
        later.start()
        until(lambda: fetch(later.url() + "/ready")[0] == 200, "the fourth node is ready")
        self.lose_data(*nodes, record=True)
        self.start(*nodes)
        self.waits(nodes[2], "joining it needs a majority")

    def test_a_single_node_creates_a_second_cluster_only_on_order_and_only_once(self):
        node, = self.with_messages(1)
        self.refused(self.quernd(node, "--new-cluster"), 2, "may hold the last copy")
        self.lose_data(node)
        node.start()
        self.waits(node, "has been a member")
        self.assertIn(f"{node.folder}/data is empty", node.log())
        self.assertEqual(self.quernd(node, "--new-cluster").returncode, 0)
        self.site.await_health()
        self.assertNotIn("jobs", self.site.quern("queue", "list").stdout)
        self.stop(node)
        shutil.rmtree(node.folder / "data")
        node.start()
        self.waits(node, "has been a member")


class Ordered(Fixture):
    def test_a_first_start_needs_all_members_or_an_order(self):
        self.site = self.site_of(1, 2, 3)
        one, two, three = self.site.nodes
        self.start(one, two)
        self.waits(one, f"{three.host}:7500 has not answered")
        for node in one, two:
            self.assertEqual(self.quernd(node, "--new-cluster").returncode, 0)
        self.site.until_ok("--timeout", 5, "queue", "create", "jobs")
        three.start()
        self.says(three, "node 3 is up")
        self.site.await_health()

    def test_the_survivor_is_unharmed_when_it_meets_a_new_cluster_with_its_id(self):
        one, two, three = self.with_messages(1, 2, 3)
        self.stop(one)
        self.lose_data(two, three)
        for node in two, three:
            self.assertEqual(self.quernd(node, "--new-cluster").returncode, 0)
        self.start(two, three)
        pids = two.pid(), three.pid()
        self.site.until_ok("--timeout", 5, "queue", "create", "newer")
        self.site.quern("send", "newer", "x")
        one.start()
        self.says(one, "two clusters")
        for node in two, three:
            self.says(node, f"Keep {node.folder}/data, the data directory of node")
            self.assertIn("two clusters", node.log())
        until(lambda: all(map(has_exited, pids)), "the new cluster's nodes exit")
        for node in one, two, three:
            self.assertNotRegex(node.log(), ERASE)
        self.stop(one, two, three)
        self.start(two, three)
        self.site.until_ok("--timeout", 5, "queue", "show", "newer")
        self.assertEqual(self.site.counters("newer")["ready"], 1)
        self.put_back(two, three)
        self.start(one, two, three)
        self.has_messages()

    def test_a_damaged_directory_is_named_and_kept(self):
        node, = self.with_messages(1)
        self.stop(node)
        (node.folder / "data/superblock").unlink()
        started = self.quernd(node, "--set", "log_level=error")
        self.refused(started, 1, f"Keep {node.folder}/data, the data directory of node 1")
        self.refused(self.quernd(node, "--new-cluster"), 2, "may hold the last copy")


if __name__ == "__main__":
    unittest.main()
