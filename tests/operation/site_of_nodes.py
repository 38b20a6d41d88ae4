"""A cluster of real nodes, set up by `quern init` at loopback addresses of its own.

As a program this file stands in for `ssh HOST COMMAND`, so that tests can run the runbooks as they are written.
"""
import contextlib
import json
import os
import pathlib
import re
import shutil
import signal
import ssl
import subprocess
import sys
import tempfile
import time
import unittest
import urllib.error
import urllib.request

SOURCE = pathlib.Path(__file__).absolute().parents[2]
sys.path.append(str(SOURCE / "bench/peers"))
from node_files import certify, node_config, write_secret  # noqa: E402

PROGRAMS = pathlib.Path(os.environ.get("QUERN_BUILD", SOURCE / "build/dev")).absolute() / "bin"
CLUSTER_SECRET, ADMIN_SECRET = "5a" * 32, "the administrator of a test"  # of a ManualSite
SANITIZERS = {name: value for name, value in os.environ.items() if name.endswith("SAN_OPTIONS")}  # where reports go
# Begins a shell command that fails beyond 400 MB. AddressSanitizer reserves terabytes, and has a limit of its own.
MEMORY_CAP = ('export ASAN_OPTIONS="$ASAN_OPTIONS:hard_rss_limit_mb=400"; ' if PROGRAMS.parent.name.endswith("asan")
              else "ulimit -v 400000; ")


def address(number):
    """Returns an address that no other running test has."""
    pid = os.getpid()
    return f"127.{128 + (pid >> 16 & 15) * 8 + number}.{pid >> 8 & 255}.{pid & 255}"


def spoil(files, text):
    """Changes a byte wherever the text stands."""
    places = [(file, found.start()) for file in files for found in re.finditer(text, file.read_bytes())]
    assert places, text
    for file, place in places:
        with open(file, "r+b") as opened:
            opened.seek(place)
            opened.write(b"?")
            os.fsync(opened.fileno())


def until(reached, what, seconds=60):
    deadline = time.monotonic() + seconds
    while not (result := reached()):
        assert time.monotonic() < deadline, f"after {seconds} s this is not so: {what}"
        time.sleep(0.1)
    return result


def has_exited(pid):
    """A dying process loses its command line before its last thread releases the ports and the data directory's lock."""
    try:
        status = pathlib.Path(f"/proc/{pid}/status").read_text()
    except OSError:
        return True
    return "\nState:\tZ" in status and "\nThreads:\t1\n" in status


def fetch(url, data=None, headers={}):
    """Returns status, body and headers."""
    opener = urllib.request.build_opener(urllib.request.ProxyHandler({}), urllib.request.HTTPSHandler(context=ssl._create_unverified_context()))
    try:
        with opener.open(urllib.request.Request(url, data, headers), timeout=30) as response:
            return response.status, response.read().decode(errors="replace"), response.headers
    except urllib.error.HTTPError as error:
        with error:
            return error.code, error.read().decode(), error.headers
    except OSError:
        return 0, "", {}


class Node:
    """Its folder holds all that is known of it, so that another process can start and stop it, too."""

    def __init__(self, folder):
        self.folder, self.host = folder, folder.name

    def pid(self):
        try:
            pid = int((self.folder / "pid").read_text())
            return pid if str(self.folder) in pathlib.Path(f"/proc/{pid}/cmdline").read_text() else None
        except (OSError, ValueError):  # the file is empty while the node is being started
            return None

    def start(self, program=None, **variables):
        if self.pid():
            return
        (self.folder / "clock").exists() or self.set_clock(0)
        with open(self.folder / "log", "a") as log:
            # The shell ends at once, so nobody has to wait for the node.
            subprocess.run(["sh", "-c", '"$@" & echo $! >"$0"', self.folder / "pid", program or PROGRAMS / "quernd", "--config", self.folder / "node.toml"],
                           stdout=log, stderr=log, check=True, env={**SANITIZERS, "QUERN_CLOCK_OFFSET_FILE": str(self.folder / "clock"), **variables})
        until(self.has_begun, "the node runs")

    def has_begun(self):
        """While the shell's child becomes the node, its command line is briefly empty, and pid() takes it for dead."""
        pid = int((self.folder / "pid").read_text())
        try:
            words = pathlib.Path(f"/proc/{pid}/cmdline").read_text().split("\0")
        except OSError:
            return True
        return words[0] not in ("", "sh") or has_exited(pid)

    def stop(self, number=signal.SIGKILL):
        """Not for a node that is exiting already: a kill during LeakSanitizer's final check leaves a report file."""
        if pid := self.pid():
            os.kill(pid, number)
            until(lambda: has_exited(pid), "the node has ended")

    def set_clock(self, ms):
        with open(os.open(self.folder / "clock", os.O_WRONLY | os.O_CREAT), "wb") as file:
            file.write((ms * 1_000_000).to_bytes(8, sys.byteorder, signed=True))

    def log(self):
        return (self.folder / "log").read_text()

    def url(self):
        return f"{'https' if '[tls]' in (self.folder / 'node.toml').read_text() else 'http'}://{self.host}:7600"


class Site:
    def __init__(self, tls=False, numbers=(1, 2, 3)):
        self.prepare(PROGRAMS, numbers)
        hosts = [node.host for node in self.nodes]
        self.printed = self.quern("init", "--nodes", ",".join(hosts), "--zones", ",".join("abcdefg"[:len(hosts)])).stdout
        self.environment.update(pair.split("=") for pair in re.search("export (.*)", self.printed)[1].split())
        if tls:
            self.add_tls()

    def prepare(self, programs, numbers, folder=None):
        self.folder = pathlib.Path(folder or tempfile.mkdtemp())
        self.cluster, self.background = self.folder / "quern-cluster", []
        self.nodes = [Node(self.cluster / address(number)) for number in numbers]
        self.environment = {**SANITIZERS, "PATH": f"{self.folder}/tools:{programs}:/usr/bin:/bin", "QUERN_BUILD": str(PROGRAMS.parent), "SITE": str(self.cluster)}
        (self.folder / "tools").mkdir()
        (self.folder / "tools/ssh").write_text(f'#!/bin/sh\nexec {sys.executable} -B {__file__} "$@"\n')
        (self.folder / "tools/ssh").chmod(0o755)

    def add_tls(self):
        """Sets up TLS by hand, so that certificates can be renewed."""
        self.quern("certificate", "authority", "--directory", self.cluster)
        self.environment["QUERN_AUTHORITY"] = str(self.cluster / "authority.crt")
        for number, node in enumerate(self.nodes, 1):
            self.certify(number, 365)
            with open(node.folder / "node.toml", "a") as file:
                file.write('\n[tls]\ncertificate = "node.crt"\nkey = "node.key"\nauthority = "../authority.crt"\n')

    def certify(self, number, days):
        node = self.nodes[number - 1]
        self.quern("certificate", "node", number, "--cluster", (self.cluster / "cluster.id").read_text().strip(), "--host", node.host,
                   "--directory", self.cluster, "--days", days, "--renew")
        for kind in "crt", "key":
            shutil.copy(self.cluster / f"node-{number}.{kind}", node.folder / f"node.{kind}")

    def certify_between(self, number, begins, ends):
        """Gives a running node a certificate with these dates, in seconds from now. `quern certificate` counts in days."""
        node, cluster = self.nodes[number - 1], (self.cluster / "cluster.id").read_text().strip()
        (self.folder / "ca.cnf").write_text(
            "[ca]\ndefault_ca=d\n[d]\ndatabase=index\nnew_certs_dir=.\nrand_serial=yes\ndefault_md=sha256\npolicy=p\n"
            "[p]\ncommonName=supplied\n[x]\nextendedKeyUsage=serverAuth,clientAuth\n"
            f"subjectAltName=DNS:node-{number}.{cluster}.quern,IP:{node.host}\n")
        (self.folder / "index").write_text("")
        first, last = (time.strftime("%Y%m%d%H%M%SZ", time.gmtime(time.time() + seconds)) for seconds in (begins, ends))
        self.run("openssl", "req", "-new", "-key", node.folder / "node.key", "-subj", f"/CN=node-{number}", "-out", "request")
        self.run("openssl", "ca", "-batch", "-notext", "-config", "ca.cnf", "-extensions", "x", "-in", "request",
                 "-cert", self.cluster / "authority.crt", "-keyfile", self.cluster / "authority.key",
                 "-startdate", first, "-enddate", last, "-out", node.folder / "node.crt")
        os.kill(node.pid(), signal.SIGHUP)

    def start(self, program=None, **variables):
        for node in self.nodes:
            node.start(program, **variables)
        self.await_health()
        return self

    def await_health(self):
        self.until_ok("--timeout", 5, "cluster", "status")
        for node in self.nodes:
            until(lambda: fetch(node.url() + "/ready")[0] == 200, f"{node.host} is ready")

    def until_ok(self, *words, seconds=60):
        """Retries a command that fails while the cluster is unhealthy, as it is during any election. Returns its output."""
        deadline = time.monotonic() + seconds
        while (done := self.quern(*words, check=time.monotonic() > deadline)).returncode != 0:
            time.sleep(0.1)
        return done.stdout

    def close(self):
        for process in self.background:
            process.kill()
            # Closes its pipes, and waits. Closing fails if input is still buffered, or another thread is writing it.
            with contextlib.suppress(OSError, ValueError), process:
                pass
        for node in self.nodes:
            node.stop()
        shutil.rmtree(self.folder, ignore_errors=True)

    def run(self, *words, check=True, stdin="", **variables):
        done = subprocess.run(list(map(str, words)), cwd=self.folder, env={**self.environment, **variables}, input=stdin,
                              capture_output=True, text=True, errors="surrogateescape", timeout=300)
        assert not check or done.returncode == 0, f"{words}: {done.stdout}{done.stderr}"
        return done

    def quern(self, *words, **options):
        return self.run("quern", *words, **options)

    def json(self, *words, **options):
        return json.loads(self.quern("--json", *words, **options).stdout)

    def begin(self, *words, **options):
        """Starts a process that ends with the site at the latest."""
        options = {"stdout": subprocess.DEVNULL, "stderr": subprocess.DEVNULL, **options}
        self.background.append(subprocess.Popen(list(map(str, words)), cwd=self.folder, env=self.environment, text=True, **options))
        return self.background[-1]

    def begin_load(self, queue):
        """Sends and deletes until the returned function is called. That one checks that no client has seen an error."""
        self.quern("queue", "create", queue)
        numbers = self.begin("sh", "-c", f"while [ ! -e {queue}.end ]; do seq 100; sleep 0.02; done", stdout=subprocess.PIPE)
        sender = self.begin("quern", "--json", "send", queue, "--lines", "-", stdin=numbers.stdout, stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
        receiver = self.begin("quern", "receive", queue, "--follow", "--delete", "--max", 100, stderr=subprocess.PIPE)
        until(lambda: self.counters(queue)["deleted"] > 0, "the load runs")

        def end():
            (self.folder / f"{queue}.end").touch()
            sent = json.loads(sender.communicate(timeout=60)[0])["sent"]
            assert sender.returncode == 0
            until(lambda: self.counters(queue)["deleted"] == sent, "all messages are done", 90)
            assert self.counters(queue)["sent"] == sent and receiver.poll() is None
            receiver.send_signal(signal.SIGINT)
            said = receiver.communicate(timeout=60)[1]
            assert "quern:" not in said, said
            return sent
        return end

    def make_user(self, name, *grant):
        made = self.json("user", "create", name)
        self.quern("user", "grant", name, *grant)
        return made["key"], made["secret"]

    def make_dead_letters(self, queue, count):
        self.quern("queue", "create", queue + "-dead")
        self.quern("queue", "create", queue, "--dead-letter-queue", queue + "-dead", "--max-receives", 1, "--visibility", "0s")
        self.quern("send", queue, "--lines", "-", stdin="".join(f'{{"invoice":"2026-{88100 + i}","total":"129.00"}}\n' for i in range(count)))
        until(lambda: self.quern("receive", queue, "--max", 1000) and self.counters(queue + "-dead")["ready"] == count, "the letters are dead")

    def counters(self, queue):
        return self.json("queue", "show", queue)["counters"]


class ManualSite(Site):
    """A cluster set up without `quern init`. Subclasses choose the settings. `quern` is the one in `programs`."""

    def __init__(self, programs=PROGRAMS, numbers=(1,), folder=None, tls=False):
        self.prepare(programs, numbers, folder)
        self.tls = tls
        write_secret(self.folder / "cluster.secret", CLUSTER_SECRET)
        write_secret(self.folder / "admin.secret", ADMIN_SECRET)
        self.environment.update(QUERN_KEY="admin", QUERN_SECRET_FILE=str(self.folder / "admin.secret"),
                                QUERN_ENDPOINTS=",".join(f"{node.host}:7400" for node in self.nodes))
        if tls:
            certify(programs / "quern", self.folder, [node.host for node in self.nodes])
            self.environment["QUERN_AUTHORITY"] = str(self.folder / "authority.crt")
        for number, node in enumerate(self.nodes, 1):
            node.folder.mkdir(parents=True)
            (node.folder / "node.toml").write_text(self.configuration(number))

    def configuration(self, number):
        node = self.nodes[number - 1]
        settings = {"admin": f"{node.host}:7600", "data": node.folder / "data", **self.settings(node)}
        return node_config(self.folder, number, settings, self.founders(), self.tls)


class SiteTest(unittest.TestCase):
    def site_of(self, *numbers, **options):
        site = Site(numbers=numbers, **options)
        self.addCleanup(site.close)
        return site

    def refused(self, done, status, sentence):
        self.assertEqual((done.returncode, len(done.stderr.splitlines())), (status, 1), done.stdout + done.stderr)
        self.assertIn(sentence, done.stderr)


def stand_in_for_ssh(host, *words):
    node = Node(pathlib.Path(os.environ["SITE"], host))
    command = " ".join(words).removeprefix("sudo ")
    if command in ("systemctl restart quern", "systemctl stop quern"):
        node.stop(signal.SIGTERM)
    if command == "systemctl stop quern":
        return
    if command in ("systemctl start quern", "systemctl restart quern"):
        node.start()
    elif command == "systemctl reload quern":
        os.kill(node.pid(), signal.SIGHUP)
    elif command.startswith("journalctl -u quern"):
        print(node.log()[-2000:])
    elif command == "chronyc makestep":
        node.set_clock(0)
    else:
        for usual, own in ("/var/lib/quern", node.folder / "data"), ("/etc/quern", node.folder), ("-g quern ", ""), ("127.0.0.1:7600", f"{host}:7600"):
            command = command.replace(usual, str(own))
        sys.exit(subprocess.run(command, shell=True).returncode)


if __name__ == "__main__":
    stand_in_for_ssh(*sys.argv[1:])
