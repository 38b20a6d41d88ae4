"""Announces each order that an SNS envelope brings on the topic `paid.fifo`. Like tiny_worker.py, it needs no SDK.

With `idempotent`, an order's announcements have the same deduplication ID. With `careless`, it ignores the entries that
fail. With `drain`, it only prints what has arrived in `ledger.fifo`.
"""
import json
import os
import socket
import sys
from typing import Any
from urllib.parse import urlencode


def post(service: str, header: str, body: str) -> bytes:
    host, port = os.environ[f"AWS_ENDPOINT_URL_{service.upper()}"].removeprefix("http://").split(":")
    scope = f"{os.environ['AWS_ACCESS_KEY_ID']}/20260101/us-east-1/{service}/aws4_request"
    with socket.create_connection((host, int(port))) as connection:
        connection.sendall(f"POST / HTTP/1.1\r\nHost: {host}:{port}\r\n{header}\r\nConnection: close\r\n"
                           f"Authorization: AWS4-HMAC-SHA256 Credential={scope}, SignedHeaders=host, Signature=0\r\n"
                           f"Content-Length: {len(body)}\r\n\r\n{body}".encode())
        response = connection.makefile("rb").read()
    if not response.startswith(b"HTTP/1.1 200"):
        raise OSError(response)
    return response.partition(b"\r\n\r\n")[2]


def sqs(action: str, url: str, **parameters: object) -> Any:
    body = json.dumps({"QueueUrl": url, **parameters})
    return json.loads(post("sqs", f"X-Amz-Target: AmazonSQS.{action}", body) or "{}")


def announce(order: str) -> None:
    entry = {"Id": "only", "Message": order, "MessageGroupId": order,
             "MessageDeduplicationId": order if "idempotent" in sys.argv else os.urandom(8).hex()}
    form = {"Action": "PublishBatch", "Version": "2010-03-31", "TopicArn": os.environ["QUERN_SIM_TOPIC_ARN_PAID_FIFO"],
            **{f"PublishBatchRequestEntries.member.1.{name}": value for name, value in entry.items()}}
    response = post("sns", "Content-Type: application/x-www-form-urlencoded", urlencode(form))
    if b"<Code>" in response and "careless" not in sys.argv:
        raise OSError(response)  # quern-sim restarts the worker


def main() -> None:
    drains = "drain" in sys.argv
    url = os.environ["QUERN_SIM_QUEUE_URL_LEDGER_FIFO" if drains else "QUEUE_URL"]
    for _ in range(1000):
        messages = sqs("ReceiveMessage", url, WaitTimeSeconds=0 if drains else 20).get("Messages", [])
        if drains and not messages:
            return
        for message in messages:
            if drains:
                print(message["Body"])
            else:
                announce(json.loads(message["Body"])["Message"])
            sqs("DeleteMessage", url, ReceiptHandle=message["ReceiptHandle"])


main()
