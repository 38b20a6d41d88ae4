"""One quick test for each way in which `quern-sim test` finds a bug or spares a correct worker."""
import http.server
import shlex
import shutil
import socket
import socketserver
import subprocess
import threading
import unittest

from command_test import DEADLINE, KEEP, KILL, ONCE, ORDERS, SIM, WORKER, Case

STATE = ["--state", 'cat "$QUERN_SIM_DIR/done"']
QUICK = ["--no-confirm", "--no-shrink", "--seeds", "0"]


class Payments(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"

    def do_POST(self):
        with open(self.server.folder / "bodies", "ab") as bodies:
            bodies.write(self.rfile.read(int(self.headers.get("Content-Length", 0))))
        (self.server.folder / self.headers["Key"]).touch()
        self.send_response(200)
        self.end_headers()

    def log_message(self, *_):
        pass


class PostgresWithTls(socketserver.BaseRequestHandler):
    def handle(self):
        if self.request.recv(8):
            self.request.sendall(b"S")


class Verdicts(Case):
    def test_work_after_the_drain_is_waited_for(self):
        self.sim(0, *ORDERS, "--check", ONCE, "--rule", "on receive before: error", "--", *WORKER, "outbox")

    def test_a_state_that_differs_is_shown(self):
        output = self.sim(1, *ORDERS, *STATE, *KILL, *QUICK, "--", *WORKER)
        self.assertIn("1 line too many, compared with a run without faults\n  + a\n", output)
        self.assertIn("Body of orders/1: a\n", output)

    def test_a_state_command_that_does_not_work_gives_no_pass(self):
        self.says_once(2, "--state exited with status 1", *ORDERS, "--state", "exit 1", *KILL, *QUICK, "--", *WORKER)
        output = self.says_once(3, "--state prints the same before and after", *ORDERS, "--state", "cat typo | sort",
                                *KILL, "--", *WORKER)
        self.assertIn("typo", output)
        self.sim(1, *ORDERS, "--state", 'echo ok; test "$(wc -l < "$QUERN_SIM_DIR/done")" = 2', *KILL, *QUICK,
                 "--", *WORKER)

    def test_a_state_that_never_repeats_is_inconclusive(self):
        self.says_once(3, "--state differs between two runs", *ORDERS, "--state", "date +%s%N", "--", *WORKER)

    def test_ids_from_a_sequence_are_not_held_against_the_worker(self) -> None:
        # A repeated insert uses up an ID, and replaces the row.
        state = """awk '{ id[$0] = NR } END { for (body in id) print id[body] "|" body }' "$QUERN_SIM_DIR/done" """
        self.says_once(3, "look like IDs from a sequence", *ORDERS, "--state", state, *KILL, *QUICK, "--", *WORKER)

    def test_an_equal_state_proves_nothing_if_the_handler_never_succeeds(self):
        (self.here / "orders.txt").write_text("poison\n")
        self.says_once(3, "the handler never succeeded", *ORDERS, "--dead-letter-queue", "dead", "--max-receives", "1",
                       "--state", "echo nothing", *KILL, *QUICK, "--", *WORKER)

    def test_an_input_is_repeated_only_on_request(self):
        output = self.sim(1, *ORDERS, "--check", ONCE, "--duplicates", *QUICK, "--", *WORKER)
        self.assertIn("FAILED repeated-input", output)
        self.assertIn("orders/1 is sent again, as orders/3", output)

    def test_a_producer_gets_faults_and_is_run_again_on_request(self):
        options = ["--queue", "orders", "--check", 'test "$(sort "$QUERN_SIM_DIR/done" | xargs)" = "a b"', *QUICK]
        output = self.sim(1, *options, "--produce", shlex.join([*WORKER, "send-batch", "a", "b"]),
                          "--rule", "on send orders before: error scope=entry", "--", *WORKER)
        self.assertIn("the producer gets a failed entry for orders/1", output)
        options += ["--produce", "echo >> starts; " + shlex.join([*WORKER, "send", "a", "b"]),
                    "--rule", "on send orders before: error"]
        output = self.says_once(3, "the producer exited at its fault", *options, "--", *WORKER)
        self.assertIn("Not tried: running --produce again", output)
        self.assertEqual(len(self.lines("starts")), 1)
        self.sim(0, *options, "--duplicates", "--", *WORKER)
        self.assertEqual(len(self.lines("starts")), 3)

    def serve_payments(self):
        server = self.enterContext(http.server.HTTPServer(("127.0.0.1", 0), Payments))
        server.folder = self.here / "charges"
        threading.Thread(target=server.serve_forever, daemon=True).start()
        self.addCleanup(server.shutdown)
        self.env["PAYMENTS_URL"] = f"http://127.0.0.1:{server.server_port}/charge?key=secret"

    def test_100_continue_is_not_the_response_that_gets_lost(self):
        self.serve_payments()
        output = self.sim(1, *ORDERS, "--dependency", "PAYMENTS_URL", "--setup", "rm -rf charges; mkdir charges",
                          "--rule", "on call PAYMENTS_URL command=POST after: drop",
                          "--state", "wc -c < charges/bodies", *QUICK, "--", *WORKER, "charge", "expect")
        self.assertIn("  + 3\n", output)

    def test_an_ignored_http_error_is_found_without_showing_the_key(self):
        self.serve_payments()
        options = [*ORDERS, "--dependency", "PAYMENTS_URL", "--setup", "rm -rf charges; mkdir charges", "--check",
                   "test -e charges/a", "--rule", "on call PAYMENTS_URL command=POST before: error", *QUICK]
        output = self.sim(1, *options, "--", *WORKER, "charge", "ignore-status")
        self.assertIn("gets an error before its POST /charge to PAYMENTS_URL", output)
        self.assertNotIn("secret", output)
        self.sim(0, *options, "--", *WORKER, "charge")
        self.assertIn("keeps extending the lease of orders/1",
                      self.sim(1, *options, "--settle-limit", "1s", "--", *WORKER, "charge", "leak-heartbeat"))

    def test_the_relay_declines_tls_only_if_the_client_does_not_require_it(self):
        server = self.enterContext(socketserver.TCPServer(("127.0.0.1", 0), PostgresWithTls))
        threading.Thread(target=server.serve_forever, daemon=True).start()
        self.addCleanup(server.shutdown)
        for mode, response in ("prefer", "N"), ("require", "S"):
            self.env["DATABASE_URL"] = f"postgres://127.0.0.1:{server.server_address[1]}/test?sslmode={mode}"
            self.sim(0, *ORDERS, "--dependency", "DATABASE_URL", "--check", KEEP, *KILL, *QUICK,
                     "--", *WORKER, "ask-tls")
            self.assertEqual(self.lines("done")[0], response)

    @unittest.skipUnless(shutil.which("strace"), "needs strace")
    def test_a_host_name_is_not_looked_up_on_a_thread(self) -> None:
        """A second thread corrupts the heap of quern-sim's allocator, but crashes it only now and then."""
        self.serve_payments()
        self.env["PAYMENTS_URL"] = self.env["PAYMENTS_URL"].replace("127.0.0.1", "localhost")
        options = [*ORDERS, "--dependency", "PAYMENTS_URL", "--setup", "rm -rf charges; mkdir charges",
                   "--rule", "on call PAYMENTS_URL before: error", "--", *WORKER, "charge"]
        # LeakSanitizer cannot check a traced process, so it gets a run of its own.
        self.sim(0, *options)
        self.env["ASAN_OPTIONS"] = self.env.get("ASAN_OPTIONS", "") + ":detect_leaks=0"
        # Without -f, strace follows only the main thread of quern-sim.
        traced = subprocess.run(["strace", "-o", "calls", "-e", "trace=clone,clone3", SIM, "test", *options],
                                cwd=self.here, env=self.env, capture_output=True, text=True, timeout=DEADLINE)
        self.assertEqual(traced.returncode, 0, traced.stdout + traced.stderr)
        self.assertIn("PASSED", traced.stdout)
        self.assertIn("clone", (self.here / "calls").read_text())
        self.assertNotIn("CLONE_THREAD", (self.here / "calls").read_text())

    def test_a_wrong_dependency_gets_one_message(self):
        unused = self.enterContext(socket.socket())
        unused.bind(("127.0.0.1", 0))
        options = [*ORDERS, "--dependency", "STORE", "--", "touch", "started"]
        self.env.pop("STORE", None)
        self.says_once(2, "--dependency STORE: the variable is not set", *options)
        for value, message in {"secret": "must hold HOST:PORT",
                               "redis://:secret@db.invalid": "db.invalid:6379 is not on loopback",
                               f"redis://:secret@127.0.0.1:{unused.getsockname()[1]}": "cannot connect to"}.items():
            self.env["STORE"] = value
            self.assertNotIn("secret", self.says_once(2, message, *options))
        self.env |= {"STORE": "postgres://db.invalid/test", "PGPORT": "5433"}
        self.says_once(2, "has no port, and PGPORT is set", *options)
        self.assertFalse((self.here / "started").exists())


if __name__ == "__main__":
    unittest.main()
