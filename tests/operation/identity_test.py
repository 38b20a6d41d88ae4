"""Clusters move to new addresses, copies stay apart from their originals, and each founding has its own identity."""
import hashlib
import json
import select
import shutil
import socket
import unittest

from documents_test import blocks
from site_of_nodes import PROGRAMS, Node, SiteTest, address, until


class Fixture(SiteTest):
    def begin(self, founders, joiners=()):
        site = self.site = self.site_of(*founders).start()
        site.environment["QUERN_ONLY_ENDPOINTS"] = "1"
        site.nodes = [self.node(number) for number in range(1, 8)]
        if joiners:
            site.quern("init", "--nodes", ",".join(map(address, joiners)), "--join", address(1))
            for number in joiners:
                self.start(number)
                self.says(number, " is up")
            site.until_ok("cluster", "set", "replication=3")
            until(lambda: site.until_ok("cluster", "status").count("node 1, node 2, node 3\n") >= 5, "three replicas")
        site.quern("queue", "create", "jobs")
        site.quern("send", "jobs", "--lines", "-", stdin="a\nb\nc\n")

    def node(self, number):
        return Node(self.site.cluster / address(number))

    def start(self, *numbers):
        for number in numbers:
            self.node(number).start()

    def stop(self, *numbers):
        for number in numbers:
            self.node(number).stop()

    def says(self, number, text):
        until(lambda: text in self.node(number).log(), f"host {number} logs '{text}'")

    def use(self, *numbers):
        self.site.environment["QUERN_ENDPOINTS"] = ",".join(f"{address(number)}:7400" for number in numbers)

    def edit(self, number, old, new):
        file = self.node(number).folder / "node.toml"
        file.write_text(file.read_text().replace(old, new))

    def runbook(self, moves, steps):
        self.site.environment["MOVES"] = " ".join(f"{address(old)}={address(new)}" for old, new in moves.items())
        for new in moves.values():
            self.node(new).folder.mkdir(exist_ok=True)
        texts = [text for _, text, _ in blocks("docs/operating/addresses.md", "tests/operation/identity_test.py")]
        for step in steps:
            self.site.run("bash", "-eo", "pipefail", "-c", texts[step - 1])

    def is_healthy_at(self, *numbers, ready=3):
        wanted = [f"{address(number)}:7500" for number in numbers]

        def recorded():
            status = json.loads(self.site.until_ok("--json", "--timeout", 5, "cluster", "status"))
            return [node["peer"] for node in status["nodes"]]
        for number in numbers:
            self.use(number)
            until(lambda: recorded() == wanted, f"the nodes are at {wanted}")
            self.assertEqual(self.site.counters("jobs")["ready"], ready)

    def exits_as_a_double(self, number, of):
        until(lambda: not self.node(number).pid(), "the second process exits")
        self.assertIn(f"is already running at {address(of)}:7500, so this process has a copy", self.node(number).log())


class Runbook(Fixture):
    def test_a_copy_serves_beside_its_original(self):
        self.begin((1, 2, 3))
        self.runbook({1: 4, 2: 5, 3: 6}, (1, 2, 3))
        self.start(1, 2, 3)
        self.is_healthy_at(4, 5, 6)
        self.site.quern("receive", "jobs", "--max", 10, "--delete")
        self.is_healthy_at(4, 5, 6, ready=0)
        self.is_healthy_at(1, 2, 3)


class Moves(Fixture):
    def test_an_incomplete_copy_never_dials_an_old_address(self):
        self.begin((1,), (2, 3))
        self.runbook({1: 4, 2: 5, 3: 6}, (1, 2))
        old = [self.enterContext(socket.create_server((address(number), 7500))) for number in (1, 2, 3)]
        self.start(5)
        self.says(5, f"It dials: {address(4)}:7500")
        self.use(5)
        for _ in range(2):
            self.stop(4, 5)
            self.start(4, 5)
            self.site.until_ok("--timeout", 5, "queue", "show", "jobs")
        self.site.quern("init", "--nodes", address(7), "--join", address(4))
        self.start(7)
        self.use(7)
        self.site.until_ok("--timeout", 5, "queue", "show", "jobs")
        self.start(6)
        self.is_healthy_at(4, 5, 6, 7)
        self.assertEqual(select.select(old, [], [], 0)[0], [])

    def test_a_cluster_moves_without_its_files_of_nodes(self):
        self.begin((1,), (2, 3))
        self.runbook({1: 4, 2: 5, 3: 6}, (1, 2))
        old = [self.enterContext(socket.create_server((address(number), 7500))) for number in (1, 2, 3)]
        for number in 6, 5, 4:
            (self.node(number).folder / "data/nodes").unlink()
            self.start(number)
        self.is_healthy_at(4, 5, 6)
        self.assertEqual(select.select(old, [], [], 0)[0], [])

    def test_a_node_that_was_down_finds_the_majority_that_has_moved(self):
        self.begin((1, 2, 3))
        self.stop(3)
        self.runbook({1: 4, 2: 5}, (1, 2, 3))
        self.use(4)
        self.site.until_ok("--timeout", 5, "queue", "show", "jobs")
        self.start(3)
        self.is_healthy_at(4, 5, 3)

    def test_nodes_move_one_by_one(self):
        self.begin((1,), (2, 3))
        self.runbook({2: 5}, (1, 2, 3))
        self.is_healthy_at(1, 5, 3)
        self.runbook({1: 4}, (1, 2, 3))
        self.says(4, "It dials: nothing")
        self.stop(3)
        self.edit(3, address(1), address(4))
        self.start(3)
        self.is_healthy_at(4, 5, 3)


class Doubles(Fixture):
    def test_a_second_process_at_another_address_exits(self):
        self.begin((1,), (2, 3))
        self.runbook({2: 5}, (1, 2))
        self.start(2)
        self.is_healthy_at(1, 2, 3)
        self.start(5)
        self.exits_as_a_double(5, of=2)
        self.says(1, f"refused the process at {address(5)}:7500")
        self.is_healthy_at(1, 2, 3)

    def test_a_second_process_that_advertises_the_same_address_exits(self):
        self.begin((1, 2, 3))
        self.runbook({2: 5}, (1,))
        self.edit(5, address(2) + ":", address(5) + ":")
        self.start(2, 5)
        self.exits_as_a_double(5, of=2)
        self.is_healthy_at(1, 2, 3)

    def test_the_directory_that_a_move_left_behind_does_not_take_the_id_back(self):
        self.begin((1, 2, 3))
        self.runbook({2: 5}, (1, 2, 3))
        self.is_healthy_at(1, 5, 3)
        self.start(2)
        self.exits_as_a_double(2, of=5)
        self.is_healthy_at(1, 5, 3)


class Foundings(Fixture):
    def found_again(self):
        self.stop(1)
        shutil.rmtree(self.node(1).folder / "data")
        self.site.run("quernd", "--config", self.node(1).folder / "node.toml", "--new-cluster")
        self.start(1)
        self.site.until_ok("--timeout", 5, "cluster", "status")

    def drop_foundings(self, place):
        """Makes the manifests those of release 0.2.0."""
        for path in (self.site.folder / place).rglob("*.json"):
            fields = json.loads(path.read_text())
            del fields["sha256"], fields["founding"]
            checksum = hashlib.sha256(json.dumps(fields, sort_keys=True, separators=(",", ":")).encode())
            path.write_text(json.dumps({**fields, "sha256": checksum.hexdigest()}))

    def test_a_receipt_deletes_nothing_in_the_next_cluster(self):
        self.begin((1,))
        receipts = []
        for _ in range(2):
            self.found_again()
            self.site.quern("queue", "create", "jobs")
            self.site.quern("send", "jobs", "a")
            receipts.append(self.site.json("receive", "jobs")["receipt"])
        self.assertEqual(self.site.quern("delete", "jobs", receipts[0], check=False).returncode, 1)
        self.assertEqual(self.site.counters("jobs")["deleted"], 0)
        self.site.quern("delete", "jobs", receipts[1])

    def test_a_backup_from_the_future_keeps_its_delays_and_each_restore_gets_its_own_ids(self):
        self.begin((1,))
        site = self.site
        self.stop(1)
        self.node(1).set_clock(365 * 86_400_000)
        self.node(1).start(PROGRAMS / "quernd-chaos")
        site.until_ok("queue", "purge", "jobs")
        site.quern("send", "jobs", "late", "--delay", "6s")
        site.quern("backup", "create", "ahead")
        ids = set()
        for _ in range(2):
            self.found_again()
            site.quern("backup", "restore", "ahead", "--without-users")
            ids.add(site.json("queue", "show", "jobs")["id"])
        site.quern("backup", "send", "ahead", "jobs", "--to", "jobs")
        until(lambda: site.counters("jobs")["ready"] == 2, "both copies are due")
        self.assertEqual(len(ids), 2)

    def test_the_next_cluster_neither_follows_nor_prunes_a_backup(self):
        self.begin((1,))
        site = self.site
        cuts = {place: site.json("backup", "create", place)["cut"] for place in ("present", "earlier")}
        self.found_again()
        files = sorted((site.folder / "present").rglob("*"))
        self.refused(site.quern("backup", "create", "present", check=False), 1, "another cluster")
        self.assertEqual(sorted((site.folder / "present").rglob("*")), files)
        self.drop_foundings("earlier")
        self.refused(site.quern("backup", "create", "earlier", check=False), 1, "another cluster")
        site.quern("backup", "create", "next")
        self.drop_foundings("next")
        site.quern("backup", "create", "next")
        for place, cut in cuts.items():
            shutil.copytree(site.folder / "next", site.folder / place, dirs_exist_ok=True)
            pruned = site.json("backup", "prune", place, "--keep", 1)
            self.assertEqual((len(pruned["removed"]), pruned["of_other_clusters"]), (1, 1))
            site.quern("backup", "verify", place, "--cut", cut)
        site.quern("backup", "restore", "earlier", "--cut", cuts["earlier"], "--without-users")
        self.assertEqual(site.counters("jobs")["ready"], 3)


if __name__ == "__main__":
    unittest.main()
