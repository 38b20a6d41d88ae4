"""Installs the Debian packages that a benchmark needs, and builds Quern and the load generator."""
import os
import shutil
import subprocess
import sys
from pathlib import Path

from servers import Failure

ROOT = Path(__file__).resolve().parents[2]
LOAD_PACKAGES = ["build-essential", "cmake", "ninja-build", "pkgconf", "libfmt-dev", "libspdlog-dev", "libssl-dev",
                 "libxxhash-dev", "rapidjson-dev", "librabbitmq-dev", "libnats-dev", "libhiredis-dev"]


def say(text: str) -> None:
    print(text, file=sys.stderr, flush=True)


def call(*command: object) -> None:
    words = list(map(str, command))
    done = subprocess.run(words, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, errors="replace")
    if done.returncode:
        raise Failure(f"{' '.join(words)} failed:\n{done.stdout[-3000:]}")


def install(packages: list[str]) -> None:
    """Does nothing on other systems than Debian, where cmake or the start of a server names what is missing."""
    if not packages or not shutil.which("dpkg-query"):
        return
    status = subprocess.run(["dpkg-query", "-W", "-f=${db:Status-Abbrev}${Package}\n", *packages],
                            capture_output=True, text=True).stdout.splitlines()
    missing = [package for package in packages if f"ii {package}" not in status]
    if not missing:
        return
    command = ["apt-get", "install", "-q", "-y", "--no-install-recommends", *missing]
    if os.geteuid() != 0 and not shutil.which("sudo"):
        raise Failure(f"Debian packages are missing. Run as root: {' '.join(command)}")
    say(f"installing {' '.join(missing)}")
    as_root = [*(["sudo"] if os.geteuid() != 0 else []), "env", "DEBIAN_FRONTEND=noninteractive"]
    call(*as_root, "apt-get", "update", "-q")
    call(*as_root, *command)
    if servers := [package for package in missing if package.endswith("-server")]:
        say(f"Debian may have started services, which the benchmark does not use. "
            f"To stop them: systemctl disable --now {' '.join(servers)}")


def build_quern() -> Path:
    if subprocess.run([ROOT / "quern", "build"], stdout=sys.stderr).returncode:
        raise Failure("./quern build failed")
    return ROOT / "build/release"


def build_load(quern: Path) -> Path:
    """Links the load generator with the client library of a build folder or an installation."""
    install(LOAD_PACKAGES)
    say("building the load generator")
    folder = ROOT / "build/peers/load"
    call("cmake", "--fresh", "-S", ROOT / "bench/peers/load", "-B", folder, "-G", "Ninja", f"-DQUERN={quern}")
    call("cmake", "--build", folder, "--parallel", len(os.sched_getaffinity(0)))
    return folder / "load"
