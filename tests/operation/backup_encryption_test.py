"""The backup commands and `quern-disk salvage` with --key-file."""
import base64
import secrets
import shlex
import signal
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


if __name__ == "__main__":
    unittest.main()
