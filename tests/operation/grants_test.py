"""Each row of the table of SQS actions in the manual, with exactly its grants and with one of them missing."""
import itertools
import json
import re
import unittest

from botocore.auth import SigV4Auth
from botocore.awsrequest import AWSRequest
from botocore.credentials import Credentials

from proxy_test import admin_secret
from site_of_nodes import SOURCE, SiteTest, fetch

ARN = "arn:aws:sqs:us-east-1:000000000000:"


def documented_grants():
    table = (SOURCE / "docs/clients/sqs.md").read_text().split("## Actions\n\n")[1].split("\n\n")[0]
    rows = [line.split("|") for line in table.splitlines()[2:]]
    return {action.split()[0]: re.findall("`(.+?)`", row[2]) for row in rows for action in row[1].split(",")}


class Client:
    """Debian's boto3 lacks the newest actions, so this signs requests itself."""

    def __init__(self, site, key):
        self.url, self.credentials = f"http://{site.nodes[0].host}:9324/", Credentials(*key)

    def post(self, body, service, headers):
        request = AWSRequest("POST", self.url, headers, body)
        SigV4Auth(self.credentials, service, "us-east-1").add_auth(request)
        return fetch(self.url, body.encode(), dict(request.headers))[:2]

    def attempt(self, action, parameters):
        headers = {"X-Amz-Target": f"AmazonSQS.{action}", "Content-Type": "application/x-amz-json-1.0"}
        status, text = self.post(json.dumps(parameters), "sqs", headers)
        return status, json.loads(text or "{}")

    def __call__(self, action, **parameters):
        status, response = self.attempt(action, parameters)
        assert status == 200, (action, response)
        return response


class Table(SiteTest):
    def setUp(self):
        self.site = self.site_of(1).start()
        self.admin = Client(self.site, ("admin", admin_secret(self.site)))
        self.numbers, self.users = itertools.count(), {}

    def user_with(self, grants):
        who = frozenset(grants)
        if who not in self.users:
            name = f"user{len(self.users)}"
            made = self.site.json("user", "create", name)
            if grants:
                self.site.quern("user", "grant", name, *grants)
            self.users[who] = Client(self.site, (made["key"], made["secret"]))
        return self.users[who]

    def make_source(self, name, dead):
        policy = json.dumps({"deadLetterTargetArn": ARN + dead, "maxReceiveCount": 1})
        return self.admin("CreateQueue", QueueName=name, Attributes={"RedrivePolicy": policy})["QueueUrl"]

    def parameters_for(self, action):
        """Prepares new queues on which the action succeeds."""
        admin, name = self.admin, f"q{next(self.numbers)}"
        queue = {"QueueUrl": admin("CreateQueue", QueueName=name)["QueueUrl"]}
        task = {"SourceArn": ARN + name, "DestinationArn": f"{ARN}{name}-source", "MaxNumberOfMessagesPerSecond": 1}
        permission = {"Label": "a", "AWSAccountIds": ["111122223333"], "Actions": ["SendMessage"]}

        def receipt():
            admin("SendMessage", **queue, MessageBody="x")
            return {"ReceiptHandle": admin("ReceiveMessage", **queue)["Messages"][0]["ReceiptHandle"]}

        def running_task():
            self.site.quern("send", name, "--lines", "-", stdin="x\n" * 1000)
            return {"TaskHandle": admin("StartMessageMoveTask", **task)["TaskHandle"]}
        if "Move" in action or "Source" in action:
            self.make_source(f"{name}-source", name)
        if action == "RemovePermission":
            admin("AddPermission", **queue, **permission)
        return {
            "SendMessage": lambda: dict(queue, MessageBody="x"),
            "SendMessageBatch": lambda: dict(queue, Entries=[{"Id": "a", "MessageBody": "x"}]),
            "DeleteMessage": lambda: dict(queue, **receipt()),
            "DeleteMessageBatch": lambda: dict(queue, Entries=[dict(receipt(), Id="a")]),
            "ChangeMessageVisibility": lambda: dict(queue, **receipt(), VisibilityTimeout=60),
            "ChangeMessageVisibilityBatch": lambda: dict(queue, Entries=[dict(receipt(), Id="a", VisibilityTimeout=9)]),
            "CreateQueue": lambda: {"QueueName": f"{name}-new", "Attributes": {"DelaySeconds": "1"}},
            "GetQueueUrl": lambda: {"QueueName": name},
            "ListQueues": dict,
            "GetQueueAttributes": lambda: dict(queue, AttributeNames=["All"]),
            "SetQueueAttributes": lambda: dict(queue, Attributes={"DelaySeconds": "1"}),
            "TagQueue": lambda: dict(queue, Tags={"a": "b"}),
            "UntagQueue": lambda: dict(queue, TagKeys=["a"]),
            "AddPermission": lambda: dict(queue, **permission),
            "RemovePermission": lambda: dict(queue, Label="a"),
            "StartMessageMoveTask": lambda: task,
            "CancelMessageMoveTask": running_task,
            "ListMessageMoveTasks": lambda: {"SourceArn": ARN + name},
        }.get(action, lambda: queue)()

    def attempt(self, action, grants):
        """Returns the error, or None."""
        status, response = self.user_with(grants).attempt(action, self.parameters_for(action))
        return None if status == 200 and not response.get("Failed") else str(response)

    def test_the_documented_grants_suffice_and_each_is_needed(self):
        table = documented_grants()
        self.assertEqual(table.pop("GetCallerIdentity"), [])
        form = {"Content-Type": "application/x-www-form-urlencoded"}
        self.assertIn("user/user0<", self.user_with([]).post("Action=GetCallerIdentity", "sts", form)[1])
        self.assertEqual(len(table), 23)
        table["AddPermission"].append("send")  # which the policy allows others
        for action, grants in table.items():
            with self.subTest(action):
                self.assertIsNone(self.attempt(action, grants))
                for missing in grants:
                    self.assertIn("AccessDenied", self.attempt(action, set(grants) - {missing}) or "", missing)

    def test_a_list_of_sources_has_the_queues_that_the_user_may_read_or_list(self):
        dead = self.admin("CreateQueue", QueueName="dead")["QueueUrl"]
        urls = {name: self.make_source(name, "dead") for name in ("a-own", "a-unlisted", "a-unread", "b", "c")}
        user = Client(self.site, self.site.make_user("reader", "get_attributes", "--prefix", "dead"))
        for prefix, *words in (["a-", "get_attributes"], ["a-unlisted", "list_queues", "--deny"],
                               ["a-unread", "get_attributes", "--deny"], ["c", "list_queues"]):
            self.site.quern("user", "grant", "reader", *words, "--prefix", prefix)
        first = user("ListDeadLetterSourceQueues", QueueUrl=dead, MaxResults=1)
        self.assertEqual(first["queueUrls"], [urls["a-own"]])
        self.assertEqual(user("ListDeadLetterSourceQueues", QueueUrl=dead, MaxResults=1, NextToken=first["NextToken"]),
                         {"queueUrls": [urls["c"]]})
        self.assertEqual(user("ListQueues")["QueueUrls"], [urls["c"]])


if __name__ == "__main__":
    unittest.main()
