"""check.py NAME: checks what a consumer left behind. It prints the first thing that is wrong, and exits with 1."""
import json
import os
import pathlib
import sys

import database

FOLDER = pathlib.Path(os.environ["QUERN_SIM_DIR"])


def sent():
    return pathlib.Path(os.environ["QUERN_SIM_INPUT"]).read_text().splitlines()


def bodies_in(queue):
    import boto3  # slow to import, and most checks do without it
    found = boto3.resource("sqs", endpoint_url=os.environ["AWS_ENDPOINT_URL"]).get_queue_by_name(QueueName=queue)
    while messages := found.receive_messages(MaxNumberOfMessages=10, VisibilityTimeout=3600):
        yield from (message.body for message in messages)


def billing():
    db = database.connect()
    for order in 1, 2, 3:
        (count,) = db.execute("SELECT count(*) FROM charges WHERE order_id = ?", [order]).fetchone()
        if count != 1:
            yield f"order {order} was charged {count} times"


def prices():
    stored = dict(database.connect().execute("SELECT product, version FROM prices"))
    for product, version in {change["product"]: change["version"] for change in map(json.loads, sent())}.items():
        if stored.get(product) != version:
            yield f"{product} has the price of version {stored.get(product)}, not {version}"


def invoices():
    invoiced = {json.loads(body)["order"] for body in bodies_in("invoices")}
    for order in map(json.loads, sent()):
        if order["id"] not in invoiced:
            yield f"order {order['id']} has no invoice"


def shipping():
    for order in map(json.loads, sent()):
        file = FOLDER / f"shipments-{order['id']}"
        count = len(file.read_text().splitlines()) if file.exists() else 0
        if count != 1:
            yield f"order {order['id']} was shipped {count} times"


def line_counts():
    """For docs/examples/worker.py. Faults use up receives, so a readable file may be dead-lettered too."""
    counted = {line.split()[0] for file in FOLDER.glob("counts.*") for line in file.read_text().splitlines()}
    dead = set(bodies_in("failed"))
    for path in sent():
        if path not in counted | dead:
            yield f"{path} was neither counted nor dead-lettered"


if __name__ == "__main__":
    sys.exit(next(globals()[sys.argv[1]](), None))
