"""Three-node clusters of each system on this machine, with all their files in one folder."""
import contextlib
import itertools
import json
import os
import re
import secrets
import shutil
import socket
import subprocess
import time
import urllib.request
from pathlib import Path
from typing import Any, Callable, TypeVar

from network import Network
from node_files import Table, certify, node_config, write_secret

NODES = range(3)
PATIENCE_S = 300
PORT_RANGE = range(24000, 32000)  # below the range of outgoing connections
# Benchmarks that run at the same time start at different ports.
PORTS = itertools.islice(itertools.cycle(PORT_RANGE), secrets.randbelow(len(PORT_RANGE)), None)
AnyCluster = TypeVar("AnyCluster", bound="Cluster")


class Failure(Exception):
    """The benchmark cannot go on."""


def free_port() -> int:
    for port in itertools.islice(PORTS, len(PORT_RANGE)):
        with socket.socket() as probe:
            try:
                probe.bind(("127.0.0.1", port))
                return port
            except OSError:
                continue
    raise Failure("no free port")


def listens(port: int) -> bool:
    with socket.socket() as probe:
        return probe.connect_ex(("127.0.0.1", port)) == 0


def children_by_parent() -> dict[int, list[int]]:
    children: dict[int, list[int]] = {}
    for pid in filter(str.isdigit, os.listdir("/proc")):
        try:
            parent = Path(f"/proc/{pid}/stat").read_bytes().rpartition(b")")[2].split()[1]
        except (OSError, IndexError):
            continue
        children.setdefault(int(parent), []).append(int(pid))
    return children


def cpu_seconds(pid: int) -> float:
    """The CPU time of all the process's threads; 0 if it has ended."""
    try:
        return time.clock_gettime(~pid << 3 | 2)  # what clock_getcpuclockid() returns
    except OSError:
        return 0


class Cluster:
    backend = ""  # of the load generator

    def __init__(self, name: str, folder: Path) -> None:
        self.name, self.folder = name, folder
        self.ports = [free_port() for _ in NODES]
        self.processes: list[subprocess.Popen[bytes]] = []
        self.env = dict(os.environ)
        self.network = Network()
        self.client_node = 0  # in namespaces, clients are beside this node and connect only to it

    def another(self, folder: Path) -> "Cluster":
        """A cluster of the same programs that has not started."""
        raise NotImplementedError

    def start(self) -> None:
        """Returns when the cluster can serve."""
        raise NotImplementedError

    def version(self) -> str:
        raise NotImplementedError

    def rebuild(self, queue: str) -> dict[str, float]:
        """Discards the last node's replica of the queue, and waits `rebuild_s` until a new one has applied the log."""
        raise NotImplementedError

    def reachable(self, ports: list[int]) -> str:
        return ",".join(map(str, ports)) if self.network.is_shared else str(ports[self.client_node])

    def all_listen(self) -> bool:
        for node in NODES:
            with self.network.at(node):
                if not listens(self.ports[node]):
                    return False
        return True

    def load_options(self) -> dict[str, object]:
        return {"ports": self.reachable(self.ports), "data": self.folder,
                "pids": ",".join(str(process.pid) for process in self.processes)}

    def spawn(self, log: str, *command: object, **env: object) -> None:
        with (self.folder / f"{log}.log").open("ab") as output:
            self.processes.append(subprocess.Popen(
                list(map(str, command)), cwd=self.folder, stdin=subprocess.DEVNULL, stdout=output, stderr=output,
                env=self.env | {name: str(value) for name, value in env.items()}))

    def output(self, *command: object) -> str:
        with self.network.at(0):
            return subprocess.run(list(map(str, command)), env=self.env, stdin=subprocess.DEVNULL,
                                  capture_output=True, text=True, timeout=PATIENCE_S).stdout.strip()

    def logs(self) -> list[str]:
        return [log.read_text(errors="replace") for log in sorted(self.folder.glob("*.log"))]

    def has_ended(self) -> bool:
        """Whether any of the servers has ended."""
        return any(process.poll() is not None for process in self.processes)

    def wait_until(self, what: str, condition: Callable[[], object]) -> None:
        deadline = time.monotonic() + PATIENCE_S
        while not condition():
            ended = self.has_ended()
            if ended or time.monotonic() > deadline:
                reason = "a server ended" if ended else "timed out"
                tails = "\n".join(log[-600:] for log in self.logs())
                raise Failure(f"{self.name}: {reason} before {what}. The logs end with:\n{tails}")
            time.sleep(0.05)

    def kill(self) -> None:
        for process in self.processes:
            process.kill()
        for process in self.processes:
            process.wait()
        self.processes.clear()

    def stop(self) -> None:
        self.kill()

    def __enter__(self: AnyCluster) -> AnyCluster:
        self.folder.mkdir(mode=0o700)
        try:
            self.start()
        except BaseException:
            self.__exit__()
            raise
        return self

    def __exit__(self, *_: object) -> None:
        self.stop()
        shutil.rmtree(self.folder, ignore_errors=True)


class Quern(Cluster):
    """Nodes with default settings that are both storage and balancer."""
    backend = "quern"

    def __init__(self, name: str, folder: Path, programs: Path, tls: bool = False) -> None:
        super().__init__(name, folder)
        self.programs, self.tls = programs, tls
        self.env = {name: value for name, value in self.env.items() if not name.startswith("QUERN_")}
        self.env.update(PATH=f"{programs}:{self.env['PATH']}", QUERN_SECRET_FILE=str(folder / "admin.secret"))
        if tls:
            self.env["QUERN_AUTHORITY"] = str(folder / "authority.crt")
        # The first release has no SQS gateway, and refuses the key `sqs`.
        self.has_sqs = b"AmazonSQS" in (programs / "quernd").read_bytes()
        self.sqs_ports = [free_port() for _ in NODES]
        self.admin_ports = [free_port() for _ in NODES]

    def another(self, folder: Path) -> "Quern":
        return Quern(self.name, folder, self.programs, self.tls)

    def stop(self) -> None:
        """A node that was built with counters writes its profile only if it exits by itself."""
        try:
            for process in self.processes:
                process.terminate()
            for process in self.processes:
                with contextlib.suppress(subprocess.TimeoutExpired):
                    process.wait(timeout=20)
        finally:
            self.kill()

    def start(self) -> None:
        for name in "cluster", "admin":
            write_secret(self.folder / f"{name}.secret", secrets.token_hex(32))
        if self.tls:
            certify(self.programs / "quern", self.folder, self.network.hosts)
        founders: list[Table] = [{"host": host, "client_port": port, "peer_port": free_port()}
                                 for host, port in zip(self.network.hosts, self.ports)]
        for node, founder in enumerate(founders):
            settings: dict[str, str | int] = {
                "client": f"{self.network.listen}:{self.ports[node]}", "admin": f"127.0.0.1:{self.admin_ports[node]}",
                "peer": f"{founder['host']}:{founder['peer_port']}", "data": f"{self.folder}/data{node}"}
            if self.has_sqs:
                settings["sqs"] = f"127.0.0.1:{self.sqs_ports[node]}"
            if not self.network.is_shared:
                settings["unencrypted"] = True
            (self.folder / f"n{node}.toml").write_text(node_config(self.folder, node + 1, settings, founders, self.tls))
        self.start_nodes()

    def start_node(self, node: int) -> None:
        with self.network.at(node):
            self.spawn(f"n{node}", self.programs / "quernd", "--config", self.folder / f"n{node}.toml")

    def start_nodes(self) -> None:
        for node in NODES:
            self.start_node(node)
        self.wait_until("it listened", self.all_listen)
        self.wait_until("it was healthy", lambda: '"healthy":true' in self.command("cluster", "status"))

    def groups(self) -> dict[int, dict[str, Any]]:
        status = json.loads(self.command("cluster", "status") or "{}")
        return {group["group"]: group for group in status.get("groups", [])}

    def queue(self, name: str) -> dict[str, Any]:
        return dict(json.loads(self.command("queue", "show", name) or "{}"))

    def lead(self, node_id: int) -> None:
        """Makes this node the leader of all data groups, since a new queue may go to any."""
        for group in self.groups().keys() - {0}:
            self.wait_until(f"node {node_id} led", lambda: f'"leader":{node_id}' in
                            self.command("cluster", "transfer-leader", str(group), str(node_id)))

    def metric(self, name: str, nodes: range = NODES) -> float:
        """The sum over the nodes."""
        total = 0.0
        direct = urllib.request.build_opener(urllib.request.ProxyHandler({}))
        for node in nodes:
            with self.network.at(node), direct.open(f"http://127.0.0.1:{self.admin_ports[node]}/metrics") as page:
                total += sum(map(float, re.findall(rf"^quern_{name} (\S+)", page.read().decode(), re.MULTILINE)))
        return total

    def rebuild(self, queue: str) -> dict[str, float]:
        """The node restarts on an empty disk and joins under a new ID. In the end it leads.

        The cluster's status is late, so the time runs from when the copy shows on the wire until the node itself
        counts all messages. `join_s` is the time before that. The status serves for builds that lack the metric.
        """
        number, new_id = self.queue(queue)["group"], len(NODES) + 1
        held = self.metric("messages_held", NODES[:1])
        goal, old = self.groups()[number]["commit"], self.processes.pop()
        old.kill()
        old.wait()
        shutil.rmtree(self.folder / f"data{NODES[-1]}")
        started, before = time.monotonic(), self.network.received_bytes(NODES[-1])
        self.start_node(NODES[-1])
        self.wait_until("the copy began", lambda: self.network.received_bytes(NODES[-1]) > before + 2**19)
        began = time.monotonic()
        self.wait_until("the copy ended", lambda: 0 < held <= self.metric("messages_held", NODES[-1:]) or any(
            replica["node"] == new_id and replica["applied"] >= goal
            for replica in self.groups().get(number, {}).get("replicas", [])))
        figures = {"join_s": began - started, "rebuild_s": time.monotonic() - began,
                   "snapshot_mib": self.metric("snapshot_body_bytes_sent_total") / 2**20}
        self.lead(new_id)
        return figures

    def command(self, *words: str) -> str:
        return self.output(self.programs / "quern", "--json", "--timeout", 5,
                           "--endpoint", f"127.0.0.1:{self.ports[0]}", *words)

    def version(self) -> str:
        return self.output(self.programs / "quern", "--version").removeprefix("quern ")

    def load_options(self) -> dict[str, object]:
        return super().load_options() | {"sqs-ports": self.reachable(self.sqs_ports)}

    def memory_bytes(self) -> int:
        """The resident memory of the largest node."""
        pages = (Path(f"/proc/{process.pid}/statm").read_text().split()[1] for process in self.processes)
        return max(map(int, pages)) * os.sysconf("SC_PAGE_SIZE")

    def disk_bytes(self) -> int:
        """The disk space of all nodes."""
        return int(self.output("du", "--summarize", "--block-size=1", self.folder).split()[0])


class Nats(Cluster):
    backend = "nats"

    def start(self) -> None:
        routes = [f"127.0.0.1:{free_port()}" for _ in NODES]
        for node in NODES:
            (self.folder / f"n{node}.conf").write_text(
                f"server_name: n{node}\nlisten: 127.0.0.1:{self.ports[node]}\n"
                f'jetstream {{ store_dir: "{self.folder}/data{node}", max_file_store: 20GB }}\n'
                f"cluster {{ name: bench, listen: {routes[node]}, "
                f"routes: {json.dumps([f'nats://{route}' for route in routes])} }}\n")
            self.spawn(f"n{node}", "nats-server", "-c", f"n{node}.conf")
        self.wait_until("it had a leader", lambda: all("metadata leader" in log for log in self.logs()))
        time.sleep(2)  # the leader places streams only on servers whose statistics it has, and does not log those

    def version(self) -> str:
        return self.output("nats-server", "--version").rpartition("v")[2]


class Redis(Cluster):
    """A primary and two replicas."""
    backend = "redis"

    def start(self) -> None:
        for node in NODES:
            (self.folder / f"data{node}").mkdir()
            primary = ["--replicaof", "127.0.0.1", self.ports[0]] if node else []
            self.spawn(f"n{node}", "redis-server", "--bind", "127.0.0.1", "--port", self.ports[node],
                       "--dir", f"data{node}", "--appendonly", "yes", "--appendfsync", "always", "--save", "",
                       "--repl-diskless-sync-delay", 0, *primary)
            self.wait_until("it listened", lambda: listens(self.ports[node]))
        self.wait_until("the replicas had synced", lambda: all("sync: Finished" in log for log in self.logs()[1:]))

    def version(self) -> str:
        return "".join(re.findall(r" v=(\S+)", self.output("redis-server", "--version")))


class RabbitMq(Cluster):
    backend = "rabbitmq"

    def __init__(self, name: str, folder: Path, prefix: Path) -> None:
        super().__init__(name, folder)
        self.prefix, self.scripts = prefix, self.scripts_of(prefix)
        self.epmd_port = free_port()
        self.env.update(
            PATH=f"{prefix}/bin:{self.env['PATH']}", HOME=str(folder), ERL_EPMD_ADDRESS="127.0.0.1",
            ERL_EPMD_PORT=str(self.epmd_port), RABBITMQ_CONF_ENV_FILE="/dev/null", RABBITMQ_USE_LONGNAME="true",
            RABBITMQ_ENABLED_PLUGINS_FILE=f"{folder}/plugins", RABBITMQ_CONFIG_FILE=f"{folder}/rabbitmq.conf",
            RABBITMQ_NODE_IP_ADDRESS="127.0.0.1",
            RUNNING_UNDER_SYSTEMD="true")  # the start script then execs the server, so the process id stays valid

    def another(self, folder: Path) -> "RabbitMq":
        return RabbitMq(self.name, folder, self.prefix)

    def node_name(self, node: int) -> str:
        return f"n{node}@{self.network.hosts[node]}"

    def interface(self, node: int) -> str:
        return f"-kernel inet_dist_use_interface {{{self.network.hosts[node].replace('.', ',')}}}"

    @staticmethod
    def scripts_of(prefix: Path) -> Path:
        """Debian's layout, or that of conda-forge."""
        debian = prefix / "lib/rabbitmq/bin"
        return debian if debian.is_dir() else prefix / "lib/rabbitmq/sbin"

    def start(self) -> None:
        (self.folder / "plugins").write_text("[].\n")
        (self.folder / ".erlang.cookie").touch(mode=0o600)
        (self.folder / ".erlang.cookie").write_text(secrets.token_hex(16))
        (self.folder / "rabbitmq.conf").write_text(
            "cluster_formation.peer_discovery_backend = classic_config\nlog.file.level = warning\n"
            + "".join(f"cluster_formation.classic_config.nodes.{node + 1} = {self.node_name(node)}\n"
                      for node in NODES))
        self.env.update(RABBITMQ_NODENAME=self.node_name(0), RABBITMQ_CTL_ERL_ARGS=self.interface(0))
        for node in NODES[:1] if self.network.is_shared else NODES:
            with self.network.at(node):
                self.spawn("epmd", "epmd", "-port", self.epmd_port, "-address", self.network.hosts[node])
                self.wait_until("epmd listened", lambda: listens(self.epmd_port))
        for node in NODES:
            data = self.folder / f"data{node}"
            with self.network.at(node):
                self.spawn(f"n{node}", self.scripts / "rabbitmq-server", RABBITMQ_NODENAME=self.node_name(node),
                           RABBITMQ_NODE_PORT=self.ports[node], RABBITMQ_DIST_PORT=free_port(),
                           RABBITMQ_MNESIA_BASE=data, RABBITMQ_LOG_BASE=data / "log",
                           # No busy waiting, as RabbitMQ advises for nodes that share cores.
                           RABBITMQ_SERVER_ADDITIONAL_ERL_ARGS="+sbwt none +sbwtdcpu none +sbwtdio none "
                                                               + self.interface(node))
        self.wait_until("it listened", self.all_listen)
        self.wait_until("all nodes had joined", lambda: self.evaluate("length(rabbit_nodes:all_running()).") == "3")

    def evaluate(self, expression: str) -> str:
        return self.output(self.scripts / "rabbitmqctl", "--quiet", "eval", expression)

    def version(self) -> str:
        plugins = (self.scripts / "rabbitmq-server").resolve().parents[1] / "plugins"
        return "".join(folder.name.removeprefix("rabbit-") for folder in plugins.glob("rabbit-*"))

    def rebuild(self, queue: str) -> dict[str, float]:
        """Removes the member and adds it again. The server keeps the time, because rabbitmqctl starts slowly."""
        output = self.evaluate(f"""
            Queue = <<"{queue}">>, Node = '{self.node_name(NODES[-1])}',
            Applied = fun(At) ->
                case catch ra:local_query({{'%2F_{queue}', At}}, {{erlang, is_atom, []}}, 60000) of
                    {{ok, {{{{Index, _}}, _}}, _}} -> Index;
                    _ -> -1
                end
            end,
            ok = rabbit_quorum_queue:delete_member(<<"/">>, Queue, Node),
            Goal = Applied(node()), true = Goal > 0,
            Began = erlang:monotonic_time(millisecond),
            ok = rabbit_quorum_queue:add_member(<<"/">>, Queue, Node, 60000),
            Wait = fun Again() -> Applied(Node) >= Goal orelse (timer:sleep(50) == ok andalso Again()) end,
            Wait(),
            erlang:monotonic_time(millisecond) - Began.""")
        if not output.isdigit():
            raise Failure(f"{self.name}: the member was not added again. {output}")
        return {"rebuild_s": int(output) / 1000}
