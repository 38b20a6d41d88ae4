"""Lets a test run on another kind of queue, which QUERN_TEST_QUEUES names.

partitions: each queue that can have them has three. region: the queues are outside the cluster's home region.
account: the user and the queues belong to another account than the administrator.
"""
import os
import time

KIND = os.environ.get("QUERN_TEST_QUEUES", "plain")
assert KIND in ("plain", "partitions", "region", "account"), KIND
ACCOUNT = "111122223333" if KIND == "account" else "000000000000"
REGION = "eu-west-1"
SETTINGS = {"sqs_region": "us-east-1"} if KIND == "region" else {}  # of the nodes
QUALIFIER = f"{REGION}:{ACCOUNT}:" if KIND == "region" else ""  # of a name on the command line
METRIC_LABELS = {"account": f',account="{ACCOUNT}"', "region": f',account="{ACCOUNT}",region="{REGION}"'}.get(KIND, "")
URL_PATH = f"/{REGION}.{ACCOUNT}/" if KIND == "region" else f"/{ACCOUNT}/"


def adapt(queue, ask):
    """Gives a new queue its partitions. `ask` runs `quern --json` with its arguments, and returns the object."""
    if KIND != "partitions" or queue.endswith(".fifo"):
        return
    attributes = ask("queue", "show", queue)["attributes"]
    if attributes["queue_messages_max"] or attributes["queue_bytes_max"]:
        return
    ask("queue", "set", queue, "--partitions", "3", "--min-partitions", "3")
    deadline = time.monotonic() + 120
    while len(ask("queue", "show", queue).get("parts", [])) < 3:
        assert time.monotonic() < deadline, f"{queue} does not get its partitions"
        time.sleep(0.05)
