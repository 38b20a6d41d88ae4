"""Runs the load generator, and tells how busy the servers and the machine are."""
import json
import os
import subprocess
import time
from dataclasses import dataclass
from pathlib import Path
from typing import Callable, Mapping, Sequence

from rows import Record
from servers import Cluster, children_by_parent, cpu_seconds

PAUSE_S = 0.2
QUIET_CORES = 0.1  # all servers together use less than this when they have finished their background work
START_S = 3  # new nodes fill their spare log files


def words_of(options: Mapping[str, object]) -> list[str]:
    return [str(word) for name, value in options.items() for word in (f"--{name}", value)]


@dataclass
class LoadGenerator:
    program: Path

    def run(self, cluster: Cluster, workload: str, options: Mapping[str, object], sqs: bool = False,
            meanwhile: Callable[[], Record] | None = None) -> Record:
        """`meanwhile` is called when a steady load begins to measure. What it returns is added to the result."""
        command = [str(self.program), "sqs" if sqs else cluster.backend, workload,
                   *words_of({**cluster.load_options(), **options})]
        with cluster.network.at(cluster.client_node):
            client = subprocess.Popen(command, env=cluster.env, cwd=cluster.folder, stdout=subprocess.PIPE,
                                      stderr=subprocess.PIPE, text=True, errors="replace")
        with client:
            try:
                assert client.stderr
                extra = meanwhile() if meanwhile and "measuring\n" in client.stderr else {}
                output, errors = client.communicate()
            finally:
                client.kill()
        if cluster.has_ended():
            return {"error": "a server has ended"}  # the others may have carried on, with less to do
        if client.returncode not in (0, 1) or not output:
            return {"error": f"the load generator exited with {client.returncode}: {errors[:200]}"}
        return extra | dict(json.loads(output))


def prefixed(prefix: str, result: Record) -> Record:
    return {key if key == "error" else f"{prefix}_{key}": value for key, value in result.items()}


def cpu_meter(clusters: Sequence[Cluster]) -> Callable[[], float]:
    """Returns a function that tells how many cores the servers and their children have used since this call."""
    pids, children = [process.pid for cluster in clusters for process in cluster.processes], children_by_parent()
    pids += [child for pid in pids for child in children.get(pid, [])]
    began, before = time.monotonic(), {pid: cpu_seconds(pid) for pid in pids}
    return lambda: sum(max(0, cpu_seconds(pid) - before[pid]) for pid in pids) / (time.monotonic() - began)


def cores_during(cluster: Cluster, seconds: float) -> float:
    cores = cpu_meter([cluster])
    time.sleep(seconds)
    return cores()


def machine_cpu_seconds() -> float:
    user, nice, system = map(int, Path("/proc/stat").read_text().split()[1:4])
    return (user + nice + system) / os.sysconf("SC_CLK_TCK")


def settle(clusters: Sequence[Cluster]) -> Record:
    """Keeps a run from paying for the previous one's dirty pages, deleted files and compactions. Waits up to 5 s.

    Returns how busy the whole machine was in the last pause.
    """
    for _ in range(25):
        cores, before = cpu_meter(clusters), machine_cpu_seconds()
        time.sleep(PAUSE_S)
        background = (machine_cpu_seconds() - before) / PAUSE_S
        if cores() < QUIET_CORES:
            break
    subprocess.run(["sync", "--file-system", clusters[0].folder], check=True)
    return {"background_cores": round(background, 2)}
