"""What is known about a stage on one source tree. Results are appended as they come, to survive an interruption."""
import hashlib
import json
import os
from pathlib import Path

PASSED, FAILED, SKIPPED = "passed", "failed", "skipped"
NOT_SOURCE = {".git", ".cache", ".mypy_cache", ".pytest_cache", "__pycache__", "node_modules"}
NOT_SOURCE_AT_TOP = NOT_SOURCE | {"build", "quern-data", "quern-scenarios", "compile_commands.json"}


def tree_hash(root: Path) -> str:
    """Covers the names, contents and executable bits of all source files, committed or not. It needs no git."""
    digest = hashlib.sha256()
    for folder, folders, files in os.walk(root):
        left_out = NOT_SOURCE_AT_TOP if Path(folder) == root else NOT_SOURCE
        folders[:] = sorted(set(folders) - left_out)
        for path in (Path(folder, name) for name in sorted(set(files) - left_out)):
            if path.is_file() and path.suffix != ".swp":
                digest.update(b"%s\0%d" % (os.fsencode(path.relative_to(root)), path.stat().st_mode & 0o100))
                digest.update(hashlib.sha256(path.read_bytes()).digest())
    return digest.hexdigest()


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

    def tests(self, result: str) -> list[str]:
        return [test for test, (outcome, _) in self.results.items() if outcome == result]

    def begin(self, again: bool) -> None:
        """Keeps what need not run again. A stage that failed runs whole, so that retries cannot hide a flaky test."""
        kept = {} if again or self.finished and self.tests(FAILED) else self.results
        self.forget()
        for test, (result, reason) in kept.items():
            if result != SKIPPED:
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
        if self.tests(FAILED):
            return "FAILED"
        if not self.finished:
            return "interrupted" if self.results else "not run"
        if self.tests(SKIPPED):
            return "partly skipped" if self.tests(PASSED) else SKIPPED
        return PASSED
