"""Causes problems beside a real Prometheus, sees each alert fire, runs the runbook, and sees the alert end.

The rules are those that ship, but fire at once. That they wait as long as they should is tested with promtool.
"""
import json
import os
import pathlib
import re
import shutil
import signal
import unittest
import urllib.parse

import yaml

import care_test
from site_of_nodes import PROGRAMS, SOURCE, Site, address, fetch, until

DEPLOY = SOURCE / "system/packaging"
RULES = yaml.safe_load((DEPLOY / "alerts.yml").read_text())["groups"][0]["rules"]
RUNBOOKS = dict(re.findall(r"^## (\w+)\n(.*?)(?=^## |\Z)", (SOURCE / "docs/runbooks.md").read_text(), re.M | re.S))


class Watched(unittest.TestCase):
    tls = False

    @classmethod
    def setUpClass(cls):
        cls.site = site = Site(cls.tls)
        cls.addClassCleanup(site.close)
        site.start()
        settings = yaml.safe_load((DEPLOY / "compose/prometheus.yml").read_text())
        settings["global"] = {"scrape_interval": "1s", "evaluation_interval": "1s"}
        for job in settings["scrape_configs"]:
            job.update(static_configs=[{"targets": [f"{node.host}:7600" for node in site.nodes]}], scrape_interval="1s")
            if cls.tls:
                job.update(scheme="https", tls_config={"ca_file": site.environment["QUERN_AUTHORITY"]})
        (site.folder / "prometheus.yml").write_text(yaml.safe_dump(settings))
        (site.folder / "alerts.yml").write_text(re.sub(r"for: \w+", "for: 0s", (DEPLOY / "alerts.yml").read_text()))
        site.begin("prometheus", "--config.file=prometheus.yml", "--storage.tsdb.path=series", f"--web.listen-address={address(0)}:9090")
        until(lambda: len(cls.query("quern_build_info")) == 3, "Prometheus knows the nodes")

    @staticmethod
    def query(expression):
        status, body, _ = fetch(f"http://{address(0)}:9090/api/v1/query?" + urllib.parse.urlencode({"query": expression}))
        assert status != 400, body
        return json.loads(body)["data"]["result"] if status == 200 else []

    def fires(self, code):
        return self.query(f'ALERTS{{problem="{code}",alertstate="firing"}}')

    def rehearse(self, code, sentence=None, by_hand=None, node=3, **variables):
        """`by_hand` does what the runbook says in words, since no command fits every machine."""
        until(lambda: self.fires(code), f"{code} fires", 90)
        if sentence:
            until(lambda: re.search(f"  {code}: {sentence}", self.site.quern("cluster", "status", check=False).stdout), f"the status says {sentence}")
        variables = {"NODE": str(node), "HOST": self.site.nodes[node - 1].host, **variables}
        for script in re.findall(r"```sh\n(.*?)```", RUNBOOKS[code], re.S):
            self.site.run("sh", "-ec", script, **variables)
        if by_hand:
            by_hand()
        until(lambda: self.query(f'absent(ALERTS{{problem="{code}"}}) and on () count(quern_build_info) == 3'), f"{code} has ended", 90)
        self.site.await_health()

    def make_backlog(self, topic):
        """A topic whose deliveries are paused causes no alert."""
        self.site.quern("topic", "create", topic)
        self.site.quern("topic", "subscribe", topic, topic)
        self.site.quern("topic", "pause", topic, "--deliveries")
        self.site.quern("publish", topic, "one")


class Often(Watched):
    def test_node_silent(self):
        self.site.nodes[2].stop()
        self.rehearse("node_silent", "Node 3 is down. Nothing is lost; another failure would stop the queues.")

    def test_backup_old(self):
        self.site.quern("backup", "create", "backups", "--every", "1s")
        self.rehearse("backup_old", "The last backup is .* old; one is due every 1000 ms.", PLACE="backups", EVERY="24h")

    def test_dead_letters(self):
        self.site.make_dead_letters("invoices", 30)
        self.rehearse("dead_letters", "invoices-dead has 30 dead letters, 30 from the last hour.", QUEUE="invoices-dead")
        until(lambda: self.site.counters("invoices")["ready"] == 30, "all are back")
        self.site.quern("send", "invoices-dead", "an ordinary message")
        def reported():
            return self.site.json("top", "invoices-dead", "--once")["queue_list"][0]
        until(lambda: reported()["ready"] == 1, "the leader has measured")
        self.assertNotIn("dead_letters", reported())

    def test_queue_waits(self):
        self.site.quern("queue", "create", "thumbnails", "--tag", "alert-after=1s")
        self.assertIn("must be a time", self.site.quern("queue", "tag", "thumbnails", "alert-after=2fortnights", check=False).stderr)
        self.site.quern("send", "thumbnails", "cat.jpg")
        until(lambda: "no consumer has tried to receive" in self.site.quern("explain", "thumbnails").stdout, "explain knows why")
        self.rehearse("queue_waits", "thumbnails has 1 message and no consumer.", QUEUE="thumbnails")

    def test_late_deletes(self):
        self.site.quern("queue", "create", "reports")
        self.site.quern("send", "reports", "one")
        slow, _ = (self.site.json("receive", "reports", "--visibility", "0s")["receipt"] for _ in range(2))
        self.site.quern("delete", "reports", slow, check=False)
        until(lambda: self.query('quern_queue_late_deletes_ignored_total{queue="reports"} == 1'), "the queue's metric counts it")
        self.rehearse("late_deletes", "reports ignored 1 late delete in 15 min", QUEUE="reports", TIMEOUT="5m")
        self.site.quern("delete", "reports", slow)

    def test_topic_filling(self):
        self.make_backlog("small")
        self.site.quern("topic", "set", "small", "--max-messages", 1)
        self.rehearse("topic_filling", "Topic small is at 100% of its backlog limit, with 1 message; its deliveries are paused.", TOPIC="small", MOST="1000")

    def test_every_query_of_the_dashboard_and_of_keda_has_data(self):
        self.site.quern("bench", "--seconds", 2)
        migrated = self.site.json("user", "create", "migrated", "--account", "123456789012")
        self.site.quern("user", "grant", "migrated", "all")
        secret = self.site.folder / "migrated.secret"
        secret.touch(0o600)
        secret.write_text(migrated["secret"])
        for words in ("queue", "create", "orders"), ("send", "orders", "one"):
            self.site.until_ok("--key", migrated["key"], "--secret-file", secret, *words)
        self.site.quern("send", "nowhere", "one", check=False)
        self.site.quern("send", "nowhere", "two", check=False)
        self.make_backlog("held")
        panels = json.loads((DEPLOY / "grafana.json").read_text())["panels"]
        queries = [target["expr"] for panel in panels for target in panel.get("targets", [])]
        queries.append(yaml.safe_load((DEPLOY / "keda.yml").read_text())["spec"]["triggers"][0]["metadata"]["query"])
        self.assertGreater(len(queries), 15)
        for query in queries:
            until(lambda: self.query(query.replace("$__rate_interval", "1m")), f"{query} has data")

    def test_metrics_are_well_formed_and_documented(self):
        self.site.quern("queue", "create", "listed")
        self.site.quern("send", "listed", "one")
        self.make_backlog("listed")
        documented = (SOURCE / "docs/reference/metrics.md").read_text()
        for node in self.site.nodes:
            for path in "/metrics", "/metrics/queues", "/metrics/topics":
                text = fetch(node.url() + path)[1]
                # The counters of the first release keep their names, which lack "_total".
                older = re.findall(r"# HELP quern_(\w+) Older name .*\n# TYPE \w+ counter", text)
                checked = self.site.run("promtool", "check", "metrics", stdin=text, check=not older)
                self.assertEqual(sorted(checked.stderr.splitlines()), [f'quern_{name} counter metrics should have "_total" suffix' for name in sorted(older)])
                text = re.sub(r"# HELP \w+ Older name of one code.*\n# TYPE \w+", "# TYPE quern_balancer_requests_CODE", text)
                self.assertEqual([name for name in re.findall(r"# TYPE quern_(\w+)", text) if not re.search(f"`{name}[`{{]", documented)], [])


class Recovery(Watched):
    """The first test needs a cluster without queues."""

    def test_1_restore_unfinished(self):
        old = Site(numbers=(4,))
        self.addCleanup(old.close)
        old.start().run("sh", "-ec", "quern queue create jobs; seq 300000 | quern send jobs --lines -")
        given = {"PLACE": str(old.folder / "b"), "CUT": str(old.json("backup", "create", "b")["cut"]), "SECRET": str(old.cluster / "cluster.secret")}
        restore = self.site.begin("quern", "backup", "restore", given["PLACE"], "--without-users")
        until(lambda: "jobs" in self.site.quern("queue", "list").stdout, "the restore has begun")
        restore.kill()
        self.rehearse("restore_unfinished", f"The restore of backup {given['CUT']} is not complete", **given)
        self.assertEqual(self.site.counters("jobs")["ready"], 300000)
        self.site.quern("queue", "delete", "jobs")  # or the next test would wait for the scrub to read them

    def test_2_data_damaged(self):
        for node in self.site.nodes:
            node.stop(signal.SIGTERM)
        self.site.start(**care_test.Scrub.SMALL)
        care_test.Scrub.stock(self.site, "spoilt")
        until(lambda: all(b"body-03-" in b"".join(map(pathlib.Path.read_bytes, node.folder.glob("data/bodies/*"))) for node in self.site.nodes), "it is stored")
        for node in self.site.nodes:
            node.stop(signal.SIGTERM)  # or a copy in memory or in the log would mend it
            care_test.spoil([*node.folder.glob("data/bodies/*"), *node.folder.glob("data/wal/*.seg")], b"body-03-")
        self.site.start(**care_test.Scrub.SMALL)
        until(lambda: self.fires("data_damaged"), "the scrubs give up", 180)
        self.rehearse("data_damaged", "Node . has damage in 1 place", by_hand=lambda: self.site.quern("queue", "purge", "spoilt"))


class Seldom(Watched):
    """Needs root, for a small file system."""
    tls = True

    def restart(self, number, program=None):
        self.site.nodes[number - 1].stop(signal.SIGTERM)
        self.site.nodes[number - 1].start(program)
        self.site.await_health()

    def test_group_stopped(self):
        for node in self.site.nodes[1:]:
            node.stop()
        self.rehearse("group_stopped", HOSTS=" ".join(node.host for node in self.site.nodes[1:]))

    def test_replicas_missing(self):
        self.site.quern("cluster", "set", "replace_after=1s")
        self.addCleanup(self.site.quern, "cluster", "set", "replace_after=10m")
        self.site.nodes[2].stop()
        until(lambda: self.fires("replicas_missing"), "replicas_missing fires")
        self.assertTrue(self.query('quern_problem{code="node_silent"} > 0'), "a lost node is silent, too")
        self.rehearse("replicas_missing", "Groups 0, 1, 2, 3, 4 have too few replicas")

    def test_sends_refused(self):
        self.site.quern("queue", "create", "small", "--max-messages", 1)
        for body in "fits", "does not", "nor this":
            self.site.quern("send", "small", body, check=False)
        self.rehearse("sends_refused", "small is full: 2 send attempts refused in 5 min.", QUEUE="small", MOST="1000")
        self.site.quern("send", "small", "fits now")

    def test_clock_off(self):
        self.restart(3, PROGRAMS / "quernd-chaos")
        self.site.nodes[2].set_clock(80)
        until(lambda: self.fires("clock_off"), "clock_off fires")
        self.assertEqual([alert["metric"]["instance"] for alert in self.fires("clock_off")], [f"{self.site.nodes[2].host}:7600"])
        self.rehearse("clock_off", "Node 3's clock is [78]. ms ahead.")

    def test_certificate_ends(self):
        self.site.certify_between(3, -355 * 86400, 10 * 86400)
        self.rehearse("certificate_ends", "Node 3's certificate expires in 9 d.", NODE="not the number of a certificate")

    def test_versions_mixed(self):
        version = self.site.run("quernd", "--version").stdout.split()[1].encode()
        older = self.site.folder / "older"
        older.write_bytes((PROGRAMS / "quernd").read_bytes().replace(version + b"\0", b"0.0." + b"0" * (len(version) - 4) + b"\0"))
        older.chmod(0o755)
        self.restart(3, older)
        self.rehearse("versions_mixed", "Node 3 runs an earlier version")

    def test_disk_slow(self):
        calls = "fdatasync,fsync,pwrite64,pwritev,pwritev2"
        slow = self.site.begin("strace", "-f", "-p", self.site.nodes[2].pid(), "-e", f"trace={calls}", "-e", f"inject={calls}:delay_enter=200000")
        self.site.quern("queue", "create", "slow")
        self.site.quern("send", "slow", "one")
        sender = self.site.begin("sh", "-c", "while quern send slow more; do sleep 0.5; done")
        self.rehearse("disk_slow", "Node 3 takes about", by_hand=lambda: [slow.terminate(), sender.kill()], OTHER="1")

    def test_disk_stuck(self):
        node = self.site.nodes[2]
        hang = self.site.begin("strace", "-f", "-p", node.pid(), "-e", "trace=fdatasync", "-e", "inject=fdatasync:delay_enter=15000000")
        until(lambda: fetch(node.url() + "/ready")[0] == 503, "the test write hangs")

        def verdict():
            """On a busy machine a traced node can miss the second in which it must respond."""
            said = self.site.quern("cluster", "safe-to-stop", 1, check=False).stdout
            return not said.startswith("not now: node 3 is down or behind") and [said]
        self.assertIn("the disk of node 3", until(verdict, "node 3 responds")[0])
        self.rehearse("disk_stuck", "Node 3's disk has hung for", by_hand=hang.terminate)

    def test_messages_stuck(self):
        self.site.quern("queue", "create", "gone")
        self.site.quern("queue", "create", "failing", "--dead-letter-queue", "gone", "--max-receives", 1)
        self.site.quern("queue", "delete", "gone")
        self.site.quern("send", "failing", "one")
        for _ in range(2):
            self.site.quern("receive", "failing", "--visibility", "0s", check=False)
        self.rehearse("messages_stuck", "failing has 1 message stuck", QUEUE="failing", TARGET="gone")

    def test_subscription_stuck(self):
        self.site.quern("queue", "create", "billing")
        self.site.quern("queue", "pause", "billing")
        self.site.quern("topic", "create", "orders")
        self.site.quern("topic", "subscribe", "orders", "billing")
        self.site.quern("publish", "orders", "one")
        self.rehearse("subscription_stuck", "Topic orders has 1 message waiting for billing, the oldest for .*: the queue is paused. Resume it.",
                      lambda: self.site.quern("queue", "resume", "billing"), TOPIC="orders", QUEUE="billing")
        self.assertEqual(self.site.counters("billing")["ready"], 1)

    def test_messages_expired(self):
        self.site.quern("queue", "create", "brief", "--retention", "1m")
        self.site.quern("send", "brief", "one")
        self.rehearse("messages_expired", "brief had 1 message expire unreceived", QUEUE="brief")

    def test_clocks_jumped(self):
        for number in 1, 2, 3:
            self.restart(number, PROGRAMS / "quernd-chaos")
        for node in self.site.nodes:
            node.set_clock(-3_600_000)

        def correct_clocks():
            for node in self.site.nodes:
                node.stop(signal.SIGTERM)  # instead of waiting for an hour
                node.set_clock(0)
            self.site.start()
        self.rehearse("clocks_jumped", "The clocks have jumped back", correct_clocks, HOSTS=" ".join(node.host for node in self.site.nodes))

    def test_disk_filling_and_disk_full(self):
        node = self.site.nodes[2]
        node.stop(signal.SIGTERM)
        data, kept = node.folder / "data", node.folder / "kept"
        data.rename(kept)
        data.mkdir()
        self.site.run("mount", "-t", "tmpfs", "-o", "size=2g", "none", data)
        self.addClassCleanup(self.site.run, "umount", "--lazy", data)
        self.site.run("cp", "-a", f"{kept}/.", data)
        node.start()
        self.site.await_health()
        for code, left, sentence in ("disk_filling", 700 << 20, "Node 3 has only"), ("disk_full", 100 << 20, "Node 3 is full"):
            self.site.run("fallocate", "-l", shutil.disk_usage(data).free - left, data / "other")
            self.rehearse(code, sentence, by_hand=(data / "other").unlink)


class Files(unittest.TestCase):
    def setUp(self):
        self.site = Site()
        self.addCleanup(self.site.close)

    def test_rules_and_runbooks_follow_the_list_of_problems(self):
        self.assertEqual(self.site.quern("alerts").stdout, (DEPLOY / "alerts.yml").read_text(), "run `quern alerts > system/packaging/alerts.yml`")
        codes = [rule["labels"]["problem"] for rule in RULES]
        self.assertEqual(list(RUNBOOKS), codes)
        rehearsed = " ".join(dir(Often) + dir(Recovery) + dir(Seldom))
        self.assertEqual([code for code in codes if code not in rehearsed], [])

    def test_each_alert_waits_for_its_time(self):
        minutes = {"group_stopped": 0.5, "node_silent": 2, "replicas_missing": 15, "disk_slow": 5, "disk_filling": 5, "clock_off": 5,
                   "restore_unfinished": 60, "versions_mixed": 1440, "sends_refused": 1, "dead_letters": 5, "disk_stuck": 1, "messages_stuck": 5,
                   "topic_filling": 1, "subscription_stuck": 5}
        tests = []
        for rule in RULES:
            code = rule["labels"]["problem"]
            begins, firing = 120 + int(minutes.get(code, 0) * 60), f'count(ALERTS{{problem="{code}",alertstate="firing"}})'
            cause = f'quern_problem{{job="quern",instance="a",code="{code}"}}'
            series = {'quern_build_info{job="quern",instance="a",version="1"}': "1x3000", cause: "0x3 1x3000",
                      # The node that counts a dead letter leads the queue that it came from.
                      'quern_messages_total{job="quern",instance="b",event="dead"}': "0x3 5x3000"}
            if code == "group_stopped":
                series['quern_catalogue_reachable{job="quern",instance="a"}'] = "1x3000"
            if code == "versions_mixed":
                series['quern_build_info{job="quern",instance="b",version="2"}'] = "_x4 1x3000"
            tests.append({"name": code, "interval": "30s", "input_series": [{"series": name, "values": values} for name, values in series.items()],
                          "promql_expr_test": [{"expr": firing, "eval_time": f"{begins - 1}s", "exp_samples": []},
                                               {"expr": firing, "eval_time": f"{begins}s", "exp_samples": [{"labels": "{}", "value": 1}]}]})
        balancer = {"series": 'quern_build_info{job="quern",instance="balancer"}', "values": "1x9"}
        tests.append({"name": "no storage node answers", "interval": "30s", "input_series": [balancer], "promql_expr_test": [
            {"expr": 'count(ALERTS{problem="group_stopped",alertstate="firing"})', "eval_time": "1m", "exp_samples": [{"labels": "{}", "value": 1}]}]})
        for name, others, samples in ("one node is cut off", 1, []), ("no node has a majority", 0, [{"labels": "{}", "value": 1}]):
            series = {'quern_build_info{job="quern",instance="a"}': 1, 'quern_problem{job="quern",instance="a",code="group_stopped"}': 1,
                      'quern_catalogue_reachable{job="quern",instance="a"}': 0, 'quern_catalogue_reachable{job="quern",instance="b"}': others}
            tests.append({"name": name, "interval": "30s", "input_series": [{"series": key, "values": f"{value}x9"} for key, value in series.items()],
                          "promql_expr_test": [{"expr": 'count(ALERTS{problem="group_stopped"})', "eval_time": "1m", "exp_samples": samples}]})
        (self.site.folder / "tests.yml").write_text(yaml.safe_dump({"rule_files": [str(DEPLOY / "alerts.yml")], "evaluation_interval": "30s", "tests": tests}))
        self.site.run("promtool", "test", "rules", "tests.yml")

    def test_the_commands_of_compose_make_valid_nodes(self):
        services = yaml.safe_load((DEPLOY / "compose/compose.yml").read_text())["services"]
        self.site.run(*[word.replace("/var/lib/quern/", "") for word in services["init"]["entrypoint"]])
        targets = yaml.safe_load((DEPLOY / "compose/prometheus.yml").read_text())["scrape_configs"][0]["static_configs"][0]["targets"]
        for target in targets:
            words = [word.replace("/etc/quern/", "") for word in services[target.split(":")[0]]["command"]]
            self.assertIn('admin = "[::]:7600"', self.site.run("quernd", *words, "--print").stdout)
        mounted = [volume.split(":")[0] for service in services.values() for volume in service["volumes"] if volume.startswith(".")]
        self.assertEqual([path for path in mounted if not (DEPLOY / "compose" / path).exists()], [])


if __name__ == "__main__":
    unittest.main()
