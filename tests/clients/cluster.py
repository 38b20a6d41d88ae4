"""Three storage nodes and a balancer with the SQS port, as real processes at loopback addresses of their own."""
import pathlib
import sys

sys.path.append(str(pathlib.Path(__file__).absolute().parents[1] / "operation"))
import queue_kinds  # noqa: E402
from site_of_nodes import ManualSite, write_secret  # noqa: E402

BALANCER = 4
# The user of the tests takes over this key, as a team would that comes from AWS.
KEY, SECRET = "AKIAIOSFODNN7EXAMPLE", "wJalrXUtnFEMI/K7MDENG/bPxRfiCYEXAMPLEKEY"


class Cluster(ManualSite):
    def __init__(self, programs, folder, tls=False):
        super().__init__(programs, range(1, BALANCER + 1), folder, tls)
        self.programs, self.host, self.killed = programs, self.nodes[-1].host, None
        self.url = f"{'https' if tls else 'http'}://{self.host}:9324"
        self.environment["QUERN_ENDPOINTS"] = f"{self.host}:7400"

    def founders(self):
        return [{"host": node.host, "peer_port": 7500} for node in self.nodes[:-1]]

    def settings(self, node):
        if node is self.nodes[-1]:
            return {"role": "balancer", "client": f"{node.host}:7400", "sqs": f"{node.host}:9324",
                    **queue_kinds.SETTINGS}
        return {"role": "storage", "peer": f"{node.host}:7500"}

    def __enter__(self):
        try:
            self.start(self.programs / "quernd")
            write_secret(self.folder / "user.secret", SECRET)
            self.quern("user", "create", "team", "--access-key", KEY, "--secret-file", self.folder / "user.secret",
                       "--account", queue_kinds.ACCOUNT)
            self.quern("user", "grant", "team", "all")
        except BaseException:
            self.__exit__(True)
            raise
        return self

    def __exit__(self, failed, *_):
        started = [node for node in self.nodes if (node.folder / "log").exists()]
        died = [node.host for node in started if node is not self.killed and not node.pid()]
        for node in started:
            node.stop()
            if failed or died:
                print(f"--- node {node.host}\n" + node.log()[-3000:])
        assert not died, f"nodes {died} have ended by themselves"

    def kill_leader_of(self, queue):
        """Starts a node that was killed earlier first, so that a majority remains."""
        if self.killed:
            self.killed.start(self.programs / "quernd")
            self.await_health()
        shown = self.json("--key", KEY, "--secret-file", self.folder / "user.secret", "queue", "show",
                          queue_kinds.QUALIFIER + queue)
        self.killed = self.nodes[shown["leader"] - 1]
        assert self.killed.pid(), "the leader has ended by itself"
        self.killed.stop()
