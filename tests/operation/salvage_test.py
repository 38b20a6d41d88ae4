"""`quern-disk salvage` on the directories of real nodes, and the runbook for a lost majority as it is written."""
import hashlib
import json
import os
import re
import shutil
import signal
import sys
import unittest

from documents_test import Documents, blocks
from site_of_nodes import PROGRAMS, Node, SiteTest, address, spoil, until

RUNBOOK = "docs/operating/recovery.md"


def state_of(folder):
    return {path: (path.stat().st_mtime_ns, path.is_file() and hashlib.md5(path.read_bytes()).digest())
            for path in [folder, *folder.rglob("*")]}


def send_lines(site, queue, bodies, *options):
    site.quern("send", queue, "--lines", "-", *options, stdin="".join(body + "\n" for body in bodies))


def messages_in(site, queue):
    return [json.loads(line) for line in site.quern("--json", "peek", queue, "--max", 1000).stdout.splitlines()]


def bodies_in(site, queue):
    return [message["body"] for message in messages_in(site, queue)]


def has_logged(node, text):
    return any(text.encode() in file.read_bytes() for file in node.folder.glob("data/**/wal/*.seg"))


def salvage(site, *directories, to="salvaged", under=()):
    return site.run(*under, "quern-disk", "salvage", *directories, "--to", to, check=False)


def restore(old, new):
    new.quern("backup", "restore", old.folder / "salvaged", "--old-secret-file", old.cluster / "cluster.secret")


class WorstDay(Documents):
    def test_the_runbook_brings_back_all_that_the_last_of_three_nodes_has(self):
        site = self.site_of(1, 2, 3).start()
        key, secret = site.make_user("worker", "all")
        site.quern("queue", "create", "dead")
        site.quern("queue", "create", "jobs", "--visibility", "5m", "--tag", "team=billing",
                   "--dead-letter-queue", "dead", "--max-receives", 3)
        policy = {"Statement": {"Effect": "Allow", "Action": "sqs:SendMessage", "Principal": {"AWS": "444455556666"}}}
        site.quern("queue", "policy", "jobs", stdin=json.dumps(policy))
        site.quern("queue", "create", "orders.fifo", "--content-deduplication", "on")
        jobs, orders = [f"job-{number}" for number in range(99)], [f"order-{number}" for number in range(10)]
        send_lines(site, "orders.fifo", orders, "--group", "one")
        send_lines(site, "jobs", jobs)
        site.quern("receive", "jobs", "--max", 10, "--delete")
        site.quern("receive", "jobs", "--max", 5)
        site.quern("send", "jobs", "for-later", "--delay", "15m", "--attribute", "kind=late")
        before = site.json("queue", "show", "jobs")
        until(lambda: all(has_logged(site.nodes[0], text) for text in ("orders.fifo", "order-9", "for-later")),
              "node 1 has all")
        for node in site.nodes[1:]:
            node.stop()
            shutil.rmtree(node.folder / "data")
        until(lambda: RUNBOOK in site.quern("--timeout", 2, "peek", "jobs", check=False).stderr,
              "errors point to the runbook")

        site.environment.update(SURVIVORS=address(1), NEW_HOSTS=address(4))
        copy, make_backup, create_cluster, restore_backup = blocks(RUNBOOK, "tests/operation/salvage_test.py")
        self.perform(site, *copy)
        copied = state_of(site.folder / "survivors")
        self.perform(site, *make_backup)
        self.assertEqual(state_of(site.folder / "survivors"), copied)
        printed = self.perform(site, *create_cluster).stdout
        site.environment.update(pair.split("=") for pair in re.search("export (.*)", printed)[1].split())
        site.nodes = [Node(site.folder / "new-cluster" / address(4))]
        site.start()
        self.perform(site, *restore_backup)

        after = site.json("queue", "show", "jobs")
        for field in "attributes", "tags":
            self.assertEqual(after[field], before[field])
        self.assertIn("444455556666", json.dumps(after["attributes"]))
        self.assertEqual([after["counters"][state] for state in ("ready", "leased", "delayed")], [89, 0, 1])
        self.assertEqual(bodies_in(site, "jobs"), jobs[10:] + ["for-later"])
        self.assertIn("late", json.dumps(messages_in(site, "jobs")[-1]["attributes"]))
        self.assertEqual(bodies_in(site, "orders.fifo"), orders)
        (site.folder / "worker.secret").write_text(secret)
        (site.folder / "worker.secret").chmod(0o600)
        self.assertIn("job-10", site.quern("--key", key, "--secret-file", "worker.secret", "receive", "jobs").stdout)
        site.quern("backup", "send", "salvaged", "jobs", "--to", "dead")
        self.assertEqual(bodies_in(site, "dead"), jobs[10:] + ["for-later"])


class Refusals(SiteTest):
    def test_nothing_is_written_unless_sources_and_target_are_right(self):
        site, other = self.site_of(1).start(), self.site_of(2).start()
        site.quern("queue", "create", "jobs")
        send_lines(site, "jobs", ["x" * 100_000] * 50)
        data = site.nodes[0].folder / "data"
        self.refused(salvage(site, data), 1, "stop the node first")
        for one in site, other:
            one.nodes[0].stop()
        (data / "LOCK").unlink()
        (site.folder / "link").symlink_to(data)
        before = state_of(data)
        self.refused(salvage(site, data, other.nodes[0].folder / "data"), 1, "are of different clusters")
        self.refused(salvage(site, data, site.cluster), 1, "is not a node's data directory")
        self.refused(salvage(site, "nowhere"), 1, "cannot read nowhere")
        self.refused(salvage(site, data, to="link/wal/salvaged"), 1, "must stay unchanged")
        self.refused(salvage(site, data, to=site.cluster), 1, "is not empty")
        self.refused(salvage(site, data, to="no/parent"), 1, "cannot make the folder")
        self.refused(salvage(site, data, to="s3://bucket/path"), 1, "must be a local folder")
        self.refused(salvage(site, data, under=("prlimit", "--fsize=1000000")), 1, "no backup was written")
        for words in [data], ["--to", "salvaged"], [data, "--to"], [data, "--to", "salvaged", "--force"]:
            self.assertEqual(site.run("quern-disk", "salvage", *words, check=False).returncode, 2)
        self.assertFalse((site.folder / "salvaged").exists())

        done = salvage(site, data, "link", data)
        self.assertEqual(done.returncode, 0, done.stderr)
        self.assertIn("salvaged 50 messages in 1 queue and 1 user", done.stdout)
        self.assertNotIn("may be missing", done.stdout)
        self.assertEqual(state_of(data), before)

    def test_lost_output_is_an_error_but_the_backup_and_its_report_stay(self):
        site = self.site_of(1).start()
        site.quern("queue", "create", "jobs")
        site.quern("send", "jobs", "hello")
        site.nodes[0].stop()
        data = site.nodes[0].folder / "data"
        report = site.folder / "salvaged" / "salvage-report.txt"
        printed = salvage(site, data).stdout
        self.assertEqual(report.read_text(), printed)
        for redirection in ">/dev/full", ">&-":
            shutil.rmtree(report.parent)
            losing = ("sh", "-c", '"$@" ' + redirection, "sh")
            for words in ["check", data], ["--help"], ["--version"]:
                self.refused(site.run(*losing, "quern-disk", *words, check=False), 4, "cannot write to standard output")
            self.refused(salvage(site, data, under=losing), 4, "the report is in salvaged/salvage-report.txt")
            self.assertEqual(report.read_text(), printed)
            self.assertIn("1 message", site.quern("backup", "verify", "salvaged").stdout)
        os.truncate(min(data.glob("wal/*.seg")), 1 << 20)
        self.refused(salvage(site, data, to="part", under=losing), 3, "the backup in part is usable but incomplete")
        self.assertIn("damage: ", (site.folder / "part" / report.name).read_text())

    def test_ctrl_c_leaves_no_partial_backup(self):
        site = self.site_of(1).start()
        site.quern("queue", "create", "jobs")
        site.quern("send", "jobs", "hello")
        site.nodes[0].stop()
        data = site.nodes[0].folder / "data"
        (data / "superblock").unlink()  # so that it prints a note early, and waits there for the full pipe
        reading, writing = os.pipe2(os.O_NONBLOCK)
        os.write(writing, bytes(1 << 20))
        os.set_blocking(writing, True)
        running = site.begin("env", "--default-signal=INT", "quern-disk", "salvage", data, "--to", "salvaged",
                             stdout=writing)
        until((site.folder / "salvaged").exists, "the salvage has begun")
        running.send_signal(signal.SIGINT)
        os.read(reading, 1 << 20)
        self.assertEqual(running.wait(60), 130)
        self.assertFalse((site.folder / "salvaged").exists())
        os.close(reading)
        os.close(writing)


class Damage(SiteTest):
    def test_damage_is_named_and_skipped_unless_another_directory_has_a_copy(self):
        site = self.site_of(1, 2).start(program=PROGRAMS / "quernd-chaos", QUERND_TEST_SNAPSHOT_ENTRIES="20")
        site.quern("queue", "create", "jobs")
        bodies = []
        while len(bodies) < 24 or not all(any(node.folder.glob("data/snapshots/g000001*.snap")) for node in site.nodes):
            bodies.append(f"body-{len(bodies):03}.")
            site.quern("send", "jobs", bodies[-1])
        site.nodes[0].stop(signal.SIGTERM)
        site.nodes[1].stop(signal.SIGTERM)
        site.start()  # without further snapshots
        for body in "tail-1.", "tail-2.", "tail-3.":
            site.quern("send", "jobs", body)
        site.quern("receive", "jobs", "--max", 2, "--delete")
        for node in site.nodes:
            node.stop()
        damaged, intact = (node.folder / "data" for node in site.nodes)
        spoil([*damaged.glob("wal/*.seg"), *damaged.glob("bodies/*")], rb"body-005\.|tail-2\.")

        both = salvage(site, damaged, intact, to="both")
        self.assertEqual(both.returncode, 0, both.stdout)
        self.assertIn(f"salvaged {len(bodies) + 1} messages", both.stdout)
        alone = salvage(site, damaged)
        self.assertEqual(alone.returncode, 3, alone.stdout)
        self.assertRegex(alone.stdout, r"damage: skipped log entry \d+ of group 1")
        self.assertRegex(alone.stdout, r"damage: skipped message \w+-0+6 of queue jobs")
        self.assertIn(f"salvaged {len(bodies) - 1} messages", alone.stdout)
        new = self.site_of(3).start()
        restore(site, new)
        self.assertEqual(bodies_in(new, "jobs"), bodies[2:5] + bodies[6:] + ["tail-1.", "tail-3."])


class Layouts(SiteTest):
    def test_child_directories_are_included_and_missing_groups_are_named(self):
        site = self.site_of(1).start(QUERND_CORES="2", QUERND_REPLICATION="1")
        names = [f"queue-{number}" for number in range(4)]
        for name in names:
            site.quern("queue", "create", name)
            site.quern("send", name, "in " + name)
        data = site.nodes[0].folder / "data"

        def has_moved():
            status = site.json("cluster", "status", check=False)
            holders = [[replica["node"] for replica in group["replicas"]] for group in status["groups"]]
            # A node's count includes the replicas that it has yet to erase.
            return [2] in holders[1:] and status["nodes"][0]["replicas"] == sum(1 in nodes for nodes in holders)
        until(has_moved, "only the second node holds one of the data groups")
        site.await_health()
        site.nodes[0].stop(signal.SIGTERM)
        self.assertEqual(salvage(site, data, data / "child-2").returncode, 0)
        new = self.site_of(2).start()
        restore(site, new)
        self.assertEqual([bodies_in(new, name) for name in names], [["in " + name] for name in names])

        shutil.rmtree(data / "child-2")
        part = salvage(site, data, to="part")
        self.assertEqual(part.returncode, 3, part.stdout)
        missing = re.findall(r"missing: the messages of queue (\S+): no directory holds group", part.stdout)
        self.assertTrue(missing, part.stdout)
        self.assertIn(f"salvaged {4 - len(missing)} message", part.stdout)
        site.quern("backup", "verify", "part")


class Memory(SiteTest):
    def peak_mib(self, body_bytes):
        site = self.site_of(1).start()
        site.quern("queue", "create", "jobs")
        site.run("sh", "-c", f"seq -f %0{body_bytes}.0f 600 | quern send jobs --lines -")
        site.nodes[0].stop()
        # A child's peak counts its parent's at the fork, so the parent must be small.
        measure = ("import resource, subprocess, sys; subprocess.run(sys.argv[1:], check=True); "
                   "print(resource.getrusage(resource.RUSAGE_CHILDREN).ru_maxrss // 1024)")
        printed = salvage(site, site.nodes[0].folder / "data", under=(sys.executable, "-c", measure)).stdout
        self.assertIn("salvaged 600 messages", printed)
        peak = int(printed.split()[-1])
        print(f"600 bodies of {body_bytes} bytes: {peak} MiB")
        site.close()
        return peak

    def test_memory_does_not_grow_with_the_bodies(self):
        """Beyond one full segment of the write-ahead log, more data makes no difference."""
        tiny, medium, large = (self.peak_mib(size) for size in (10, 200_000, 1_000_000))
        self.assertLess(large, medium + 16)
        self.assertLess(large, tiny + 96)


if __name__ == "__main__":
    unittest.main()
