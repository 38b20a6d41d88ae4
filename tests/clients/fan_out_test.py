"""boto3 and the JavaScript SDK publish to a topic that OpenTofu has created, while nodes die, the topic moves, a backup
is taken and one queue is full. Each queue must get exactly its own messages."""
import collections
import concurrent.futures
import json
import unittest

import boto3
import botocore.config

import sns_test
from cluster import KEY, SECRET
from conda_packages import PROVIDER
from npm_packages import node_modules
from recipes import recipe
from site_of_nodes import until

KINDS = ["created", "paid", "packed", "shipped", "returned"]
ROUND = 2000  # messages, half of them from each SDK


def kinds_of(number):
    """Every third message has a second recipient, and some have none."""
    if number % 50 == 0:
        return ["ignored"]
    return [KINDS[number % 5]] + ([KINDS[(number + 2) % 5]] if number % 3 == 0 else [])


class FanOut(sns_test.OpenTofu):
    test_it_applies_plans_nothing_updates_and_destroys = None

    def topic(self):
        return json.loads(self.cluster.until_ok("--json", "topic", "show", "orders"))

    def restart(self, node):
        node.stop()
        node.start(self.cluster.programs / "quernd")
        self.cluster.await_health()

    def kill_topic_leader(self):
        self.restart(self.cluster.nodes[self.topic()["leader"] - 1])

    def kill_balancer(self):
        self.restart(self.cluster.nodes[-1])

    def kill_queue_leader(self):
        self.restart(self.cluster.nodes[self.cluster.json("queue", "show", "orders-created")["leader"] - 1])

    def take_backup(self):
        self.cluster.quern("backup", "create", self.folder / "backups")
        self.cluster.quern("backup", "verify", self.folder / "backups")

    def move(self):
        for kind, name in ("topic", "orders"), ("queue", "orders-packed"):
            group = self.cluster.json(kind, "show", name)["group"]
            self.cluster.quern("cluster", f"move-{kind}", name, 1 if group != 1 else 2)

    def publish_through(self, fault, arn, first):
        messages = [{"TopicArn": arn, "Message": str(number), "MessageAttributes": {
            "kind": {"DataType": "String.Array", "StringValue": json.dumps(kinds_of(number))}}}
            for number in range(first, first + ROUND)]
        (self.folder / "messages.json").write_text(json.dumps(messages[::2]))
        config = botocore.config.Config(retries={"mode": "standard", "max_attempts": 20}, proxies={})
        sns = boto3.client("sns", endpoint_url=self.cluster.url, region_name=sns_test.REGION, aws_access_key_id=KEY,
                           aws_secret_access_key=SECRET, config=config)
        self.addCleanup(sns.close)
        with concurrent.futures.ThreadPoolExecutor(5) as pool:
            calls = [pool.submit(self.run_client, "node", sns_test.HERE / "fan_out_publisher.js", "messages.json",
                                 NODE_PATH=node_modules(sns_test.BUILD))]
            calls += [pool.submit(sns.publish, **message) for message in messages[1::2]]
            until(lambda: self.topic()["counters"]["published"] > first + ROUND // 4, "the publishers run")
            fault()
            for call in calls:
                call.result()

    def test_each_queue_gets_exactly_its_own(self):
        (self.folder / "main.tf").write_text(PROVIDER + recipe("Topics with OpenTofu"))
        self.tofu("init", f"-plugin-dir={self.tools}/plugins")
        self.apply()
        node_modules(sns_test.BUILD)
        arn = self.sns.list_topics()["Topics"][0]["TopicArn"]
        self.cluster.quern("queue", "set", "orders-paid", "--max-messages", 100)
        faults = [self.move, self.kill_topic_leader, self.kill_balancer, self.take_backup, self.kill_queue_leader]
        for index, fault in enumerate(faults):
            self.publish_through(fault, arn, index * ROUND)
        total = len(faults) * ROUND
        expected = {kind: [str(n) for n in range(total) if kind in kinds_of(n)] for kind in KINDS}
        until(lambda: self.topic()["counters"]["pending"] == len(expected["paid"]) - 100, "only the full queue lags")
        self.cluster.quern("queue", "set", "orders-paid", "--max-messages", 0)
        until(lambda: self.topic()["counters"]["messages"] == 0, "the topic is empty")
        self.assertEqual(self.topic()["counters"]["published"], total)
        for kind in KINDS:
            self.assertEqual(self.cluster.counters(f"orders-{kind}")["sent"], len(expected[kind]))
            bodies = self.bodies(f"orders-{kind}", 1)
            while len(bodies) < len(expected[kind]):
                bodies += self.bodies(f"orders-{kind}", 1)
            self.assertEqual(collections.Counter(bodies), collections.Counter(expected[kind]))
        self.assertEqual(self.cluster.counters("orders-dead")["sent"], 0)


if __name__ == "__main__":
    unittest.main()
