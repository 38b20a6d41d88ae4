"""`quern init`, the sources of a configuration, and signals."""
import json
import os
import re
import signal
import socket
import subprocess
import unittest

from site_of_nodes import SOURCE, Node, SiteTest, address, until


class Fixture(SiteTest):
    def setUp(self):
        self.site = self.site_of(1, 2, 3)
        self.node = self.site.nodes[0]
        self.config = self.node.folder / "node.toml"

    def quernd(self, *words, **variables):
        return self.site.run("quernd", "--config", self.config, *words, check=False, **variables)


class Init(Fixture):
    def test_machines_get_tls_and_only_their_own_key(self):
        self.site.quern("init", "--nodes", "h1,h2,2001:db8::3", "--directory", "far")
        far = self.site.folder / "far"
        self.site.quern("init", "--nodes", "h4", "--join", "h1,h2", "--directory", "far")
        for host in "h1", "h2", "2001:db8::3", "h4":
            checked = self.site.run("quernd", "--config", far / host / "node.toml", "--set", "data=here", "--check")
            self.assertIn("its certificate is valid", checked.stdout)
            self.assertFalse((far / host / "authority.key").exists())
        self.assertFalse((far / "h4/admin.secret").exists())
        self.assertEqual([path for path in [far, *far.rglob("*")] if path.stat().st_mode & 0o077], [])

    def test_a_name_that_looks_like_a_loopback_address_gets_tls(self):
        self.assertTrue(self.site.json("init", "--nodes", "127.example.org", "--directory", "far")["tls"])

    def test_mistakes_leave_nothing_behind(self):
        before = {path: path.is_file() and path.read_bytes() for path in self.site.folder.rglob("*")}
        for words, sentence in [
                (["--nodes", "a,b"], "already exists"),
                (["--nodes", f"new,{self.node.host}", "--join", "a"], "already exists"),
                (["--nodes", "a", "--join", "b", "--directory", "x"], "cannot read x/cluster.id"),
                (["--nodes", "a,a", "--directory", "x"], "listed twice"),
                (["--nodes", "a:7400", "--directory", "x"], "without a port"),
                (["--nodes", "..", "--directory", "x"], "not a host name or address"),
                (["--nodes", "a,b", "--zones", "z", "--directory", "x"], "one zone for each host"),
                (["--nodes", "cluster.id", "--directory", "x"], "cluster.id"),
                ([], "--nodes")]:
            self.refused(self.site.quern("init", *words, check=False), 1, sentence)
        self.assertEqual({path: path.is_file() and path.read_bytes() for path in self.site.folder.rglob("*")}, before)

    def test_one_more_node_joins(self):
        self.site.start()
        self.site.quern("init", "--nodes", address(4), "--join", self.node.host)
        self.site.nodes.append(Node(self.site.cluster / address(4)))
        self.site.nodes[3].start()
        until(lambda: [node["reachable"] for node in self.site.json("cluster", "status", check=False)["nodes"]] == [True] * 4, "it has joined")


class Configuration(Fixture):
    def test_the_nearest_field_is_named_with_the_line(self):
        text = self.config.read_text()
        self.config.write_text("\n\nlog_levle = 'debug'\n" + text)
        self.refused(self.quernd("--check"), 2, "node.toml:3: log_levle is not a known field; did you mean log_level?")
        self.config.write_text(text.replace("\ndata =", "\ndate ="))
        self.refused(self.quernd("--check"), 2, "date is not a known field; did you mean data?")
        self.config.write_text(text.replace("peer_port", "peerport", 1))
        self.refused(self.quernd("--check"), 2, "did you mean nodes.peer_port?")
        self.config.write_text(text.replace("\nzone =", "\nzoen ="))
        self.refused(self.quernd("--check"), 2, "zoen is not a known field; did you mean zone?")
        self.config.write_text("favourite_colour = 1\n" + text)
        self.refused(self.quernd("--check"), 2, "favourite_colour is not a known field; docs/reference/configuration.md lists the fields")

    def test_overrides_are_checked_like_the_file(self):
        self.refused(self.quernd("--check", QUERND_LOG_LEVLE="info"), 2, "QUERND_LOG_LEVLE: log_levle is not a known field; did you mean log_level?")
        self.assertEqual(self.quernd("--check", QUERND_SERVICE_HOST="10.0.0.1", QUERND_PORT="tcp://10.0.0.1:7400").returncode, 0)
        self.refused(self.quernd("--check", QUERND_CORES="65"), 2, "QUERND_CORES: cores must be a whole number from 0 to 64")
        self.refused(self.quernd("--check", QUERND_TLS_KEY="k"), 2, "tls.certificate is missing")
        self.refused(self.quernd("--check", "--set", "announce=yes"), 2, "--set: announce must be true or false")
        self.refused(self.quernd("--check", "--set", "announce"), 2, "FIELD=VALUE")
        self.refused(self.quernd("--check", "--set", "nodes.id=1"), 2, "not a simple field")

    def test_command_line_goes_before_environment_before_file(self):
        def printed(*words, **variables):
            return re.search(r"^zone = (\S+) +# (.*)$", self.quernd("--print", *words, **variables).stdout, re.M).groups()
        self.assertEqual(printed(), ('"a"', f"{self.config}:4"))
        self.assertEqual(printed(QUERND_ZONE="e"), ('"e"', "QUERND_ZONE"))
        self.assertEqual(printed("--set", "zone=c", QUERND_ZONE="e"), ('"c"', "--set"))
        everything = self.quernd("--print", QUERND_JOIN="localhost:1,localhost:2").stdout
        self.assertIn('join = ["localhost:1", "localhost:2"]', everything)
        self.assertRegex(everything, r"replication = 3 +# default")
        self.assertNotIn((self.node.folder / "cluster.secret").read_text().strip(), everything)
        documented = (SOURCE / "docs/reference/configuration.md").read_text()
        self.assertEqual([field for field in re.findall(r"^(\S+) =", everything, re.M) if f"| `{field}` |" not in documented], [])

    def test_sighup_takes_over_the_log_and_names_the_rest(self):
        self.site.start()
        self.config.write_text("log_format = 'json'\nclient_memory_mib = 100\n" + self.config.read_text())
        os.kill(self.node.pid(), signal.SIGHUP)
        line = json.loads(until(lambda: re.search(".*SIGHUP.*", self.node.log()), "the node has read its file")[0])
        self.assertEqual((line["level"], line["event"], line["fields"], line["text"]), ("warning", "restart_needed", {}, "SIGHUP: these changes need a restart: client_memory_mib"))
        self.config.write_text('"a\\"b\\\\" = 1\n' + self.config.read_text())
        os.kill(self.node.pid(), signal.SIGHUP)
        line = json.loads(until(lambda: re.search(".*stay in use.*", self.node.log()), "the node has refused its file")[0])
        self.assertIn("is not a known field", line["text"])
        self.site.await_health()

    def test_the_watchdog_hears_of_a_loop_that_turns(self):
        for cores in "1", "2":
            with socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as manager:
                manager.bind(str(self.site.folder / f"notify{cores}"))
                manager.settimeout(20)
                self.node.start(NOTIFY_SOCKET=manager.getsockname(), WATCHDOG_USEC="30000000", QUERND_CORES=cores)
                signs = 0
                while signs < 2:
                    signs += manager.recv(100).startswith(b"WATCHDOG=1")
                self.node.stop(signal.SIGTERM)


class Manuals(Fixture):
    def test_the_manual_and_the_completion_know_the_commands(self):
        self.assertIn(".SS \\&quern cluster transfer\\-leader\n", self.site.quern("manual").stdout)
        script = 'source <(quern completion); COMP_WORDS=(quern --json "$@"); COMP_CWORD=$(($# + 1)); _quern; echo "${COMPREPLY[*]}"'
        self.assertEqual(self.site.run("bash", "-c", script, "-", "queue", "pu").stdout, "purge\n")
        self.assertEqual(self.site.run("bash", "-c", script, "-", "queue", "create", "jobs", "--vis").stdout, "--visibility\n")


if __name__ == "__main__":
    unittest.main()
