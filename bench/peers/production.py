"""The rows that show what production feels: long runs, distant nodes, large messages, many queues, and disk wear.

Each run has a new cluster.
"""
import contextlib
import json
import subprocess
import time
from pathlib import Path
from typing import NamedTuple

import network
from meters import START_S, LoadGenerator, prefixed, settle
from rows import ENOUGH_MIB, Record, Row
from servers import NODES, Cluster, Failure, Quern

QUEUE = "measured"
WATCH_S = 0.2


class Scale(NamedTuple):
    tail_seconds: float = 300
    mib: int = ENOUGH_MIB  # of bodies, in the rows that send a fixed amount


def snapshots_and_backup(cluster: Quern, seconds: float) -> Record:
    """Takes a backup halfway through, and notes when snapshots appear on any node. Times count from this call."""
    def snapshots() -> set[Path]:
        return set(cluster.folder.glob("data*/snapshots/*.snap"))

    began, known = time.monotonic(), snapshots()
    record: Record = {"snapshots_s": []}

    def watch() -> float:
        time.sleep(WATCH_S)
        now, new = round(time.monotonic() - began, 1), snapshots() - known
        known.update(new)
        record["snapshots_s"] += [now] * len(new)
        return now

    while (now := watch()) < seconds / 2:
        pass
    command = [str(cluster.programs / "quern"), "--json", "--endpoint", f"127.0.0.1:{cluster.ports[0]}",
               "backup", "create", str(cluster.folder / "backup")]
    record["backup_s"] = [now, now]
    with subprocess.Popen(command, env=cluster.env, stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True,
                          errors="replace") as backup:
        try:
            while backup.poll() is None and now < seconds + 60:
                now = record["backup_s"][1] = watch()
        finally:
            backup.kill()
        output, errors = backup.communicate()
    if backup.returncode != 0:
        return record | {"error": f"the backup exited with {backup.returncode}: {errors.strip()[-200:]}"}
    while now < seconds:
        now = watch()
    return record | {"backup": json.loads(output)}


def steady(load: LoadGenerator, cluster: Cluster, row: Row, seconds: float) -> Record:
    options = {**row.options, "queue": QUEUE, "measure-ms": round(seconds * 1000)}
    if not isinstance(cluster, Quern):
        return load.run(cluster, "steady", options)
    quern = cluster
    return load.run(cluster, "steady", options, row.sqs, lambda: snapshots_and_backup(quern, seconds))


def rebuild(load: LoadGenerator, cluster: Cluster, options: Record) -> Record:
    """Afterwards the messages are received from the new replica."""
    result = prefixed("fill", load.run(cluster, "fill", options))
    if "error" in result:
        return result
    settle([cluster])
    result |= cluster.rebuild(QUEUE)
    result["mib"] = options["count"] * options["size"] / 2**20
    result["mib_rate"] = result["mib"] / result["rebuild_s"]
    cluster.client_node = NODES[-1]
    return result | prefixed("drain", load.run(cluster, "drain", options))


def workload(load: LoadGenerator, cluster: Cluster, row: Row, seconds: float, scale: Scale) -> Record:
    if row.workload == "steady":
        return steady(load, cluster, row, scale.tail_seconds)
    options: Record = {**row.options, "queue": QUEUE}
    if row.workload in ("send", "cycle"):
        result = load.run(cluster, row.workload, options | {"measure-ms": round(seconds * 1000)}, row.sqs)
        if row.round_trip_us is not None and isinstance(cluster, Quern) and cluster.queue(QUEUE).get("leader") != 1:
            result.setdefault("error", "the node beside the client no longer leads")
        return result
    options["count"] = scale.mib * 2**20 // row.options["size"]
    return rebuild(load, cluster, options) if row.workload == "rebuild" else load.run(cluster, row.workload, options)


def run(load: LoadGenerator, template: Cluster, row: Row, seconds: float, scale: Scale) -> Record:
    cluster = template.another(Path(f"{template.folder}+{row.name}"))
    result: Record = {}
    with contextlib.ExitStack() as running:
        if row.round_trip_us is not None:
            cluster.network = wired = running.enter_context(
                network.namespaces(load.program.with_name("delay_line"), row.round_trip_us))
            result = {"round_trip_us": wired.round_trip_us(), "congestion_control": wired.congestion_control()}
        running.enter_context(cluster)
        time.sleep(START_S)
        if isinstance(cluster, Quern):
            cluster.lead(1)
        result |= settle([cluster])
        try:
            result |= workload(load, cluster, row, seconds, scale)
        except (Failure, subprocess.TimeoutExpired) as error:
            result["error"] = str(error)[-400:]
        if result.get("missing") and isinstance(cluster, Quern):
            result["queue"] = cluster.queue(QUEUE)  # tells lost messages from those that wait for a lease to expire
    return result
