"""The backup commands and `quern-disk salvage` with --key-file."""
import base64
import os
import pathlib
import secrets
import shlex
import shutil
import signal
import statistics
import sys
import unittest

from backup_test import Backups
from salvage_test import state_of
from site_of_nodes import write_secret


class KeyFile(Backups):
    def setUp(self):
        self.site = self.site_of(1).start()
        for name in "key", "other":
            write_secret(self.site.folder / name, secrets.token_hex(32))
        self.key = "--key-file", self.site.folder / "key"
        self.place = self.site.folder / "b"
        self.fill_in_order(self.site, "payroll", 1200, 100)

    def assert_is_unreadable_and_restores(self):
        stored = b"".join(path.read_bytes() for path in self.place.rglob("*") if path.is_file())
        for text in b"payroll", b"0" * 90, b"messages", (self.site.cluster / "cluster.id").read_bytes().strip():
            self.assertFalse(text in stored, text)
        new = self.site_of(2).start()
        self.restore(new, self.place, self.site, *self.key)
        self.assertEqual(self.drain(new, "payroll"), list(range(1, 1201)))

    def test_backups_are_incremental_and_can_be_pruned_and_repaired(self):
        def backup(command, *words):
            return self.site.json("backup", command, self.place, *words, *self.key)
        first, second = backup("create"), backup("create")
        self.assertEqual(first["bytes_written"], first["bytes"])
        self.assertLess(second["bytes_written"], second["bytes"] / 10)
        self.assertGreater(backup("prune", "--keep", 1)["files_removed"], 1)
        self.assertEqual([one["cut"] for one in backup("list")["backups"]], [second["cut"]])
        page = max(self.place.glob("data/*/*"), key=lambda path: path.stat().st_size)
        page.write_bytes(page.read_bytes()[::-1])
        self.refused(self.site.quern("backup", "verify", "b", *self.key, check=False), 1, page.name)
        backup("create")
        self.assert_is_unreadable_and_restores()
        self.assertEqual(backup("send", "payroll", "--to", "payroll")["sent"], 1200)

    def test_a_wrong_or_missing_key_gets_one_error_and_changes_nothing(self):
        cut = self.site.json("backup", "create", "b", *self.key)["cut"]
        self.site.quern("backup", "create", "plain")
        write_secret(self.site.folder / "short", "password")
        before = state_of(self.place), state_of(self.site.folder / "plain")
        for command, *words in (["create"], ["list"], ["verify", "--cut", cut], ["prune", "--keep", 1],
                                ["restore", "--without-users"], ["send", "payroll", "--to", "payroll"]):
            for key, status, sentence in ((None, 1, "are encrypted; pass --key-file"), ("other", 1, "wrong key"),
                                          ("short", 1, "32 random bytes"), ("typo", 1, "typo does not exist"),
                                          ("", 2, "must name a file")):
                given = [] if key is None else ["--key-file", key]
                self.refused(self.site.quern("backup", command, "b", *words, *given, check=False), status, sentence)
        for command in "create", "verify":
            self.refused(self.site.quern("backup", command, "plain", *self.key, check=False), 1, "is not encrypted")
        self.assertEqual((state_of(self.place), state_of(self.site.folder / "plain")), before)
        (self.place / "manifest.json").unlink()
        self.refused(self.site.quern("backup", "create", "b", check=False), 1, "are encrypted; pass --key-file")

    def test_a_secret_in_place_of_its_file_is_not_repeated(self):
        config = "--config", self.site.nodes[0].folder / "node.toml", "--check"
        for secret in "5a" * 32, base64.b64encode(bytes(range(224, 256))).decode():
            for words in (["quern", "backup", "create", "b", "--key-file"], ["quern", "queue", "list", "--secret-file"],
                          ["quern", "backup", "restore", "b", "--old-secret-file"],
                          ["quern-disk", "salvage", "data", "--to", "b", "--key-file"]):
                done = self.site.run(*words, secret, check=False)
                self.assertIn("looks like a secret", done.stderr)
                self.assertNotIn(secret[-12:], done.stdout + done.stderr)
            done = self.site.run("quernd", *config, check=False, QUERND_SECRET_FILE=secret)
            self.refused(done, 2, "looks like a secret")
            self.assertNotIn(secret[-12:], done.stdout + done.stderr)

    def test_a_salvage_prints_a_command_that_can_be_pasted(self):
        node = self.site.nodes[0]
        node.stop(signal.SIGTERM)
        (self.site.folder / "key").rename(self.site.folder / "ann's key")
        words = "my $backup", "--key-file", "ann's key"
        said = self.site.run("quern-disk", "salvage", node.folder / "data", "--to", *words).stdout
        self.assertEqual(tuple(shlex.split(said.split("quern backup restore ")[1].splitlines()[0])[:3]), words)

    def test_a_salvage_is_encrypted_too(self):
        node = self.site.nodes[0]
        node.stop(signal.SIGTERM)
        salvage = "quern-disk", "salvage", node.folder / "data", "--to", "b"
        self.refused(self.site.run(*salvage, "--key-file=typo", check=False), 1, "typo does not exist")
        self.assertEqual(self.site.run(*salvage, "--key-file", "", check=False).returncode, 2)
        self.assertFalse(self.place.exists())
        self.assertIn("restore b --key-file key", self.site.run(*salvage, "--key-file", "key").stdout)
        self.assert_is_unreadable_and_restores()


class Cost(Backups):
    """Counts CPU time, which other work on the machine changes least. Run it on an optimised build."""
    # A child's peak counts its parent's at the fork, so the parent must be small.
    MEASURE = ("import resource, subprocess, sys; subprocess.run(sys.argv[1:], check=True); "
               "used = resource.getrusage(resource.RUSAGE_CHILDREN); "
               "print(used.ru_utime + used.ru_stime, used.ru_maxrss / 1024)")

    def node_seconds(self):
        fields = pathlib.Path(f"/proc/{self.site.nodes[0].pid()}/stat").read_text().rsplit(")")[-1].split()
        return (int(fields[11]) + int(fields[12])) / os.sysconf("SC_CLK_TCK")

    def back_up(self, *words):
        """Returns the CPU seconds of the command, those of the command and the node, and the command's peak MiB."""
        before = self.node_seconds()
        said = self.site.run(sys.executable, "-c", self.MEASURE, "quern", "backup", "create", "b", *words).stdout
        seconds, peak = map(float, said.split()[-2:])
        shutil.rmtree(self.site.folder / "b")
        return seconds, seconds + self.node_seconds() - before, peak

    def test_encryption_costs_little_time_and_no_memory_that_grows_with_the_backlog(self):
        self.site = self.site_of(1).start()
        write_secret(self.site.folder / "key", secrets.token_hex(32))
        self.fill(self.site, "first", 8192, 4096)
        small = self.back_up("--key-file", "key")[2]
        self.fill(self.site, "more", 7 * 8192, 4096)
        rounds = [(self.back_up(), self.back_up("--key-file", "key")) for _ in range(5)]
        alone, together = (statistics.median(plain[i] / sealed[i] for plain, sealed in rounds) for i in (0, 1))
        large = max(sealed[2] for _, sealed in rounds)
        print(f"speed of an encrypted backup: {together:.2f} of a plain one's, or {alone:.2f} without the node; "
              f"peak {small:.0f} MiB for 32 MiB, {large:.0f} MiB for 256 MiB")
        self.assertLess(large, small + 16)
        self.assertGreater(together, 0.75)


if __name__ == "__main__":
    unittest.main()
