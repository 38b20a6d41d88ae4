"""The SQS transport of kombu, on which Celery runs."""
import contextlib
import json
import os
import subprocess
import time

import kombu


def connect(**more):
    options = {"is_secure": False, "region": "eu-west-1", "wait_time_seconds": 1, "polling_interval": 0, **more}
    return kombu.Connection(os.environ["AWS_ENDPOINT_URL"].replace("http", "sqs"), transport_options=options,
                            userid=os.environ["AWS_ACCESS_KEY_ID"], password=os.environ["AWS_SECRET_ACCESS_KEY"])


def finish(queue):
    task = queue.get(timeout=30)
    task.ack()
    return task.payload


with connect() as connection:
    tasks = connection.SimpleQueue("tasks")
    sent, after = 0, 0
    while after < 10:
        if sent == 10:
            print("kill the leader of tasks", flush=True)
        after += os.path.exists(os.environ["KILLED"])
        tasks.put({"number": sent})
        sent += 1
    assert tasks.qsize() == sent
    received = []
    while len(received) < sent:
        task = tasks.get(timeout=30)
        received.append(task.payload["number"])
        task.ack()
    assert sorted(received) == list(range(sent))
    tasks.put("to be purged")
    tasks.clear()
    assert tasks.qsize() == 0

with connect() as connection:
    orders = connection.SimpleQueue("orders.fifo")

    def put(numbers):
        for number in numbers:
            orders.put(number, MessageGroupId=str(number % 2), MessageDeduplicationId=str(number))

    put(range(15))
    os.remove(os.environ["KILLED"])
    print("kill the leader of orders.fifo", flush=True)
    while not os.path.exists(os.environ["KILLED"]):
        time.sleep(0.1)
    put(range(30))
    assert orders.qsize() == 30
    received = [finish(orders) for _ in range(30)]
    assert sorted(received, key=lambda number: number % 2) == [*range(0, 30, 2), *range(1, 30, 2)]

# A task that is not acknowledged within a second becomes a dead letter.
policy = json.dumps({"deadLetterTargetArn": "arn:aws:sqs:eu-west-1:000000000000:tasks", "maxReceiveCount": 1})
with connect(visibility_timeout=1, **{"sqs-creation-attributes": {"RedrivePolicy": policy}}) as connection:
    risky, failed = connection.SimpleQueue("risky"), connection.SimpleQueue("tasks")
    risky.put("poison")
    risky.get(timeout=30).reject()  # kombu forgets the task, and does not delete it
    deadline = time.monotonic() + 30
    while failed.qsize() == 0:
        assert time.monotonic() < deadline, "the task does not become a dead letter"
        with contextlib.suppress(risky.Empty):
            raise AssertionError(f"{risky.get_nowait().payload} has come again")
    subprocess.run(["quern", "redrive", "start", "tasks"], check=True)
    assert finish(risky) == "poison"
    assert failed.qsize() == 0
