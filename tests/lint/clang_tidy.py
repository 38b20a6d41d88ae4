"""Runs clang-tidy on single files of a unity build and caches clean results."""
import hashlib
import json
import os
import re
import shlex
import subprocess
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

PROGRAM = "clang-tidy-14"  # other versions have other checks
CONFIG = Path(__file__).resolve().parents[2] / ".clang-tidy"
INCLUDE = re.compile(r'^\s*#\s*include\s*["<](.+?)[">]', re.M)
UNITY_MEMBER = re.compile(r'^#(?:include|line 1) "(.+\.cc)"', re.M)
DIAGNOSTIC = re.compile(r"^(?:(\S.*?):\d+:\d+: )?(?:error|warning): .*\]$", re.M)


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

    def inputs(self, file: Path, flags: list[str]) -> dict[Path, str]:
        """The text of the file and of every project or generated header that it may include."""
        folders = [Path(re.sub("^-(I|isystem)", "", flag)) for flag in flags if flag.startswith(("-I", "-isystem"))]
        folders = [folder for folder in dict.fromkeys(folders)
                   if folder.is_relative_to(self.root) or folder.is_relative_to(self.build)]
        texts: dict[Path, str] = {}
        pending = [file]
        while pending:
            path = pending.pop()
            if path not in texts:
                texts[path] = path.read_text(errors="backslashreplace")
                pending += [(folder / name).resolve() for name in INCLUDE.findall(texts[path])
                            for folder in (path.parent, *folders) if (folder / name).is_file()]
        return texts

    def cache_entry(self, file: Path, flags: list[str]) -> Path:
        inputs = [(str(path), path in self.new, text) for path, text in self.inputs(file, flags).items()]
        key = json.dumps([self.setup, flags, inputs], ensure_ascii=False)
        key = key.replace(str(self.build), "<build>").replace(str(self.root), "<root>")  # checkouts share entries
        return self.cache / hashlib.sha256(os.fsencode(key)).hexdigest()

    def check(self, file: Path) -> list[str]:
        flags = self.flags(file)
        entry = self.cache_entry(file, flags)
        if entry.exists():
            return []
        result = subprocess.run([PROGRAM, "--quiet", f"--config-file={CONFIG}", "--header-filter=.*", file, "--",
                                 *flags], cwd=self.root, capture_output=True, text=True, errors="replace")
        starts = list(DIAGNOSTIC.finditer(result.stdout))
        if result.returncode not in (0, 1) or result.returncode == 1 and not starts:
            return [f"{file}: {PROGRAM} exited with {result.returncode}\n{result.stdout}{result.stderr}"]
        # clang-tidy's own filters let a finding in an old header through if one of its notes is in a new file.
        ends = [start.start() for start in starts[1:]] + [len(result.stdout)]
        findings = [result.stdout[start.start():end] for start, end in zip(starts, ends)
                    if not start[1] or (self.root / start[1]).resolve() in self.new
                    or "[clang-diagnostic-error" in start[0]]
        if not findings and entry == self.cache_entry(file, flags):  # not edited in the meantime
            try:
                self.cache.mkdir(parents=True, exist_ok=True)
                entry.touch()
            except OSError:
                pass  # a read-only cache only costs time
        return findings


def run(root: Path, build: Path, files: list[str]) -> str:
    tidy = ClangTidy(root, build, files)
    with ThreadPoolExecutor(len(os.sched_getaffinity(0))) as pool:
        findings = [finding for found in pool.map(tidy.check, sorted(tidy.new)) for finding in found]
    return "".join(dict.fromkeys(findings))  # a header's findings come once for each file that includes it
