"""Runs clang-tidy on one translation unit per module and caches clean results.

Most of clang-tidy's time goes into the headers that a module's files share. The sources are concatenated, not included,
because some checks look only at the main file.
"""
import hashlib
import json
import os
import re
import shlex
import subprocess
import tempfile
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

PROGRAM = "clang-tidy-22"  # it skips system headers, which halves the time
CONFIG = Path(__file__).resolve().parents[2] / ".clang-tidy"
INCLUDE = re.compile(r'^\s*#\s*include\s*["<](.+?)[">]', re.M)
UNITY_MEMBER = re.compile(r'^#(?:include|line 1) "(.+\.cc)"', re.M)
DIAGNOSTIC = re.compile(r"^(?:(\S.*?):\d+:\d+: )?(?:error|warning): .*\]$", re.M)
# A macro would reach the files that follow, and their code could hide that a using-declaration is unused.
AFFECTS_NEIGHBOURS = re.compile(r"^ *#define |\busing [\w:]*::\w+[;,]", re.M)
NEXT_FILE = "\n#undef QUERN_NEXT_FILE\n"  # after #undef, readability-duplicate-include forgets the earlier includes


def preprocessor_flags(command: str) -> list[str]:
    """The flags that decide what a file means. The rest, such as precompiled headers, is specific to GCC."""
    flags = []
    words = iter(shlex.split(command))
    for word in words:
        if word in ("-isystem", "-D", "-U", "-I"):
            flags.append(word + next(words))
        elif word.startswith(("-D", "-U", "-I", "-std=")):
            flags.append(word)
    return flags


def compile_commands(root: Path, build: Path) -> dict[str, str]:
    """Maps each source to the first command that compiles it, alone or as part of a unity file."""
    commands: dict[str, str] = {}
    for entry in json.loads((build / "compile_commands.json").read_text()):
        unit = Path(entry["directory"], entry["file"]).resolve()
        generated = unit.is_relative_to(build)
        if generated and not unit.exists():
            continue
        for source in UNITY_MEMBER.findall(unit.read_text()) if generated else [unit]:
            commands.setdefault(str((root / source).resolve()), entry["command"])
    return commands


def module(file: Path) -> Path:
    """The first two folders of a relative path, or three for unit tests."""
    return Path(*file.parent.parts[:3 if file.parts[:2] == ("tests", "unit") else 2])


def must_stay_alone(file: Path) -> bool:
    return file.suffix != ".h" and bool(AFFECTS_NEIGHBOURS.search(file.read_text(errors="replace")))


def piece(file: Path) -> str:
    """What stands for the file in a unit. As in tests/join_files.cmake, each test file gets its own namespace."""
    if file.suffix == ".h":
        return f'#include "{file}"{NEXT_FILE}'
    text = file.read_text(errors="replace")
    if file.name.endswith("_test.cc"):
        text = re.sub(r"(?ms)^namespace \{$(.*?)^\}  // namespace$",
                      rf"namespace {file.stem} {{ namespace {{\1}} }} using namespace {file.stem};", text)
    return text + NEXT_FILE


def with_source_lines(output: str, unit: Path, files: list[Path]) -> str:
    """Replaces the positions in the concatenated unit by those in its files."""
    origins = [f"{file}:{line + 1}" for file in files for line in range(piece(file).count("\n"))]
    return re.sub(re.escape(str(unit)) + r":(\d+)", lambda place: origins[min(int(place[1]), len(origins)) - 1], output)


def rapidjson_repair(folder: Path) -> list[str]:
    """Flags that hide an unused template of RapidJSON 1.1.0, which assigns to a constant. Newer clangs refuse it."""
    header, copy = Path("/usr/include/rapidjson/document.h"), folder / "document.h"
    if not header.exists():
        return []
    copy.write_text(header.read_text().replace("{ s = rhs.s; length = rhs.length; }", "= delete;"))
    return ["-Xclang", "-remap-file", "-Xclang", f"{header};{copy}"]


class ClangTidy:
    def __init__(self, root: Path, build: Path, files: list[str]) -> None:
        self.root, self.build = root, build
        self.new = {root / file for file in files}
        self.commands = compile_commands(root, build)
        self.cache = Path(os.environ.get("XDG_CACHE_HOME") or Path.home() / ".cache") / "quern" / "clang-tidy"
        version = subprocess.run([PROGRAM, "--version"], check=True, capture_output=True, text=True).stdout
        self.setup = [re.sub(r"Host CPU.*", "", version), CONFIG.read_text(), Path(__file__).read_text()]

    def flags(self, file: Path) -> list[str]:
        """A header, or a source that the build does not list, borrows the flags of its nearest neighbour."""
        nearest = max(self.commands, key=lambda source: len(os.path.commonprefix([source, str(file)])), default="")
        return ["-xc++", "-std=c++20", "-w", f"-I{self.root}", f"-isystem{self.build}/generated",
                *preprocessor_flags(self.commands.get(nearest, ""))]

    def units(self) -> list[list[Path]]:
        """The new files in groups that are checked together, largest first. Sources come before headers."""
        groups: dict[object, list[Path]] = {}
        for file in sorted(self.new, key=lambda file: (file.suffix == ".h", file)):
            key = file if must_stay_alone(file) else module(file.relative_to(self.root))
            groups.setdefault(key, []).append(file)
        return sorted(groups.values(), key=len, reverse=True)

    def inputs(self, files: list[Path], flags: list[str]) -> dict[Path, str]:
        """The text of the files and of every project or generated header that they may include."""
        folders = [Path(re.sub("^-(I|isystem)", "", flag)) for flag in flags if flag.startswith(("-I", "-isystem"))]
        folders = [folder for folder in dict.fromkeys(folders)
                   if folder.is_relative_to(self.root) or folder.is_relative_to(self.build)]
        texts: dict[Path, str] = {}
        pending = list(files)
        while pending:
            path = pending.pop()
            if path not in texts:
                texts[path] = path.read_text(errors="backslashreplace")
                pending += [(folder / name).resolve() for name in INCLUDE.findall(texts[path])
                            for folder in (path.parent, *folders) if (folder / name).is_file()]
        return texts

    def cache_entry(self, files: list[Path], flags: list[str]) -> Path:
        inputs = [(str(path), path in self.new, text) for path, text in self.inputs(files, flags).items()]
        key = json.dumps([self.setup, flags, list(map(str, files)), inputs], ensure_ascii=False)
        key = key.replace(str(self.build), "<build>").replace(str(self.root), "<root>")  # checkouts share entries
        return self.cache / hashlib.sha256(os.fsencode(key)).hexdigest()

    def findings(self, files: list[Path], flags: list[str]) -> list[str]:
        with tempfile.TemporaryDirectory() as folder:
            unit = files[0] if len(files) == 1 else Path(folder, "unit.cc")
            if len(files) > 1:
                unit.write_text("".join(map(piece, files)))
            repairs = rapidjson_repair(Path(folder))
            own_folders = [f"-iquote{parent}" for parent in dict.fromkeys(file.parent for file in files)]
            result = subprocess.run([PROGRAM, "--quiet", f"--config-file={CONFIG}", "--header-filter=.*", unit, "--",
                                     *flags, *repairs, *own_folders, "-fno-diagnostics-show-line-numbers"],
                                    cwd=self.root, capture_output=True, text=True, errors="replace")
        output = result.stdout if len(files) == 1 else with_source_lines(result.stdout, unit, files)
        if len(files) > 1 and "[clang-diagnostic-error" in output:  # private names may collide
            return self.check(files[:len(files) // 2]) + self.check(files[len(files) // 2:])
        starts = list(DIAGNOSTIC.finditer(output))
        if result.returncode not in (0, 1) or result.returncode == 1 and not starts:
            return [f"{files[0]}: {PROGRAM} exited with {result.returncode}\n{output}{result.stderr}"]
        # clang-tidy's own filters let a finding in an old header through if one of its notes is in a new file.
        ends = [start.start() for start in starts[1:]] + [len(output)]
        return [output[start.start():end] for start, end in zip(starts, ends)
                if not start[1] or (self.root / start[1]).resolve() in self.new
                or "[clang-diagnostic-error" in start[0]]

    def check(self, files: list[Path]) -> list[str]:
        flags = list(dict.fromkeys(flag for file in files for flag in self.flags(file)))
        entry = self.cache_entry(files, flags)
        if entry.exists():
            return []
        findings = self.findings(files, flags)
        if not findings and entry == self.cache_entry(files, flags):  # not edited in the meantime
            try:
                self.cache.mkdir(parents=True, exist_ok=True)
                entry.touch()
            except OSError:
                pass  # a read-only cache only costs time
        return findings


def run(root: Path, build: Path, files: list[str]) -> str:
    tidy = ClangTidy(root, build, files)
    with ThreadPoolExecutor(len(os.sched_getaffinity(0))) as pool:
        findings = [finding for found in pool.map(tidy.check, tidy.units()) for finding in found]
    return "".join(dict.fromkeys(findings))  # a header's findings come once for each unit that includes it
