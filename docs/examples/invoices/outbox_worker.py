"""Records each order, and requests its invoice through a transactional outbox."""
# mypy: warn-unused-ignores=False
import json
import logging
import os
import threading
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
        if sql.rowcount == 1:
            sql.execute("INSERT INTO outbox VALUES (%(id)s)", order)


def send_outbox() -> None:
    with closing(psycopg2.connect(os.environ["DATABASE_URL"])) as db, db, db.cursor() as sql:
        sql.execute("DELETE FROM outbox RETURNING order_id")
        for (order_id,) in sql.fetchall():
            sqs.send_message(QueueUrl=invoices, MessageBody=str(order_id))


def keep_sending() -> None:
    while True:
        time.sleep(0.5)
        try:
            send_outbox()
        except (BotoCoreError, ClientError, psycopg2.Error) as error:
            logging.warning("%s", error)


threading.Thread(target=keep_sending, daemon=True).start()
while True:
    try:
        response = sqs.receive_message(QueueUrl=orders, WaitTimeSeconds=20)
        for message in response.get("Messages", []):
            record(message["Body"])
            sqs.delete_message(QueueUrl=orders, ReceiptHandle=message["ReceiptHandle"])
    except (BotoCoreError, ClientError, psycopg2.Error) as error:
        logging.warning("%s", error)
        time.sleep(0.1)
