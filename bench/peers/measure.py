"""The three benchmarks. Each yields one record per run; a run that failed has the key `error`."""
import json
import math
import os
import subprocess
import time
from pathlib import Path
from typing import Iterator, Sequence, TypeVar

import production
from meters import START_S, LoadGenerator, cores_during, cpu_meter, prefixed, settle, words_of
from rows import Record, Row
from servers import Cluster, Quern

T = TypeVar("T")
WARM_UP_S = 1  # of `quern bench`
QUIESCE_S = 10  # idle groups stop their heartbeats


def rotated(items: Sequence[T], steps: int) -> list[T]:
    return [items[(index + steps) % len(items)] for index in range(len(items))]


def quern_bench(cluster: Quern, row: Row, number: int, seconds: int) -> Record:
    """Clients at the leader's node save a hop. So that chance does not decide, node 1 leads all data groups, and
    all clients of a round connect to the same node."""
    cluster.lead(1)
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
    if not isinstance(cluster, Quern):
        return row.is_for(cluster.name)
    return cluster.name == "quern" if "subscribers" in row.options else cluster.has_sqs or not row.sqs


def compare(load: LoadGenerator | None, clusters: list[Cluster], rows: list[Row], rounds: int,
            seconds: float, scale: production.Scale = production.Scale()) -> Iterator[Record]:
    """All clusters stay up. They take turns within each row, so that the runs of a ratio are seconds apart.

    Rows with their own cluster need neither `load` nor running clusters, and production rows only `load`.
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
                if row.production:
                    yield run | production.run(load, cluster, row, seconds, scale)
                    continue
                background = settle(clusters)
                idle_cores = cpu_meter([other for other in clusters if other is not cluster])
                result = load.run(cluster, row.workload, {**row.options, "measure-ms": round(seconds * 1000)}, row.sqs)
                yield run | {"idle_cores": round(idle_cores(), 4)} | background | result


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
