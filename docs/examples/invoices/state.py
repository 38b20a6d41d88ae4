"""Prints the orders, and each requested invoice once: the invoice service ignores repeated requests."""
# mypy: warn-unused-ignores=False
import os

import boto3  # type: ignore[import]
import psycopg2  # type: ignore[import]

with psycopg2.connect(os.environ["DATABASE_URL"]).cursor() as sql:
    sql.execute("SELECT id, cents FROM orders")
    for row in sql:
        print("order", *row)

queue = boto3.resource("sqs", endpoint_url=os.environ["AWS_ENDPOINT_URL"]).get_queue_by_name(QueueName="invoices")
requested: set[str] = set()
while messages := queue.receive_messages(MaxNumberOfMessages=10, VisibilityTimeout=3600):
    requested.update(message.body for message in messages)
for order_id in requested:
    print("invoice", order_id)
