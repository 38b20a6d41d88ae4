#!/usr/bin/python3
"""Writes the files in recorded/ with the real programs of a release. Never run it to make a failing test pass.

    QUERN_BUILD=build/dev tests/compatibility/record.py RELEASE data|interface|files
"""
import json
import re
import signal
import subprocess
import sys
import time

import interface
import stored_data
import user_files
from releases import FIRST, RECORDED, SECOND, SOURCE, ReleasedSite, programs_of


def write_json(file, value, depth):
    """One line for each value at this depth, so that a diff can be read."""
    def text(one, left, indent):
        if left == 0 or not isinstance(one, dict):
            return json.dumps(one)
        lines = [f"{indent} {json.dumps(key)}: {text(inner, left - 1, indent + ' ')}" for key, inner in one.items()]
        return "{\n" + ",\n".join(lines) + f"\n{indent}}}"
    file.write_text(text(value, depth, "") + "\n")


def force_snapshots(site):
    """A node takes snapshots once its log is long, and then drops the oldest segment. Zeros take no room here."""
    data = site.nodes[0].folder / "data"
    oldest = min((data / "wal").iterdir())
    site.quern("queue", "create", "ballast")
    (site.folder / "zeros").write_text(("\0" * 1_000_000 + "\n") * 32)
    for _ in range(40):
        if not oldest.exists():
            return site.quern("queue", "delete", "ballast")
        site.quern("send", "ballast", "--lines", "zeros")
        site.quern("queue", "purge", "ballast")
    sys.exit("the log was never cut")


def pack(folder, name, file):
    subprocess.run(["tar", "--sparse", "--sort=name", "--owner=0", "--group=0", "-C", folder,
                    "-cJf", file, name], check=True)


def record_data(site, release):
    node, kept = site.nodes[0], {}
    for place in stored_data.PLACES:
        kept[place] = stored_data.write(site, release, place)
        if place == "snapshot":
            force_snapshots(site)
    if release != FIRST:
        site.quern("backup", "create", "backup")
        pack(site.folder, "backup", RECORDED / f"{release}-backup.tar.xz")
    contents = stored_data.contents(site)
    node.stop(signal.SIGKILL)
    write_json(RECORDED / f"{release}-data.json", {"stopped_ms": int(time.time() * 1000), "kept": kept, **contents}, 2)
    subprocess.run(["find", node.folder / "data", "-type", "f", "-size", "+0", "-exec", "fallocate", "--dig-holes",
                    "{}", ";"], check=True)
    pack(node.folder, "data", RECORDED / f"{release}-data.tar.xz")


def record_interface(site, release):
    found = interface.examine(site, release, {})
    early = release in (FIRST, SECOND)
    page = "docs/CONFIGURATION.md" if early else "docs/reference/configuration.md"
    manual = subprocess.run(["git", "-C", SOURCE, "show", f"{release}:{page}"], check=True,
                            capture_output=True, text=True).stdout
    if not early:
        manual = re.search(r"^## Keys\n(.*?)^## ", manual, re.M | re.S)[1]
    documented = {key.split(".")[-1] for key in re.findall(r"^\| `([a-z_.]+)`", manual, re.M)}
    assert documented == {key for keys in found["keys"].values() for key in keys}, "a documented key was not tried"
    write_json(RECORDED / f"{release}-interface.json", found, 2)


def record_files(site, release):
    write_json(RECORDED / f"{release}-queues.json", user_files.apply_queues(site, release), 1)
    (RECORDED / f"{release}-scenario.plan").write_bytes(user_files.save_scenario(site).read_bytes())


def main(release, what):
    early = release in (FIRST, SECOND)
    programs = programs_of(release) if early or what == "data" else programs_of(release, "quern-sim")
    site = ReleasedSite(programs)
    try:
        if early:
            site.start(programs / "quernd")
        else:
            site.start_alone(programs / "quernd", sqs=True)
        {"data": record_data, "interface": record_interface, "files": record_files}[what](site, release)
    finally:
        site.close()


if __name__ == "__main__":
    main(*sys.argv[1:])
