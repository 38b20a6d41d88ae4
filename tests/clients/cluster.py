"""Three storage nodes and a balancer with the SQS port, as real processes at a loopback address of their own."""
import json
import os
import pathlib
import subprocess
import time

CLUSTER_ID = "6f1d0c5a9b7e4c21a3d84e0f52b96c17"
BALANCER = 4
# The user of the tests takes over this key, as a team would that comes from AWS.
KEY, SECRET = "AKIAIOSFODNN7EXAMPLE", "wJalrXUtnFEMI/K7MDENG/bPxRfiCYEXAMPLEKEY"


def own_address():
    """Returns an address that no other running test has, so that ports can be fixed."""
    pid = os.getpid()
    return f"127.{64 + (pid >> 16)}.{pid >> 8 & 255}.{pid & 255}"


class Cluster:
    def __init__(self, programs, folder, tls=False):
        self.programs, self.folder, self.tls = programs, pathlib.Path(folder), tls
        self.host = own_address()
        self.url = f"{'https' if tls else 'http'}://{self.host}:9324"
        self.nodes = {}

    def __enter__(self):
        try:
            self.start()
        except BaseException:
            self.__exit__(True)
            raise
        return self

    def __exit__(self, failed, *_):
        died = [number for number, node in self.nodes.items() if node.poll() is not None]
        for number, node in self.nodes.items():
            node.kill()
            node.wait()
            if failed or died:
                print(f"--- node {number}\n" + (self.folder / f"log{number}").read_text()[-3000:])
        assert not died, f"nodes {died} have ended by themselves"

    def start(self):
        for name, text in ("cluster", "a" * 64), ("admin", "the administrator's secret"), ("user", SECRET):
            (self.folder / f"{name}.secret").touch(0o600)
            (self.folder / f"{name}.secret").write_text(text + "\n")
        if self.tls:
            self.run("certificate", "authority", "--directory", self.folder)
        for number in range(1, BALANCER + 1):
            self.start_node(number)
        self.await_health()
        self.quern("user", "create", "team", "--access-key", KEY, "--secret-file", self.folder / "user.secret")
        self.quern("user", "grant", "team", "all")

    def await_health(self):
        deadline = time.monotonic() + 60
        while self.quern("cluster", "status", check=False).returncode != 0:
            assert time.monotonic() < deadline, "the cluster does not become healthy"
            time.sleep(0.2)

    def start_node(self, number):
        lines = [f"node = {number}", f'cluster = "{CLUSTER_ID}"', f'data = "{self.folder}/data{number}"',
                 f'secret_file = "{self.folder}/cluster.secret"', f'admin_secret_file = "{self.folder}/admin.secret"']
        if number == BALANCER:
            lines += ['role = "balancer"', f'client = "{self.host}:7400"', f'sqs = "{self.host}:9324"']
        else:
            lines += ['role = "storage"', f'peer = "{self.host}:{7400 + number}"']
        if self.tls:
            self.run("certificate", "node", number, "--cluster", CLUSTER_ID, "--host", self.host, "--directory", self.folder)
            lines += ["[tls]", f'certificate = "{self.folder}/node-{number}.crt"',
                      f'key = "{self.folder}/node-{number}.key"', f'authority = "{self.folder}/authority.crt"']
        for founder in range(1, BALANCER):
            lines += ["[[nodes]]", f"id = {founder}", f'host = "{self.host}"', f"peer_port = {7400 + founder}"]
        (self.folder / f"node{number}.toml").write_text("\n".join(lines) + "\n")
        self.start_process(number)

    def start_process(self, number):
        config = self.folder / f"node{number}.toml"
        with open(self.folder / f"log{number}", "a") as log:
            self.nodes[number] = subprocess.Popen([self.programs / "quernd", "--config", config], stdout=log, stderr=log)

    def run(self, *arguments, check=True):
        done = subprocess.run([self.programs / "quern", *map(str, arguments)], capture_output=True, text=True, timeout=120)
        assert not check or done.returncode == 0, done.stderr
        return done

    def quern(self, *arguments, check=True):
        """Runs a command as the administrator."""
        login = ["--endpoint", f"{self.host}:7400", "--secret-file", self.folder / "admin.secret"]
        if self.tls:
            login += ["--authority", self.folder / "authority.crt"]
        return self.run(*login, *arguments, check=check)

    def kill_leader_of(self, queue):
        """Starts a node that was killed earlier first, so that a majority remains."""
        for number in set(range(1, BALANCER)) - set(self.nodes):
            self.start_process(number)
            self.await_health()
        node = self.nodes.pop(json.loads(self.quern("queue", "show", queue, "--json").stdout)["leader"])
        node.kill()
        node.wait()
