"""`quernd --reset-admin`, and the warning about an administrator's secret that is ignored."""
import json
import os
import shutil
import signal
import subprocess
import unittest

from site_of_nodes import SiteTest, until

NEW = "a new secret for the administrator"


class Reset(SiteTest):
    def begin(self, *numbers, **options):
        self.site = self.site_of(*numbers, **options).start()
        self.node = self.site.nodes[-1]
        self.secret = self.node.folder / "admin.secret"

    def reset(self, *words):
        return self.site.run("quernd", "--config", self.node.folder / "node.toml", "--reset-admin", *words, check=False)

    def login(self, key, secret):
        path = self.site.folder / f"{len(list(self.site.folder.iterdir()))}.secret"
        path.touch(0o600)
        path.write_text(secret + "\n")
        return "--key", key, "--secret-file", path

    def works(self, login, *words):
        return self.site.quern(*login, *words, check=False).returncode == 0

    def users(self, login):
        listed = self.site.json(*login, "user", "list")["users"]
        return {user["user"]: (user["keys"], user["grants"]) for user in listed}

    def audited(self):
        lines = [line for node in self.site.nodes for line in node.log().splitlines() if '"reset_admin"' in line]
        return [json.loads(line) for line in lines]

    def test_a_lost_secret_is_replaced_in_a_running_cluster(self):
        self.begin(1, 2, 3, tls=True)
        old, new = self.login("admin", self.secret.read_text().strip()), self.login("admin", NEW)
        self.site.quern("queue", "create", "jobs")
        worker = self.login(*self.site.make_user("worker", "send"))
        before = self.users(old)
        connected = self.site.begin("quern", *old, "receive", "jobs", "--follow", "--delete", stderr=subprocess.PIPE)
        self.site.quern("send", "jobs", "x")
        until(lambda: self.site.counters("jobs")["deleted"] == 1, "a client is connected with the old secret")
        self.assertNotIn("is ignored", self.node.log())

        self.secret.write_text(NEW + "\n")
        os.kill(self.node.pid(), signal.SIGHUP)
        until(lambda: "admin_secret_file is ignored" in self.node.log(), "a reload warns")
        self.node.stop()
        self.node.start()
        until(lambda: self.node.log().count("--reset-admin") == 2, "a start warns")
        self.assertIn("If you rotated the key, update `admin_key_id` and the file", self.node.log())
        self.assertFalse(self.works(new, "user", "list"))

        done = self.reset()
        self.assertEqual(done.returncode, 0, done.stderr)
        for node in self.site.nodes:
            alone = "--only-endpoints", "--endpoint", f"{node.host}:7400"
            self.assertTrue(self.works(new, "user", "list", *alone))
            self.assertFalse(self.works(old, "user", "list", *alone))
        self.assertEqual(self.users(new), before)
        until(lambda: connected.poll() is not None, "its connection has ended")
        self.assertTrue(self.works(worker, "send", "jobs", "y"))
        until(lambda: len(self.audited()) >= 4, "each step is audited")
        self.assertIn({"step": "add_key", "key": "admin"}, [line["change"] for line in self.audited()])
        self.assertEqual({line["on"]["user"] for line in self.audited()}, {"admin"})
        self.assertNotIn(NEW, "".join(node.log() for node in self.site.nodes))
        self.assertNotIn("is reset", self.reset().stdout)

    def test_the_sqs_gateway_follows_the_new_secret(self):
        def lists_queues(secret):
            request = ["curl", "-sf", "--noproxy", "*", "--aws-sigv4", "aws:amz:us-east-1:sqs", "-u", "admin:" + secret]
            url = f"http://{self.node.host}:9324/"
            return self.site.run(*request, "-d", "Action=ListQueues", url, check=False).returncode == 0

        self.begin(1)
        old = self.secret.read_text().strip()
        self.assertTrue(lists_queues(old))
        self.secret.write_text(NEW + "\n")
        self.assertEqual(self.reset().returncode, 0)
        self.assertTrue(lists_queues(NEW))
        self.assertFalse(lists_queues(old))

    def test_it_needs_the_cluster_secret_and_a_usable_new_one(self):
        self.begin(1)
        self.secret.write_text(NEW + "\n")
        wrong = self.site.folder / "wrong.secret"
        shutil.copy(self.node.folder / "cluster.secret", wrong)
        wrong.write_text("ab" * 32 + "\n")
        self.refused(self.reset("--set", f"secret_file={wrong}"), 1, "wrong cluster secret")
        self.refused(self.reset("--admin-user", "no name"), 1, "not allowed")
        key, _ = self.site.make_user("worker", "send")
        self.refused(self.reset("--set", f"admin_key_id={key}"), 1, "belongs to user worker")
        self.secret.write_text("short\n")
        self.refused(self.reset(), 2, "admin secret")
        self.assertTrue(self.works((), "user", "list"))
        self.assertEqual(self.audited(), [])

    def test_changed_keys_and_rights_and_a_deleted_user_come_back(self):
        self.begin(1)
        admin = self.login("admin", self.secret.read_text().strip())
        other = self.login(*self.site.make_user("other", "administer"))
        before = self.users(admin)
        for words in [("remove-key", "admin", "admin"), ("add-key", "admin"), ("add-key", "admin"),
                      ("revoke", "admin", "all"), ("grant", "admin", "administer", "--deny")]:
            self.site.quern(*other, "user", *words)
        self.assertEqual(self.reset().stdout.count("was removed"), 2)
        self.assertEqual(self.users(admin), before)
        self.site.quern(*other, "user", "delete", "admin")
        self.assertEqual(self.reset().returncode, 0)
        self.assertEqual(self.users(admin), before)


if __name__ == "__main__":
    unittest.main()
