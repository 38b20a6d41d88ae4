"""Samples what each node holds, from /proc and its data directory, and judges the samples of a run."""
import contextlib
import os
import pathlib
import re

from levelling import LEVEL, judge

MIB = 1 << 20
WARM_UP_SECONDS = 600  # so long the groups remember sessions and the calls of SDKs
# Groups take snapshots when the WAL exceeds six segments of 64 MiB, which frees disk space and memory. So progress is
# measured in bytes of WAL, and a machine that falls behind gets no verdict.
CYCLE_BYTES = 7 * 64 * MIB
# The tolerances. Only the process that ran when the warm-up ended is judged.
OF_PROCESS = {"memory, MiB": 4, "descriptors": 6, "threads": 2}
OF_DISK = {"WAL, MiB": 128, "bodies, MiB": 24, "other files, MiB": 0.5, "files beside the WAL": 3}
BACKUPS_TOLERANCE_MIB = 24
# How far the WAL falls depends on whether the groups take their snapshots together, and restarts shift them apart.
JUDGED_BY_PEAKS = {"WAL, MiB"}


def files_below(folder):
    """Returns the allocated MiB of each file."""
    sizes = {}
    for parent, _, names in os.walk(folder):
        for path in (os.path.join(parent, name) for name in names):
            with contextlib.suppress(FileNotFoundError):
                sizes[path] = os.stat(path).st_blocks * 512 / MIB
    return sizes


def sample_node(node):
    """Returns None while the node is down. Memory leaves out the pages of the program, which the kernel may drop."""
    if not (pid := node.pid()):
        return None
    try:
        status = pathlib.Path(f"/proc/{pid}/status").read_text()
        fields = {name: int(value) for name, value in re.findall(r"(\w+):\s+(\d+)", status)}
        process = {"pid": pid, "memory, MiB": (fields["RssAnon"] + fields["VmSwap"]) / 1024,
                   "descriptors": len(os.listdir(f"/proc/{pid}/fd")), "threads": fields["Threads"]}
    except (OSError, KeyError):
        return None
    files = files_below(node.folder / "data")
    wal, bodies = ([size for path, size in files.items() if f"/data/{name}/" in path] for name in ("wal", "bodies"))
    process["descriptors"] -= len(wal)  # each segment is open, and they are judged by their size
    return {**process, "WAL, MiB": sum(wal), "bodies, MiB": sum(bodies),
            "other files, MiB": sum(files.values()) - sum(wal) - sum(bodies),
            "files beside the WAL": len(files) - len(wal)}


def filling_tables_mib(sample):
    """What the tables may hold that take hours to fill at this rate ("Bounded tables" in limits.md): 65,536
    catalogue changes in 32 MiB, and 100,000 deleted names at about 1 KiB for both of their tables."""
    names = sum(sample["counts"].get(f"{kind} created and deleted", 0) for kind in ("queues", "topics"))
    return (min(sample["catalogue changes"], 65_536) * 512 + min(names, 100_000) * 1024) / MIB


def verdicts(samples, restarting, planned_seconds):
    """Returns a verdict for each resource. `restarting` is the number of the node whose process is not judged."""
    late = [sample for sample in samples if sample["time"] >= WARM_UP_SECONDS]
    planned_end = max((sample["WAL bytes"] for sample in samples if sample["time"] < planned_seconds), default=0)
    found = {}
    for index in range(len(samples[0]["nodes"])):
        running = [(sample, sample["nodes"][index]) for sample in late if sample["nodes"][index]]
        for name, tolerance in (OF_DISK if index + 1 == restarting else OF_PROCESS | OF_DISK).items():
            series = [(sample["WAL bytes"], node[name] - (filling_tables_mib(sample) if "memory" in name else 0))
                      for sample, node in running if name in OF_DISK or node["pid"] == running[0][1]["pid"]]
            found[f"node {index + 1}: {name}"] = judge(series, CYCLE_BYTES, tolerance, planned_end,
                                                       max if name in JUDGED_BY_PEAKS else min)
    found["backups, MiB"] = judge([(sample["WAL bytes"], sample["backups"]) for sample in late], CYCLE_BYTES,
                                  BACKUPS_TOLERANCE_MIB, planned_end)
    return found


def needs_longer(samples, restarting, planned_seconds):
    """Noise can pass for a small slope. With more samples that slope fades, and a leak's stays."""
    return any(verdict.word != LEVEL for verdict in verdicts(samples, restarting, planned_seconds).values())
