"""Helps stories to run the command `quern`."""
import json
import os
import pathlib
import shlex
import subprocess
import sys
import time

sys.path.append(str(pathlib.Path(__file__).absolute().parents[1] / "operation"))
import queue_kinds  # noqa: E402


def run(line, stdin=None):
    return subprocess.run(["quern", *shlex.split(line)], input=stdin, capture_output=True, text=True, timeout=120)


def quern(line, stdin=None):
    """Returns the output of a command that must succeed."""
    done = run(line, stdin)
    assert done.returncode == 0, (line, done.stderr)
    if line.startswith("queue create "):
        adapt(line.split()[2])
    return done.stdout


def adapt(queue):
    queue_kinds.adapt(queue, lambda *words: answer(" ".join(words)))


def objects(line):
    return [json.loads(one) for one in quern(line + " --json").splitlines()]


def answer(line):
    [one] = objects(line)
    return one


def counters(queue):
    return answer(f"queue show {queue}")["counters"]


def expect(got, wanted):
    assert got == wanted, f"got {got!r} instead of {wanted!r}"


def says(text, part):
    assert part in text, f"{text!r} does not say {part!r}"


def refused(line, why, stdin=None):
    done = run(line, stdin)
    assert done.returncode != 0, line
    says(done.stderr, why)


def until(is_so):
    deadline = time.monotonic() + 120
    while not is_so():
        assert time.monotonic() < deadline, "it does not come about"
        time.sleep(0.05)


def kill_leader_of(queue):
    print("kill the leader of", queue, flush=True)
    until(lambda: os.path.exists(os.environ["KILLED"]))
