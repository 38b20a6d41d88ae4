"""Data directories and backups that the real programs of earlier releases wrote, opened by today's."""
import json
import signal
import time
import unittest

import stored_data
from releases import FIRST, PROGRAMS, RECORDED, RELEASES, SECOND, THIRD, ReleasedSite, until

NEWEST_LEVEL = 8
# Looking changes these: when a key was last used, and the position in the log at which a partition was counted.
MOVING = "last_used", "index"
PROSE = "late_deletes_advice",


class Recorded(unittest.TestCase):
    def prepare(self, release):
        self.recorded = json.loads((RECORDED / f"{release}-data.json").read_text())
        self.site = ReleasedSite()
        self.addCleanup(self.site.close)
        self.node = self.site.nodes[0]
        self.set_clock(minutes=0)

    def set_clock(self, minutes):
        """Counts from when the recorded node was stopped, so that retention never empties its queues."""
        self.node.set_clock(self.recorded["stopped_ms"] + minutes * 60_000 - int(time.time() * 1000))

    def start(self):
        self.site.start_alone(PROGRAMS / "quernd-chaos", sqs=True)

    def bodies(self, queue, *options):
        return [message.get("body") for message in self.site.messages("receive", queue, "--max", 10, *options)]

    def assert_contains(self, now, recorded, path=""):
        """Objects may have gained fields."""
        if isinstance(recorded, dict):
            for key, value in recorded.items():
                if key not in MOVING:
                    self.assertIn(key, now, path)
                if key not in MOVING + PROSE:
                    self.assert_contains(now[key], value, f"{path}/{key}")
        elif isinstance(recorded, list):
            self.assertEqual(len(now), len(recorded), f"{path}: {now}")
            for index, value in enumerate(recorded):
                self.assert_contains(now[index], value, f"{path}/{index}")
        else:
            self.assertEqual(now, recorded, path)

    def assert_policies_hold(self):
        for place in stored_data.PLACES:
            self.assertIn("access_denied", self.site.quern("send", f"{place}-guarded", "one", check=False).stderr)
            self.assertEqual(self.bodies(f"{place}-guarded"), ["before the policy"])


class Directories(Recorded):
    def assert_unchanged(self):
        now = stored_data.contents(self.site)
        self.assertEqual(list(now["queues"]), list(self.recorded["queues"]))
        self.assert_contains(now, {"queues": self.recorded["queues"], "users": self.recorded["users"]})

    def open(self, release, level):
        """The log is replayed twice: at the release's level, and with today's entries at the newest level."""
        self.prepare(release)
        self.site.run("tar", "-C", self.node.folder, "--no-same-owner", "-xf", RECORDED / f"{release}-data.tar.xz")
        self.start()
        self.assertEqual(json.loads(self.site.until_ok("--json", "upgrade", "check"))["level"], level)
        self.assert_unchanged()
        self.site.until_ok("cluster", "set", f"level={NEWEST_LEVEL}")
        for _ in range(4):  # entries of the new level, in both groups
            self.site.quern("queue", "create", "later")
            self.site.quern("send", "later", "one")
            self.site.quern("queue", "delete", "later")
        self.node.stop(signal.SIGKILL)
        self.start()
        self.assert_unchanged()

    def use_basics(self):
        site = self.site
        for place, kept in self.recorded["kept"].items():
            jobs, worker = f"{place}-jobs", site.login(kept["user"])
            self.assertEqual(len(site.messages("peek", jobs, **worker)), 5)
            self.assertIn("access_denied", site.quern("queue", "purge", jobs, check=False, **worker).stderr)
            ready = site.messages("receive", jobs, "--max", 10, "--delete")
            self.assertEqual([(one.get("body") or one["body_base64"], one["receive_count"]) for one in ready],
                             [("returned", 2), ("ready ✓", 1), ("AAH//iBiaW5hcnk=", 1)])
            site.quern("delete", jobs, kept["receipt"])
            self.assertEqual([one["body"] for one in site.messages("peek", jobs)], ["delayed"])
        self.set_clock(minutes=121)
        for place in stored_data.PLACES:
            self.assertEqual(until(lambda: self.bodies(f"{place}-jobs"), "the delay is over"), ["delayed"])

    def use_features(self):
        site = self.site
        self.set_clock(minutes=1)  # on a slow machine, too, the five minutes of deduplication are not over
        for place in stored_data.PLACES:
            site.quern("send", f"{place}-orders.fifo", "again", "--group", "b", "--deduplication-id", "b1")
            self.assertEqual(self.bodies(f"{place}-orders.fifo"), ["b1", "b2"], "group a is closed by its lease")
            self.assertEqual(self.bodies(f"{place}-urgent"), ["high", "middle", "low"])
            self.assertEqual(self.bodies(f"{place}-wide"), ["spread"])
            site.quern("redrive", "start", f"{place}-dead")
            until(lambda: site.counters(f"{place}-failing")["ready"] == 2, "the dead letters are back")
            self.assertEqual(self.bodies(f"{place}-failing"), ["poison 1", "poison 2"])

    def test_first_release(self):
        self.open(FIRST, level=1)
        self.use_basics()

    def test_second_release(self):
        self.open(SECOND, level=6)
        self.use_features()
        self.site.quern("queue", "resume", "rule-paused")
        self.assertEqual(until(lambda: self.bodies("rule-paused"), "the dead letter arrives"), ["deleted late"])
        self.use_basics()

    def test_third_release(self):
        self.open(THIRD, level=7)
        site = self.site
        self.use_features()
        self.assert_policies_hold()
        settings = site.json("cluster", "plan")["settings"]
        self.assertEqual((settings["encrypted_disks"], settings["late_deletes"]), (True, "accept"))
        for place, kept in self.recorded["kept"].items():
            for queue, encrypted in ("retried", "false"), ("spared", "true"):
                shown = site.sqs("GetQueueAttributes", f"{place}-{queue}", AttributeNames=["SqsManagedSseEnabled"])
                self.assertEqual(shown["Attributes"], {"SqsManagedSseEnabled": encrypted})
            self.assert_contains(stored_data.call_as_sdk(site, place), kept["sdk"], place)
            self.assertEqual(site.counters(f"{place}-retried")["sent"], 1)
            self.assertEqual(self.bodies(f"{place}-spared"), ["after the purge"])
            site.quern("delete", f"{place}-accept", kept["late"]["accept"])
            self.assertEqual(site.messages("peek", f"{place}-accept"), [])
            ignored = site.quern("delete", f"{place}-ignore", kept["late"]["ignore"], check=False)
            self.assertIn("receipt_stale", ignored.stderr)
            self.assertEqual(site.counters(f"{place}-ignore")["late_deletes_ignored"], 2)
            self.assertEqual(self.bodies(f"{place}-split", "--wait", "20s"), ["in a partition"])
        self.use_basics()  # the clock is now past the retention of the dead letters that wait
        for place in stored_data.PLACES:
            site.quern("queue", "resume", f"{place}-paused")
        for place in stored_data.PLACES:
            self.assertEqual(until(lambda: self.bodies(f"{place}-paused"), "the dead letter arrives"), ["waits"])


class Backup(Recorded):
    def restore(self, release, leased):
        self.prepare(release)
        site = self.site
        site.run("tar", "--no-same-owner", "-xf", RECORDED / f"{release}-backup.tar.xz")
        self.start()
        site.quern("backup", "verify", "backup")
        site.quern("backup", "restore", "backup", "--old-secret-file", "cluster.secret")
        now = stored_data.contents(site)
        self.assertEqual(list(now["queues"]), list(self.recorded["queues"]))
        self.assert_contains(now["users"], self.recorded["users"])
        for name, queue in self.recorded["queues"].items():
            # A restored message has a new id, and a receive whose lease was open does not count.
            messages = [{key: value for key, value in one.items() if key != "id"} for one in queue["messages"]]
            for message in messages:
                message["receive_count"] -= message.get("body") in leased
            shown = {key: queue["shown"][key] for key in ("attributes", "tags")}
            self.assert_contains(now["queues"][name], {"shown": shown, "messages": messages}, name)
        worker = site.login(self.recorded["kept"]["log"]["user"])
        self.assertEqual(len(site.messages("peek", "log-jobs", **worker)), 5)
        self.assertEqual(self.bodies("log-urgent"), ["high", "middle", "low"])

    def test_second_release(self):
        self.restore(SECOND, leased=("leased", "a1"))

    def test_third_release(self):
        self.restore(THIRD, leased=("leased", "a1", "deleted late", "received twice", "once", "expired and renewed"))
        self.assert_policies_hold()


class Salvage(Recorded):
    def test_each_release(self):
        for release in RELEASES:
            self.prepare(release)
            site = self.site
            site.run("tar", "--no-same-owner", "-xf", RECORDED / f"{release}-data.tar.xz")
            site.run("quern-disk", "salvage", "data", "--to", "salvaged")
            self.start()
            site.quern("backup", "restore", "salvaged", "--old-secret-file", "cluster.secret")
            now = stored_data.contents(site)
            self.assertEqual(list(now["queues"]), list(self.recorded["queues"]))
            for name, queue in self.recorded["queues"].items():
                messages = [{key: one[key] for key in ("body", "body_base64", "attributes") if key in one}
                            for one in queue["messages"]]
                shown = {key: queue["shown"][key] for key in ("attributes", "tags")}
                self.assert_contains(now["queues"][name], {"shown": shown, "messages": messages}, name)
            worker = site.login(self.recorded["kept"]["log"]["user"])
            self.assertEqual(len(site.messages("peek", "log-jobs", **worker)), 5)
            site.close()


if __name__ == "__main__":
    unittest.main()
