#!/usr/bin/python3
"""Lints the files that were added after the baseline commit. Older files are exempt, even after a move.

Exit status: 0 clean, 1 findings or errors, 2 wrong usage, 77 skipped (no git history, or a linter is missing).
With CI set in the environment, a missing linter is an error.
"""
import argparse
import os
import re
import shutil
import subprocess
import sys
from pathlib import Path
from typing import Callable, NamedTuple

import clang_tidy
from new_files import NoHistory, new_files

BASELINE = "a1a6cc38a56057335cc83ec7ccb5ca88716675cf"
HERE = Path(__file__).resolve().parent
ROOT = HERE.parents[1]
SKIPPED = 77
# Python below tests/ is test code and needs no annotations, except for the tools in these folders.
TOOL_FOLDERS = ("tests/launcher/", "tests/lint/", "tests/tidy/")
# Sources that only bench/peers/run compiles, and the Debian packages with the headers that clang-tidy needs for them.
HEADER_PACKAGES = {"bench/peers/load/nats.cc": "libnats-dev", "bench/peers/load/rabbitmq.cc": "librabbitmq-dev",
                   "bench/peers/load/redis.cc": "libhiredis-dev"}
SUFFIXES = {".cc": "c++", ".cpp": "c++", ".h": "c++", ".py": "python", ".sh": "shell", ".bash": "shell",
            ".js": "javascript", ".cjs": "javascript", ".mjs": "javascript"}
SHEBANGS = {"python": rb"#!.*\bpython[\d.]*\s", "shell": rb"#!.*[/ ](ba|da|k)?sh\s"}


def language(path: Path) -> str | None:
    if path.suffix in SUFFIXES:
        return SUFFIXES[path.suffix]
    with path.open("rb") as file:
        line = file.readline(200)
    return next((name for name, pattern in SHEBANGS.items() if re.match(pattern, line)), None)


def is_source(file: str) -> bool:
    return not file.endswith("_test.py") and (not file.startswith("tests/") or file.startswith(TOOL_FOLDERS))


def findings(root: Path, command: list[str], files: list[str], **env: str) -> str:
    """The command's output if it fails, otherwise nothing."""
    result = subprocess.run([*command, "--", *files], cwd=root, env=os.environ | env, stdout=subprocess.PIPE,
                            stderr=subprocess.STDOUT, text=True, errors="replace")
    return (result.stdout or f"{command[0]} exited with {result.returncode}\n") if result.returncode else ""


def flake8(root: Path, build: Path, files: list[str]) -> str:
    return findings(root, ["flake8", f"--config={ROOT}/.flake8"], files)


def mypy(root: Path, build: Path, files: list[str]) -> str:
    """One run for each folder, because scripts in different folders may have the same module name."""
    output = ""
    for folder in sorted({Path(file).parent for file in files}):
        command = ["mypy", "--strict", "--config-file=", "--follow-imports=silent", "--scripts-are-modules",
                   f"--cache-dir={build / 'lint' / 'mypy' / folder}"]
        output += findings(root, command, [file for file in files if Path(file).parent == folder])
    return output


def shellcheck(root: Path, build: Path, files: list[str]) -> str:
    return findings(root, ["shellcheck", "--norc", "--external-sources", "--source-path=SCRIPTDIR", "--format=gcc"],
                    files)


def eslint(root: Path, build: Path, files: list[str]) -> str:
    """Installs ESLint from the lock file: Debian 12 has version 6, which cannot parse `?.` or `??`."""
    folder = build / "lint"
    installed, wanted = folder / "installed", (HERE / "package-lock.json").read_text()
    if not installed.exists() or installed.read_text() != wanted:
        folder.mkdir(parents=True, exist_ok=True)
        for name in "package.json", "package-lock.json":
            shutil.copy(HERE / name, folder)
        subprocess.run(["npm", "ci", "--ignore-scripts", "--no-audit", "--no-fund"], cwd=folder, check=True,
                       capture_output=True, timeout=400)
        installed.write_text(wanted)
    command = [f"{folder}/node_modules/.bin/eslint", f"--config={HERE}/eslint.config.cjs", "--max-warnings=0"]
    return findings(root, command, files, NODE_PATH=f"{folder}/node_modules")


class Linter(NamedTuple):
    language: str
    program: str  # also the name of its Debian package
    run: Callable[[Path, Path, list[str]], str]
    applies: Callable[[str], bool] = lambda file: True


LINTERS = {
    "flake8": Linter("python", "flake8", flake8),
    "mypy": Linter("python", "mypy", mypy, is_source),
    "shellcheck": Linter("shell", "shellcheck", shellcheck),
    "eslint": Linter("javascript", "npm", eslint),
    "clang-tidy": Linter("c++", clang_tidy.PROGRAM, clang_tidy.run),
}


def select(root: Path, baseline: str, names: list[str]) -> dict[str, list[str]]:
    """The new files that each of the named linters has to check."""
    languages = {file: language(root / file) for file in new_files(root, baseline)}
    return {name: [file for file in languages if languages[file] == linter.language and linter.applies(file)]
            for name, linter in LINTERS.items() if name in names}


def packages(work: dict[str, list[str]]) -> list[str]:
    programs = [LINTERS[name].program for name, files in work.items() if files]
    programs += [HEADER_PACKAGES[file] for file in work.get("clang-tidy", []) if file in HEADER_PACKAGES]
    # Debian's npm conflicts with a Node.js from elsewhere, which brings its own.
    return [program for program in programs if program != "npm" or not shutil.which("npm")]


def lint(root: Path, build: Path, work: dict[str, list[str]]) -> int:
    failed, missing = False, []
    for name, files in work.items():
        linter = LINTERS[name]
        if not files:
            print(f"{name}: no new files")
        elif not shutil.which(linter.program):
            missing.append(linter.program)
        else:
            output = linter.run(root, build, files)
            print(f"{output}{name}: {'FAILED' if output else 'clean'} (new files: {len(files)})", flush=True)
            failed = failed or bool(output)
    if missing:
        failed = failed or bool(os.environ.get("CI"))
        print(f"{'error' if failed else 'skipped'}: linters are missing: apt-get install {' '.join(missing)}")
    return 1 if failed else SKIPPED if missing else 0


def main(argv: list[str], root: Path = ROOT, baseline: str = BASELINE) -> int:
    parser = argparse.ArgumentParser(
        usage="%(prog)s BUILD_DIR [LINTER...]\n       %(prog)s --packages [LINTER...]", description=__doc__,
        epilog=f"Linters (default: all): {', '.join(LINTERS)}", formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--packages", action="store_true", help="print the Debian packages that the new files need")
    parser.add_argument("words", nargs="*", help=argparse.SUPPRESS)
    options = parser.parse_args(argv)
    names = options.words if options.packages else options.words[1:]
    if not options.packages and not (options.words and Path(options.words[0]).is_dir()):
        parser.error("BUILD_DIR must be an existing directory")
    if unknown := [name for name in names if name not in LINTERS]:
        parser.error(f"unknown linter {unknown[0]}; choose from {', '.join(LINTERS)}")
    try:
        work = select(root, baseline, names or list(LINTERS))
        if not options.packages:
            return lint(root, Path(options.words[0]).resolve(), work)
        for package in packages(work):
            print(package)
        return 0
    except NoHistory as reason:
        if options.packages:
            return 0
        print(f"skipped: {reason}")
        return SKIPPED
    except (OSError, subprocess.SubprocessError) as error:
        print(f"error: {error}\n{os.fsdecode(getattr(error, 'stderr', None) or '')}".rstrip(), file=sys.stderr)
        return 1


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
