"""Checks that a planted bug is caught as planted_bugs.table and clauses.table say.

    catch_bug.py QUERN_SIM_PLANTED BUG

A change of timing may make a row's seed miss the bug, so later seeds are tried too. A seed counts only if it passes
without the bug.
"""
import re
import shlex
import subprocess
import sys
from pathlib import Path
from typing import Iterator

FOLDER = Path(__file__).resolve().parent
SEEDS_MAX = 200
WITHOUT_INVARIANT = {"assertion": "assertion failed", "late": " run late "}


def rows(table: str) -> Iterator[str]:
    return (line for line in (FOLDER / table).read_text().splitlines() if line and not line.startswith("#"))


def clause_patterns(bug: str, plan: str) -> Iterator[str]:
    for row in rows("clauses.table"):
        evidence = row.split(" | ")[2].split(maxsplit=2)
        if evidence[:2] == [bug, plan]:
            yield "[^\n]*".join(re.escape(part) for part in evidence[2].split("*"))


def own_seed(plan: Path) -> int:
    found = re.search(r"^seed (\d+)", plan.read_text(), re.MULTILINE)
    return int(found[1]) if found else 1


def run(command: list[str]) -> "subprocess.CompletedProcess[str]":
    return subprocess.run(command, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, errors="replace",
                          check=False)


def passes(command: list[str]) -> bool:
    done = run(command)
    return done.returncode == 0 and WITHOUT_INVARIANT["late"] not in done.stdout


def is_caught(program: str, bug: str, plan: str, invariant: str, seed: str = "", *options: str) -> bool:
    path = FOLDER / "plans" / f"{plan}.plan"
    first = int(seed) if seed else own_seed(path)
    unseen = {WITHOUT_INVARIANT.get(invariant, f"VIOLATION {invariant} "), *clause_patterns(bug, plan)}
    options += (() if plan == "-" else ("--plan", str(path))) + (() if invariant == "late" else ("--quiet",))
    for number in range(first, first + SEEDS_MAX):
        command = [program, "replay", str(number), *options]
        output = run(command + ["--bug", bug]).stdout
        seen = {pattern for pattern in unseen if re.search(pattern, output, re.DOTALL)}
        if seen and passes(command):
            print(f"{bug} {plan}: seed {number} shows {sorted(seen)}")
            unseen -= seen
        if not unseen:
            return True
    print(f"{bug} {plan}: none of {SEEDS_MAX} seeds from {first} on shows {sorted(unseen)}")
    return False


def fails_unit_test(program: str, bug: str, module: str, test: str) -> bool:
    command = [str(Path(program).with_name(f"{module}-planted")), f"--gtest_filter={test}"]
    with_bug = run(["env", f"QUERN_PLANTED_BUG={bug}", *command])
    print(with_bug.stdout)
    return f"[  FAILED  ] {test}" in with_bug.stdout and run(command).returncode == 0


def main(program: str, bug: str) -> int:
    own = [columns for columns in map(shlex.split, rows("planted_bugs.table")) if columns[0] == bug]
    caught = [(fails_unit_test if row[1].startswith("test_") else is_caught)(program, *row) for row in own]
    return 0 if caught and all(caught) else 1


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
