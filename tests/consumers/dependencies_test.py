"""`quern-sim test --dependency` with Debian's PostgreSQL and Redis."""
import os
import pathlib
import shutil
import signal
import socket
import subprocess
import tempfile
import unittest
from urllib.parse import urlsplit

from sandbox import HERE, SOURCE, SandboxTest
from documents_test import blocks
from site_of_nodes import until
from tutorial_test import EXAMPLE, TUTORIAL, ConsoleTest


def free_port():
    with socket.create_server(("127.0.0.1", 0)) as listener:
        return listener.getsockname()[1]


def succeeds(*command):
    return subprocess.run(command, capture_output=True).returncode == 0


class Postgres(ConsoleTest):
    def setUp(self):
        super().setUp()
        programs = max(pathlib.Path("/usr/lib/postgresql").glob("*/bin"))
        data = self.enterContext(tempfile.TemporaryDirectory(prefix="quern-postgres-"))
        owner = {"cwd": data, "user": "postgres" if os.getuid() == 0 else None}  # it refuses to run as root
        if owner["user"]:
            shutil.chown(data, "postgres")
        subprocess.run([programs / "initdb", "--no-sync", "-A", "trust", "-U", "test", data], check=True,
                       stdout=subprocess.DEVNULL, **owner)
        port = str(free_port())
        server = self.enterContext(subprocess.Popen(
            [programs / "postgres", "-D", data, "-F", "-h", "127.0.0.1", "-p", port, "-k", data],
            stderr=subprocess.DEVNULL, **owner))
        self.addCleanup(server.send_signal, signal.SIGINT)
        url = self.environment["DATABASE_URL"] = f"postgresql://test:secret@localhost:{port}/postgres"
        until(lambda: succeeds("psql", "-c", "SELECT 1", url), "PostgreSQL accepts connections", 120)

    def test_the_tutorial(self):
        def rewrite(command):
            return command.replace("/usr/share/doc/quern", str(SOURCE)).replace(" test --", " test --seeds 2 --")

        for _, text, notes in blocks(TUTORIAL, "tests/consumers/dependencies_test.py"):
            self.console(text, notes, rewrite)
        (saved,) = self.folder.glob("quern-scenarios/*.plan")
        self.assertNotIn("secret", saved.read_text() + saved.with_suffix(".html").read_text())

    def test_a_password_file_does_not_match_the_relay(self) -> None:
        url = self.environment["DATABASE_URL"]
        self.execute("psql", "-c", "CREATE ROLE shop SUPERUSER LOGIN PASSWORD 'secret'", url)
        rules = pathlib.Path(self.execute("psql", "-Atc", "SHOW hba_file", url).strip())
        rules.write_text("host all all 127.0.0.1/32 scram-sha-256\n")
        self.execute("psql", "-c", "SELECT pg_reload_conf()", url)
        until(lambda: not succeeds("psql", "-c", "SELECT 1", url), "PostgreSQL requires a password", 120)
        self.environment["DATABASE_URL"] = url.replace("test:secret", "shop")
        (self.folder / ".pgpass").touch(mode=0o600)
        (self.folder / ".pgpass").write_text(f"localhost:{urlsplit(url).port}:*:shop:secret\n")
        shutil.copytree(EXAMPLE.parent / "invoices", self.folder, dirs_exist_ok=True)
        output = self.execute("quern-sim", "test", "--queue", "orders", "--queue", "invoices", "--send", "orders.txt",
                              "--dependency", "DATABASE_URL", "--setup", 'psql -qf reset.sql "$DATABASE_URL"',
                              "--no-confirm", "--no-shrink", "--", "python3", "worker.py", status=3)
        self.assertRegex(output, "(?s)not through the relay.*PGPASSWORD.*no password supplied")


class Redis(SandboxTest):
    def setUp(self):
        super().setUp()
        port = str(free_port())
        self.start("redis-server", "--bind", "127.0.0.1", "--port", port, "--save", "", "--requirepass", "secret")
        self.environment |= {"REDIS_URL": f"redis://:secret@127.0.0.1:{port}", "REDISCLI_AUTH": "secret"}
        self.client = f"redis-cli -p {port}"
        until(lambda: succeeds(*self.client.split(), "ping"), "Redis accepts connections", 120)

    def sim(self, *options, status, **variables):
        output = self.execute("quern-sim", "test", "--queue", "orders", "--visibility", "10s", "--seeds", "2",
                              "--send", EXAMPLE / "orders.txt", "--dependency", "REDIS_URL",
                              "--setup", f"{self.client} flushall", "--state", f"{self.client} get total", *options,
                              "--", "python3", HERE / "stock_worker.py", status=status, **variables)
        self.assertNotIn("secret", output)
        return output

    def test_marking_before_the_work_is_shrunk_and_replayed(self):
        output = self.sim(status=1, BUG="marks-first")
        self.assertIn("its INCRBY to REDIS_URL is discarded", output)
        self.assertIn("Shrunk to 1 message and 1 fault", output)
        (saved,) = self.folder.glob("quern-scenarios/*.plan")
        self.execute("quern-sim", "test", "--no-confirm", "--replay", saved, status=1, BUG="marks-first")

    def test_a_swallowed_error(self):
        self.assertIn("FAILED error-at-REDIS_URL-EVAL", self.sim("--no-shrink", status=1, BUG="swallows-errors"))

    def test_a_lost_update(self):
        self.assertIn("FAILED pause-before-REDIS_URL", self.sim("--no-shrink", status=1, BUG="lost-update"))

    def test_two_workers_are_held_at_the_same_call(self):
        self.assertIn("1 overlap before EVAL to REDIS_URL\nFaults that did not fire",
                      self.sim("--rule", "on call REDIS_URL orders/1 command=EVAL before: overlap", status=0))

    def test_a_lock_gets_the_time_to_expire(self):
        crash = "--rule", "on call REDIS_URL command=EVAL before: kill"
        self.assertIn("passed in real time", self.sim(*crash, status=0, LOCK="9"))
        self.sim(*crash, status=1, LOCK="600")

    def test_corrected(self):
        self.sim("--duplicates", status=0)


if __name__ == "__main__":
    unittest.main()
