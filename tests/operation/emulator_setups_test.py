"""What set-ups for LocalStack and ElasticMQ expect of `quern dev --emulator`."""
import json
import unittest

import boto3
import botocore.exceptions

import emulator_test
from emulator_test import attributes, client, url_of
from site_of_nodes import fetch

TLS_ONLY = json.dumps({"Statement": [
    {"Effect": "Deny", "Principal": "*", "Action": "*", "Condition": {"Bool": {"aws:SecureTransport": "false"}}},
    {"Effect": "Deny", "Principal": "*", "Action": "*", "Condition": {"StringNotEquals": {"aws:SourceVpce": "v"}}}]})


class Setups(emulator_test.EmulatorTest):
    def test_health_checks_urls_and_the_listing(self):
        _, started = self.start("--queues", "queues.toml")
        endpoint, sqs = started["endpoint"], client(started["endpoint"])
        for path in "/_localstack/health", "/health":
            for awaited in '"sns": "running", "sqs": "running"', '"sns": "available", "sqs": "available"', "alive":
                self.assertIn(awaited, fetch(endpoint + path)[1])
        self.assertIs(json.loads(fetch(endpoint + "/_localstack/init/ready")[1])["completed"], True)
        self.assertIs(json.loads(fetch(endpoint + "/_localstack/init")[1])["completed"]["READY"], True)

        paths = ["/000000000000/jobs", "/queue/jobs", "/jobs", "/123456789012/jobs"]
        for path in paths:
            sqs.send_message(QueueUrl=endpoint + path, MessageBody=path)
        sqs.receive_message(QueueUrl="jobs")
        shown = client(endpoint + "/_aws/sqs/messages").receive_message(QueueUrl=url_of(sqs, "jobs"))["Messages"]
        self.assertEqual([message["Body"] for message in shown], paths[1:])
        page = fetch(endpoint + "/_aws/sqs/messages/us-east-1/000000000000/jobs?ShowInvisible=true", None,
                     {"Accept": "application/json"})[1]
        shown = json.loads(page)["ReceiveMessageResponse"]["ReceiveMessageResult"]["Message"]
        self.assertEqual([message["Body"] for message in shown], paths)
        self.assertEqual(attributes(sqs, "jobs")["ApproximateNumberOfMessages"], "3")
        with self.assertRaisesRegex(botocore.exceptions.ClientError, "cannot be enforced"):
            sqs.create_queue(QueueName="guarded", Attributes={"Policy": TLS_ONLY})

    def test_another_account_and_policies_without_effect(self):
        (self.site.folder / "guarded.toml").write_text(f"[[queues]]\nname = 'declared'\npolicy = '{TLS_ONLY}'\n")
        process, started = self.start("--account", "123456789012", "--ignore-policies", "--queues", "guarded.toml",
                                      "--data", "kept")
        sqs = client(started["endpoint"])
        sns = boto3.client("sns", endpoint_url=started["endpoint"], region_name="us-east-1", aws_access_key_id="test",
                           aws_secret_access_key="test")
        sqs.create_queue(QueueName="created", Attributes={"Policy": TLS_ONLY})
        topic = sns.create_topic(Name="events", Attributes={"Policy": TLS_ONLY})["TopicArn"]
        self.assertEqual(topic, "arn:aws:sns:us-east-1:123456789012:events")
        for name in "declared", "created":
            self.assertEqual(json.loads(attributes(sqs, name)["Policy"]), json.loads(TLS_ONLY))
            sns.subscribe(TopicArn=topic, Protocol="sqs", Endpoint=f"arn:aws:sqs:us-east-1:123456789012:{name}")
        # A publish returns when the queues have the message, so these receives need not wait.
        for number in range(10):
            form = f"Action=Publish&TopicArn={topic}&Message={number}"
            self.assertEqual(fetch(started["endpoint"], form.encode())[0], 200)
            for name in "created", "declared":
                [message] = sqs.receive_message(QueueUrl=name)["Messages"]
                self.assertEqual(json.loads(message["Body"])["Message"], str(number))
        self.stop(process)
        self.refused_start(1, "holds the queues of account 123456789012", "--emulator", "--port", 0, "--data", "kept",
                           "--account", "000000000000")
        self.assertEqual(self.start("--data", "kept")[1]["account"], "123456789012")

    def test_mistakes_are_explained(self):
        self.refused_start(1, "--account must be 12 digits", "--emulator", "--port", 0, "--account", "123")
        (self.site.folder / "elasticmq.conf").write_text('include classpath("application.conf")\nqueues { jobs {} }\n')
        self.refused_start(1, "ElasticMQ", "--emulator", "--port", 0, "--queues", "elasticmq.conf")


if __name__ == "__main__":
    unittest.main()
