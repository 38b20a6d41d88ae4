"""Fits the prices of `quern-sim capacity` to real runs.

Usage: fit.py QUERN_SIM RUNS_FILE OUTPUT_FILE

The simulator repeats each run and counts each node's work per message. The prices are the non-negative ones with which
those counts best explain the real node's CPU time per message, by least squares of the relative errors. Prices change
how much is batched, and so the counts; therefore this is repeated a few times.

Disk operations and log entries occur in nearly the same proportion in every run, so the fit cannot tell their prices
apart well. That of a disk operation is kept at or above the measured CPU time of a durable write.
"""
import json
import signal
import subprocess
import sys
import tempfile
from pathlib import Path
from typing import Any

FIRST_GUESS_NS = {"wake_up": 5000, "socket_call": 4000, "disk_operation": 15000, "kib": 300, "frame": 500,
                  "entry": 3000, "request": 2000, "command": 1000, "message": 500}
ROUNDS = 3


def least_squares(rows: list[list[float]], least: list[float]) -> list[float]:
    """Returns the x >= least for which each row times x is nearest to 1, by coordinate descent."""
    columns = list(zip(*rows))
    products = [[sum(a * b for a, b in zip(one, other)) for other in columns] for one in columns]
    x = [0.0] * len(columns)
    for _ in range(5000):
        for i, column in enumerate(columns):
            gap = sum(column) - sum(product * value for product, value in zip(products[i], x))
            x[i] = max(least[i], x[i] + gap / products[i][i])
    return x


def improve(simulator: str, calibration: dict[str, Any]) -> dict[str, int]:
    runs = [run for run in calibration["runs"] if run["fitted"]]
    with tempfile.NamedTemporaryFile("w") as file:
        json.dump(calibration | {"runs": runs}, file)
        file.flush()
        output = subprocess.check_output([simulator, "capacity", "--json", "--only=calibration", "--costs", file.name])
    rows = [[node["work_per_message"][work] / cpu_ns for work in FIRST_GUESS_NS]
            for real, simulated in zip(runs, json.loads(output)["calibration"])
            for cpu_ns, node in zip(real["cpu_ns_by_node"], simulated["by_node"])]
    least = [calibration["disk_sync_cpu_ns"] if work == "disk_operation" else 0.0 for work in FIRST_GUESS_NS]
    return {work: round(price) for work, price in zip(FIRST_GUESS_NS, least_squares(rows, least))}


def main(simulator: str, runs_file: str, output_file: str) -> None:
    calibration = json.loads(Path(runs_file).read_text()) | {"prices_ns": FIRST_GUESS_NS}
    for _ in range(ROUNDS):
        calibration["prices_ns"] = improve(simulator, calibration)
        print("prices in ns:", *(f"{work} {price}" for work, price in calibration["prices_ns"].items()), flush=True)
    runs = ",\n  ".join(json.dumps(run) for run in calibration.pop("runs"))
    Path(output_file).write_text(f'{json.dumps(calibration)[:-1]},\n "runs": [\n  {runs}]}}\n')


if __name__ == "__main__":
    signal.signal(signal.SIGINT, signal.SIG_DFL)
    main(*sys.argv[1:])
