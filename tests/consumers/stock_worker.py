"""Adds each order's cents to a total in Redis, once.

BUG=marks-first marks the order as done before it adds. BUG=swallows-errors deletes the message after a Redis error.
BUG=lost-update reads the total and writes it back. LOCK=SECONDS also takes a lock that expires, and drops a message
whose lock is taken; that is safe as long as the lock is shorter than the lease.
"""
import json
import os

import boto3
import redis

BUG, LOCK = os.environ.get("BUG"), os.environ.get("LOCK")
ADD_ONCE = "if redis.call('SADD', 'done', ARGV[1]) == 1 then redis.call('INCRBY', 'total', ARGV[2]) end"
store = redis.Redis.from_url(os.environ["REDIS_URL"])
sqs = boto3.client("sqs", endpoint_url=os.environ["AWS_ENDPOINT_URL"])


def add(order):
    if LOCK and not store.set(f"lock:{order['id']}", 1, nx=True, ex=int(LOCK)):
        return
    if BUG == "marks-first":
        if store.sadd("done", order["id"]):
            store.incrby("total", order["cents"])
    elif BUG == "lost-update":
        total = int(store.get("total") or 0)
        if not store.sismember("done", order["id"]):
            store.pipeline().sadd("done", order["id"]).set("total", total + order["cents"]).execute()
    else:
        store.eval(ADD_ONCE, 0, order["id"], order["cents"])


while True:  # an error of SQS ends the process, and quern-sim restarts it
    for message in sqs.receive_message(QueueUrl=os.environ["QUEUE_URL"], WaitTimeSeconds=20).get("Messages", []):
        try:
            add(json.loads(message["Body"]))
        except redis.RedisError as error:
            print(error)
            if BUG != "swallows-errors":
                continue
        sqs.delete_message(QueueUrl=os.environ["QUEUE_URL"], ReceiptHandle=message["ReceiptHandle"])
