"""Files of a real node are deleted or replaced, while it runs and while it is stopped."""
import shutil
import unittest

from site_of_nodes import SiteTest, has_exited, until


class LostFiles(SiteTest):
    def setUp(self):
        self.site = self.site_of(1).start()
        self.node = self.site.nodes[0]
        self.data = self.node.folder / "data"
        self.site.quern("queue", "create", "jobs")
        self.site.quern("send", "jobs", "first")

    def test_a_deleted_log_is_written_again_and_an_older_copy_is_refused(self):
        first = min((self.data / "wal").glob("*.seg"))
        first.unlink()
        until(lambda: f"wal/{first.name} is missing" in self.node.log(), "the node notices")
        until(lambda: len(list(self.data.glob("snapshots/*.snap"))) >= 2 and list(self.data.glob("bodies/*")),
              "the catalogue and the queue have snapshots")
        newest = until(lambda: min((self.data / "wal").glob("*.seg"), default=None), "there is a new segment")
        older = newest.read_bytes()
        self.site.quern("send", "jobs", "second")
        self.node.stop(15)
        self.assertIn("2 messages", self.site.run("quern-disk", "check", self.data).stdout)

        newest.write_bytes(older)
        self.refused(self.site.run("quern-disk", "check", self.data, check=False), 1, "has lost its end")
        started = self.site.run("quernd", "--config", self.node.folder / "node.toml", check=False)
        self.assertNotEqual(started.returncode, 0)
        self.assertIn(f"wal/{newest.name} is truncated, damaged or an older copy", started.stderr)

    def test_a_log_that_is_lost_just_before_a_clean_stop_is_reported(self):
        first = min((self.data / "wal").glob("*.seg"))
        first.unlink()
        self.node.stop(15)
        self.assertIn(f"wal/{first.name} is missing", self.node.log())

    def test_a_directory_with_only_snapshots_left_is_not_taken_for_an_empty_one(self):
        min((self.data / "wal").glob("*.seg")).unlink()
        until(lambda: list(self.data.glob("snapshots/*.snap")), "there is a snapshot")
        self.node.stop()
        shutil.rmtree(self.data / "wal")
        (self.data / "superblock").unlink()
        started = self.site.run("timeout", 20, "quernd", "--config", self.node.folder / "node.toml", check=False)
        self.assertIn("there are snapshots but no superblock", started.stderr)

    def test_a_superblock_that_is_overwritten_in_place_is_repaired(self):
        with (self.data / "superblock").open("r+b") as file:
            file.write(bytes(4096))
        until(lambda: "superblock has been overwritten" in self.node.log(), "the node notices")
        until(lambda: (self.data / "superblock").read_bytes().startswith(b"QERNSBLK"), "it is repaired")

    def test_a_replaced_directory_stops_the_node(self):
        (self.data / "LOCK").unlink()
        self.refused(self.site.run("quern-disk", "check", self.data, check=False), 1, "stop the node first")
        pid = self.node.pid()
        moved = self.data.rename(self.node.folder / "moved")
        self.data.mkdir()
        shutil.copy(moved / "superblock", self.data)
        until(lambda: has_exited(pid), "the node stops")
        self.assertIn("has been deleted, moved or replaced", self.node.log())


if __name__ == "__main__":
    unittest.main()
