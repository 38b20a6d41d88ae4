"""What is known about a stage on one source tree. Results are appended as they come, to survive an interruption."""
import hashlib
import json
import os
from pathlib import Path

PASSED, FAILED, SKIPPED = "passed", "failed", "skipped"
BROKEN = "broken"  # a failure of the stage that is not a test's, such as that of a build
SOURCES = ("CMakeLists.txt CMakePresets.json LICENSE README.md quern .ci .clang-format .clang-tidy .flake8 "
           "bench docs harness proto sim system tests").split()
CACHES = {".cache", ".mypy_cache", ".pytest_cache", "__pycache__", "node_modules"}


def source_files(root: Path) -> list[Path]:
    """All of them, committed or not, without git. Other files at the top, such as a log of this run, do not count."""
    paths = [path for name in SOURCES for path in (root / name, *(root / name).rglob("*"))]
    return sorted(path for path in paths
                  if path.is_file() and path.suffix != ".swp" and CACHES.isdisjoint(path.relative_to(root).parts))


def tree_hash(root: Path) -> str:
    digest = hashlib.sha256()
    for path in source_files(root):
        digest.update(b"%s\0%d" % (os.fsencode(path.relative_to(root)), path.stat().st_mode & 0o100))
        digest.update(hashlib.sha256(path.read_bytes()).digest())
    return digest.hexdigest()


def change_times(root: Path) -> set[tuple[Path, int]]:
    """Unlike the hash, these also show an edit that was undone."""
    return {(path.relative_to(root), path.stat().st_mtime_ns) for path in source_files(root)}


class StageRecord:
    def __init__(self, file: Path, tree: str) -> None:
        self.file, self.tree = file, tree
        self.results: dict[str, tuple[str, str]] = {}  # for each test, its result and the reason for a skip
        self.finished = False
        lines = file.read_text().splitlines() if file.exists() else []
        for line in lines[1:] if lines[:1] == [tree] else []:
            try:
                entry = json.loads(line)
            except ValueError:
                continue  # cut off by a crash, so that test runs again
            self.finished = entry == "finished"
            if not self.finished:
                self.results[entry[0]] = entry[1], entry[2]

    def tests(self, *outcomes: str) -> list[str]:
        return [test for test, (outcome, _) in self.results.items() if outcome in outcomes]

    def begin(self) -> None:
        """Keeps what need not run again. A stage that failed runs whole, so that retries cannot hide a flaky test."""
        kept = {} if self.finished and self.tests(FAILED, BROKEN) else self.results
        self.forget()
        for test, (result, reason) in kept.items():
            if result in (PASSED, FAILED):
                self.add(test, result, reason)

    def forget(self) -> None:
        self.results, self.finished = {}, False
        self.file.write_text(self.tree + "\n")

    def add(self, test: str, result: str, reason: str = "") -> None:
        self.results[test] = result, reason
        self.append([test, result, reason])

    def finish(self) -> None:
        self.finished = True
        self.append("finished")

    def append(self, entry: object) -> None:
        with self.file.open("a") as file:
            print(json.dumps(entry), file=file)

    def verdict(self) -> str:
        if self.tests(FAILED, BROKEN):
            return "FAILED"
        if not self.finished:
            return "interrupted" if self.results else "not run"
        if self.tests(SKIPPED):
            return "partly skipped" if self.tests(PASSED) else SKIPPED
        return PASSED
