"""The SQS transport of kombu, on which Celery runs."""
import os

import kombu

with kombu.Connection(os.environ["AWS_ENDPOINT_URL"].replace("http", "sqs"), userid=os.environ["AWS_ACCESS_KEY_ID"],
                      password=os.environ["AWS_SECRET_ACCESS_KEY"],
                      transport_options={"is_secure": False, "region": "eu-west-1", "wait_time_seconds": 1}) as connection:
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
