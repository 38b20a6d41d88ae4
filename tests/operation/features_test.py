"""Queue features that touch the same messages, on a real node."""
import json
import unittest

import boto3

from site_of_nodes import PROGRAMS, SiteTest, until


class Together(SiteTest):
    def start(self, **variables):
        self.site = self.site_of(1).start(program=PROGRAMS / "quernd-chaos", **variables)
        return self.site

    def bodies(self, queue):
        lines = self.site.quern("--json", "peek", queue, "--max", 1000).stdout.splitlines()
        return [json.loads(line)["body"] for line in lines]

    def receive(self, queue, *options):
        return [json.loads(line) for line in self.site.quern("--json", "receive", queue, *options).stdout.splitlines()]

    def test_a_redrive_waits_for_room_in_a_queue_that_drops(self):
        self.redrive_into_a_queue_that_drops(self.start())

    def test_a_redrive_waits_as_well_before_the_level_has_risen(self):
        self.redrive_into_a_queue_that_drops(self.start(QUERND_TEST_LEVEL="6"))

    def redrive_into_a_queue_that_drops(self, site):
        site.make_dead_letters("jobs", 100)
        expected = self.bodies("jobs-dead") + list("abcde")
        site.quern("queue", "set", "jobs", "--max-messages", 10, "--overflow", "drop_oldest", "--visibility", "5m")
        site.quern("send", "jobs", "--lines", "-", stdin="a\nb\nc\nd\ne\n")
        site.quern("redrive", "start", "jobs-dead")
        until(lambda: "is full" in site.quern("queue", "explain", "jobs-dead").stdout, "the redrive waits")
        waiting = site.counters("jobs-dead")
        self.assertEqual((site.counters("jobs")["ready"], waiting["ready"] + waiting["delayed"]), (10, 95))
        received = [message["body"] for message in self.receive("jobs", "--max", 10, "--delete")]
        site.quern("queue", "set", "jobs", "--max-messages", 95)
        until(lambda: "completed" in site.quern("redrive", "list", "jobs-dead").stdout, "the redrive is complete")
        self.assertCountEqual(received + self.bodies("jobs"), expected)

    def test_a_dead_letter_outlasts_its_retention_and_the_limits_of_its_target(self):
        site = self.start()
        site.quern("queue", "create", "dead", "--max-bytes", "1KiB", "--overflow", "drop_oldest")
        site.quern("queue", "create", "jobs", "--retention", "60s", "--dead-letter-queue", "dead", "--max-receives", 1)
        site.quern("queue", "pause", "dead")
        site.quern("send", "jobs", "x" * 5000)
        self.assertEqual([len(self.receive("jobs", "--visibility", "0s")) for _ in range(2)], [1, 0])
        site.quern("send", "jobs", "expires")
        site.nodes[0].stop()
        site.nodes[0].set_clock(120_000)
        site.start(program=PROGRAMS / "quernd-chaos")
        until(lambda: site.counters("jobs")["expired"] > 0, "retention has passed")
        site.quern("queue", "resume", "dead")
        until(lambda: self.bodies("dead") == ["x" * 5000], "the dead letter has arrived")

    def test_only_sqs_accepts_a_message_that_would_expire_unseen(self):
        site = self.start()
        site.quern("queue", "create", "jobs", "--retention", "60s")
        self.refused(site.quern("send", "jobs", "x", "--delay", "7d", check=False), 1,
                     "delay of 7d is not shorter than the queue's retention of 1m")
        key, secret = site.make_user("sender", "all")
        sqs = boto3.client("sqs", "us-east-1", endpoint_url=f"http://{site.nodes[0].host}:9324",
                           aws_access_key_id=key, aws_secret_access_key=secret)
        self.addCleanup(sqs.close)
        sqs.send_message(QueueUrl=sqs.get_queue_url(QueueName="jobs")["QueueUrl"], MessageBody="x", DelaySeconds=900)
        self.assertEqual(site.counters("jobs")["sent"], 1)


if __name__ == "__main__":
    unittest.main()
