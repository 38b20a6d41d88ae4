"""`quern cluster safe-to-stop`, and what rests on it: rolling restarts and upgrades, and the manifests for Kubernetes."""
import os
import re
import signal
import subprocess
import time
import unittest

import yaml

from site_of_nodes import PROGRAMS, SOURCE, SiteTest, fetch, until

OPERATIONS = (SOURCE / "docs/operating/upgrade.md").read_text()
MANIFESTS = {one["kind"] + "/" + one["metadata"]["name"]: one for one in yaml.safe_load_all((SOURCE / "system/packaging/kubernetes.yaml").read_text())}
POD = MANIFESTS["StatefulSet/quern"]["spec"]["template"]
CONTAINER = POD["spec"]["containers"][0]
HOOK = CONTAINER["lifecycle"]["preStop"]["exec"]["command"]
DELAY = HOOK[HOOK.index("--delay") + 1]
PRE_STOP = ["quern", *("100ms" if word == DELAY else word for word in HOOK[1:])]


def ask(site, *words):
    done = site.quern("cluster", "safe-to-stop", *words, check=False)
    return done.returncode, done.stdout.strip()


def await_refusal(site, node, reason):
    """The reason may differ during an election, but the answer must never be yes."""
    def refused():
        status, said = ask(site, node)
        assert status == 1, said
        return said == "not now: " + reason
    until(refused, reason)


class Restart(SiteTest):
    def test_clients_see_no_error_in_a_rolling_restart(self):
        site = self.site_of(1, 2, 3, tls=True).start()
        end_load = site.begin_load("jobs")
        script = re.search(r"\*\*Rolling restart.*?```sh\n(.*?)```", OPERATIONS, re.S)[1]
        before = [node.pid() for node in site.nodes]
        site.run("sh", "-ec", script, HOSTS=" ".join(node.host for node in site.nodes))
        self.assertFalse({node.pid() for node in site.nodes} & {None, *before})
        self.assertNotEqual(site.run("sh", "-c", script, HOSTS="mistyped", check=False).returncode, 0)
        end_load()

    def test_clients_see_no_error_in_an_upgrade_forth_and_back(self):
        """QUERN_PREVIOUS may name the quernd of the last release. Without it, this one plays a version of level 5."""
        previous = os.environ.get("QUERN_PREVIOUS")
        old = {"program": previous} if previous else {"program": PROGRAMS / "quernd-chaos", "QUERND_TEST_LEVEL": "5"}
        site = self.site_of(1, 2, 3).start(**old)
        end_load = site.begin_load("jobs")

        def change_to(version):
            for number, node in enumerate(site.nodes, 1):
                site.quern("cluster", "safe-to-stop", number, "--wait", "1m")
                node.stop(signal.SIGTERM)
                node.start(**version)
            site.await_health()
        self.assertNotIn("cannot be undone", site.until_ok("upgrade", "check"))
        for version in {}, old, {}:
            change_to(version)
        self.assertIn("The level rises to 8 when no node has restarted for ten minutes. That cannot be undone.", site.until_ok("upgrade", "check"))
        self.refused(site.quern("backup", "create", "backups", check=False), 1, "quern cluster set level=6")
        site.until_ok("cluster", "set", "level=8")
        site.until_ok("backup", "create", "backups")  # once the balancer knows the level
        print(f"{end_load()} messages and nine restarts without an error")


class Turns(SiteTest):
    def test_of_two_who_ask_at_once_one_gets_a_yes_until_its_node_is_back(self):
        site = self.site_of(1, 2, 3).start()
        until(lambda: "Healthy" in site.quern("cluster", "status", check=False).stdout, "any node may fail")

        def ask_at_once():
            askers = [site.begin("quern", "cluster", "safe-to-stop", number) for number in (1, 2)]
            statuses = [asker.wait(60) for asker in askers]
            return statuses != [1, 1] and statuses  # both are refused during an election
        statuses = until(ask_at_once, "one gets a yes")
        self.assertEqual(sorted(statuses), [0, 1])
        first = 1 + statuses.index(0)
        reason = f"node {first} was allowed to stop, and is not back; its reservation ends when it is, or after 10 min"
        await_refusal(site, 3, reason)
        site.nodes[first - 1].stop(signal.SIGTERM)
        self.assertEqual(ask(site, first, "--wait", "1m"), (0, f"node {first} may stop: it is already down"))
        waiting = site.begin("quern", "cluster", "safe-to-stop", site.nodes[2].host, "--wait", "2m", stderr=subprocess.PIPE)
        self.assertIn(f"waiting: {reason}\n", waiting.stderr)
        self.assertIsNone(waiting.poll())
        site.nodes[first - 1].start()
        self.assertEqual(waiting.wait(120), 0)
        until(lambda: "Node 3 may stop" in site.quern("events").stdout, "the yes is an event")

    def test_a_node_that_has_crashed_holds_the_others_and_wrong_names_are_refused(self):
        site = self.site_of(1, 2, 3).start()
        site.nodes[2].stop()
        until(lambda: ask(site, 1)[1].startswith("not now: node 3 is down or behind"), "node 3 is missed")
        self.refused(site.quern("cluster", "safe-to-stop", 9, check=False), 1, "the cluster has no node or host 9")
        self.refused(site.quern("cluster", "safe-to-stop", check=False), 2, "name a node or a host")
        site.nodes[1].stop()
        until(lambda: fetch(site.nodes[0].url() + "/ready")[1].startswith("storage: a group on this node has no leader"),
              "the survivor says why it is not ready")


class ExpiredCertificate(SiteTest):
    def test_it_holds_back_restarts_and_is_named_after_them(self):
        site = self.site_of(1, 2, 3, tls=True).start()
        first, second, third = site.nodes
        site.until_ok("cluster", "transfer-leader", 1, 1)
        site.certify_between(1, -60, 10)

        def status():
            alone = "--only-endpoints", "--endpoint", f"{second.host}:7400"
            return site.quern("--timeout", 5, "cluster", "status", *alone, check=False).stdout
        until(lambda: "Node 1's certificate has expired" in status(), "it has expired")
        until(lambda: ask(site, 2)[1].startswith("not now: the certificate of node 1 has expired"), "2 may not stop")

        second.stop(signal.SIGTERM)
        second.start()
        said = until(lambda: "is REFUSING CONNECTIONS" in (text := status()) and text, "no outage is claimed")
        self.assertIn("Node 1's certificate has expired", said)
        self.assertEqual(ask(site, 3)[0], 1)

        third.stop(signal.SIGTERM)
        third.start()
        named = f"Node 1 is running, but cannot be reached: the certificate of {first.host}:7500 has expired."
        until(lambda: named in status(), "the certificate is named although no node has a connection")


class Kubernetes(SiteTest):
    def test_fields(self):
        own = MANIFESTS["StatefulSet/quern"]["spec"]
        headless = MANIFESTS["Service/" + own["serviceName"]]["spec"]
        self.assertEqual((own["podManagementPolicy"], headless["clusterIP"], headless["publishNotReadyAddresses"]), ("Parallel", "None", True))
        self.assertEqual(MANIFESTS["PodDisruptionBudget/quern"]["spec"]["maxUnavailable"], 1)
        self.assertIn("topology.kubernetes.io/zone", [rule["topologyKey"] for rule in POD["spec"]["topologySpreadConstraints"]])
        self.assertGreater(POD["spec"]["terminationGracePeriodSeconds"], 60 * int(PRE_STOP[-1].removesuffix("m")) + int(DELAY.removesuffix("s")) + 15)
        ordinary = MANIFESTS["Service/quern-sqs"]["spec"]
        self.assertFalse({"clusterIP", "publishNotReadyAddresses"} & set(ordinary))
        self.assertIn({"name": ordinary["ports"][0]["targetPort"], "containerPort": 9324}, CONTAINER["ports"])
        self.assertEqual(CONTAINER["resources"]["limits"]["memory"], CONTAINER["resources"]["requests"]["memory"])
        for one in MANIFESTS.values():
            selector = one["spec"]["selector"]
            self.assertEqual(selector.get("matchLabels", selector), POD["metadata"]["labels"])

    def test_the_files_that_the_document_makes_are_those_that_the_pods_read(self):
        site = self.site_of(1)
        (site.folder / "tools/kubectl").write_text('#!/bin/sh\necho "$@" >>kubectl.log\n')
        (site.folder / "tools/kubectl").chmod(0o755)
        script = re.search(r"## Kubernetes.*?```sh\n(.*?)```", (SOURCE / "docs/operating/install.md").read_text(), re.S)[1]
        site.run("sh", "-ec", "mkdir own; cd own\n" + script)
        made = dict(re.findall(r"create secret generic (\S+) --from-file=(\S+)", (site.folder / "own/kubectl.log").read_text()))
        sources = next(volume for volume in POD["spec"]["volumes"] if volume["name"] == "configuration")["projected"]["sources"]
        for source in sources:
            name, folder = source["secret"]["name"], site.folder / "own" / made[source["secret"]["name"]]
            own = [item for item in source["secret"]["items"] if "/" in item["path"]]
            self.assertEqual({item["key"]: item["path"] for item in own}, {file.name: f"{name}/{file.name}" for file in folder.iterdir()})
            values = site.run("quernd", "--config", folder / "node.toml", "--print").stdout
            for port in CONTAINER["ports"]:
                self.assertIn(f'[::]:{port["containerPort"]}', values)
            self.assertIn("/var/lib/quern/data", values)  # the volume's own folder is open to all
        self.assertEqual(len(sources), MANIFESTS["StatefulSet/quern"]["spec"]["replicas"])

    def test_probes_and_the_hook_work_on_three_nodes_and_on_one(self):
        for numbers in (1, 2, 3), (4,):
            site = self.site_of(*numbers, tls=True).start()
            for node in site.nodes:
                for probe in (CONTAINER[kind]["httpGet"] for kind in ("livenessProbe", "readinessProbe")):
                    port = next(port["containerPort"] for port in CONTAINER["ports"] if port["name"] == probe["port"])
                    until(lambda: fetch(f'{probe["scheme"].lower()}://{node.host}:{port}{probe["path"]}')[0] == 200, probe["path"])
                said = site.run(*PRE_STOP, HOSTNAME=node.host).stdout
                self.assertEqual("queues will be unavailable" in said, len(numbers) == 1, said)
                node.stop(signal.SIGTERM)
                node.start()


class AllStop(SiteTest):
    def test_when_all_pods_end_the_others_follow_the_first_after_a_minute(self):
        site = self.site_of(1, 2, 3).start()
        begun = time.monotonic()
        hooks = [subprocess.Popen(["sh", "-c", '"$@" && kill $0', str(node.pid()), *PRE_STOP], env={**site.environment, "HOSTNAME": node.host}) for node in site.nodes]
        site.background += hooks
        until(lambda: sum(not node.pid() for node in site.nodes) == 1, "the first has gone")
        first_gone = time.monotonic()  # the minute began between `begun` and now
        until(lambda: sum(not node.pid() for node in site.nodes) > 1, "the next has gone", 75)
        self.assertGreater(time.monotonic() - begun, 59)
        self.assertEqual([hook.wait(40) for hook in hooks], [0, 0, 0])
        self.assertLess(time.monotonic() - first_gone, 75)


if __name__ == "__main__":
    unittest.main()
