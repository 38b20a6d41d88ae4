"""Real nodes on hosts as they are: slow name servers, memory limits, tmpfs, IPv6-only pods and Arm processors.

Names, Containers and Pods run in network and mount namespaces of this process, with an /etc of their own.
"""
import configparser
import json
import os
import pathlib
import re
import shutil
import signal
import socket
import struct
import ssl
import subprocess
import sys
import tempfile
import threading
import unittest

import yaml

from site_of_nodes import PROGRAMS, SOURCE, SiteTest, address, fetch, until

ETC = pathlib.Path("/etc")
ANSWERING, SILENT = "127.0.0.53", "127.0.0.54"


def skip(reason):
    print("SKIPPED: " + reason)
    sys.exit(77)


def enter_namespaces():
    if "QUERN_OWN_HOST" not in os.environ:
        for options in "-mn", "-rmn":
            probe = ["unshare", options, "sh", "-c", "mount -t tmpfs none /etc && ip link add name br0 type bridge"]
            if subprocess.run(probe, capture_output=True).returncode == 0:
                os.environ["QUERN_OWN_HOST"] = "1"
                os.execvp("unshare", ["unshare", options, sys.executable, "-B", *sys.argv])
        skip("this user may not create network and mount namespaces")
    files = {name: (ETC / name).read_bytes() for name in ("passwd", "group", "ld.so.cache")}
    files.update({"nsswitch.conf": b"hosts: files dns\n", "hosts": b"127.0.0.1 localhost\n", "resolv.conf": b""})
    subprocess.run("ip link set lo up && mount -t tmpfs none /etc", shell=True, check=True)
    for name, content in files.items():
        (ETC / name).write_bytes(content)


class NameServer:
    """Serves A records from `records`, each after `delay` seconds. A second socket never responds."""

    def __init__(self):
        self.records, self.delay, self.mute, self.queries = {}, 0, False, 0
        self.socket, self.silent = (socket.socket(type=socket.SOCK_DGRAM) for _ in range(2))
        self.socket.bind((ANSWERING, 53))
        self.silent.bind((SILENT, 53))
        threading.Thread(target=self.serve, daemon=True).start()

    def serve(self):
        while True:
            query, client = self.socket.recvfrom(512)
            self.queries += 1
            if not self.mute:
                threading.Timer(self.delay, self.socket.sendto, (self.response(query), client)).start()

    def response(self, query):
        labels, at = [], 12
        while query[at]:
            labels.append(query[at + 1:at + 1 + query[at]].decode())
            at += 1 + query[at]
        known = self.records.get(".".join(labels))
        found = known if known and query[at + 1:at + 3] == b"\0\1" else []
        header = query[:2] + struct.pack("!5H", 0x8180 if known else 0x8183, 1, len(found), 0, 0)
        return header + query[12:at + 5] + b"".join(
            struct.pack("!3HIH", 0xc00c, 1, 1, 0, 4) + socket.inet_aton(one) for one in found)


class Names(SiteTest):
    @classmethod
    def setUpClass(cls):
        cls.server = NameServer()

    def setUp(self):
        """The nodes listen at their names, too."""
        self.use(ANSWERING)
        self.site = self.site_of(1, 2, 3)
        names = {node.host: f"n{number}.test" for number, node in enumerate(self.site.nodes, 1)}
        self.server.records = {name: [host] for host, name in names.items()}
        self.server.delay, self.server.mute = 0, False
        for node in self.site.nodes:
            config = node.folder / "node.toml"
            text = re.sub(r"127(\.\d+){3}", lambda found: names[found[0]], config.read_text())
            config.write_text("unencrypted = true\n" + text)

    def use(self, *servers, options=""):
        (ETC / "resolv.conf").write_text("".join(f"nameserver {one}\n" for one in servers) + options)

    def restart_and_send(self):
        site, last = self.site, self.site.nodes[2]
        site.start().quern("queue", "create", "jobs")
        by_name = "--only-endpoints", "--endpoint", "n3.test:7400"
        site.quern("cluster", "safe-to-stop", 3, "--wait", "1m", *by_name)
        last.stop(signal.SIGTERM)
        site.start()
        site.nodes[0].stop()  # so the restarted node is needed for a majority
        site.until_ok("send", "jobs", "one", *by_name)
        self.assertEqual(last.log().count("looking up host 'n1.test' took"), 2, last.log())  # once for each start

    def test_the_first_name_server_is_silent(self):
        self.use(SILENT, ANSWERING)
        self.restart_and_send()

    def test_responses_are_slow(self):
        self.server.delay = 2.5
        self.restart_and_send()

    def test_a_peer_is_found_at_its_last_address_and_at_a_new_one(self):
        site, (first, _, last) = self.site.start(), self.site.nodes
        del self.server.records["n3.test"]
        last.stop()
        until(lambda: re.search("no address for host 'n3.test': .*; its last addresses stay in use", first.log()),
              "the failure is logged")

        def start_at(host):
            last.host = host
            last.start(QUERND_CLIENT=f"{host}:7400", QUERND_PEER=f"{host}:7500", QUERND_ADMIN=f"{host}:7600",
                       QUERND_SQS=f"{host}:9324")
            site.await_health()
        start_at(last.host)
        last.stop()
        self.server.records["n3.test"] = [address(4)]
        start_at(address(4))
        self.assertEqual(first.log().count("no address for host 'n3.test'"), 1)

    def test_a_node_stops_while_a_look_up_hangs(self):
        self.use(ANSWERING, options="options timeout:30 attempts:5\n")
        site, (first, _, last) = self.site.start(), self.site.nodes
        self.server.mute = True
        last.stop()
        threads = pathlib.Path(f"/proc/{first.pid()}/task")
        before = self.server.queries
        until(lambda: self.server.queries > before and "quern-resolve" in site.run(
            "sh", "-c", f"cat {threads}/*/comm", check=False).stdout, "a look-up hangs")
        first.stop(signal.SIGTERM)  # waits for less than the 150 s that the look-up takes
        done = site.quern("--timeout", 1, "--endpoint", "n2.test:7400", "queue", "list", check=False)
        self.refused(done, 1, "the name servers have not responded")

    def test_systemd_would_retry_without_end_while_the_own_name_is_missing(self):
        del self.server.records["n1.test"]
        done = self.site.run("quernd", "--config", self.site.nodes[0].folder / "node.toml", check=False)
        self.assertIn("no address for host 'n1.test'", done.stderr)
        unit = configparser.ConfigParser(interpolation=None)
        unit.read(SOURCE / "system/packaging/quern.service")
        self.assertNotIn(str(done.returncode), ["0", *unit["Service"]["RestartPreventExitStatus"].split()])
        self.assertEqual(unit["Unit"]["StartLimitIntervalSec"], "0")

    def test_a_silent_address_does_not_hide_the_next(self):
        site = self.site.start()
        with socket.create_server(("127.0.0.2", 7400), backlog=0), socket.create_connection(("127.0.0.2", 7400)):
            self.server.records["any.test"] = ["127.0.0.2", site.nodes[0].host]
            self.assertEqual(socket.getaddrinfo("any.test", 7400)[0][4][0], "127.0.0.2")
            site.quern("--only-endpoints", "--endpoint", "any.test:7400", "queue", "create", "jobs")


class Containers(SiteTest):
    def mount(self, site, kind, path):
        site.run("mount", "-t", kind, "-o", "mode=700", "none", path)
        self.addCleanup(site.run, "umount", "--lazy", path)

    def test_memory_defaults_follow_the_limit_and_explicit_values_win(self):
        site = self.site_of(1)
        node = site.nodes[0]
        self.mount(site, "tmpfs", "/sys/fs/cgroup")
        pathlib.Path("/sys/fs/cgroup/memory.max").write_text(f"{1 << 30}\n")

        def quernd(*words):
            return site.run("quernd", "--config", node.folder / "node.toml", *words)

        def limits(*words):
            return dict(re.findall(r"^(\w+)_memory_mib = (\d+)", quernd("--print", *words).stdout, re.M))
        self.assertEqual(limits(), {"message": "320", "client": "128"})
        self.assertEqual(limits("--set", "cores=2"), {"message": "160", "client": "64"})
        self.assertEqual(limits("--set", "message_memory_mib=4096"), {"message": "4096", "client": "128"})
        self.assertIn("# default for the cgroup's memory limit of 1", quernd("--print").stdout)
        said = "message_memory_mib = 320 and client_memory_mib = 128, with the cgroup's memory limit of 1"
        self.assertIn(said, quernd("--check").stdout)
        self.assertEqual(quernd("--check").stderr, "")
        self.assertIn("does not fit the cgroup's", quernd("--check", "--set", "message_memory_mib=900").stderr)
        site.start()
        self.assertIn(said, node.log())
        self.assertNotIn("does not fit", node.log())
        node.stop()
        site.start(QUERND_MESSAGE_MEMORY_MIB="900")
        self.assertIn("does not fit the cgroup's", node.log())

    def test_data_on_tmpfs_is_flagged(self):
        site = self.site_of(1, 2)
        for node in site.nodes:
            (node.folder / "data").mkdir(exist_ok=True)
        in_memory, other = site.nodes
        self.mount(site, "tmpfs", in_memory.folder / "data")
        site.start()
        self.assertIn("the data directory is on tmpfs", in_memory.log())
        self.assertIn("\nquern_data_in_memory 1\n", fetch(in_memory.url() + "/metrics")[1])
        on_tmpfs = site.run("stat", "-f", "-c", "%T", other.folder).stdout == "tmpfs\n"
        self.assertEqual("is on tmpfs" in other.log(), on_tmpfs)
        said = until(lambda: re.search("WRONG  durability +Node 1 keeps its data in memory.*", site.quern(
            "doctor", check=False).stdout, re.S), "the doctor flags it")[0]
        self.assertEqual("Node 2 keeps its data" in said, on_tmpfs)
        disk = site.json("top", "--once")["nodes"][0]["disk"]
        self.assertEqual(disk["size"], shutil.disk_usage(in_memory.folder / "data").total)


class Pods(SiteTest):
    """Does for the manifest what a kubelet would: one IPv6-only network namespace for each pod, and the volume."""

    def setUp(self):
        manifests = yaml.safe_load_all((SOURCE / "system/packaging/kubernetes.yaml").read_text())
        self.spec = next(one for one in manifests if one["kind"] == "StatefulSet")["spec"]["template"]["spec"]
        self.container = self.spec["containers"][0]
        self.site = site = self.site_of(1)
        site.environment = {"PATH": site.environment["PATH"]}
        (site.folder / "tools/kubectl").symlink_to("/bin/true")
        script = re.search(r"## Kubernetes.*?```sh\n(.*?)```", (SOURCE / "docs/operating/install.md").read_text(), re.S)
        site.run("sh", "-ec", "mkdir own; cd own\n" + script[1])
        self.secrets = site.folder / "own/quern-cluster"
        self.addresses = {f"quern-{i}": f"fd00::1{i}" for i in range(3)}
        (ETC / "hosts").write_text("".join(f"{ip} {pod}.quern quern-sqs\n" for pod, ip in self.addresses.items()))
        ip = shutil.which("ip")
        site.run("sh", "-ec", f"{ip} link add name br0 up type bridge; {ip} address add fd00::1/64 dev br0 nodad")
        self.networks = {}
        for pod, own in self.addresses.items():
            holder = site.begin("unshare", "-n", "sh", "-c", "echo; exec sleep 3600", stdout=subprocess.PIPE)
            holder.stdout.readline()
            self.networks[pod] = "nsenter", "-t", holder.pid, "-n"
            site.run(ip, "link", "add", "name", pod, "up", "master", "br0", "type", "veth",
                     "peer", "name", "eth0", "netns", holder.pid)
            site.run(*self.networks[pod], "sh", "-ec",
                     f"{ip} link set lo up; {ip} link set eth0 up; {ip} address add {own}/64 dev eth0 nodad")

    def project(self, version):
        """Writes the files into a new directory, and switches the link `..data` to it."""
        mount = next(one for one in self.container["volumeMounts"] if one["name"] == "configuration")
        self.assertEqual(set(mount), {"name", "mountPath", "readOnly"})
        volume = pathlib.Path(mount["mountPath"])
        projected = next(one for one in self.spec["volumes"] if one["name"] == "configuration")["projected"]
        for secret in (source["secret"] for source in projected["sources"]):
            for item in secret["items"]:
                file = volume / version / item["path"]
                file.parent.mkdir(parents=True, exist_ok=True)
                shutil.copy(self.secrets / (secret["name"] + ".quern") / item["key"], file)
                file.chmod(projected["defaultMode"])
        for top in (volume / version).iterdir():
            if not (volume / top.name).is_symlink():
                (volume / top.name).symlink_to("..data/" + top.name)
        (volume / "..new").symlink_to(version)
        (volume / "..new").replace(volume / "..data")
        for old in volume.glob("..v*"):
            if old.name != version:
                shutil.rmtree(old)

    def inside(self, pod, program, *words):
        variables = [f"{one['name']}={one['value']}" for one in self.container["env"] if "value" in one]
        variables += [f"HOSTNAME={pod}", f"QUERND_DATA={self.site.folder}/{pod}",
                      "QUERND_TLS_CLIENTS_NEED_CERTIFICATES=true"]
        command = *variables, str(PROGRAMS / pathlib.Path(program).name), *words
        return *self.networks[pod], "env", *(word.replace("$(POD)", pod) for word in command)

    def await_probes(self, pod):
        ports = {one["name"]: one["containerPort"] for one in self.container["ports"]}
        for probe in (self.container[kind]["httpGet"] for kind in ("livenessProbe", "readinessProbe")):
            url = f"{probe['scheme'].lower()}://[{self.addresses[pod]}]:{ports[probe['port']]}{probe['path']}"
            until(lambda: fetch(url)[0] == 200, url)

    def test_probes_hook_service_and_renewal_work_on_ipv6_with_client_certificates(self):
        site = self.site
        self.project("..v1")

        def start(pod):
            return site.begin(*self.inside(pod, *self.container["command"]), stderr=None)
        running = {pod: start(pod) for pod in self.addresses}
        for pod in running:
            self.await_probes(pod)

        own = "/etc/quern/quern-0/"
        for name in "quern-sqs", "quern-sqs.default.svc.cluster.local":
            site.run("curl", "-fsS", "--cacert", own + "authority.crt", "--resolve", f"{name}:9324:[fd00::11]",
                     f"https://{name}:9324/ready")

        site.run(*self.inside("quern-0", "quern", "queue", "create", "jobs"))
        site.run(*self.inside("quern-1", *self.container["lifecycle"]["preStop"]["exec"]["command"]))
        running["quern-1"].terminate()
        self.assertEqual(running["quern-1"].wait(60), 0)
        start("quern-1")
        self.await_probes("quern-1")

        cluster = (self.secrets / "cluster.id").read_text().strip()
        site.quern("certificate", "node", 1, "--cluster", cluster, "--host", "quern-0.quern", "--days", 5,
                   "--directory", self.secrets)
        for kind in "crt", "key":
            shutil.copy(self.secrets / f"node-1.{kind}", self.secrets / f"quern-0.quern/node.{kind}")
        self.project("..v2")

        def doctor():
            return site.run(*self.inside("quern-2", "quern", "doctor"), check=False).stdout
        renewed = (self.secrets / "node-1.crt").read_text()
        until(lambda: ssl.get_server_certificate((self.addresses["quern-0"], 9324)) in renewed, "the new one is in use")
        (self.secrets / "quern-0.quern/node.crt").write_text("damaged")
        self.project("..v3")
        until(lambda: "Node 1 cannot use its changed certificate files" in doctor(), "the doctor names the failure")


class Regions(SiteTest):
    def test_queue_metrics_name_the_region(self):
        site = self.site_of(1).start(QUERND_SQS_REGION="us-east-1")
        for name in "orders", "eu-west-1:000000000000:orders":
            site.quern("queue", "create", name)
            site.quern("send", name, "one")

        def labels(query):
            page = fetch(site.nodes[0].url() + "/metrics/queues" + query)[1]
            return re.findall(r"^quern_queue_bytes{(.*)}", page, re.M)
        plain, account = 'queue="orders"', 'queue="orders",account="000000000000"'
        self.assertEqual(labels(""), [plain, account + ',region="eu-west-1"'])
        self.assertEqual(labels("?account=*"), [account, account + ',region="eu-west-1"'])
        self.assertEqual(labels("?account=eu-west-1:000000000000"), [plain])


class Arm(unittest.TestCase):
    def test_crc32c_uses_the_instructions_only_where_they_exist(self):
        with tempfile.TemporaryDirectory() as folder:
            subprocess.run(["aarch64-linux-gnu-g++", "-std=c++20", "-O2", "-Wall", "-Wextra", "-Wconversion", "-Werror",
                            "-static", "-I", SOURCE, "-idirafter", "/usr/include", "-DXXH_INLINE_ALL",
                            "-Wl,--wrap=getauxval", SOURCE / "system/base/checksum.cc",
                            SOURCE / "tests/operation/arm_crc32c.cc", "-o", folder + "/crc"], check=True)
            for words, used in ([], {"b", "w", "x"}), (["without"], set()):
                done = subprocess.run(["qemu-aarch64", "-d", "in_asm", folder + "/crc", *words], capture_output=True,
                                      text=True, check=True)
                self.assertEqual(json.loads(done.stdout), {"compared": 3293, "wrong": 0})
                self.assertEqual(set(re.findall(r"\bcrc32c([bwx])\b", done.stderr)), used)


if __name__ == "__main__":
    chosen = {word.split(".")[0] for word in sys.argv[1:] if not word.startswith("-")}
    if not chosen or chosen - {"Regions", "Arm"}:
        enter_namespaces()
    elif "Arm" in chosen and not all(map(shutil.which, ("aarch64-linux-gnu-g++", "qemu-aarch64"))):
        skip("this needs the packages g++-aarch64-linux-gnu and qemu-user")
    unittest.main()
