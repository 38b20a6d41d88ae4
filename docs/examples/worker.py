"""The recommended loop of a consumer. Each message names a file, whose lines it counts:  worker.py QUEUE"""
import contextlib
import logging
import os
import signal
import sys
import threading
import time

import boto3
from botocore.exceptions import BotoCoreError, ClientError

sqs = boto3.client("sqs", endpoint_url=os.environ["AWS_ENDPOINT_URL"])
url = sqs.get_queue_url(QueueName=sys.argv[1])["QueueUrl"]
attributes = sqs.get_queue_attributes(QueueUrl=url, AttributeNames=["VisibilityTimeout"])["Attributes"]
lease_seconds = max(1, int(attributes["VisibilityTimeout"]))


def work(path):
    """Your work goes here. It may run twice for one message, and raises an exception if it fails."""
    with open(path, "rb") as file:
        print(path, sum(1 for _ in file), flush=True)


@contextlib.contextmanager
def kept_leased(receipt):
    """Extends the lease whenever a third of it has passed."""
    ended = threading.Event()

    def extend():
        while not ended.wait(lease_seconds / 3):
            try:
                sqs.change_message_visibility(**receipt, VisibilityTimeout=lease_seconds)
            except (BotoCoreError, ClientError) as error:
                logging.warning("the lease was not extended: %s", error)

    extender = threading.Thread(target=extend)
    extender.start()
    try:
        yield
    finally:
        ended.set()
        extender.join()  # a late extension would undo the back-off


def handle(message):
    receipt = {"QueueUrl": url, "ReceiptHandle": message["ReceiptHandle"]}
    try:
        with kept_leased(receipt):
            work(message["Body"])
    except Exception as error:
        logging.warning("message %s has failed: %s", message["MessageId"], error)
        # The pause doubles with each failure, from 1 to 256 seconds.
        receive_count = int(message["Attributes"]["ApproximateReceiveCount"])
        sqs.change_message_visibility(**receipt, VisibilityTimeout=2 ** min(receive_count - 1, 8))
    else:
        sqs.delete_message(**receipt)


stopping = threading.Event()
for number in signal.SIGINT, signal.SIGTERM:
    signal.signal(number, lambda *_: stopping.set())
while not stopping.is_set():
    try:
        answer = sqs.receive_message(QueueUrl=url, WaitTimeSeconds=2, VisibilityTimeout=lease_seconds,
                                     AttributeNames=["ApproximateReceiveCount"])
        for received in answer.get("Messages", []):
            handle(received)
    except sqs.exceptions.QueueDoesNotExist:
        raise
    except (BotoCoreError, ClientError) as error:
        logging.warning("%s", error)
        time.sleep(1)
