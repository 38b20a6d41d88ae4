"""Records each order and requests its invoice. It has a bug, which the consumer testing tutorial finds."""
# mypy: warn-unused-ignores=False
import json
import logging
import os
import time
from contextlib import closing

import boto3  # type: ignore[import]
import psycopg2  # type: ignore[import]
from botocore.exceptions import BotoCoreError, ClientError  # type: ignore[import]

sqs = boto3.client("sqs", endpoint_url=os.environ["AWS_ENDPOINT_URL"])
orders = sqs.get_queue_url(QueueName="orders")["QueueUrl"]
invoices = sqs.get_queue_url(QueueName="invoices")["QueueUrl"]


def record(body: str) -> None:
    order = json.loads(body)
    with closing(psycopg2.connect(os.environ["DATABASE_URL"])) as db, db, db.cursor() as sql:
        sql.execute("INSERT INTO orders VALUES (%(id)s, %(cents)s) ON CONFLICT DO NOTHING", order)
        is_new = sql.rowcount == 1
    if is_new:
        sqs.send_message(QueueUrl=invoices, MessageBody=str(order["id"]))


while True:
    try:
        response = sqs.receive_message(QueueUrl=orders, WaitTimeSeconds=20)
        for message in response.get("Messages", []):
            record(message["Body"])
            sqs.delete_message(QueueUrl=orders, ReceiptHandle=message["ReceiptHandle"])
    except (BotoCoreError, ClientError, psycopg2.Error) as error:
        logging.warning("%s", error)
        time.sleep(0.1)
