"""The three benchmarks. Each yields one record per run; a run that failed has the key `error`."""
import json
import math
import os
import subprocess
import time
from dataclasses import dataclass
from pathlib import Path
from typing import Callable, Iterator, Mapping, Sequence, TypeVar

from rows import Record, Row
from servers import Cluster, Quern, children_by_parent, cpu_seconds

T = TypeVar("T")
PAUSE_S = 0.2
QUIET_CORES = 0.1  # all servers together use less than this when they have finished their background work
WARM_UP_S = 1  # of `quern bench`
START_S = 3  # new nodes fill their spare log files
QUIESCE_S = 10  # idle groups stop their heartbeats


def words_of(options: Mapping[str, object]) -> list[str]:
    return [str(word) for name, value in options.items() for word in (f"--{name}", value)]


@dataclass
class LoadGenerator:
    program: Path

    def run(self, cluster: Cluster, workload: str, options: dict[str, object], sqs: bool = False) -> Record:
        words = words_of(cluster.load_options() | options)
        done = subprocess.run([str(self.program), "sqs" if sqs else cluster.backend, workload, *words],
                              env=cluster.env, cwd=cluster.folder, capture_output=True, text=True, errors="replace")
        if cluster.has_ended():
            return {"error": "a server has ended"}  # the others may have carried on, with less to do
        if done.returncode not in (0, 1) or not done.stdout:
            return {"error": f"the load generator exited with {done.returncode}: {done.stderr[:200]}"}
        return dict(json.loads(done.stdout))


def rotated(items: Sequence[T], steps: int) -> list[T]:
    return [items[(index + steps) % len(items)] for index in range(len(items))]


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


def quern_bench(cluster: Quern, row: Row, number: int, seconds: int) -> Record:
    """Clients at the leader's node save a hop. So that chance does not decide, node 1 leads the group of the first
    queue, and all clients of a round connect to the same node."""
    cluster.wait_until("node 1 led", lambda: '"leader":1' in cluster.command("cluster", "transfer-leader", "1", "1"))
    port = cluster.ports[0 if row.at_leader else number % len(cluster.ports)]
    options = {"endpoint": f"127.0.0.1:{port}", "operation": row.workload, "seconds": seconds, **row.options}
    command = [str(cluster.programs / "quern"), "bench", "--json", "--verify", *words_of(options)]
    with subprocess.Popen(command, env=cluster.env, stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True,
                          errors="replace") as client:
        try:
            time.sleep(WARM_UP_S)
            cores = cores_during(cluster, seconds)
            output, errors = client.communicate()
        finally:
            client.kill()
    if client.returncode != 0:
        return {"error": f"quern bench exited with {client.returncode}: {(errors or output).strip()[-200:]}"}
    figures = json.loads(output)
    if "backlog" in row.options:  # latency would be the wait in the backlog, and CPU time would include filling it
        return {"rate": figures["rate"]}
    figures["server_cpu_us"] = cores * 1e6 / figures["rate"]
    return {key: figures[key] for key in ("rate", "p50_us", "p99_us", "server_cpu_us")}


def on_own_cluster(build: Quern, row: Row, number: int, seconds: float) -> Record:
    with Quern(build.name, Path(f"{build.folder}+{row.name}"), build.programs, row.tls) as cluster:
        time.sleep(QUIESCE_S if row.workload == "idle" else START_S)
        result = settle([cluster])
        if row.workload == "idle":
            result["idle_cpu_us"] = cores_during(cluster, seconds) * 1e6
        else:
            result |= quern_bench(cluster, row, number, math.ceil(seconds))
        return {"error": "a server has ended"} if cluster.has_ended() else result


def can_run(cluster: Cluster, row: Row) -> bool:
    if "subscribers" in row.options:
        return cluster.name in ("quern", "rabbitmq")
    return cluster.has_sqs or not row.sqs if isinstance(cluster, Quern) else not (row.sqs or row.own_cluster)


def compare(load: LoadGenerator | None, clusters: list[Cluster], rows: list[Row], rounds: int,
            seconds: float) -> Iterator[Record]:
    """All clusters stay up. They take turns within each row, so that the runs of a ratio are seconds apart.

    Rows with their own cluster need neither `load` nor running clusters.
    """
    for number in range(rounds):
        for index, row in enumerate(rows):
            # Rotation alone would always put a system behind the same one, whose work may slow it down.
            order = rotated([one for one in clusters if can_run(one, row)], number + index)
            for cluster in order[:1] + order[:0:-1] if (number + index) % 2 else order:
                run = {"row": row.name, "system": cluster.name, "round": number + 1}
                if row.own_cluster and isinstance(cluster, Quern):
                    yield run | on_own_cluster(cluster, row, number, seconds)
                    continue
                assert load
                background = settle(clusters)
                idle_cores = cpu_meter([other for other in clusters if other is not cluster])
                result = load.run(cluster, row.workload, {**row.options, "measure-ms": round(seconds * 1000)}, row.sqs)
                yield run | {"idle_cores": round(idle_cores(), 4)} | background | result


def prefixed(prefix: str, result: Record) -> Record:
    return {key if key == "error" else f"{prefix}_{key}": value for key, value in result.items()}


def backlog(load: LoadGenerator, builds: list[Quern], counts: list[int], size: int, rounds: int) -> Iterator[Record]:
    """Fills a queue of a new cluster, and drains it."""
    for number in range(rounds):
        for count, cluster in rotated([(count, build) for count in counts for build in builds], number):
            options = {"queue": "backlog", "count": count, "size": size}
            with cluster:
                result = settle([cluster])
                result |= prefixed("fill", load.run(cluster, "fill", options))
                if "error" not in result:
                    result |= prefixed("drain", load.run(cluster, "drain", options))
            yield {"row": "backlog", "system": cluster.name, "round": number + 1, "count": count, "size": size} | result


def large(load: LoadGenerator, builds: list[Quern], count: int, size: int, rounds: int,
          patience: float) -> Iterator[Record]:
    for number in range(rounds):
        for cluster in rotated(builds, number):
            with cluster:
                result = large_run(load, cluster, count, size, patience)
            yield {"row": "large", "system": cluster.name, "round": number + 1, "count": count, "size": size} | result


def large_run(load: LoadGenerator, cluster: Quern, count: int, size: int, patience: float) -> Record:
    """Fills a queue, kills and restarts all nodes, drains the queue, and waits for the disk space to come back."""
    # With many small messages in flight, the client puts up to 1,000 into a request.
    options = {"queue": "backlog", "count": count, "size": size, "in-flight": 8000, "prefetch": 1000}
    result = settle([cluster])
    empty_memory, empty_disk = cluster.memory_bytes(), cluster.disk_bytes()
    result |= prefixed("fill", load.run(cluster, "fill", options))
    if "error" in result:
        return result
    settle([cluster])
    full_disk = cluster.disk_bytes()
    result |= {"memory_per_message": (cluster.memory_bytes() - empty_memory) / count,
               "empty_disk_mib": empty_disk / 2**20, "full_disk_mib": full_disk / 2**20}

    cluster.kill()
    began = time.monotonic()
    cluster.start_nodes()
    cluster.wait_until("the queue answered", lambda: '"ready":' in cluster.command("queue", "show", "backlog"))
    result["restart_s"] = time.monotonic() - began
    settle([cluster])
    result["restarted_memory_per_message"] = (cluster.memory_bytes() - empty_memory) / count

    result |= prefixed("drain", load.run(cluster, "drain", options))
    if "error" in result:
        return result
    began, goal = time.monotonic(), empty_disk + (full_disk - empty_disk) / 10
    while (disk := cluster.disk_bytes()) > goal and time.monotonic() < began + patience:
        time.sleep(0.25)
    return result | {"final_disk_mib": disk / 2**20, "disk_wait_s": time.monotonic() - began,
                     "disk_came_back": disk <= goal}


def machine() -> str:
    models = [line.partition(":")[2].strip() for line in Path("/proc/cpuinfo").read_text().splitlines()
              if line.startswith("model name")]
    return f"{len(os.sched_getaffinity(0))} cores ({models[0] if models else os.uname().machine})"
