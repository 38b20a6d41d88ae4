"""The SNS API of a real cluster, through boto3, the JavaScript SDK and OpenTofu."""
import json
import os
import pathlib
import subprocess
import tempfile
import unittest

import boto3
import botocore.config
import botocore.exceptions

from cluster import KEY, SECRET, Cluster
from conda_packages import PROVIDER, conda_prefix
from npm_packages import node_modules
from recipes import recipe
from run import bare_environment
from site_of_nodes import until

BUILD = pathlib.Path(os.environ["QUERN_BUILD"])
HERE = pathlib.Path(__file__).absolute().parent
REGION = "eu-west-1"
CERTIFICATE = "https://sns.eu-west-1.amazonaws.com/unsigned.pem"


class TopicCluster(Cluster):
    def settings(self, node):
        return {**super().settings(node), "sns_signing_cert_url": CERTIFICATE}


class SnsTest(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.folder = pathlib.Path(cls.enterClassContext(tempfile.TemporaryDirectory(prefix="quern-sns-")))
        cls.cluster = cls.enterClassContext(TopicCluster(BUILD / "bin", cls.folder))
        cls.sns, cls.sqs = cls.client("sns"), cls.client("sqs")

    @classmethod
    def client(cls, service, secret=SECRET):
        config = botocore.config.Config(retries={"max_attempts": 0}, proxies={})
        client = boto3.client(service, endpoint_url=cls.cluster.url, region_name=REGION, aws_access_key_id=KEY,
                              aws_secret_access_key=secret, config=config)
        cls.addClassCleanup(client.close)
        return client

    def run_client(self, *command, **variables):
        environment = dict(bare_environment(str(self.folder)), AWS_ENDPOINT_URL=self.cluster.url, AWS_REGION=REGION,
                           AWS_ACCESS_KEY_ID=KEY, AWS_SECRET_ACCESS_KEY=SECRET, **variables)
        done = subprocess.run(command, cwd=self.folder, env=environment, capture_output=True, text=True, timeout=900)
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        return done.stdout

    def receive(self, queue, count):
        """Returns all messages of the queue, once it has had so many."""
        messages = []

        def take():
            for message in self.sqs.receive_message(QueueUrl=queue, MaxNumberOfMessages=10, AttributeNames=["All"],
                                                    MessageAttributeNames=["All"]).get("Messages", []):
                self.sqs.delete_message(QueueUrl=queue, ReceiptHandle=message["ReceiptHandle"])
                messages.append(message)
            return len(messages) >= count
        until(take, f"{queue} has had {count} messages")
        return messages

    def bodies(self, queue, count):
        return [message["Body"] for message in self.receive(queue, count)]


def text(value):
    return {"DataType": "String", "StringValue": value}


class Boto3(SnsTest):
    def subscribe(self, topic, queue, **attributes):
        self.sqs.create_queue(QueueName=queue, Attributes={"FifoQueue": "true"} if queue.endswith(".fifo") else {})
        arn = self.sqs.get_queue_attributes(QueueUrl=queue, AttributeNames=["QueueArn"])["Attributes"]["QueueArn"]
        return self.sns.subscribe(TopicArn=topic, Protocol="sqs", Endpoint=arn,
                                  Attributes=attributes)["SubscriptionArn"]

    def refused(self, status, code, words, action, **parameters):
        with self.assertRaises(botocore.exceptions.ClientError) as caught:
            action(**parameters)
        response = caught.exception.response
        self.assertEqual((response["ResponseMetadata"]["HTTPStatusCode"], response["Error"]["Code"]), (status, code))
        self.assertIn(words, response["Error"]["Message"])

    def test_each_queue_gets_what_its_filter_matches(self):
        sns = self.sns
        topic = sns.create_topic(Name="orders")["TopicArn"]
        everything = self.subscribe(topic, "orders")
        red = self.subscribe(topic, "red", RawMessageDelivery="true", FilterPolicy='{"colour": ["red"]}')
        sns.publish(TopicArn=topic, Message="blue", MessageAttributes={"colour": text("blue")})
        sent = sns.publish(TopicArn=topic, Message="<rouge é>", Subject="s", MessageAttributes={"colour": text("red")})
        [raw] = self.receive("red", 1)
        self.assertEqual((raw["Body"], raw["MessageAttributes"]), ("<rouge é>", {"colour": text("red")}))
        envelope = json.loads(self.bodies("orders", 2)[1])
        expected = {"Type": "Notification", "MessageId": sent["MessageId"], "TopicArn": topic, "Subject": "s",
                    "Message": "<rouge é>", "MessageAttributes": {"colour": {"Type": "String", "Value": "red"}},
                    "SigningCertURL": CERTIFICATE,
                    "UnsubscribeURL": f"{self.cluster.url}/?Action=Unsubscribe&SubscriptionArn={everything}"}
        self.assertEqual({name: envelope.get(name) for name in expected}, expected)

        change = {"SubscriptionArn": red, "AttributeName": "FilterPolicy"}
        self.refused(400, "InvalidParameter", "Invalid parameter: Filter policy scope MessageAttributes does not",
                     sns.set_subscription_attributes, **change, AttributeValue='{"a": {"b": [1]}}')
        sns.set_subscription_attributes(**change, AttributeValue="{}")
        sns.unsubscribe(SubscriptionArn=everything)
        self.refused(404, "NotFound", "Subscription", sns.get_subscription_attributes, SubscriptionArn=everything)
        listed = sns.list_subscriptions_by_topic(TopicArn=topic)["Subscriptions"]
        self.assertEqual([one["SubscriptionArn"] for one in listed], [red])
        self.assertIn(listed[0], sns.list_subscriptions()["Subscriptions"])
        sns.publish(TopicArn=topic, Message="plain")
        self.assertEqual((self.bodies("red", 1), self.bodies("orders", 0)), (["plain"], []))

        self.sqs.delete_queue(QueueUrl="orders")
        self.assertIn({"TopicArn": topic}, sns.list_topics()["Topics"])
        for _ in range(2):
            sns.delete_topic(TopicArn=topic)
        self.refused(404, "NotFound", "Topic does not exist", sns.publish, TopicArn=topic, Message="late")

    def test_a_fifo_topic_keeps_order_and_deduplicates(self):
        topic = self.sns.create_topic(Name="steps.fifo", Attributes={"FifoTopic": "true"})["TopicArn"]
        self.subscribe(topic, "steps.fifo", RawMessageDelivery="true")
        self.refused(400, "InvalidParameter", "ContentBasedDeduplication", self.sns.publish, TopicArn=topic,
                     Message="a", MessageGroupId="g")
        self.sns.set_topic_attributes(TopicArn=topic, AttributeName="ContentBasedDeduplication", AttributeValue="true")
        entries = [{"Id": str(i), "Message": body, "MessageGroupId": "g"} for i, body in enumerate("abac")]
        result = self.sns.publish_batch(TopicArn=topic, PublishBatchRequestEntries=entries)
        self.assertEqual((len({one["SequenceNumber"] for one in result["Successful"]}), result["Failed"]), (3, []))
        self.assertEqual(self.bodies("steps.fifo", 3), ["a", "b", "c"])

    def test_a_retry_is_published_once(self):
        topic = self.sns.create_topic(Name="retried")["TopicArn"]
        self.subscribe(topic, "retried", RawMessageDelivery="true")
        twice = self.client("sns")
        twice.meta.events.register("needs-retry.sns.Publish", lambda attempts, **_: 0 if attempts == 1 else None)
        self.assertEqual(twice.publish(TopicArn=topic, Message="once")["ResponseMetadata"]["RetryAttempts"], 1)
        self.sns.publish(TopicArn=topic, Message="end")
        self.assertEqual(self.bodies("retried", 2), ["once", "end"])

    def test_a_full_topic_names_the_queue_that_holds_it_up(self):
        topic = self.sns.create_topic(Name="small")["TopicArn"]
        self.subscribe(topic, "stuck")
        self.cluster.quern("queue", "pause", "stuck")
        self.cluster.quern("topic", "set", "small", "--max-messages", 1)
        self.sns.publish(TopicArn=topic, Message="first")
        self.refused(429, "Throttled", "to queue stuck.", self.sns.publish, TopicArn=topic, Message="second")

    def test_attributes_tags_and_permissions(self):
        sns, tags = self.sns, [{"Key": "team", "Value": "a"}]
        topic = sns.create_topic(Name="kept", Attributes={"DisplayName": "Kept"}, Tags=tags)["TopicArn"]
        self.assertEqual(sns.create_topic(Name="kept", Attributes={"SignatureVersion": "1"})["TopicArn"], topic)
        self.refused(400, "InvalidParameter", "different attributes", sns.create_topic, Name="kept",
                     Attributes={"DisplayName": "Other"})
        self.assertEqual(sns.list_tags_for_resource(ResourceArn=topic)["Tags"], tags)
        sns.untag_resource(ResourceArn=topic, TagKeys=["team"])
        self.assertEqual(sns.list_tags_for_resource(ResourceArn=topic)["Tags"], [])
        before = sns.get_topic_attributes(TopicArn=topic)["Attributes"]
        sns.add_permission(TopicArn=topic, Label="friend", AWSAccountId=["444455556666"], ActionName=["Publish"])
        self.assertIn("444455556666", sns.get_topic_attributes(TopicArn=topic)["Attributes"]["Policy"])
        sns.remove_permission(TopicArn=topic, Label="friend")
        self.assertEqual(sns.get_topic_attributes(TopicArn=topic)["Attributes"], before)

        large = {"TopicArn": topic, "Message": "a" * (256 * 1024 + 1)}
        self.refused(400, "InvalidParameter", "Message too long", sns.publish, **large)
        sns.set_topic_attributes(TopicArn=topic, AttributeName="MaximumMessageSize", AttributeValue="1048576")
        self.assertIn("MessageId", sns.publish(**large))
        self.refused(403, "SignatureDoesNotMatch", "", self.client("sns", "wrong").list_topics)
        self.refused(400, "AWS.SimpleQueueService.NonExistentQueue", "", self.sqs.get_queue_url, QueueName="kept")


class JavaScript(SnsTest):
    def test_a_topic_from_its_creation_to_its_end(self):
        self.assertEqual(self.run_client("node", HERE / "sns_story.js", NODE_PATH=node_modules(BUILD)), "done\n")


class OpenTofu(SnsTest):
    @classmethod
    def setUpClass(cls):
        cls.tools = conda_prefix(BUILD)
        super().setUpClass()

    def tofu(self, command, *options):
        return self.run_client(self.tools / "bin/tofu", command, "-no-color", "-input=false", *options,
                               TF_VAR_endpoint=self.cluster.url)

    def apply(self):
        self.tofu("apply", "-auto-approve")
        self.assertIn("No changes.", self.tofu("plan", "-detailed-exitcode"))

    def test_it_applies_plans_nothing_updates_and_destroys(self):
        configuration = PROVIDER + recipe("Topics with OpenTofu")
        (self.folder / "main.tf").write_text(configuration)
        self.tofu("init", f"-plugin-dir={self.tools}/plugins")
        self.apply()
        [topic] = self.sns.list_topics()["Topics"]
        kinds = ["created", "paid", "packed", "shipped", "returned"]
        for kind in kinds:
            self.sns.publish(**topic, Message=kind, MessageAttributes={"kind": text(kind)})
        self.assertEqual([self.bodies(f"orders-{kind}", 1) for kind in kinds], [[kind] for kind in kinds])

        lines = [line for line in configuration.splitlines() if "filter_policy" not in line and "redrive" not in line]
        (self.folder / "main.tf").write_text("\n".join(lines).replace('"Orders"', '"All orders"') + "\n")
        self.apply()
        self.sns.publish(**topic, Message="any")
        self.assertEqual([self.bodies(f"orders-{kind}", 1) for kind in kinds], [["any"]] * 5)
        self.tofu("destroy", "-auto-approve")
        self.assertEqual(self.sns.list_topics()["Topics"], [])


if __name__ == "__main__":
    unittest.main()
