"""`quern-sim serve` with boto3, and with hand-written requests for the protocols that this boto3 does not speak."""
import concurrent.futures
import email.utils
import json
import os
import signal
import subprocess
import tempfile
import time
import unittest
import urllib.error
import urllib.parse
import urllib.request

import boto3
import botocore.config
import botocore.exceptions

SIM = os.path.join(os.environ["QUERN_BUILD"], "bin", "quern-sim")
QUEUES = """
[[queues]]
name = "jobs"
visibility = "30m"
dead_letter_queue = "dead"
max_receives = 2

[[queues]]
name = "dead"
"""
DIRECT = urllib.request.build_opener(urllib.request.ProxyHandler({}))


class Serve(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        with tempfile.NamedTemporaryFile("w", suffix=".toml") as queues:
            queues.write(QUEUES)
            queues.flush()
            cls.server = subprocess.Popen(
                [SIM, "serve", "--port", "0", "--json", "--work-limit", "100ms", "--queues", queues.name,
                 "--queue", "orders", "--queue", "prices.fifo", "--topic", "events=orders", "--raw-delivery"],
                stdout=subprocess.PIPE)
            cls.addClassCleanup(cls.stop)
            cls.started = json.loads(cls.server.stdout.readline())
        cls.urls = cls.started["queues"]
        cls.orders = cls.urls["orders"]
        cls.sqs = cls.client("one", attempts=1)

    @classmethod
    def stop(cls):
        cls.server.send_signal(signal.SIGTERM)
        cls.server.communicate(timeout=60)
        assert cls.server.returncode == 0, cls.server.returncode

    @classmethod
    def client(cls, key, attempts, service="sqs", region="eu-west-1"):
        config = botocore.config.Config(retries={"total_max_attempts": attempts, "mode": "standard"}, proxies={})
        return boto3.client(service, endpoint_url=cls.started["endpoint"], region_name=region, config=config,
                            aws_access_key_id=key, aws_secret_access_key="any")

    def setUp(self):
        self.control("/reset")

    def http(self, url, body=None, headers=None):
        request = urllib.request.Request(url, None if body is None else body.encode(), headers or {})
        try:
            response = DIRECT.open(request, timeout=120)
        except urllib.error.HTTPError as error:
            response = error
        with response:
            return response.status, response.read().decode(), response.headers

    def control(self, path, body="", status=200):
        answer = self.http(self.started["endpoint"] + path, body)
        self.assertEqual(answer[0], status, answer[1])
        return answer[1]

    def json_call(self, action, **parameters):
        status, body, _ = self.http(self.started["endpoint"], json.dumps(parameters),
                                    {"X-Amz-Target": "AmazonSQS." + action})
        self.assertEqual(status, 200, body)
        return json.loads(body)

    def receive(self, url=None, **options):
        return self.sqs.receive_message(QueueUrl=url or self.orders, **options).get("Messages", [])

    def bodies(self, url=None):
        return sorted(message["Body"] for message in self.receive(url, MaxNumberOfMessages=10))

    def fired(self):
        return [rule["fired"] for rule in json.loads(self.control("/rules", None))]

    def test_a_client_creates_its_own_topic_and_receives_at_once(self) -> None:
        sns = self.client("one", 1, "sns")
        topic = sns.create_topic(Name="own")["TopicArn"]
        queue = self.sqs.get_queue_attributes(QueueUrl=self.orders, AttributeNames=["QueueArn"])["Attributes"]
        sns.subscribe(TopicArn=topic, Protocol="sqs", Endpoint=queue["QueueArn"])
        published = sns.publish(TopicArn=topic, Message="<ü>")
        envelope, = map(json.loads, self.bodies())
        self.assertEqual((envelope["MessageId"], envelope["Message"]), (published["MessageId"], "<ü>"))

    def test_publishes_fail_as_in_sns(self) -> None:
        sns, topic = self.client("one", 1, "sns", "us-east-1"), self.started["topics"]["events"]
        self.control("/rules", "on publish events/1 before: error\non publish events/2 before: error code=throttled\n"
                               "on publish events/3 after: drop\non publish events/5 before: error scope=entry")
        for body, expected in ("1", (500, "InternalError")), ("2", (429, "Throttled")):
            with self.assertRaises(botocore.exceptions.ClientError) as raised:
                sns.publish(TopicArn=topic, Message=body)
            error = raised.exception.response
            self.assertEqual((error["ResponseMetadata"]["HTTPStatusCode"], error["Error"]["Code"]), expected)
        with self.assertRaises(botocore.exceptions.ConnectionClosedError):
            sns.publish(TopicArn=topic, Message="3")
        batch = sns.publish_batch(TopicArn=topic, PublishBatchRequestEntries=[{"Id": n, "Message": n} for n in "456"])
        self.assertEqual([entry["Id"] for entry in batch["Successful"]], ["4", "6"])
        self.assertEqual([(entry["Id"], entry["Code"], entry["SenderFault"]) for entry in batch["Failed"]],
                         [("5", "InternalError", False)])
        self.assertEqual(self.bodies(), ["3", "4", "6"])

    def test_queue_actions_pass_through(self):
        url = self.sqs.create_queue(QueueName="made", Attributes={"VisibilityTimeout": "7"})["QueueUrl"]
        self.assertEqual(self.sqs.get_queue_url(QueueName="made")["QueueUrl"], url)
        self.assertEqual(sorted(self.sqs.list_queues()["QueueUrls"]), sorted([url, *self.urls.values()]))
        body = "a + b & <c>\r\né\U0001f600"
        attributes = {"kind": {"DataType": "Binary", "BinaryValue": b"\0\xff"}}
        self.sqs.send_message(QueueUrl=url, MessageBody=body, MessageAttributes=attributes)
        [message] = self.receive(url, MessageAttributeNames=["All"])
        self.assertEqual((message["Body"], message["MessageAttributes"]), (body, attributes))
        self.control("/reset")
        with self.assertRaises(self.sqs.exceptions.QueueDoesNotExist):
            self.receive(url, WaitTimeSeconds=20)
        with self.assertRaisesRegex(botocore.exceptions.ClientError, "InvalidParameterValue"):
            self.receive(WaitTimeSeconds=21)

    def test_advance_expires_leases_and_moves_dead_letters(self):
        self.sqs.send_message(QueueUrl=self.urls["jobs"], MessageBody="job")
        self.assertEqual(self.bodies(self.urls["jobs"]), ["job"])
        self.control("/advance?by=15m")
        self.assertEqual(self.bodies(self.urls["jobs"]), [])
        self.control("/advance?by=15m")
        [message] = self.receive(self.urls["jobs"], VisibilityTimeout=5, AttributeNames=["All"])
        age = time.time() - int(message["Attributes"]["SentTimestamp"]) / 1000
        self.assertTrue(1799 < age < 2100, age)
        self.control("/advance?by=5s")
        self.assertEqual(self.bodies(self.urls["jobs"]), [])
        self.assertEqual(len(self.receive(self.urls["dead"], WaitTimeSeconds=20)), 1)
        self.assertIn("worker 1 receives jobs/1 (delivery 2)", self.control("/timeline", None))

    def test_dates_are_real_in_every_format(self):
        self.sqs.send_message(QueueUrl=self.orders, MessageBody='"SentTimestamp":"5"')
        self.control("/advance?by=10m")
        [message] = self.json_call("ReceiveMessage", QueueUrl=self.orders, VisibilityTimeout=0,
                                   AttributeNames=["All"])["Messages"]
        self.assertEqual(message["Body"], '"SentTimestamp":"5"')
        # As kombu polls: a form, posted to the queue's URL.
        form = urllib.parse.urlencode({"Action": "ReceiveMessage", "AttributeName.1": "All", "WaitTimeSeconds": 20})
        _, body, headers = self.http(self.orders, form, {"Accept": "application/json"})
        [again] = json.loads(body)["ReceiveMessageResponse"]["ReceiveMessageResult"]["messages"]
        for attributes in message["Attributes"], {pair["Name"]: pair["Value"] for pair in again["Attributes"]}:
            self.assertAlmostEqual(int(attributes["SentTimestamp"]) / 1000, time.time() - 600, delta=120)
            self.assertAlmostEqual(int(attributes["ApproximateFirstReceiveTimestamp"]) / 1000, time.time(), delta=120)
        self.assertAlmostEqual(email.utils.parsedate_to_datetime(headers["Date"]).timestamp(), time.time(), delta=120)

    def test_a_long_poll_outlasts_skipped_time(self):
        self.sqs.send_message(QueueUrl=self.orders, MessageBody="late", DelaySeconds=600)
        with concurrent.futures.ThreadPoolExecutor() as pool:
            poll = pool.submit(self.receive, WaitTimeSeconds=20)
            self.control("/advance?by=10m")
            self.assertEqual([message["Body"] for message in poll.result()], ["late"])

    def test_one_dropped_response_is_invisible(self):
        self.control("/rules", "on send orders/1 after: drop")
        answer = self.client("two", attempts=2).send_message(QueueUrl=self.orders, MessageBody="once")
        self.assertEqual(answer["ResponseMetadata"]["RetryAttempts"], 1)
        self.assertEqual(self.bodies(), ["once"])

    def test_all_attempts_are_hit_but_not_the_next_call(self):
        self.control("/rules", "on send orders/1 after: drop attempts=all\non send orders/9 before: error")
        sqs = self.client("two", attempts=2)
        with self.assertRaises(botocore.exceptions.ConnectionClosedError):
            sqs.send_message(QueueUrl=self.orders, MessageBody="twice")
        sqs.send_message(QueueUrl=self.orders, MessageBody="twice")
        self.assertEqual(self.bodies(), ["twice", "twice"])
        self.assertEqual(self.fired(), [True, False])

    def test_one_entry_of_a_batch_fails(self):
        self.control("/rules", "on send orders/2 before: error scope=entry\non send orders/5 before: error scope=entry")
        for send, names in (self.sqs.send_message_batch, "abc"), \
                           (lambda **given: self.json_call("SendMessageBatch", **given), "def"):
            answer = send(QueueUrl=self.orders, Entries=[{"Id": name, "MessageBody": name} for name in names])
            self.assertEqual([entry["Id"] for entry in answer["Successful"]], [names[0], names[2]])
            self.assertEqual([(entry["Id"], entry["SenderFault"], entry["Code"]) for entry in answer["Failed"]],
                             [(names[1], False, "ServiceUnavailable")])
        self.assertEqual(self.bodies(), list("acdf"))

    def test_only_the_last_entry_of_a_fifo_send_fails(self):
        self.control("/rules", "\n".join(f"on send prices.fifo/{n} before: error scope=entry" for n in (1, 3)))
        entries = [{"Id": name, "MessageBody": name, "MessageGroupId": name[0]} for name in ("a1", "b1", "a2")]
        answer = self.sqs.send_message_batch(QueueUrl=self.urls["prices.fifo"], Entries=entries)
        self.assertEqual([entry["Id"] for entry in answer["Failed"]], ["a2"])
        self.assertEqual(self.fired(), [False, True])
        self.assertEqual(sorted(self.bodies(self.urls["prices.fifo"])), ["a1", "b1"])

    def test_expire_returns_a_message_whose_lease_is_over(self):
        self.sqs.send_message(QueueUrl=self.orders, MessageBody="slow")
        self.control("/rules", "on receive orders/1 delivery=1 after: expire")
        self.assertEqual(self.bodies(), ["slow"])
        self.assertEqual(self.bodies(), ["slow"])
        self.assertEqual(self.fired(), [True])

    def test_a_call_survives_the_death_of_the_leader(self):
        self.control("/rules", "on send orders/1 before: fault kill a=@leader for=1m")
        self.client("two", attempts=5).send_message(QueueUrl=self.orders, MessageBody="kept")
        self.assertEqual(self.bodies(), ["kept"])
        self.assertEqual(self.fired(), [True])
        self.assertNotIn("QUERN BUG", self.control("/timeline", None))

    def test_bad_control_requests_are_refused(self):
        self.assertIn("line 2", self.control("/rules", "on send orders/1 after: drop\nnonsense", 400))
        self.assertIn("no processes", self.control("/rules", "on delete orders/1 before: kill", 400))
        self.assertEqual(self.fired(), [])
        for path in "/advance", "/advance?by=soon", "/advance?by=2d", "/point/a%20b":
            self.control(path, status=400)
        self.control("/reset", None, 405)

    def test_bad_arguments_get_one_line(self):
        for arguments in ["--port", str(self.started["port"])], ["--port", "0", "--queue", 'a"b'], \
                         ["--port", "0", "--queues", "/missing.toml"]:
            ended = subprocess.run([SIM, "serve", "--json", *arguments], capture_output=True, timeout=60)
            self.assertEqual((ended.returncode, list(json.loads(ended.stdout))), (2, ["error"]), ended)


if __name__ == "__main__":
    unittest.main(warnings="ignore")  # this boto3 never closes its connections
