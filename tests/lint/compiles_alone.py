#!/usr/bin/python3
"""Checks that each source and header compiles alone: unity builds and precompiled headers hide missing includes.

Usage: compiles_alone.py BUILD_DIR. To save time no code is generated, and files share a precompiled header. That hides
nothing, because it holds only what each of these files includes anyway.
"""
import functools
import os
import re
import subprocess
import sys
import tempfile
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from clang_tidy import INCLUDE, compile_commands, preprocessor_flags

ROOT = Path(__file__).resolve().parents[2]
FOLDERS = "system", "sim", "harness", "tests", "bench"
SMALLEST_GROUP = 15  # for fewer files a precompiled header does not pay
CONDITIONAL = re.compile(r"^#if.*?^#endif", re.M | re.S)


@functools.cache
def reached(file: Path, root: Path) -> frozenset[str]:
    """What the file always includes, directly or through the project's headers."""
    direct = INCLUDE.findall(CONDITIONAL.sub("", file.read_text())) if file.is_file() else []
    return frozenset(direct).union(*(reached(root / name, root) for name in direct))


def groups(files: list[Path], root: Path) -> list[list[Path]]:
    """Groups each file with others that include the same large header. The rest stand alone."""
    result, left = [], files
    for header in sorted(files, key=lambda file: -len(reached(file, root))):
        name = str(header.relative_to(root))
        users = [file for file in left if name in reached(file, root)]
        if len(users) >= SMALLEST_GROUP:
            result.append(users)
            left = [file for file in left if file not in users]
    return result + [[file] for file in left]


def clang(*arguments: str | Path) -> str:
    """The compiler's errors, or nothing."""
    result = subprocess.run(["clang++", "-std=c++20", "-w", *arguments], capture_output=True, text=True,
                            errors="replace")
    return (result.stderr[:3000] or f"clang++ exited with {result.returncode}") if result.returncode else ""


def main(build: Path, root: Path = ROOT) -> int:
    commands = compile_commands(root, build)
    files = sorted(file for folder in FOLDERS for file in (root / folder).rglob("*")
                   if file.suffix == ".h" or str(file) in commands)
    common_flags = f"-I{root}", f"-isystem{build}/generated"

    def check(file: Path, precompiled: Path) -> bool:
        arguments = *common_flags, "-fsyntax-only", "-xc++", str(file)
        if precompiled.exists() and not clang("-include-pch", precompiled, *arguments):
            return True
        # A few files need the flags of their target. Tests include the public headers as users do.
        for_header = "" if file.is_relative_to(root / "tests") else "-DQUERN_OWN_SOURCES"
        errors = clang(*preprocessor_flags(commands.get(str(file), for_header)), *arguments)
        if errors:
            print(f"{file.relative_to(root)} does not compile alone:\n{errors}", flush=True)
        return not errors

    def count_passes(group: list[Path]) -> int:
        with tempfile.TemporaryDirectory() as folder:
            header, precompiled = Path(folder, "shared.h"), Path(folder, "shared.pch")
            if len(group) > 1:
                shared = frozenset.intersection(*(reached(file, root) for file in group))
                header.write_text("".join(f"#include <{name}>\n" for name in sorted(shared)))
                clang(*common_flags, "-fpch-instantiate-templates", "-xc++-header", header, "-o", precompiled)
            return sum(check(file, precompiled) for file in group)

    with ThreadPoolExecutor(len(os.sched_getaffinity(0))) as pool:
        passed = sum(pool.map(count_passes, groups(files, root)))
    print(f"{passed} of {len(files)} files compile alone")
    return 0 if files and passed == len(files) else 1


if __name__ == "__main__":
    sys.exit(main(Path(sys.argv[1]).resolve()))
