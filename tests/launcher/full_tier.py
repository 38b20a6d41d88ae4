#!/usr/bin/python3
"""Runs stages of the full tier, and prints what is known about all of them on this source tree.

Exit status: 0 if none of the chosen stages failed, 1 if one did, 2 for wrong usage, 130 after an interruption.
"""
import argparse
import contextlib
import fcntl
import os
import re
import shutil
import signal
import subprocess
import sys
import tempfile
from pathlib import Path
from typing import Any, Iterable, Iterator

from stage_record import BROKEN, FAILED, PASSED, SKIPPED, StageRecord, change_times, tree_hash
from stages import FULL_TIER, STAGES, Step

HERE = Path(__file__).resolve().parent
LISTED = re.compile(r"^ *Test +#(\d+): (.*)$", re.M)
OUTPUT = re.compile(r"(\d+): ?(.*)")  # a test's own line in ctest's verbose output
RESULT = re.compile(r" *\d+/\d+ Test +#(\d+): (.*?) \.{3,}(?: +(Passed)|\*+(Skipped))?.*sec$")
NOISE = re.compile(r"test \d+$|$| +Start +\d+: |UpdateCTest|Constructing a|Done constr|Updating test|Added |Checking ")
# A test may skip a part of itself and still exit with 0. The forms are those that run_tests.sh knows.
SKIP = re.compile(r"skipped: (.*)|OK \((skipped=\d+)")


def list_tests(build: Path, *options: str) -> dict[str, str]:
    """Maps names to ctest's numbers."""
    listing = subprocess.run(["ctest", "--test-dir", build, "-N", *options], stdout=subprocess.PIPE, text=True)
    return {name: number for number, name in LISTED.findall(listing.stdout)} if listing.returncode == 0 else {}


def label(step: Step, test: str) -> str:
    return test if step.preset == "release" else f"{test} ({step.preset})"


def follow(ctest_output: Iterable[str], step: Step, record: StageRecord) -> None:
    """Records each result as it comes, and prints what ctest would print without -V."""
    reasons: dict[str, str] = {}
    previous: dict[str, str] = {}
    for line in map(str.rstrip, ctest_output):
        if output := OUTPUT.match(line):
            number, text = output.groups()
            if skip := SKIP.match(text):
                reasons[number] = skip[1] or skip[2]
            elif previous.get(number, "").endswith(": Skipped"):  # GoogleTest gives the reason on the next line
                reasons[number] = text
            previous[number] = text
            continue
        if result := RESULT.match(line):
            number, name, passed, skipped = result.groups()
            outcome = SKIPPED if skipped or passed and number in reasons else PASSED if passed else FAILED
            record.add(label(step, name), outcome, reasons.get(number, "") if outcome == SKIPPED else "")
        if not NOISE.match(line):
            print(line, flush=True)


@contextlib.contextmanager
def started(command: list[str | Path], **options: Any) -> Iterator["subprocess.Popen[str]"]:
    """An interruption ends the command and all that it started."""
    with subprocess.Popen(command, stdin=subprocess.DEVNULL, text=True, errors="replace", start_new_session=True,
                          **options) as process:
        try:
            yield process
            process.wait()
        except BaseException:
            with contextlib.suppress(ProcessLookupError):
                os.killpg(process.pid, signal.SIGTERM)
            raise


def run_tests(build: Path, step: Step, tests: list[str], record: StageRecord, reports: Path) -> None:
    # A server's report must fail the stage even if no test looks at that server's exit status.
    env = os.environ | {f"{name}_OPTIONS": f'log_path="{reports}/{name.lower()}":print_stacktrace=1'
                        for name in ("ASAN", "UBSAN", "TSAN")} if step.preset in ("asan", "tsan") else None
    numbers = list_tests(build, *step.configuration)  # a selection would renumber them
    with tempfile.NamedTemporaryFile("w") as chosen:
        print("0,0,0," + ",".join(numbers[test] for test in tests), file=chosen, flush=True)
        with started([HERE / "run_tests.sh", build, "-V", "--output-on-failure", "-j2", "-I", chosen.name,
                      *step.configuration], env=env, stdout=subprocess.PIPE) as ctest:
            follow(ctest.stdout or (), step, record)
    for test in tests:
        if label(step, test) not in record.results:
            record.add(label(step, test), FAILED, "no result")
    if ctest.returncode and not record.tests(FAILED):
        record.add(label(step, "ctest"), BROKEN, f"it exited with {ctest.returncode}")


def run_step(root: Path, step: Step, record: StageRecord, reports: Path) -> None:
    build = root / "build" / step.preset
    with started([root / "quern", "build", "--preset", step.preset, *step.targets]) as builder:
        pass
    if builder.returncode:
        return record.add(f"build/{step.preset}", BROKEN, "it does not build")
    tests = list_tests(build, *step.configuration, *step.selection)
    if not tests:
        return record.add(f"build/{step.preset}", BROKEN, "ctest finds no tests")
    if left := [test for test in tests if label(step, test) not in record.results]:
        run_tests(build, step, left, record, reports)


def run_stage(root: Path, steps: list[Step], record: StageRecord, times: set[tuple[Path, int]]) -> None:
    reports = record.file.with_suffix(".reports")
    record.begin()
    if not record.results:
        shutil.rmtree(reports, ignore_errors=True)
    reports.mkdir(exist_ok=True)
    try:
        for step in steps:
            run_step(root, step, record, reports)
        for report in sorted(reports.iterdir()):
            print(*report.read_text(errors="replace").splitlines()[:60], sep="\n")
            record.add(str(report), BROKEN, "a sanitizer's report")
        record.finish()
    finally:
        if changed := sorted({str(path) for path, _ in change_times(root) ^ times}):
            record.forget()
            sys.exit(f"quern: this stage's results do not count, since sources changed: {' '.join(changed[:5])}")


def print_table(records: dict[str, StageRecord]) -> None:
    print()
    for name, record in records.items():
        for result in SKIPPED, FAILED, BROKEN:
            for test in record.tests(result):
                print(f"{name}: {result}: {test}: {record.results[test][1]}".removesuffix(": "))
    row = "{:<14}{:<16}{:>8}{:>8}{:>9}".format
    print("\n" + row("stage", "result", PASSED, FAILED, SKIPPED))
    for name, record in records.items():
        print(row(name, record.verdict(), len(record.tests(PASSED)), len(record.tests(FAILED, BROKEN)),
                  len(record.tests(SKIPPED))))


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
    times, tree = change_times(root), tree_hash(root)
    records = {name: StageRecord(folder / name, tree) for name in STAGES}
    chosen = options.stages or FULL_TIER
    to_run = [] if options.status else chosen
    with (folder / ".lock").open("w") as lock:
        try:
            if to_run:
                fcntl.flock(lock, fcntl.LOCK_EX | fcntl.LOCK_NB)
        except BlockingIOError:
            sys.exit("quern: the full tier is already running in this checkout; see ./quern test --full --status")
        try:
            for name in to_run if options.again else ():
                records[name].forget()
            for name in to_run:
                if records[name].verdict() != PASSED:
                    print(f"quern: stage {name}", flush=True)
                    run_stage(root, STAGES[name], records[name], times)
        except KeyboardInterrupt:
            print(f"quern: interrupted; run it again{' without --again' if options.again else ''} to continue")
            return 130
        finally:
            print_table(records)
    return int(any(records[name].tests(FAILED, BROKEN) for name in chosen))


if __name__ == "__main__":
    for stop in signal.SIGTERM, signal.SIGHUP:
        signal.signal(stop, signal.default_int_handler)
    sys.exit(main(sys.argv[1:]))
