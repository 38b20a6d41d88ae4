"""Workers that are slower than their visibility timeout, with boto3 against real nodes."""
import json
import unittest

import boto3
import botocore.config
import botocore.exceptions

from site_of_nodes import PROGRAMS, SiteTest, fetch, until


class WithWorkers(SiteTest):
    def start(self, *numbers, **variables):
        self.site = self.site_of(*numbers).start(program=PROGRAMS / "quernd-chaos" if variables else None, **variables)
        key, secret = self.site.make_user("worker", "all")
        options = {"aws_access_key_id": key, "aws_secret_access_key": secret,
                   "config": botocore.config.Config(retries={"max_attempts": 10})}
        self.clients = [boto3.client("sqs", "us-east-1", endpoint_url=f"http://{node.host}:9324", **options)
                        for node in self.site.nodes]
        for client in self.clients:
            self.addCleanup(client.close)
        self.sqs = self.clients[0]
        return self.site

    def queue_with_a_job(self, name, **attributes):
        url = self.sqs.create_queue(QueueName=name, Attributes=attributes)["QueueUrl"]
        group = {"MessageGroupId": "g"} if name.endswith(".fifo") else {}
        self.sqs.send_message(QueueUrl=url, MessageBody="job", **group)
        return url

    def receive(self, url, seconds):
        message = self.sqs.receive_message(QueueUrl=url, VisibilityTimeout=seconds, WaitTimeSeconds=20)["Messages"][0]
        return {"QueueUrl": url, "ReceiptHandle": message["ReceiptHandle"]}

    def delete_late(self, url):
        """The first worker finishes when a second one has the message. Returns the receipt of that one."""
        slow = self.receive(url, 0)
        second = self.receive(url, 600)
        self.sqs.delete_message(**slow)
        return second

    def counts(self, name, *which):
        counters = self.site.counters(name)
        return [counters[one] for one in which]

    def assert_not_extended(self, receipt):
        self.assert_refused(self.sqs.change_message_visibility, **receipt, VisibilityTimeout=600)

    def assert_refused(self, call, **arguments):
        with self.assertRaises(botocore.exceptions.ClientError) as caught:
            call(**arguments)
        self.assertEqual(caught.exception.response["Error"]["Code"], "InvalidParameterValue")


class SlowWorkers(WithWorkers):
    def test_a_late_delete_is_ignored_and_the_operator_is_told(self):
        site = self.start(1)
        url = self.queue_with_a_job("jobs")
        self.assertNotIn("late_deletes_advice", site.json("queue", "show", "jobs"))
        second = self.delete_late(url)
        shown = site.json("queue", "show", "jobs")
        self.assertEqual(shown["late_deletes"], "ignore")
        self.assertEqual(self.counts("jobs", "leased", "late_deletes_ignored"), [1, 1])
        self.assertIn("--late-deletes accept", shown["late_deletes_advice"])
        self.assertRegex(site.quern("queue", "show", "jobs").stdout,
                         r"(?s)ignore \(the cluster's default\).*late_deletes_ignored +1\n.*--visibility")
        site.quern("queue", "set", "jobs", "--late_deletes", "ignore (the cluster's default)")
        self.assertIn("ignore (the cluster's default)", site.quern("queue", "show", "jobs").stdout)
        self.assertRegex(site.quern("cluster", "status").stdout, r": 1 queue, 2 users\n")
        self.assertEqual(site.quern("explain", "jobs").stdout.count("late deletes ignored so far: 1;"), 1)
        admin = site.nodes[0].url()
        self.assertIn('quern_queue_late_deletes_ignored_total{queue="jobs"} 1\n', fetch(admin + "/metrics/queues")[1])
        until(lambda: "late_deletes: jobs ignored 1 late delete" in site.quern("cluster", "status").stdout,
              "the status names the problem")
        until(lambda: 'quern_problem{code="late_deletes"} 1\n' in fetch(admin + "/metrics")[1], "the metric is set")
        for _ in range(2):
            self.sqs.delete_message(**second)
        self.assertEqual(self.counts("jobs", "deleted", "late_deletes_ignored"), [1, 1])
        site.quern("queue", "set", "jobs", "--visibility", "5m")
        until(lambda: "late_deletes" not in site.quern("cluster", "status").stdout, "the problem has cleared")

    def test_the_attribute_overrides_the_default_which_governs_existing_queues(self):
        site = self.start(1)
        urls = {word: self.queue_with_a_job(word, QuernLateDeletes=word) for word in ("default", "ignore", "accept")}

        def deletes(word):
            self.sqs.delete_message(**self.delete_late(urls[word]))
            self.sqs.send_message(QueueUrl=urls[word], MessageBody="next")
            return site.json("queue", "show", word)["late_deletes"], *self.counts(word, "late_deletes_ignored")
        self.assertEqual([deletes(word) for word in urls], [("ignore", 1), ("ignore", 1), ("accept", 0)])
        site.quern("cluster", "set", "late_deletes=accept")
        until(lambda: site.json("queue", "show", "default")["late_deletes"] == "accept", "it has spread")
        self.assertEqual([deletes(word) for word in urls], [("accept", 1), ("ignore", 2), ("accept", 0)])
        site.quern("queue", "set", "ignore", "--late-deletes", "default")
        self.assertEqual(deletes("ignore"), ("accept", 2))

        fifo = self.queue_with_a_job("jobs.fifo", FifoQueue="true", ContentBasedDeduplication="true")
        slow = self.receive(fifo, 0)
        self.assert_not_extended(slow)
        self.receive(fifo, 600)
        self.assert_refused(self.sqs.delete_message, **slow)
        self.refused(site.quern("queue", "set", "jobs.fifo", "--late-deletes", "accept", check=False), 1, "FIFO")

    def test_a_job_that_always_outlasts_its_lease_ends_with_its_first_success(self):
        site = self.start(1)
        site.quern("queue", "create", "failed")
        site.quern("queue", "create", "jobs", "--dead-letter-queue", "failed", "--max-receives", 3,
                   "--late-deletes", "accept")
        url = self.queue_with_a_job("jobs")
        slow = self.receive(url, 1)
        second = self.receive(url, 1)
        self.sqs.delete_message(**slow)
        self.assertEqual(self.counts("jobs", "ready", "leased", "received", "deleted"), [0, 0, 2, 1])
        self.assert_not_extended(second)
        self.sqs.delete_message(**second)
        self.assertEqual(self.counts("jobs", "deleted") + self.counts("failed", "sent"), [1, 0])

    def test_an_expired_lease_is_renewed_over_sqs_until_the_next_receive(self):
        site = self.start(1)
        url = self.queue_with_a_job("jobs")
        slow = self.receive(url, 1)
        until(lambda: self.counts("jobs", "ready") == [1], "the lease has expired")
        self.refused(site.quern("visibility", "jobs", slow["ReceiptHandle"], "10m", check=False), 1, "receipt_stale")
        self.sqs.change_message_visibility(**slow, VisibilityTimeout=600)
        self.assertEqual(self.counts("jobs", "ready", "leased", "received"), [0, 1, 1])
        self.assertEqual(self.sqs.receive_message(QueueUrl=url).get("Messages", []), [])

        self.sqs.change_message_visibility(**slow, VisibilityTimeout=0)
        second = self.receive(url, 0)
        self.assert_not_extended(slow)
        site.quern("queue", "set", "jobs", "--max-leased", 1)
        self.sqs.send_message(QueueUrl=url, MessageBody="other")
        other = self.sqs.receive_message(QueueUrl=url, VisibilityTimeout=0, MaxNumberOfMessages=2)["Messages"]
        entries = [{"Id": str(i), "ReceiptHandle": one["ReceiptHandle"], "VisibilityTimeout": 600}
                   for i, one in enumerate(other + [second])]
        failed = self.sqs.change_message_visibility_batch(QueueUrl=url, Entries=entries)["Failed"]
        self.assertEqual([(one["Id"], one["Code"]) for one in failed],
                         [("1", "OverLimit"), ("2", "InvalidParameterValue")])

    def test_nothing_changes_below_level_7(self):
        site = self.start(1, QUERND_TEST_LEVEL="6")
        url = self.queue_with_a_job("jobs")
        self.assert_not_extended(self.receive(url, 0))
        self.delete_late(url)
        self.assertEqual(self.counts("jobs", "leased", "late_deletes_ignored"), [1, 0])
        self.refused(site.quern("queue", "set", "jobs", "--late-deletes", "accept", check=False), 1, "level")


class Restore(SiteTest):
    def test_a_restore_names_the_settings_that_are_off_and_refuses_a_level_that_is_too_low(self):
        old = self.site_of(1).start()
        old.quern("cluster", "set", "late_deletes=accept")
        old.quern("cluster", "set", "encrypted_disks=on")
        old.quern("queue", "create", "jobs", "--late-deletes", "ignore")
        old.quern("backup", "create", "backup")
        restore = "backup", "restore", old.folder / "backup", "--without-users"

        low = self.site_of(2).start(program=PROGRAMS / "quernd-chaos", QUERND_TEST_LEVEL="6")
        self.refused(low.quern(*restore, check=False), 1, "queue jobs has policy conditions")
        low.quern("queue", "create", "not-blocked")

        new = self.site_of(3).start()
        new.quern("cluster", "set", "encrypted_disks=on")
        said = new.quern(*restore).stdout
        self.assertIn("`quern cluster set late_deletes=accept`", said)
        self.assertNotIn("encrypted_disks", said)
        self.assertEqual(new.json("queue", "show", "jobs")["late_deletes"], "ignore")


class Failover(WithWorkers):
    def test_the_count_and_the_default_survive_a_move_and_a_restart_of_all_nodes(self):
        site = self.start(1, 2, 3)
        url = self.queue_with_a_job("jobs")
        slow = self.receive(url, 0)
        self.receive(url, 600)
        for client in self.clients:
            client.delete_message(**slow)
        site.until_ok("cluster", "move-queue", "jobs", 2 if site.json("queue", "show", "jobs")["group"] == 1 else 1)
        site.quern("cluster", "set", "late_deletes=accept")
        for node in site.nodes:
            node.stop()
        site.start()
        shown = json.loads(site.until_ok("--json", "queue", "show", "jobs"))
        self.assertEqual(shown["counters"]["late_deletes_ignored"], 3)
        self.clients[2].delete_message(**slow)
        self.assertEqual(self.counts("jobs", "deleted", "late_deletes_ignored"), [1, 3])


if __name__ == "__main__":
    unittest.main()
