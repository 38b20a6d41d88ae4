"""A Celery task that charges an order. Run as a program, this file sends the tasks.

BUG=deletes-first keeps Celery's default of acknowledging a task before it runs.
BUG=not-idempotent gives each attempt a new idempotency key.
"""
import contextlib
import os
import time
import uuid
from urllib.parse import urlsplit

from celery import Celery
from kombu.asynchronous.aws.connection import AsyncAWSQueryConnection

import database

BUG = os.environ.get("BUG")
ORDERS = 1, 2, 3

endpoint = urlsplit(os.environ["AWS_ENDPOINT_URL_SQS"])
app = Celery("billing", broker=f"sqs://{endpoint.netloc}")
app.conf.broker_transport_options = {"is_secure": endpoint.scheme == "https", "region": os.environ["AWS_REGION"]}
if BUG != "deletes-first":
    app.conf.task_acks_late = True
    app.conf.task_reject_on_worker_lost = True
# Otherwise a throttled poll can end kombu's poll loop for good (docs/clients/sdks.md).
AsyncAWSQueryConnection.STATUS_CODES_SERVER_ERRORS += (403,)


@app.task(name="charge")
def charge(order):
    key = str(uuid.uuid4()) if BUG == "not-idempotent" else f"order-{order}"
    time.sleep(0.5)  # the payment provider's latency
    with contextlib.closing(database.connect()) as db, db:
        db.execute("INSERT OR IGNORE INTO charges VALUES (?, ?)", (order, key))


if __name__ == "__main__":
    for number in ORDERS:
        charge.delay(number)
