"""boto3_retries.py BUILD: boto3 behind a load balancer that loses responses and adds trace headers."""
import http.client
import http.server
import json
import pathlib
import sys
import tempfile
import threading
import uuid

import boto3
import botocore.config

from cluster import KEY, SECRET, Cluster


class Forwarding(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"

    def do_POST(self):
        body = self.rfile.read(int(self.headers["Content-Length"]))
        headers = {**self.headers, "X-Amzn-Trace-Id": f"Root=1-{uuid.uuid4().hex}"}
        gateway = http.client.HTTPConnection(self.server.server_address[0], 9324, timeout=60)
        gateway.request("POST", self.path, body, headers)
        response = gateway.getresponse()
        content = response.read()
        gateway.close()
        if self.server.losses:
            self.server.losses.pop(0)()
            self.close_connection = True
            return
        self.send_response_only(response.status)
        for name, value in response.getheaders():
            self.send_header(name, value)
        self.end_headers()
        self.wfile.write(content)

    def log_message(self, *_):
        pass


class Caller:
    """Calls one new queue through the load balancer."""

    def __init__(self, cluster, balancer, name, *options):
        self.cluster, self.balancer, self.name = cluster, balancer, name
        cluster.quern("queue", "create", name, *options)
        config = botocore.config.Config(retries={"max_attempts": 5, "mode": "legacy"}, proxies={})
        self.sqs = boto3.client("sqs", endpoint_url="http://%s:%d" % balancer.server_address, region_name="eu-west-1",
                                aws_access_key_id=KEY, aws_secret_access_key=SECRET, config=config)
        self.url = self.sqs.get_queue_url(QueueName=name)["QueueUrl"]

    def retried(self, action, *meanwhile, **parameters):
        """Loses one response for each function, which runs before the next attempt."""
        self.balancer.losses = list(meanwhile or [lambda: None])
        result = getattr(self.sqs, action)(QueueUrl=self.url, **parameters)
        assert result["ResponseMetadata"]["RetryAttempts"] >= max(1, len(meanwhile)), result
        return result

    def expect(self, ready, leased=0):
        counts = self.sqs.get_queue_attributes(QueueUrl=self.url, AttributeNames=["All"])["Attributes"]
        found = counts["ApproximateNumberOfMessages"], counts["ApproximateNumberOfMessagesNotVisible"]
        assert found == (str(ready), str(leased)), (self.name, found)

    def move(self):
        group = json.loads(self.cluster.quern("queue", "show", self.name, "--json").stdout)["group"]
        self.cluster.quern("cluster", "move-queue", self.name, 2 if group == 1 else 1)


def every_operation(caller):
    caller.retried("send_message", MessageBody="x" * 1024)
    caller.retried("send_message_batch", caller.move, Entries=[{"Id": str(n), "MessageBody": "y"} for n in range(10)])
    caller.expect(11)
    messages = caller.retried("receive_message", caller.move, MaxNumberOfMessages=3, VisibilityTimeout=600)["Messages"]
    caller.expect(8, 3)
    caller.retried("change_message_visibility", ReceiptHandle=messages[0]["ReceiptHandle"], VisibilityTimeout=0)
    entries = [{"Id": str(n), "ReceiptHandle": one["ReceiptHandle"]} for n, one in enumerate(messages[1:])]
    assert "Failed" not in caller.retried("delete_message_batch", Entries=entries)
    caller.expect(9)
    caller.retried("purge_queue", lambda: caller.cluster.quern("send", caller.name, "later"))
    caller.expect(1)


def pause_ends_between_attempts(caller):
    caller.cluster.quern("queue", "pause", caller.name)
    caller.retried("send_message", lambda: None, lambda: caller.cluster.quern("queue", "resume", caller.name),
                   MessageBody="x")
    caller.expect(1)


def main(build):
    with tempfile.TemporaryDirectory(prefix="quern-clients-") as folder, Cluster(build / "bin", folder) as cluster:
        with http.server.ThreadingHTTPServer((cluster.host, 0), Forwarding) as balancer:
            balancer.losses = []
            threading.Thread(target=balancer.serve_forever, daemon=True).start()
            every_operation(Caller(cluster, balancer, "plain", "--max-message-bytes", 1024))
            every_operation(Caller(cluster, balancer, "partitioned", "--partitions", 2))
            pause_ends_between_attempts(Caller(cluster, balancer, "paused"))
            balancer.shutdown()


if __name__ == "__main__":
    main(pathlib.Path(sys.argv[1]).absolute())
