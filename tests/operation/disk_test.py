"""Fills small file systems under real nodes. They are tmpfs mounts in a mount namespace of this process."""
import os
import signal
import subprocess
import sys
import unittest

from site_of_nodes import SiteTest, fetch, until


def enter_mount_namespace():
    """Runs this program again in one, if that is allowed."""
    for options in "-m", "-rm":
        probe = ["unshare", options, "mount", "-t", "tmpfs", "none", "/tmp"]
        if subprocess.run(probe, capture_output=True).returncode == 0:
            os.environ["QUERN_OWN_MOUNTS"] = "1"
            os.execvp("unshare", ["unshare", options, sys.executable, "-B", *sys.argv])
    print("SKIPPED: this user may not mount a tmpfs in a namespace of its own")
    sys.exit(77)


class SmallDisks(SiteTest):
    def site_on(self, mib, *numbers):
        site = self.site_of(*numbers)
        for node in site.nodes:
            (node.folder / "data").mkdir(exist_ok=True)
            site.run("mount", "-t", "tmpfs", "-o", f"size={mib}m,mode=700", "none", node.folder / "data")
            self.addCleanup(site.run, "umount", "--lazy", node.folder / "data")
        (site.folder / "lines").write_text(("x" * 500_000 + "\n") * 16)
        return site

    def fill(self, site, queue):
        """Sends until the queue is refused. Returns how many batches of 8 MB were accepted."""
        site.quern("queue", "create", queue)
        for batches in range(200):
            done = site.quern("--timeout", 1, "send", queue, "--lines", "lines", check=False)
            if "insufficient_storage" in done.stdout + done.stderr:
                return batches
        self.fail("sends are never refused")

    def fill_disks(self, site):
        """A queue is refused at its share of the disk, so it takes several to fill the disk itself."""
        queues = ["q0"]
        while self.fill(site, queues[-1]) > 0:
            self.assertLess(len(queues), 20)
            queues.append(f"q{len(queues)}")
        return queues

    def purge_and_recover(self, site, queues):
        for queue in queues:
            site.until_ok("queue", "purge", queue)
        until(lambda: site.json("cluster", "status", check=False).get("service") == "normal", "all disks have space")
        site.until_ok("send", queues[0], "--lines", "lines")


class OneNode(SmallDisks):
    def test_a_full_disk_is_reported_and_accepts_sends_after_a_purge(self):
        site = self.site_on(700, 1).start()
        ready = site.nodes[0].url() + "/ready"
        site.quern("queue", "create", "tiny")
        site.quern("send", "tiny", "stays")
        queues = self.fill_disks(site)
        self.assertIn("insufficient_storage", site.quern("--timeout", 2, "send", "tiny", "no", check=False).stderr)
        status = until(lambda: "tiny " in (text := site.quern("cluster", "status").stdout) and text, "tiny is listed")
        self.assertIn(" is REFUSING SENDS: ", status.splitlines()[0])
        self.assertIn("Deleting messages frees space.", status)
        self.assertIn("tiny refuses sends because disk space has run out", status)
        self.assertEqual(fetch(ready)[:2], (200, "ready, but sends are refused because disk space has run out\n"))
        self.assertRegex(site.quern("doctor", check=False).stdout, "WRONG  clients +Sends to all queues are refused")
        queued = sum(site.counters(queue)["live_bytes"] for queue in ["tiny", *queues])
        self.assertAlmostEqual(site.json("disk")["nodes"][0]["message_bytes"], queued, delta=1 << 20)
        self.purge_and_recover(site, queues)
        until(lambda: fetch(ready)[:2] == (200, "ready\n"), "nothing is refused")
        self.assertIn("stays", site.quern("receive", "tiny").stdout)

    def test_a_disk_that_is_too_small_stops_only_a_new_node(self):
        site = self.site_on(575, 1)
        node = site.nodes[0]
        data, quernd = node.folder / "data", ("quernd", "--config", node.folder / "node.toml")
        self.refused(site.run(*quernd, "--check", check=False), 2, "the disk is too small: a node needs 576 MiB")
        self.refused(site.run(*quernd, check=False), 1, "but only 575 MiB are available")
        self.assertEqual(list(data.iterdir()), [])
        site.run("mount", "-o", "remount,size=577m", data)
        self.refused(site.run(*quernd, "--set", "cores=2", check=False), 1, "2 cores need 832 MiB")
        site.start().quern("queue", "create", "jobs")
        site.quern("send", "jobs", "kept")
        node.stop(signal.SIGTERM)
        self.assertEqual(site.run(*quernd, "--check").stderr, "")
        site.run("mount", "-o", "remount,size=400m", data)
        self.assertIn("warning: the disk is too small", site.run(*quernd, "--check").stderr)
        self.assertIn("kept", site.start().until_ok("receive", "jobs"))
        self.assertIn("the disk is too small", node.log())


class Several(SmallDisks):
    def test_three_nodes_recover_again_after_a_restart(self):
        site = self.site_on(700, 1, 2, 3).start()
        self.purge_and_recover(site, self.fill_disks(site))
        queues = self.fill_disks(site)
        for node in site.nodes:
            node.stop()
        self.purge_and_recover(site.start(), queues)

    def test_cores_that_share_a_disk_recover(self):
        site = self.site_on(1700, 1).start(QUERND_CORES="2")
        self.addCleanup(site.nodes[0].stop, signal.SIGTERM)
        until(lambda: site.json("cluster", "status", check=False).get("nodes", [{}])[-1].get("node") == 2, "both run")
        site.until_ok("cluster", "set", "replication=2")
        until(lambda: site.json("cluster", "status", check=False).get("healthy"), "both have all replicas")
        self.purge_and_recover(site, self.fill_disks(site))


if __name__ == "__main__":
    if "QUERN_OWN_MOUNTS" not in os.environ:
        enter_mount_namespace()
    unittest.main()
