"""The scrub, `quern-disk check`, `quern disk`, `quern doctor`, and tracing."""
import contextlib
import json
import os
import re
import signal
import unittest

import yaml

from site_of_nodes import PROGRAMS, SOURCE, SiteTest, fetch, spoil, until


def metric(node, name):
    found = re.search(f"^quern_{name} (\\d+)", fetch(node.url() + "/metrics")[1], re.M)
    return int(found[1]) if found else 0


class Scrub(SiteTest):
    SMALL = {"program": PROGRAMS / "quernd-chaos", "QUERND_TEST_SNAPSHOT_ENTRIES": "20", "QUERND_SCRUB_INTERVAL_MS": "500"}

    @staticmethod
    def stock(site, queue="jobs"):
        """Leaves bodies that are stored, and some that are only in the log."""
        site.quern("queue", "create", queue)
        for number in range(25):
            site.quern("send", queue, f"body-{number:02}-" + "x" * 3000)
        data = site.nodes[-1].folder / "data"
        until(lambda: any(b"body-03-" in file.read_bytes() for file in data.glob("bodies/*")) and list(data.glob("snapshots/*.snap")), "the group has a snapshot")
        return data

    def test_damage_is_found_and_repaired_though_nobody_reads(self):
        site = self.site_of(1, 2, 3).start(**self.SMALL)
        data, node = self.stock(site), site.nodes[2]
        self.refused(site.run("quern-disk", "check", data, check=False), 1, "stop the node first")
        found = 0
        for harm, thing in ((lambda: spoil(data.glob("bodies/*"), b"body-03-"), "a body of entry"),
                            (lambda: spoil(data.glob("wal/*.seg"), b"body-23-"), r"scrub: entry \d+ of group 1"),
                            (lambda: spoil(data.glob("snapshots/g000001*.snap"), b"(?s).(?=.{100}\\Z)"), "the snapshot of group 1"),
                            (lambda: spoil([data / "superblock"], b"(?s)(?<=\\A.{24})."), "a copy of the superblock")):
            harm()
            found += 1
            until(lambda: re.search(thing + ".* is damaged.*all data on this node is intact", node.log(), re.S), f"{thing} is repaired")
        self.assertEqual((metric(node, "scrub_damage_total"), metric(node, "scrub_damage_left")), (found, 0))
        finished = site.json("disk", 3)["nodes"][0]["scrub_finished_ms"]
        node.stop(signal.SIGTERM)
        self.assertIn("25 messages", site.run("quern-disk", "check", data).stdout)
        node.start()
        site.await_health()
        self.assertGreaterEqual(metric(node, "scrub_finished_seconds") * 1000, finished)
        self.assertGreater(finished, 0)

    def test_damage_without_a_peer_stays_a_problem_round_after_round(self):
        site = self.site_of(1).start(**self.SMALL)
        site.quern("queue", "create", "jobs")
        site.quern("send", "jobs", "--lines", "-", stdin="".join(f"one-of-many-{number}-\n" for number in range(900)))
        for _ in range(25):
            site.quern("send", "jobs", "more")
        files = site.nodes[0].folder.glob
        until(lambda: any(b"many-899-" in file.read_bytes() for file in files("data/bodies/*")), "the bodies are stored")
        spoil(files("data/bodies/*"), b"one-of-many-[0-8]57-")
        until(lambda: site.nodes[0].log().count("damage that could not be repaired: 8") >= 2, "two rounds have said so")
        self.assertIn("data_damaged: Node 1 has damage in 8 places", site.quern("cluster", "status", check=False).stdout)
        site.quern("queue", "purge", "jobs")
        until(lambda: metric(site.nodes[0], "scrub_damage_left") == 0, "the problem has ended")

    def test_a_stopped_node_is_checked_and_left_as_it_is(self):
        site = self.site_of(1).start(**self.SMALL)
        data = self.stock(site)

        def settled():
            now = site.json("disk")["nodes"][0]
            with contextlib.suppress(FileNotFoundError):  # a temporary file was renamed
                return now["snapshot_bytes"] == sum(file.stat().st_size for file in data.glob("snapshots/*")) and now
        shown = until(settled, "no snapshot is being written")
        site.nodes[0].stop(signal.SIGTERM)
        self.assertAlmostEqual(shown["used_bytes"] / int(site.run("du", "-sB1", data).stdout.split()[0]), 1, delta=0.01)
        self.assertTrue(0 < shown["snapshot_bytes"] == sum(file.stat().st_size for file in data.glob("snapshots/*")), shown)

        def damage():
            before = {file: file.stat().st_mtime_ns for file in data.rglob("*") if file.name != "LOCK"}
            done = site.run("quern-disk", "check", data, check=False)
            self.assertEqual({file: file.stat().st_mtime_ns for file in data.rglob("*") if file.name != "LOCK"}, before)
            self.assertEqual(done.returncode, int("damage:" in done.stdout), done.stderr)
            return done.stdout
        self.assertIn("all is sound", damage())
        spoil(data.glob("bodies/*"), b"body-03-")
        self.assertIn("damage: group 1 has 1 message whose body is damaged or missing", damage())
        spoil(data.glob("wal/*.seg"), b"body-22-")
        self.assertIn("damage: the log of group 1 lacks 1 of its entries", damage())
        next(data.glob("snapshots/g000001*")).unlink()
        self.assertIn("the snapshot's file is missing", damage())
        self.refused(site.run("quern-disk", "check", site.folder / "nowhere", check=False), 1, "is not a node's data directory")
        self.assertFalse((site.folder / "nowhere").exists())


class Doctor(SiteTest):
    def test_each_line_of_the_checklist_is_a_check_and_the_bundle_holds_nothing_private(self):
        site = self.site_of(1, 2, 3).start()

        def wrong():
            done = site.quern("--json", "doctor", "--bundle", "bundle.json", check=False)
            checks = json.loads(done.stdout)["checks"]
            self.assertEqual([check["code"] for check in checks], re.findall(r"^\| `(\w+)`", (SOURCE / "docs/operating/checklist.md").read_text(), re.M))
            self.assertEqual(done.returncode, int(not all(check["ok"] for check in checks)))
            return {check["code"] for check in checks if not check["ok"]} - {"sync_time", "descriptors", "durability"}  # these are the machine's
        until(lambda: wrong() == {"backup"}, "only the backup is missing")
        site.quern("backup", "create", "backups")
        until(lambda: not wrong(), "all checks pass")
        key, secret = site.make_user("PLANTED-user", "send", "--prefix", "PLANTED")
        site.quern("queue", "create", "PLANTED-queue", "--tag", "PLANTED=PLANTED", "--tag", "alert-after=1s")
        site.quern("send", "PLANTED-queue", "PLANTED body")
        node = site.nodes[2]
        node.stop(signal.SIGTERM)
        until(lambda: wrong() == {"nodes", "hosts", "zones", "queues"}, "a node is missed, and a queue waits")
        bundle = (site.folder / "bundle.json").read_text()
        for private in "PLANTED", key, secret, *((site.cluster / name).read_text().strip() for name in ("cluster.secret", "admin.secret")):
            self.assertNotIn(private, bundle)
        self.assertIn("queue_waits", bundle)
        (node.folder / "data").chmod(0o755)
        (site.folder / "limited").write_text(f'#!/bin/sh\nulimit -n 1000\nexec {PROGRAMS}/quernd "$@"\n')
        (site.folder / "limited").chmod(0o755)
        node.start(site.folder / "limited", QUERND_ZONE="a", QUERND_SCRUB_INTERVAL_MS="0")
        until(lambda: wrong() - {"queues"} == {"file_modes", "zones", "scrub"}, "the node's flaws show")
        until(lambda: "WRONG  descriptors  Node 3 may open only 1,000 descriptors." in site.quern("doctor", check=False).stdout, "the limit shows")

    def test_a_cluster_without_a_majority_is_a_finding(self):
        site = self.site_of(1, 2, 3).start()
        for node in site.nodes[1:]:
            node.stop()
        done = site.quern("--timeout", 3, "doctor", "--bundle", "bundle.json", check=False)
        self.assertEqual((done.returncode, done.stdout[:12]), (1, "WRONG  nodes"), done.stderr)
        self.assertIn("nodes", (site.folder / "bundle.json").read_text())


class LastErrors(SiteTest):
    def test_a_command_s_last_line_goes_with_its_dead_letter_and_chooses_it(self):
        site = self.site_of(1).start()
        site.quern("queue", "create", "failed")
        site.quern("queue", "create", "jobs", "--dead-letter-queue", "failed", "--max-receives", 1, "--visibility", "2s")
        commands = [r"printf 'first\n  no such\033customer \n\n' >&2; exit 1", "exit 3", "printf x >&2; printf 'é%.0s' $(seq 99999) >&2; exit 1",
                    r"printf 'caf\351' >&2; exit 1"]
        site.quern("send", "jobs", "--lines", "-", stdin="\n".join(commands))
        done = site.quern("receive", "jobs", "--max", 4, "--exec", "sh", check=False)
        self.assertIn("first\n  no such\033customer \n\n", done.stderr)
        until(lambda: site.quern("receive", "jobs", check=False) and site.counters("failed")["ready"] == 4, "the letters are dead")
        dead = [json.loads(line)["dead_letter_of"]["error"] for line in site.quern("--json", "peek", "failed", "--max", 9).stdout.splitlines()]
        self.assertEqual(dead, ["no such customer", "the command exited with status 3", "x" + "é" * 127, "caf?"])
        self.refused(site.quern("redrive", "start", "failed", "--error", "e" * 257, check=False), 1, "at most 256 bytes")
        site.quern("redrive", "start", "failed", "--from", "jobs", "--error", dead[1])
        until(lambda: "completed" in site.quern("redrive", "list", "failed").stdout, "the redrive is over")
        self.assertEqual((site.quern("peek", "jobs", "--max", 9).stdout, site.counters("failed")["ready"]), ("exit 3\n", 3))

    def test_a_new_leader_learns_the_last_use_of_keys(self):
        site = self.site_of(1, 2, 3).start()
        (used, secret), _ = (site.make_user(name, "list_queues") for name in ("busy", "idle"))
        (site.folder / "secret").touch(0o600)
        (site.folder / "secret").write_text(secret)
        site.quern("queue", "list", QUERN_KEY=used, QUERN_SECRET_FILE=str(site.folder / "secret"))
        for number in 1, 2, 3:
            until(lambda: site.quern("cluster", "transfer-leader", 0, number, check=False).returncode == 0, "the node leads")
            until(lambda: {key for user in site.json("user", "list")["users"] for key in user.get("last_used", ())} == {"admin", used}, "it knows", 10)


class Tracing(SiteTest):
    def test_sampled_messages_get_linked_spans_from_a_sighup_on(self):
        site = self.site_of(1).start()
        node, trace, span = site.nodes[0], "4bf92f3577b34da6a3ce929d0e0e4736", "00f067aa0ba902b7"
        file, config = node.folder / "spans.json", node.folder / "node.toml"
        site.quern("queue", "create", "jobs")
        config.write_text('trace_file = "spans.json"\n' + config.read_text())
        os.kill(node.pid(), signal.SIGHUP)
        until(file.exists, "the node traces")

        def send(parent):
            site.quern("send", "jobs", "work", "--attribute", "traceparent=" + parent, "--attribute", "tracestate=a=1")
        site.quern("send", "forged", "work", "--attribute", f"traceparent=00-{trace}-{span}-01", check=False)
        for parent in f"00-{trace}-{span}-00", f"00-{'0' * 32}-{span}-01", 'no "trace"', f"00-{trace}-{span}-01":
            send(parent)
        self.assertIn(f"00-{trace}-{span}-01", site.quern("--json", "receive", "jobs", "--max", 10, "--delete").stdout)
        until(lambda: file.read_text().count("\n") >= 3, "the spans are written")
        spans = [json.loads(line)["resourceSpans"][0]["scopeSpans"][0]["spans"][0] for line in file.read_text().splitlines()]
        self.assertEqual([one["name"] for one in spans], ["send jobs", "receive jobs", "settle jobs"])
        for one in spans:
            self.assertEqual((one["links"], "parentSpanId" in one), ([{"traceId": trace, "spanId": span}], False))
            self.assertTrue(re.fullmatch("[0-9a-f]{48}", one["traceId"] + one["spanId"]) and int(one["startTimeUnixNano"]) < int(one["endTimeUnixNano"]))
        os.truncate(file, 64 << 20)
        send(f"00-{trace}-{span}-01")
        until(lambda: (node.folder / "spans.json.1").exists() and not file.exists(), "a full file rotates")
        file.mkdir()
        send(f"00-{trace}-{span}-01")
        until(lambda: "spans.json" in node.log(), "the log says that spans are lost")
        self.assertEqual(site.counters("jobs")["ready"], 2)
        collector = yaml.safe_load((SOURCE / "system/packaging/collector.yml").read_text())
        self.assertEqual(collector["service"]["pipelines"]["traces"]["receivers"], list(collector["receivers"]))


if __name__ == "__main__":
    unittest.main()
