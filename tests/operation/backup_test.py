"""`quern backup` with real nodes, into a folder and into a store that speaks S3."""
import json
import re
import signal
import subprocess
import time
import unittest

from s3_mock import Bucket, fault
from site_of_nodes import PROGRAMS, SiteTest, address, spoil, until


class Backups(SiteTest):
    def bucket_for(self, *sites):
        server = Bucket(address(0))
        self.addCleanup(server.close)
        for site in sites:
            site.environment.update(server.variables)
        return server

    @staticmethod
    def fill(site, queue, count, size=10):
        site.quern("queue", "create", queue)
        site.run("sh", "-c", f"seq -f %0{size}.0f {count} | quern send {queue} --lines -")

    @staticmethod
    def fill_in_order(site, queue, count, size=10):
        """One request at a time: a standard queue may store requests that are in flight together in any order."""
        site.quern("queue", "create", queue)
        step = min(100, 60000 // (size + 1))
        for first in range(1, count + 1, step):
            numbers = range(first, min(first + step, count + 1))
            (site.folder / "batch").write_text("".join(f"{number:0{size}}\n" for number in numbers))
            site.quern("send", queue, "--lines", "batch")

    @staticmethod
    def restore(new, place, old, *words, **options):
        return new.quern("backup", "restore", place, "--old-secret-file", old.cluster / "cluster.secret", *words, **options)

    @staticmethod
    def drain(site, queue):
        bodies = []
        while lines := site.quern("receive", queue, "--max", 1000, "--delete", "--json", check=False).stdout.splitlines():
            bodies += [int(json.loads(line)["body"]) for line in lines]
        return bodies


class Send(Backups):
    def test_a_fifo_queue_with_a_size_limit_gets_all_its_messages_back(self):
        site = self.site_of(1).start()
        lines = "".join(f"{number:020}\n" for number in range(100))
        queues = {"drop_oldest": "dropping.fifo", "reject": "rejecting.fifo"}
        for overflow, queue in queues.items():
            site.quern("queue", "create", queue, "--content-deduplication", "on", "--max-bytes", "4KiB", "--overflow", overflow)
            site.quern("send", queue, "--group", "g", "--lines", "-", stdin=lines)
        site.quern("backup", "create", "b")
        for queue in queues.values():
            self.refused(site.quern("backup", "send", "b", queue, "--to", queue, check=False), 1, "nothing was sent")
            site.quern("queue", "purge", queue)
            self.assertIn("sent 100 messages", site.quern("backup", "send", "b", queue, "--to", queue).stdout)
            self.assertEqual(self.drain(site, queue), list(range(100)))
            self.assertEqual(site.json("backup", "send", "b", queue, "--to", queue, "--skip", 98)["sent"], 2)
            self.assertEqual(self.drain(site, queue), [98, 99])

    def test_a_list_that_lacks_a_backup_fails(self):
        site = self.site_of(1).start()
        first, second = (site.json("backup", "create", "b")["cut"] for _ in range(2))
        (site.folder / f"b/manifests/{first}.json").unlink()
        done = site.quern("backup", "list", "b", check=False)
        self.refused(done, 1, f"{first}.json is missing")
        self.assertIn(str(second), done.stdout)


class Topics(Backups):
    def test_a_backup_and_a_salvage_keep_the_backlog_of_a_stuck_subscriber(self):
        old = self.site_of(1).start()
        old.quern("topic", "create", "news")
        for queue in ("healthy", "stuck"):
            old.quern("queue", "create", queue)
            old.quern("topic", "subscribe", "news", queue)
        old.quern("queue", "pause", "stuck")
        old.quern("publish", "news", "--lines", "-", stdin="".join(f"{number}\n" for number in range(50)))
        until(lambda: old.counters("healthy")["sent"] == 50, "the healthy queue has all messages")
        self.assertIn("100 messages in 2 queues and 1 topic as of", old.quern("backup", "create", "b").stdout)
        self.assertEqual(old.json("backup", "verify", "b")["topics"], 1)
        self.assertEqual(old.quern("backup", "list", "b").stdout.splitlines()[0].split()[-1], "topics")
        self.refused(old.quern("backup", "send", "b", "news", "--to", "healthy", check=False), 1,
                     "topic news comes back only")
        old.nodes[0].stop()
        old.run("quern-disk", "check", old.nodes[0].folder / "data")
        report = old.run("quern-disk", "salvage", old.nodes[0].folder / "data", "--to", "salvaged").stdout
        self.assertIn("100 messages in 2 queues, 1 topic and 1 user", report)
        for number, place in enumerate(("b", "salvaged"), 2):
            new = self.site_of(number).start()
            self.restore(new, old.folder / place, old)
            new.quern("queue", "resume", "stuck")
            if place == "salvaged":
                self.assertEqual(new.counters("stuck")["sent"], 0)
                new.quern("topic", "resume", "news")
            until(lambda: new.counters("stuck")["sent"] == 50, "the backlog is delivered")
            for queue in ("healthy", "stuck"):
                self.assertEqual(sorted(self.drain(new, queue)), list(range(50)))


class Regions(Backups):
    def test_a_restore_refuses_another_region_unless_that_is_allowed(self):
        def site_in(number, region):
            site = self.site_of(number)
            site.run("sed", "-i", "-e", f'1i sqs_region = "{region}"', "-e", "/^sqs_region/d", site.nodes[0].folder / "node.toml")
            return site.start()
        old, same, other = site_in(1, "us-east-1"), site_in(2, "us-east-1"), site_in(3, "eu-west-1")
        self.fill(old, "jobs", 1)
        old.quern("backup", "create", "b")
        self.assertNotIn("region", self.restore(same, old.folder / "b", old).stdout)
        sentence = "had sqs_region us-east-1, and this one reports sqs_region eu-west-1"
        self.refused(self.restore(other, old.folder / "b", old, check=False), 1, sentence)
        self.assertIn(sentence, self.restore(other, old.folder / "b", old, "--allow-differences").stdout)
        self.assertEqual(self.drain(other, "jobs"), [1])


class UnderLoad(Backups):
    def test_a_backup_of_three_busy_nodes_comes_back_on_four(self):
        """The numbers are sent and deleted in order, so the counters before and after the cut say which must be there."""
        old, new = self.site_of(1, 2, 3).start(), self.site_of(4, 5, 6, 7)
        key, secret = old.make_user("worker", "receive", "delete_message", "--prefix", "jobs")
        old.make_dead_letters("invoices", 5)
        old.quern("queue", "create", "jobs.fifo", "--content-deduplication", "on", "--tag", "team=a")
        numbers = old.begin("sh", "-c", "for i in $(seq 0 50 999999); do seq $((i + 1)) $((i + 50)); sleep 0.02; done", stdout=subprocess.PIPE)
        old.begin("quern", "send", "jobs.fifo", "--group", "one", "--lines", "-", stdin=numbers.stdout)
        old.begin("sh", "-c", "while quern receive jobs.fifo --max 20 --delete; do :; done")
        end_load = old.begin_load("other")
        until(lambda: old.counters("jobs.fifo")["deleted"] > 0, "the consumer runs")
        samples = [(time.time(), old.counters("jobs.fifo"), time.time())]
        time.sleep(0.1)  # samples within 50 ms of the cut are not used
        backup = old.begin("quern", "--json", "backup", "create", "backups", stdout=subprocess.PIPE)
        while backup.poll() is None:
            samples.append((time.time(), old.counters("jobs.fifo"), time.time()))
        made = json.loads(backup.communicate()[0])
        samples.append((time.time() + 1, old.counters("jobs.fifo"), time.time() + 1))
        end_load()
        before = [counters for _, counters, ended in samples if ended * 1000 < made["cut"] - 50][-1]
        after = [counters for begun, counters, _ in samples if begun * 1000 > made["cut"] + 50][0]
        for process in old.background:
            process.kill()
        self.assertIn("keep their keys: admin", self.restore(new.start(), old.folder / "backups", old).stdout)
        self.assertEqual(new.json("queue", "show", "jobs.fifo")["tags"], {"team": "a"})
        new.quern("redrive", "start", "invoices-dead")
        until(lambda: new.counters("invoices")["ready"] == 5, "the dead letters know their queue")
        (new.folder / "secret").touch(0o600)
        (new.folder / "secret").write_text(secret)
        new.environment.update(QUERN_KEY=key, QUERN_SECRET_FILE=str(new.folder / "secret"))
        found = self.drain(new, "jobs.fifo")
        self.assertEqual(found, list(range(found[0], found[-1] + 1)))
        self.assertTrue(0 < before["deleted"] < found[0] <= after["deleted"] + 1 and before["sent"] <= found[-1] <= after["sent"], (before, found[0], found[-1], after))
        print(f"messages {found[0]} to {found[-1]} came back; before the cut {before['deleted']} were deleted and {before['sent']} sent")


class BadInput(Backups):
    def test_each_gets_one_sentence_and_leaves_nothing_half_done(self):
        old, new = self.site_of(1).start(), self.site_of(2).start()
        place = old.folder / "backups"
        self.fill_in_order(old, "jobs", 3000, 200)
        self.refused(old.quern("backup", "verify", place, check=False), 1, "there is no such backup")
        self.refused(old.quern("backup", "create", place, "--rate", "fast", check=False), 2, "such as 100MiB/s")
        slow = old.begin("quern", "backup", "create", place, "--rate", "64KiB/s", stderr=subprocess.PIPE)
        until(lambda: "for a backup" in old.quern("disk").stdout, "the first backup runs")
        self.refused(old.quern("backup", "create", "elsewhere", check=False), 1, "another backup is being taken")
        slow.send_signal(signal.SIGINT)
        self.assertIn("interrupted", slow.communicate(timeout=20)[1])
        until(lambda: "for a backup" not in old.quern("disk").stdout, "the first backup has ended")
        slow = old.begin("env", "--default-signal=HUP", "quern", "backup", "create", place, "--rate", "64KiB/s")
        until(lambda: "for a backup" in old.quern("disk").stdout, "the second backup runs")
        slow.send_signal(signal.SIGHUP)
        self.assertEqual(slow.wait(20), 1)
        self.refused(old.quern("backup", "create", "s3:/bucket", check=False), 2, "a directory, or s3://")
        self.refused(old.quern("backup", "create", "not/mounted", check=False), 1, "No such file or directory")
        self.refused(old.quern("backup", "verify", place, "--cut", "2026-12-31T03:00:02Z", check=False), 2, "the first column")
        self.assertFalse((place / "manifest.json").exists())
        first = old.json("backup", "create", place)
        self.assertNotIn("for a backup", old.quern("disk").stdout)
        self.assertEqual({oct(path.stat().st_mode & 0o77) for path in [place, *place.rglob("*")]}, {"0o0"})

        self.refused(self.restore(old, place, old, check=False), 1, "the cluster is not empty: it has 1 queue")
        self.refused(self.restore(new, place, new, check=False), 1, "this is not the old cluster's secret")
        self.refused(new.quern("backup", "restore", place, check=False), 1, "--without-users")
        self.refused(new.quern("backup", "create", place, check=False), 1, "contains backups of another cluster")
        page = max((path for path in place.rglob("data/*/*")), key=lambda path: path.stat().st_size)
        for file, sentence in (page, "fails its checksum"), (place / "manifest.json", "copy the last file of manifests/"):
            good = file.read_bytes()
            for bad in good[:-9], good[:40] + b"#" + good[41:], good.replace(b"1", b"2", 1):
                file.write_bytes(bad)
                self.refused(new.quern("backup", "verify", place, check=False), 1, sentence)
                self.refused(self.restore(new, place, old, check=False), 1, "is damaged")
            file.write_bytes(good)
        page.unlink()
        self.refused(self.restore(new, place, old, check=False), 1, "is missing")
        self.assertEqual(json.loads(new.until_ok("--json", "cluster", "status"))["queues"], 0)

        second = old.json("backup", "create", place)
        self.assertTrue(page.stat().st_size <= second["bytes_written"] < second["bytes"] / 2, second)
        old.quern("queue", "purge", "jobs")
        old.quern("backup", "create", place)
        self.assertEqual([one["messages"] for one in old.json("backup", "list", place)["backups"]], [0, 3000, 3000])
        old.quern("queue", "create", "small", "--max-messages", 2999)
        self.refused(old.quern("backup", "send", place, "jobs", "--to", "small", "--cut", first["cut"], check=False), 1, "nothing was sent")
        old.quern("backup", "send", place, "jobs", "--to", "jobs", "--cut", first["cut"])
        self.assertEqual(self.drain(old, "jobs"), list(range(1, 3001)))

        both = [new.begin("quern", "backup", "restore", place, "--without-users", "--cut", first["cut"]) for _ in range(2)]
        self.assertIn(0, [one.wait() for one in both])
        self.assertEqual(self.drain(new, "jobs"), list(range(1, 3001)))

    def test_a_full_target(self):
        site = self.site_of(1).start()
        self.fill(site, "jobs", 3000, 200)
        (site.folder / "small").mkdir()
        script = "mount -t tmpfs -o size=300k none small || exit 77; quern backup create small; status=$?; test -e small/manifest.json || exit $status"
        done = site.run("unshare", "--map-root-user", "--mount", "sh", "-c", script, check=False)
        if done.returncode == 77 or done.stderr.startswith("unshare"):
            self.skipTest("this machine allows no file system of one's own")
        self.refused(done, 1, "No space left on device")
        self.assertNotIn("for a backup", site.quern("disk").stdout)


class Damage(Backups):
    def test_a_message_that_no_replica_can_read_is_named_and_left_out_only_if_that_is_asked(self):
        old, new = self.site_of(1, 2, 3).start(program=PROGRAMS / "quernd-chaos", QUERND_TEST_SNAPSHOT_ENTRIES="20"), self.site_of(4).start()
        self.fill_in_order(old, "jobs", 1500, 20)
        self.fill(old, "other", 10)
        for _ in range(25):
            old.quern("send", "jobs", "0")
        for node in old.nodes:
            until(lambda: any(b"%020d" % 1500 in file.read_bytes() for file in node.folder.glob("data/bodies/*")), "the bodies are stored")
        lost = [1, 500, 501, 1000]
        for index, node in enumerate(old.nodes):
            node.stop(signal.SIGTERM)
            # Each of the last three has a sound copy on one node.
            for number in *lost, 700 + index, 700 + (index + 1) % 3:
                spoil(node.folder.glob("data/bodies/*"), b"%020d" % number)
        old.start()
        self.refused(old.quern("backup", "create", "backups", check=False), 1, "of queue jobs; start the nodes that are down, or skip such messages with --skip-damaged")
        self.assertFalse((old.folder / "backups/manifest.json").exists())
        done = old.quern("backup", "create", "backups", "--skip-damaged")
        self.assertEqual(len(set(re.findall(r"skipping damaged message (\S+) of queue jobs", done.stderr))), len(lost))
        self.assertIn("(without 4 damaged messages)", self.restore(new, old.folder / "backups", old).stdout)
        self.assertEqual(self.drain(new, "jobs"), [number for number in range(1, 1501) if number not in lost] + [0] * 25)
        self.assertEqual(self.drain(new, "other"), list(range(1, 11)))


class S3(Backups):
    def test_there_and_back_through_hiccups(self):
        old, new = self.site_of(1).start(), self.site_of(2).start()
        bucket = self.bucket_for(old, new)
        self.fill_in_order(old, "jobs", 2500, 1500)
        self.refused(old.quern("backup", "create", "s3://b/p", check=False, AWS_SECRET_ACCESS_KEY="wrong"), 1, "403 SignatureDoesNotMatch")
        self.refused(old.quern("backup", "create", "s3://b/../c", check=False), 1, "write s3://BUCKET/PATH")
        bucket.respond_first(fault(500, "InternalError"), fault(503, "SlowDown"))
        first, second = (old.json("backup", "create", "s3://b/p/") for _ in range(2))
        self.assertEqual(list(bucket.objects)[0][:10], "/b/p/data/")
        self.assertEqual((first["bytes_written"], second["bytes_written"] < 10000), (first["bytes"], True))
        self.restore(new, "s3://b/p", old)
        self.assertEqual(self.drain(new, "jobs"), list(range(1, 2501)))


class Large(Backups):
    def test_a_gibibyte_to_a_folder_and_to_s3_and_back(self):
        old = self.site_of(1, 2, 3).start()
        self.fill(old, "jobs", 262144, 4096)
        for number, place in (4, old.folder / "backups"), (5, "s3://b/p"):
            new = self.site_of(number).start()
            self.bucket_for(old, new)
            times = [time.monotonic()]
            for step in lambda: old.quern("backup", "create", place), lambda: self.restore(new, place, old):
                step()
                times.append(time.monotonic())
            self.assertEqual(new.counters("jobs"), old.counters("jobs"))
            print(f"{place}: create {times[1] - times[0]:.1f} s, restore {times[2] - times[1]:.1f} s")


if __name__ == "__main__":
    unittest.main()
