"""Finds the files that did not exist at a baseline commit, following renames one commit at a time.

A file that is moved and mostly rewritten in a single commit cannot be recognised and counts as new.
"""
import os
import re
import shutil
import subprocess
import tempfile
from pathlib import Path
from typing import NamedTuple

# Lines that unrelated files share. They are no evidence of a rename.
BOILERPLATE = re.compile(r"\W*$|#!|#include|#pragma|(\}\s*// )?namespace\b|import |from \S+ import |set -")


class NoHistory(Exception):
    """The checkout cannot tell old files from new ones."""


class Step(NamedTuple):
    new: set[str]  # new files after the step
    arrived: set[str]  # paths that the parent did not have


class History:
    def __init__(self, root: Path, scratch: Path) -> None:
        """Git's writes go to `scratch`, so the repository's index and objects stay untouched."""
        self.root = root
        self.env = {name: value for name, value in os.environ.items() if not name.startswith("GIT_")
                    or name.startswith("GIT_CONFIG")}
        index, objects = (root / self.git("rev-parse", "--git-path", name).strip() for name in ("index", "objects"))
        if index.exists():
            shutil.copy2(index, scratch / "index")
        (scratch / "objects").mkdir()
        self.env.update(GIT_INDEX_FILE=str(scratch / "index"), GIT_OBJECT_DIRECTORY=str(scratch / "objects"),
                        GIT_ALTERNATE_OBJECT_DIRECTORIES=str(objects))

    def git(self, *arguments: str, check: bool = True) -> str:
        return os.fsdecode(subprocess.run(["git", *arguments], cwd=self.root, env=self.env, check=check,
                                          capture_output=True).stdout)

    def paths(self, *arguments: str) -> list[str]:
        return self.git(*arguments).split("\0")[:-1]

    def similar(self, first: str, second: str) -> bool:
        """Whether two blobs share at least half of their lines. Boilerplate counts only if there is nothing else."""
        texts = [set(map(str.strip, self.git("cat-file", "blob", blob).splitlines())) for blob in (first, second)]
        distinctive = [{line for line in text if not BOILERPLATE.match(line)} for text in texts]
        a, b = distinctive if any(distinctive) else texts
        return bool(a & b) and 2 * len(a & b) >= max(len(a), len(b))

    def changes(self, parent: str, child: str, detection: str) -> list[tuple[str, str, str]]:
        """The status, source path and target path of each changed file."""
        fields = iter(self.paths("diff-tree", "-r", "-z", "--name-status", "-l0", detection, parent, child))
        return [(status, source, next(fields) if status[0] in "RC" else source)
                for status, source in zip(fields, fields)]

    def step(self, parent: str, child: str, new: set[str]) -> Step:
        """Carries the parent's new files over to the child."""
        changes = self.changes(parent, child, "-M")
        gone = {source for status, source, _ in changes if status[0] in "DR"}
        arrived = {target for status, _, target in changes if status[0] in "AR"}
        origins = {}
        for status, source, target in changes:
            if status[0] == "R" and (Path(source).name == Path(target).name
                                     or self.similar(f"{parent}:{source}", f"{child}:{target}")):
                origins[target] = source
        # Git reports a move as a copy if another file takes the vacated path at once.
        replaced: set[str] = set()
        for status, source, target in self.changes(parent, child, "-C90%") if arrived - origins.keys() else []:
            if (status[0] == "C" and source not in gone | replaced and target not in origins
                    and not self.similar(f"{parent}:{source}", f"{child}:{source}")):
                origins[target] = source
                replaced.add(source)
        old = {target for target, source in origins.items() if source not in new}
        return Step((new - gone) | replaced | (arrived - old), arrived)

    def merge(self, parents: list[str], child: str, known: dict[str, set[str]]) -> set[str]:
        """The child's new files. Parents that have a path decide about it, since they saw how it got there."""
        if not parents:
            return set(self.paths("ls-tree", "-r", "-z", "--name-only", child))
        steps = [self.step(parent, child, known.get(parent, set())) for parent in parents]
        return {path for step in steps for path in step.new
                if path not in step.arrived or all(path in other.new for other in steps)}

    def new_since(self, baseline: str) -> set[str]:
        if not self.git("rev-parse", "-q", "--verify", baseline + "^{commit}", check=False):
            raise NoHistory(f"commit {baseline[:8]} is not in this clone (if it is shallow: git fetch --unshallow)")
        shallow = self.git("rev-parse", "--is-shallow-repository").strip() == "true"
        heads = [commit for name in ("HEAD", "MERGE_HEAD")
                 for commit in self.git("rev-parse", "-q", "--verify", name, check=False).split()]
        known: dict[str, set[str]] = {}
        for line in self.git("rev-list", "--reverse", "--topo-order", "--parents", *heads, f"^{baseline}").splitlines():
            commit, *parents = line.split()
            if shallow and not parents:
                raise NoHistory(f"the history since {baseline[:8]} is incomplete (git fetch --unshallow)")
            known[commit] = self.merge(parents, commit, known)

        staged = self.git("write-tree", check=False).strip()  # empty while there are conflicts
        self.git("add", "--all")
        working = self.git("write-tree").strip()
        staged = staged or working
        new = self.step(staged, working, self.merge(heads, staged, known)).new
        # A move of which only one half is staged shows only when the index is left out.
        direct = self.step(heads[0], working, known.get(heads[0], set()))
        new -= direct.arrived - self.merge(heads, working, known)
        # A file that was deleted and then restored is old.
        return new & set(self.paths("diff-tree", "-r", "-z", "--name-only", baseline, working))


def new_files(root: Path, baseline: str) -> list[str]:
    """The new regular files of the working tree, untracked ones included, relative to `root`."""
    if not (root / ".git").exists():
        raise NoHistory("this is not a git checkout, so new files cannot be told from old ones")
    with tempfile.TemporaryDirectory() as scratch:
        new = History(root, Path(scratch)).new_since(baseline)
    return sorted(path for path in new if (root / path).is_file() and not (root / path).is_symlink())
