"""The real runs of calibrate.sh, which starts the nodes. Prints the runs and the disk's sync time as JSON.

Usage: measure.py QUERN CLUSTER_FOLDER FIRST_PORT SECONDS PID1 PID2 PID3
"""
import dataclasses
import json
import mmap
import os
import signal
import statistics
import subprocess
import sys
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any


@dataclasses.dataclass
class Load:
    """Options of one `quern bench` for each queue. Node 1 leads the first queue; the others forward to it."""
    name: str
    through: int
    in_flight: int
    fitted: bool = True
    sends_only: bool = False
    queues: int = 1
    producers: int = 4
    consumers: int = 4
    size_bytes: int = 1024
    batch: int = 1
    paced_rate: int = 0


# Each of the first eight stresses other prices. The fit does not see the last four.
LOADS = [
    Load("sends only, 1 in flight", 1, 1, sends_only=True),
    Load("500 a second, forwarded", 2, 64, paced_rate=500),
    Load("256 in flight", 1, 256),
    Load("256 in flight, forwarded", 2, 256),
    Load("64 connections, forwarded", 2, 64, producers=64),
    Load("batches of 50 x 100 B, 8 in flight", 1, 8, size_bytes=100, batch=50, consumers=8),
    Load("16 KiB, 16 in flight, forwarded", 3, 16, size_bytes=16384),
    Load("4 queues, 4 in flight each", 1, 4, queues=4, producers=1, consumers=1),
    Load("4 queues, 32 in flight each", 2, 32, False, queues=4, producers=1, consumers=1),
    Load("4 KiB, 64 in flight, forwarded", 3, 64, False, size_bytes=4096),
    Load("256 B, 16 in flight", 1, 16, False, size_bytes=256),
    Load("1,000 a second", 1, 64, False, paced_rate=1000, producers=1, consumers=1),
]


def cpu_ns(pid: int) -> int:
    """The CPU time of all threads that the process has ever had; the clock is that of clock_getcpuclockid(3)."""
    return time.clock_gettime_ns(~pid << 3 | 2)


def sync_ns(path: Path) -> tuple[float, float]:
    """The median time and the mean CPU time of overwriting a block durably, as a node's log does."""
    path.write_bytes(bytes(1 << 20))
    try:
        file = os.open(path, os.O_WRONLY | os.O_DSYNC | os.O_DIRECT)
    except OSError:
        file = os.open(path, os.O_WRONLY | os.O_DSYNC)
    os.fsync(file)
    block = mmap.mmap(-1, 4096)
    times = []
    cpu = time.thread_time_ns()
    for offset in range(0, 1 << 20, len(block)):
        began = time.monotonic_ns()
        os.pwrite(file, block, offset)
        times.append(time.monotonic_ns() - began)
    cpu = time.thread_time_ns() - cpu
    os.close(file)
    return statistics.median(times), cpu / len(times)


def measure(load: Load, bench: list[str], first_port: int, seconds: int, pids: list[int]) -> dict[str, Any]:
    command = bench + [
        f"--endpoint=127.0.0.1:{first_port + load.through - 1}", f"--seconds={seconds}",
        f"--operation={'send' if load.sends_only else 'cycle'}", f"--in-flight={load.in_flight}",
        f"--producers={load.producers}", f"--consumers={load.consumers}", f"--size={load.size_bytes}",
        f"--batch={load.batch}"] + ([f"--rate={load.paced_rate}"] if load.paced_rate else [])
    clients = [subprocess.Popen(command, stdout=subprocess.PIPE) for _ in range(load.queues)]
    time.sleep(1.02)  # they warm up
    began, first = time.monotonic(), [cpu_ns(pid) for pid in pids]
    time.sleep(seconds - 0.02)
    busy = [(cpu_ns(pid) - before) / (time.monotonic() - began) for pid, before in zip(pids, first)]
    outputs = [client.communicate()[0] for client in clients]
    if any(client.returncode for client in clients):
        sys.exit(f"quern bench failed for the load '{load.name}': {b''.join(outputs).decode()}")
    results = [json.loads(output) for output in outputs]
    rate = sum(result["rate"] for result in results)
    return dataclasses.asdict(load) | {
        "rate": round(rate), "p50_us": round(statistics.mean(result["p50_us"] for result in results)),
        "cpu_ns": round(sum(busy) / rate), "cpu_ns_by_node": [round(node / rate) for node in busy]}


def main(quern: str, folder: str, first_port: str, seconds: str, *pids: str) -> None:
    with ThreadPoolExecutor(len(pids)) as pool:  # the nodes write at the same time, too
        waits, cpu = zip(*pool.map(sync_ns, [Path(folder, f"sync{pid}") for pid in pids]))
    bench = [quern, "bench", "--json", "--only-endpoints", f"--secret-file={folder}/admin.secret"]
    runs = [measure(load, bench, int(first_port), int(seconds), [int(pid) for pid in pids]) for load in LOADS]
    # The heaviest loads keep the nodes' core busy, unless something else takes it or holds up the disk.
    share = max(run["rate"] * run["cpu_ns"] / 1e9 for run in runs)
    if share < 0.9:
        print(f"warning: the nodes never got more than {share:.0%} of their core, so the real rates are low; "
              "is the machine idle?", file=sys.stderr)
    print(json.dumps({"disk_sync_us": max(1, round(statistics.mean(waits) / 1000)),
                      "disk_sync_cpu_ns": round(min(cpu)), "runs": runs}))


if __name__ == "__main__":
    signal.signal(signal.SIGINT, signal.SIG_DFL)
    main(*sys.argv[1:])
