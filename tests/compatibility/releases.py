"""The earlier releases: their programs, and clusters whose configuration files every release accepts."""
import fcntl
import json
import os
import pathlib
import shutil
import subprocess
import sys
import tempfile
import unittest

HERE = pathlib.Path(__file__).absolute().parent
sys.path.append(str(HERE.parent / "operation"))
from site_of_nodes import ADMIN_SECRET, PROGRAMS, SOURCE, ManualSite, fetch, until, write_secret  # noqa: E402, F401

FIRST, SECOND = RELEASES = "e0097b8", "a1a6cc38"
RECORDED = HERE / "recorded"


def build(release, folder):
    """Compiles without optimisation, and in batches where the release's names allow it: about four CPU minutes."""
    archive = subprocess.run(["git", "-C", SOURCE, "archive", release], capture_output=True)
    if archive.returncode != 0:
        raise unittest.SkipTest(f"commit {release} is not in this checkout's history, and QUERN_RELEASES is not set")
    with tempfile.TemporaryDirectory(dir=folder.parent) as name:
        tree = pathlib.Path(name)
        subprocess.run(["tar", "-x", "-C", tree], input=archive.stdout, check=True)
        options = ["-DCMAKE_BUILD_TYPE=None", "-DCMAKE_CXX_FLAGS=-O0 -w"]
        if release == FIRST:
            options += ["-DCMAKE_UNITY_BUILD=ON", "-DCMAKE_UNITY_BUILD_BATCH_SIZE=12"]
            with open(tree / "CMakeLists.txt", "a") as file:
                file.write("set_target_properties(quern_base quern_wire quern_cli_job quern\n"
                           "                      PROPERTIES UNITY_BUILD OFF)\n")
        subprocess.run(["cmake", "-S", tree, "-B", tree / "build", "-G", "Ninja", *options], check=True)
        jobs = str(len(os.sched_getaffinity(0)))
        subprocess.run(["ninja", "-C", tree / "build", "-j", jobs, "quern", "quernd"], check=True)
        (tree / "build/bin").rename(folder)


def programs_of(release):
    """Returns the folder with the release's quern and quernd. QUERN_RELEASES may name a folder of such folders."""
    if given := os.environ.get("QUERN_RELEASES"):
        return pathlib.Path(given, release).absolute()
    if not shutil.which("git"):
        raise unittest.SkipTest("git is not installed, and QUERN_RELEASES is not set")
    folder = pathlib.Path(os.environ.get("XDG_CACHE_HOME") or pathlib.Path.home() / ".cache", "quern/releases", release)
    folder.parent.mkdir(parents=True, exist_ok=True)
    with open(folder.parent / "lock", "w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        if not folder.exists():
            build(release, folder)
    return folder


class ReleasedSite(ManualSite):
    """A cluster with only the settings that the first release has."""

    def founders(self):
        return [{"host": node.host, "peer_port": 7500, "client_port": 7400} for node in self.nodes]

    def settings(self, node):
        return {"client": f"{node.host}:7400", "peer": f"{node.host}:7500", "data_groups": 2,
                "replication": len(self.nodes)}

    def messages(self, *words, **options):
        """Runs `receive` or `peek`, which print one object a line."""
        return json_lines(self.quern("--json", *words, **options).stdout)

    def login(self, user):
        """Returns the variables with which a command runs as this result of `user create`."""
        write_secret(self.folder / "user.secret", user["secret"])
        return {"QUERN_KEY": user["key"], "QUERN_SECRET_FILE": str(self.folder / "user.secret")}


def json_lines(text):
    return [json.loads(line) for line in text.splitlines()]
