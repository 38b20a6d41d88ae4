"""`quern backup prune` with real nodes, on a directory and on S3."""
import json
import shutil
import signal
import subprocess
import threading
import unittest

from backup_test import Backups
from s3_mock import fault


class Pruned(Backups):
    def three_backups(self, place):
        """All share the first page of messages."""
        self.site = self.site_of(1).start()
        self.bucket = self.bucket_for(self.site)
        self.fill(self.site, "jobs", 1500)
        self.cuts = []
        for number in range(1501, 1504):
            self.site.quern("send", "jobs", number)
            self.cuts.append(self.site.json("backup", "create", place)["cut"])

    def listed(self, place):
        return [one["cut"] for one in self.site.json("backup", "list", place)["backups"]][::-1]

    def prune(self, place, *words):
        return self.site.json("backup", "prune", place, *words)

    def assert_counts(self, result, before, after):
        gone = [len(content) for name, content in before.items() if name not in after]
        self.assertEqual((result["files_removed"], result["bytes_removed"]), (len(gone), sum(gone)))
        self.assertEqual([name for name in after if name in before and after[name] != before[name]], [])


class Directory(Pruned):
    def files(self):
        return {path: path.read_bytes() for path in (self.site.folder / "b").rglob("*") if path.is_file()}

    def test_old_backups_go_and_the_rest_is_restored(self):
        self.three_backups("b")
        site, place = self.site, self.site.folder / "b"
        for words, sentence in (([], "--keep or --keep-within is required"), (["--keep", 0], "--keep"),
                                (["--keep-within", 30], "must have a unit"),
                                (["--keep", 1, "--grace", "6m"], "minutes or months"),
                                *((["--keep-within", age], "minutes or months") for age in ("6m", "6 m ", "1d6M"))):
            self.refused(site.quern("backup", "prune", "b", *words, check=False), 2, sentence)
        self.refused(site.quern("backup", "prune", "typo", "--keep", 1, check=False), 1, "there is no such backup")
        (place / "data/notes.txt").write_text("mine")
        before = self.files()
        for age in "1 day", "90min", "1h30m":
            self.assertEqual(self.prune("b", "--keep", 1, "--keep-within", age, "--grace", "30min")["removed"], [])
        self.assertIn("would remove 2 backups", site.quern("backup", "prune", "b", "--keep", 1, "--dry-run").stdout)
        (place / "manifests/5.json").symlink_to("not/mounted")
        self.refused(site.quern("backup", "prune", "b", "--keep", 1, check=False), 1, "5.json is missing")
        (place / "manifests/5.json").unlink()
        self.assertEqual(self.files(), before)

        result = self.prune("b", "--keep", 2)
        self.assertEqual([one["cut"] for one in result["removed"]], self.cuts[:1])
        self.assert_counts(result, before, self.files())
        self.assertEqual(self.listed("b"), self.cuts[1:])
        site.quern("backup", "verify", "b", "--cut", self.cuts[1])
        shutil.copytree(place, site.folder / "copy")
        (site.folder / f"copy/manifests/{self.cuts[1]}.json").unlink()
        self.refused(site.quern("backup", "list", "copy", check=False), 1, "is missing")

        site.quern("backup", "create", "b")
        self.assertEqual(len(self.prune("b", "--keep-within", "0s")["kept"]), 1)
        self.assertEqual((place / "data/notes.txt").read_text(), "mine")
        new = self.site_of(2).start()
        self.restore(new, place, site)
        self.assertEqual(sorted(self.drain(new, "jobs")), list(range(1, 1504)))


class FullDisk(Pruned):
    def test_it_makes_room(self):
        self.three_backups("b")
        (self.site.folder / "small").mkdir()
        script = """mount -t tmpfs -o size=1m none small || exit 77
                    cp -a b small; cat /dev/zero >small/filler
                    quern backup prune small/b --keep 1 && echo room >small/more && quern backup verify small/b"""
        done = self.site.run("unshare", "--map-root-user", "--mount", "sh", "-c", script, check=False)
        if done.returncode == 77 or done.stderr.startswith("unshare"):
            self.skipTest("this machine allows no file system of one's own")
        self.assertEqual(done.returncode, 0, done.stderr)
        self.assertIn("removed 2 backups", done.stdout)


class S3(Pruned):
    PLACE = "s3://b/p"

    def setUp(self):
        self.three_backups(self.PLACE)

    def hold(self, held_method, part):
        """Holds matching requests until the second event is set. The first is set when one has arrived."""
        arrived, release = threading.Event(), threading.Event()
        self.addCleanup(release.set)

        def before(method, path):
            if method == held_method and part in path:
                arrived.set()
                release.wait(60)
        self.bucket.before = before
        return arrived, release

    def test_a_refused_delete_leaves_all_data_and_the_next_prune_finishes(self):
        for path in "/b/p2/data/aa/" + "a" * 64, "/b/p/data/notes":
            self.bucket.objects[path], self.bucket.modified[path] = b"mine", 0
        before = dict(self.bucket.objects)
        locked = fault(403, "AccessDenied", "Object is WORM protected")
        self.bucket.before = lambda method, path: locked if method == "DELETE" and str(self.cuts[1]) in path else None
        done = self.site.quern("backup", "prune", self.PLACE, "--keep", 1, check=False)
        self.assertEqual(done.returncode, 1)
        self.assertIn("the bucket is versioned", done.stderr)
        self.assertIn("(Object is WORM protected); removed so far: 1 backup and 1 file", done.stderr)
        self.assertEqual(before.keys() - self.bucket.objects.keys(), {f"/b/p/manifests/{self.cuts[0]}.json"})
        self.assertEqual(self.listed(self.PLACE), self.cuts[1:])
        self.bucket.respond_first()
        before = dict(self.bucket.objects)
        self.assert_counts(self.prune(self.PLACE, "--keep", 1), before, self.bucket.objects)
        latest = json.loads(self.bucket.objects["/b/p/manifest.json"])
        self.assertEqual({path.split("/")[-1] for path in self.bucket.objects if "/data/" in path},
                         {*latest["catalogue"], *(page[0] for page in latest["pages"]), "a" * 64, "notes"})

    def test_without_permission_to_delete_it_leaves_no_lock(self):
        before = dict(self.bucket.objects)
        self.bucket.before = lambda method, _: fault(403, "AccessDenied", "Denied") if method == "DELETE" else None
        self.refused(self.site.quern("backup", "prune", self.PLACE, "--keep", 1, check=False), 1, "AccessDenied")
        self.assertEqual(self.bucket.objects.keys(), before.keys())

    def test_a_running_backup_keeps_its_files(self):
        arrived, release = self.hold("PUT", "/manifests/")
        creating = self.site.begin("quern", "backup", "create", self.PLACE)
        self.assertTrue(arrived.wait(60))
        said = self.site.quern("backup", "prune", self.PLACE, "--keep", 1).stdout
        self.assertRegex(said, r"removed 2 backups \(2 files.*\nleft for a later prune: 5 unused files")
        release.set()
        self.assertEqual(creating.wait(60), 0)
        self.assertEqual(self.prune(self.PLACE, "--keep", 2)["files_removed"], 4)
        self.site.quern("backup", "verify", self.PLACE)

    def test_a_backup_waits_for_a_prune_and_ctrl_c_releases_the_lock(self):
        arrived, _ = self.hold("DELETE", "/data/")
        pruning = self.site.begin("quern", "backup", "prune", self.PLACE, "--keep", 1, stderr=subprocess.PIPE)
        self.assertTrue(arrived.wait(60))
        creating = self.site.begin("quern", "backup", "create", self.PLACE, stderr=subprocess.PIPE)
        self.assertIn("waiting for a prune", creating.stderr.readline())
        self.assertEqual(self.listed(self.PLACE), self.cuts[2:])
        pruning.send_signal(signal.SIGINT)
        self.assertIn("interrupted; removed so far: 2 backups", pruning.communicate(timeout=60)[1])
        self.assertEqual(creating.wait(60), 0)
        self.site.quern("backup", "verify", self.PLACE)


if __name__ == "__main__":
    unittest.main()
