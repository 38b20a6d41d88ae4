#!/usr/bin/python3
"""Runs stages of the full tier, and prints what is known about all of them on this source tree.

Exit status: 0 if none of the chosen stages failed, 1 if one did, 2 for wrong usage, 130 after an interruption.
"""
import argparse
import fcntl
import os
import re
import shutil
import signal
import subprocess
import sys
import tempfile
from pathlib import Path

from stage_record import FAILED, PASSED, SKIPPED, StageRecord, tree_hash
from stages import FULL_TIER, STAGES, Step

HERE = Path(__file__).resolve().parent
LISTED = re.compile(r"^ *Test +#(\d+): (.*)$", re.M)
OUTPUT = re.compile(r"(\d+): ?(.*)")  # a test's own line in ctest's verbose output
RESULT = re.compile(r" *\d+/\d+ Test +#(\d+): .*?(?:   (Passed)|\*\*\*(Skipped)|\*\*\*).*sec$")
NOISE = re.compile(r"test \d+$|$| +Start +\d+: ")
# A test may skip a part of itself and still exit with 0. The second form is that of Python's unittest.
SKIP = re.compile(r"skipped: (.*)|OK \((skipped=\d+)")


def run_tests(build: Path, step: Step, numbers: dict[str, str], record: StageRecord, reports: Path) -> bool:
    """Runs the tests, given by ctest's number and the record's name. Returns False if ctest failed."""
    # A server's report must fail the stage even if no test looks at that server's exit status.
    env = os.environ | {f"{name}_OPTIONS": f"log_path={reports}/{name.lower()}:print_stacktrace=1"
                        for name in ("ASAN", "UBSAN", "TSAN")} if step.preset in ("asan", "tsan") else None
    reasons: dict[str, str] = {}
    with tempfile.NamedTemporaryFile("w") as chosen:
        print("0,0,0," + ",".join(numbers), file=chosen, flush=True)
        configuration = step.selection[:2] if step.selection[:1] == ("-C",) else ()
        with subprocess.Popen([HERE / "run_tests.sh", build, "-V", "--output-on-failure", "-j2", "-I", chosen.name,
                               *configuration], env=env, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
                              text=True, errors="replace", start_new_session=True) as ctest:
            try:
                for line in map(str.rstrip, ctest.stdout or ()):
                    if output := OUTPUT.match(line):
                        if skip := SKIP.match(output[2]):
                            reasons[output[1]] = skip[1] or skip[2]
                        continue
                    if (result := RESULT.match(line)) and result[1] in numbers:
                        skipped = result[3] or result[2] and result[1] in reasons
                        outcome = SKIPPED if skipped else PASSED if result[2] else FAILED
                        record.add(numbers[result[1]], outcome, reasons.get(result[1], ""))
                    if not NOISE.match(line):
                        print(line, flush=True)
            except KeyboardInterrupt:
                os.killpg(ctest.pid, signal.SIGTERM)
                raise
    return ctest.returncode == 0


def run_step(root: Path, step: Step, record: StageRecord, reports: Path) -> None:
    build = root / "build" / step.preset
    if status := subprocess.run([root / "quern", "build", "--preset", step.preset, *step.targets]).returncode:
        if status == 130:
            raise KeyboardInterrupt
        return record.add(f"{step.preset}: the build", FAILED)
    listing = subprocess.run(["ctest", "--test-dir", build, "-N", *step.selection], capture_output=True, text=True)
    tests = {number: f"{step.preset}: {name}" for number, name in LISTED.findall(listing.stdout)}
    if listing.returncode or not tests:
        print(listing.stderr, end="", file=sys.stderr)
        return record.add(f"{step.preset}: finding the tests", FAILED)
    left = {number: test for number, test in tests.items() if test not in record.results}
    if left and not run_tests(build, step, left, record, reports) and not record.tests(FAILED):
        record.add(f"{step.preset}: ctest", FAILED)
    for test in left.values():
        if test not in record.results:
            record.add(test, FAILED, "no result")


def run_stage(root: Path, steps: list[Step], record: StageRecord, again: bool) -> None:
    reports = record.file.with_suffix(".reports")
    record.begin(again)
    if not record.results:
        shutil.rmtree(reports, ignore_errors=True)
    reports.mkdir(exist_ok=True)
    try:
        for step in steps:
            run_step(root, step, record, reports)
        for report in sorted(reports.iterdir()):
            print(*report.read_text(errors="replace").splitlines()[:60], sep="\n")
            record.add(f"sanitizer report {report}", FAILED)
        record.finish()
    finally:
        if tree_hash(root) != record.tree:
            record.forget()
            sys.exit("quern: the source tree changed while the tests ran, so this stage's results do not count")


def print_table(records: dict[str, StageRecord]) -> None:
    print()
    for name, record in records.items():
        for result in SKIPPED, FAILED:
            for test in record.tests(result):
                print(f"{name}: {result}: {test}: {record.results[test][1]}".removesuffix(": "))
    row = "{:<14}{:<16}{:>8}{:>8}{:>9}".format
    print("\n" + row("stage", "result", PASSED, FAILED, SKIPPED))
    for name, record in records.items():
        print(row(name, record.verdict(), *(len(record.tests(result)) for result in (PASSED, FAILED, SKIPPED))))


def main(argv: list[str], root: Path = HERE.parents[1]) -> int:
    parser = argparse.ArgumentParser(prog="./quern test --full", description=__doc__)
    parser.add_argument("stages", nargs="*", metavar="STAGE", help=", ".join(STAGES))
    parser.add_argument("--again", action="store_true", help="forget earlier results of these stages")
    parser.add_argument("--status", action="store_true", help="only print the table")
    options = parser.parse_intermixed_args(argv)
    if unknown := [name for name in options.stages if name not in STAGES]:
        parser.error(f"no stage is called {unknown[0]}; choose from {', '.join(STAGES)}")
    folder = root / "build" / "stages"
    folder.mkdir(parents=True, exist_ok=True)
    tree = tree_hash(root)
    records = {name: StageRecord(folder / name, tree) for name in STAGES}
    chosen = [] if options.status else options.stages or FULL_TIER
    with (folder / ".lock").open("w") as lock:
        try:
            if chosen:
                fcntl.flock(lock, fcntl.LOCK_EX | fcntl.LOCK_NB)
        except BlockingIOError:
            sys.exit("quern: the full tier is already running in this checkout; see ./quern test --full --status")
        try:
            for name in chosen:
                if options.again or records[name].verdict() != PASSED:
                    print(f"quern: stage {name}", flush=True)
                    run_stage(root, STAGES[name], records[name], options.again)
        except KeyboardInterrupt:
            print("quern: interrupted; the same command continues from here")
            return 130
        finally:
            print_table(records)
    return int(any(records[name].tests(FAILED) for name in chosen))


if __name__ == "__main__":
    for stop in signal.SIGTERM, signal.SIGHUP:
        signal.signal(stop, signal.default_int_handler)
    sys.exit(main(sys.argv[1:]))
