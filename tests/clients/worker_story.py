"""worker_story.py COMMAND...: a worker of docs/examples does what docs/clients/consumers.md says of the recommended loop."""
import os
import pathlib
import subprocess
import sys
import time

from command_line import answer, counters, expect, kill_leader_of, quern, until

os.chdir(os.environ["HOME"])
quern("queue create failed")
# The lease must outlast an election on a slow machine.
quern("queue create jobs --visibility 5s --dead-letter-queue failed --max-receives 2")
worker = subprocess.Popen([*sys.argv[1:], "jobs"], stdout=subprocess.PIPE, text=True)
try:
    # The work fails while its file is missing. The pauses after it take one and two seconds.
    start = time.monotonic()
    quern("send jobs missing")
    until(lambda: counters("failed")["ready"] == 1)
    assert time.monotonic() - start > 2.9, "the worker does not back off"
    expect(answer("peek failed")["dead_letter_of"]["receive_count"], 2)
    pathlib.Path("missing").write_text("1\n2\n")
    quern("redrive start failed")
    until(lambda: counters("jobs")["deleted"] == 1)

    # The work lasts as long as this pipe is open: beyond its first lease, the leader's death and the signal to end.
    os.mkfifo("slow")
    quern("send jobs slow")
    with open("slow", "w") as pipe:
        kill_leader_of("jobs")
        expect(quern("receive jobs --wait 6s"), "")
        quern("send jobs later")
        worker.terminate()
        time.sleep(0.2)
        pipe.write("1\n")
    expect(worker.communicate(timeout=30)[0], "missing 2\nslow 1\n")
    expect(worker.returncode, 0)
    expect([counters("jobs")[name] for name in ("ready", "leased", "deleted")], [1, 0, 2])
finally:
    worker.kill()
