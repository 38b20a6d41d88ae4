"""A restore into a cluster whose settings differ from those of the old one."""
import json
import signal
import unittest

from backup_test import Backups
from policy_test import TLS_ONLY, document


class Settings(Backups):
    def setUp(self):
        self.old, self.new = self.site_of(1), self.site_of(2)

    def restart(self, site, **settings):
        site.nodes[0].stop(signal.SIGTERM)
        site.start(**{f"QUERND_{key.upper()}": value for key, value in settings.items()})

    def attempt(self, place="b", *words):
        return self.restore(self.new, self.old.folder / place, self.old, *words, check=False)

    def assert_is_refused(self, sentence):
        self.refused(self.attempt(), 1, sentence)
        self.assertEqual(self.new.json("queue", "list")["queues"], [])
        self.assertNotIn("team", [user["user"] for user in self.new.json("user", "list")["users"]])

    def test_each_setting_that_changes_responses_must_be_the_same(self):
        same = dict(sqs_region="us-east-1", sqs_region_in_urls="true", sqs_retry_recognition="false",
                    trusted_proxies="192.0.2.1", proxy_terminates_tls="true")
        self.restart(self.old, **same)
        self.fill(self.old, "jobs", 1)
        self.old.make_user("team", "send")
        self.old.quern("cluster", "set", "encrypted_disks=on")
        self.old.quern("queue", "policy", "jobs", stdin=document(TLS_ONLY))
        self.old.quern("backup", "create", "b")
        self.restart(self.new, **same)
        self.assert_is_refused("`quern cluster set encrypted_disks=on`")
        self.new.quern("cluster", "set", "encrypted_disks=on")
        for other, sentence in ((dict(sqs_region_in_urls="false"), "sqs_region_in_urls was true"),
                                (dict(sqs_retry_recognition="true"), "sqs_retry_recognition was false"),
                                (dict(proxy_terminates_tls="false"), "proxy_terminates_tls was true"),
                                (dict(proxy_terminates_tls="false", trusted_proxies=""), "trusted_proxies was set")):
            self.restart(self.new, **{**same, **other})
            self.assert_is_refused(sentence)
        self.restart(self.new, **{**same, "trusted_proxies": "192.0.2.2"})
        self.new.make_user("team", "send")
        self.refused(self.attempt(), 1, "user team exists already, with other keys")
        self.new.quern("user", "delete", "team")
        result = json.loads(self.attempt("b", "--json").stdout)
        self.assertEqual((result["messages"], result["differences"], result["warnings"]), (1, [], []))

    def test_proxies_do_not_matter_without_a_policy_that_asks(self):
        self.restart(self.old, trusted_proxies="192.0.2.1")
        self.fill(self.old, "jobs", 1)
        self.old.quern("backup", "create", "b")
        self.new.start().quern("cluster", "set", "encrypted_disks=on")
        self.assert_is_refused("this cluster declares encrypted disks")
        self.new.quern("cluster", "set", "encrypted_disks=off")
        self.assertEqual(self.attempt().returncode, 0)

    def test_the_restore_of_a_salvage_says_what_it_could_not_compare(self):
        self.restart(self.old, sqs_region="us-east-1")
        self.fill(self.old, "jobs", 1)
        self.old.nodes[0].stop(signal.SIGTERM)
        self.old.run("quern-disk", "salvage", self.old.nodes[0].folder / "data", "--to", "salvaged")
        self.restart(self.new, sqs_region="eu-west-1")
        said = self.attempt("salvaged").stdout
        self.assertIn("warning: the backup does not record sqs_region; check that the old cluster had sqs_region "
                      "eu-west-1 too", said)
        self.assertIn("warning: the backup does not record sqs_region_in_urls", said)


if __name__ == "__main__":
    unittest.main()
