"""Relative paths that start at the working directory, as they did in the first release."""
import shutil
import unittest

from site_of_nodes import SiteTest, fetch, until


class Relative(SiteTest):
    """Commands run in the site's folder, and the configuration is two levels below it."""

    def setUp(self):
        self.site = self.site_of(1)
        self.node = self.site.nodes[0]
        self.config = self.node.folder / "node.toml"
        self.old, self.new = self.site.folder / "data", self.node.folder / "data"

    def quernd(self, *words):
        return self.site.run("quernd", "--config", self.config, *words, check=False)

    def serve(self, *words):
        with open(self.node.folder / "log", "w") as log:
            process = self.site.begin("quernd", "--config", self.config, *words, stderr=log)
        until(lambda: fetch(self.node.url() + "/ready")[0] == 200, "the node is ready")
        return process

    def make_data(self, directory):
        process = self.serve("--set", f"data={directory}")
        self.site.until_ok("queue", "create", "jobs")
        self.site.quern("send", "jobs", "x")
        process.kill()
        process.wait()
        for record in self.node.folder.glob("member-*"):
            record.unlink()

    def warns(self, done, *parts):
        self.assertEqual(done.returncode, 0, done.stderr)
        for part in "warning", *parts:
            self.assertIn(str(part), done.stderr)

    def test_data_is_found_also_beside_an_empty_directory(self):
        self.make_data(self.old)
        self.warns(self.quernd("--check"), f"data is taken to be {self.old}")
        self.new.mkdir()
        self.serve()
        self.assertEqual(self.site.counters("jobs")["ready"], 1)
        self.assertIn(f"data is taken to be {self.old}", self.node.log())
        self.assertEqual(list(self.new.iterdir()), [])
        self.refused(self.quernd("--new-cluster", "--set", f"data={self.old}"), 2, "is not empty")

    def test_the_check_shows_a_wrong_working_directory(self):
        self.make_data(self.old)
        self.assertIn(f"\nits data directory {self.old} holds node 1\n", self.quernd("--check").stdout)
        elsewhere = "env", "-C", "/", "quernd", "--config", self.config, "--check"
        self.assertIn(f"\nits data directory {self.new} is empty: it does not exist", self.site.run(*elsewhere).stdout)
        self.new.mkdir()
        self.assertIn(f"\nits data directory {self.new} is empty\n", self.site.run(*elsewhere).stdout)

    def test_two_directories_with_data_are_refused(self):
        self.make_data(self.old)
        self.make_data(self.new)
        for words in (), ("--check",):
            self.refused(self.quernd(*words), 2, f"could mean {self.new} or {self.old}, and both hold data")
        self.warns(self.quernd("--check", "--set", "data=data"), "the first is used")
        shutil.rmtree(self.old)
        self.assertEqual(self.quernd("--check").stderr, "")
        self.warns(self.quernd("--check", "--set", "data=data"), f"data is taken to be {self.new}")

    def test_data_of_another_cluster_is_left_alone(self):
        self.make_data(self.old)
        self.warns(self.quernd("--check", "--set", "cluster=" + "1" * 32), f"{self.old} belongs to another node")

    def test_secrets_certificates_and_logs_are_found(self):
        self.site.add_tls()
        text = self.config.read_text().replace("../authority.crt", "quern-cluster/authority.crt")
        self.config.write_text('log_file = "q.log"\naudit_file = "a.log"\ntrace_file = "t.log"\n' + text)
        for name in "cluster.secret", "admin.secret", "node.crt", "node.key":
            (self.node.folder / name).rename(self.site.folder / name)
        for name in "q.log", "a.log", "t.log":
            (self.site.folder / name).touch(0o600)
        keys = "secret_file admin_secret_file tls.certificate tls.key tls.authority log_file audit_file trace_file"
        self.warns(self.quernd("--check"), *(f" {key} is taken to be {self.site.folder}/" for key in keys.split()))
        self.serve()
        until(lambda: "node 1 is up" in (self.site.folder / "q.log").read_text(), "it logs into the old file")

    def test_the_file_beside_the_configuration_wins(self):
        shutil.copy(self.node.folder / "cluster.secret", self.site.folder)
        before = self.quernd("--check")
        self.assertEqual(before.stderr, "")
        (self.site.folder / "cluster.secret").write_text("ab" * 32 + "\n")
        after = self.quernd("--check")
        self.warns(after, "not the different file")
        self.assertEqual(after.stdout, before.stdout)


if __name__ == "__main__":
    unittest.main()
