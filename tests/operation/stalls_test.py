"""A real node serves and stops while its readers, its service manager or the files that it reloads have stalled."""
import contextlib
import os
import signal
import socket
import unittest

from site_of_nodes import SiteTest, fetch, has_exited, until


class Stalls(SiteTest):
    def prepare(self, settings="", **options):
        self.site = self.site_of(1, **options)
        self.node = self.site.nodes[0]
        self.config = self.node.folder / "node.toml"
        self.config.write_text(settings + self.config.read_text())

    def full_fifo(self, name):
        os.mkfifo(self.node.folder / name, 0o600)
        held = os.open(self.node.folder / name, os.O_RDWR | os.O_NONBLOCK)
        self.addCleanup(os.close, held)
        os.write(held, b"\n" * (1 << 21))

    def serves(self):
        self.site.quern("queue", "create", "jobs")
        self.site.quern("send", "jobs", "text")

    def test_a_full_stderr_holds_up_neither_requests_nor_a_fatal_exit(self):
        self.prepare()
        self.full_fifo("log")
        self.site.start()
        self.serves()
        self.assertIn("quern_log_lines_dropped_total 0", fetch(self.node.url() + "/metrics")[1])
        pid = self.node.pid()
        (self.node.folder / "data").rename(self.node.folder / "moved")
        until(lambda: has_exited(pid), "the node stops")

    def test_audit_records_that_nobody_takes_are_reported_at_the_stop(self):
        self.prepare('audit_file = "audit"\ntrace_file = "trace"\n')
        self.full_fifo("audit")
        os.mkfifo(self.node.folder / "trace")
        self.site.start()
        self.serves()
        self.node.stop(signal.SIGTERM)
        self.assertIn("lines of the audit log were dropped", self.node.log())

    def test_a_service_manager_with_a_full_socket_learns_of_the_start_later(self):
        self.prepare()
        path = str(self.site.folder / "notify")
        manager = self.enterContext(socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM))
        manager.bind(path)
        with contextlib.suppress(BlockingIOError):
            for _ in range(100_000):
                with socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as other:
                    other.sendto(b"x", socket.MSG_DONTWAIT, path)
        self.site.start(NOTIFY_SOCKET=path, WATCHDOG_USEC="30000000")
        self.serves()
        manager.settimeout(60)
        states = filter(lambda state: state != b"x", iter(lambda: manager.recv(100), None))
        until(lambda: next(states) == b"READY=1", "the node has said that it is ready")

    def test_a_fifo_in_place_of_a_reloaded_file_is_refused(self):
        self.prepare(tls=True)
        self.site.start()
        for file in self.config, self.node.folder / "cluster.secret", self.node.folder / "node.key":
            kept = file.rename(self.site.folder / "kept")
            os.mkfifo(file, 0o600)
            os.kill(self.node.pid(), signal.SIGHUP)
            until(lambda: f"{file.name} is a pipe" in self.node.log(), "the file is refused")
            self.serves()
            kept.rename(file)
        self.config.write_text("scrub_mib_per_second = 17\n" + self.config.read_text())
        os.kill(self.node.pid(), signal.SIGHUP)
        until(lambda: "need a restart" in self.node.log(), "the configuration is read again")
        until(lambda: "quern_certificate_reload_failed 0" in fetch(self.node.url() + "/metrics")[1], "so is the key")


if __name__ == "__main__":
    unittest.main()
