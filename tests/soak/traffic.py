"""The producers and consumers of the soak. Each function sets up some traffic, and names what it must achieve."""
import itertools
import json
import random
import signal
import subprocess
import threading
import time
import uuid

from clients import Interrupted, Refused, arn_of, url_of
from workload import LEASE, PATIENCE, digest_of, native_delivery, take_batch, wait_for

ATTRIBUTES = {"colour": {"DataType": "String", "StringValue": "grün <&>"},
              "size": {"DataType": "Number", "StringValue": "12.5"}}
BINARY = {"raw": {"DataType": "Binary", "BinaryValue": bytes(range(256))}}


def consume(load, client, queue, period, feature):
    """A consumer that now and then extends a lease, releases a message, or lets its lease expire."""
    rounds = itertools.count()

    def step():
        receipts = load.receive(client, queue, wait=2)
        load.count(feature, len(receipts))
        if receipts and (turn := next(rounds) % 30) < 3 and not load.sending_ends.is_set():
            delivery = list(receipts)[-1]
            lease, change = ((2 * LEASE, "leases extended"), (0, "leases released"), (2, "leases left to expire"))[turn]
            load.change_visibility(client, queue, delivery, receipts[delivery], lease)
            load.count(change)
            if lease < LEASE:
                del receipts[delivery]
        load.delete(client, queue, receipts)
    load.every(period, f"consumer of {queue}, {client.protocol}", step, consumer=True)


def produce_natively(load, queue, period, size, delay, feature):
    """One `quern send --lines` after the other. Its exit status acknowledges all lines."""
    def step():
        words = ["quern", "--json", "send", queue, "--lines", "-", "--delay", delay]
        sender, entries = load.site.begin(*words, stdin=subprocess.PIPE, stdout=subprocess.PIPE), []
        due = time.monotonic()
        try:
            while len(entries) * period < 20 and not load.sending_ends.wait(max(0, due - time.monotonic())):
                key, body = load.new_body(size())
                entries.append(load.ledger.offer(queue, key, digest_of(body), delay))
                print(body, file=sender.stdin, flush=True)
                due += period
        except BrokenPipeError:
            pass  # the status says why
        output = sender.communicate(timeout=PATIENCE)[0]
        assert load.printed_by(words, sender.returncode, output)[0]["sent"] == len(entries), output
        load.ledger.acknowledge(entries)
        load.count(feature, len(entries))
    load.every(1, f"native producer of {queue}", step)


def consume_natively(load, queue, feature):
    """One `quern receive --follow` for the whole run. It does not tell when it asks, or when a delete is confirmed."""
    def step():
        words = ["quern", "--json", "receive", queue, "--follow", "--delete"]
        receiver = load.site.begin(*words, stdout=subprocess.PIPE)
        threading.Thread(target=lambda: load.receiving_ends.wait() and receiver.send_signal(signal.SIGINT),
                         daemon=True).start()
        for line in receiver.stdout:
            if "error" in (printed := json.loads(line)):
                load.printed_by(words, 1, line)
            load.ledger.begin_delete(load.ledger.receive(queue, [native_delivery(printed)]))
            load.count(feature)
        assert load.receiving_ends.is_set(), f"it has ended with status {receiver.wait()}"
    load.every(1, f"native consumer of {queue}", step, consumer=True)


def standard_queue(load):
    load.create_queue("plain", "--priorities", 2)
    kinds = [("with attributes", {"MessageAttributes": ATTRIBUTES}), ("delayed", {"DelaySeconds": 3}),
             ("in a batch of a tenant", {"count": 10, "MessageGroupId": "tenant"}), ("plain", {})]

    def produce(client, period):
        turns = itertools.cycle(kinds)

        def step():
            feature, options = next(turns)
            load.count(f"standard: sent {feature}", len(load.send(client, "plain", **options)))
        load.every(period, f"producer, {client.protocol}", step)
    for client, period in ((load.json_client(), 0.3), (load.boto_client(), 1), (load.json_client(keep_alive=False), 1)):
        produce(client, period)
    for client, period in ((load.json_client(), 0.4), (load.boto_client(), 2), (load.json_client(keep_alive=False), 2)):
        consume(load, client, "plain", period, "standard: received")

    def run_commands():
        key, body = load.new_body()
        entry = load.ledger.offer("plain", key, digest_of(body, {"a": {"DataType": "String", "StringValue": "b"}}))
        load.quern("send", "plain", body, "--attribute", "a=b", "--priority", 1)
        load.ledger.acknowledge([entry])
        asked = time.monotonic()
        receipts = {native_delivery(one): one["receipt"] for one in load.quern("receive", "plain", "--wait", "2s")}
        for delivery in load.ledger.receive("plain", receipts, asked, LEASE):
            load.ledger.begin_delete([delivery])
            try:
                load.quern("delete", "plain", receipts[delivery])
            except Refused:
                if time.monotonic() < delivery.leased_until - 1:
                    raise
                return
            load.ledger.confirm_delete([delivery])
            load.count("native: a command per request")
    load.every(4, "native commands", run_commands)
    protocols = "SQS JSON", "SQS JSON, a connection per call", "SQS Query, boto3"
    return [*(f"standard: sent {feature}" for feature, _ in kinds), "standard: received", "batches sent",
            *(f"{verb}: {protocol}" for verb in ("sent", "received") for protocol in protocols),
            "leases extended", "leases released", "leases left to expire", "native: a command per request"]


def partitioned_queue(load):
    load.create_queue("parts", "--partitions", 3, "--min-partitions", 3)
    client = load.json_client()
    load.every(1, "producer of parts", lambda: load.send(client, "parts", 10))
    produce_natively(load, "parts", 0.2, lambda: None, 0, "partitioned: sent natively")
    consume_natively(load, "parts", "partitioned: received natively")
    consume(load, load.json_client(), "parts", 1, "partitioned: received over SQS")

    def look():
        parts = load.quern("queue", "show", "parts")[0]["parts"]
        used = [part for part in parts if part["counters"]["sent"]]
        load.count("partitioned: three partitions seen in use", len(used) == 3)
    load.every(20, "look at the partitions", look)
    return ["partitioned: sent natively", "partitioned: received natively", "partitioned: received over SQS",
            "partitioned: three partitions seen in use"]


def fifo_queue(load):
    load.create_queue("orders.fifo")
    client, rounds = load.json_client(), itertools.count()

    def step():
        turn = next(rounds)
        group = f"group-{turn // 20}-{turn % 3}"  # groups come and go
        first = load.send(client, "orders.fifo", random.choice((1, 5)), MessageGroupId=group)[0]
        if turn % 5 == 0:
            key, body = load.new_body()
            duplicate = load.ledger.offer("orders.fifo", key, digest_of(body))
            client.call("SendMessage", QueueUrl=url_of("orders.fifo"), MessageBody=body, MessageGroupId=group,
                        MessageDeduplicationId=first.key)
            load.ledger.refuse(duplicate, "deduplicated")
    load.every(0.5, "producer of orders.fifo", step)
    for _ in range(2):
        consume(load, load.json_client(), "orders.fifo", 1, "FIFO: received")
    return ["FIFO: received", "ledger: deduplicated"]


def large_messages(load):
    """About 1.6 MiB a second, which fills the cache of log entries in a minute and makes the WAL go round. The delay
    keeps bodies alive through snapshots and backups."""
    load.create_queue("large")
    produce_natively(load, "large", 0.3, lambda: random.randint(64 << 10, 900 << 10), 10, "large: sent natively")
    consume_natively(load, "large", "large: received natively")
    load.create_queue("large-sqs")
    clients = itertools.cycle([load.json_client(), load.boto_client()])

    def step():
        client = next(clients)
        load.send(client, "large-sqs", size=random.randint(64 << 10, 900 << 10), MessageAttributes=BINARY)
        load.drain(client, "large-sqs")
        load.count("large: over SQS, with a binary attribute")
    load.every(10, "large messages over SQS", step)
    return ["large: sent natively", "large: received natively", "large: over SQS, with a binary attribute"]


def long_polls(load):
    load.create_queue("idle")
    waiting, leavers = load.json_client(), itertools.cycle([load.json_client() for _ in load.site.nodes])

    def wait():
        asked = time.monotonic()
        load.receive(waiting, "idle", wait=5)
        load.count("long polls: waited to the end", time.monotonic() - asked > 4)

    def leave():
        leaving = next(leavers)
        try:
            leaving.post("ReceiveMessage", {"QueueUrl": url_of("idle"), "WaitTimeSeconds": 20}, str(uuid.uuid4()))
            time.sleep(0.5)
            load.count("long polls: abandoned")
        except OSError:
            pass  # that node is down
        leaving.close()
    load.every(5, "long polls", wait)
    load.every(1, "abandoned long polls", leave)
    return ["long polls: waited to the end", "long polls: abandoned"]


def topics(load):
    sns = load.boto_client("sns")
    subscriptions = {"all": ("events", {"RawMessageDelivery": "true"}),
                     "red": ("events", {"FilterPolicy": '{"colour": ["red"]}'}),
                     "dear": ("events", {"FilterPolicy": '{"cents": [{"numeric": [">", 50]}]}',
                                         "FilterPolicyScope": "MessageBody", "RawMessageDelivery": "true"}),
                     "steps.fifo": ("steps.fifo", {"RawMessageDelivery": "true"})}
    sns.call("CreateTopic", Name="events")
    sns.call("CreateTopic", Name="steps.fifo", Attributes={"FifoTopic": "true"})
    for queue, (topic, attributes) in subscriptions.items():
        load.create_queue(queue)
        sns.call("Subscribe", TopicArn=arn_of(topic, "sns"), Protocol="sqs", Endpoint=arn_of(queue),
                 Attributes=attributes)
        consume(load, load.json_client(), queue, 2, f"topics: received from {queue}")

    def publish():
        colour, cents = random.choice(("red", "blue")), random.randint(1, 100)
        key, body = load.new_body(cents=cents)
        attributes = {"colour": {"DataType": "String", "StringValue": colour}}
        recipients = []
        for queue, matches in ("all", True), ("red", colour == "red"), ("dear", cents > 50):
            entry = load.ledger.offer(queue, key, digest_of(body, attributes))
            recipients.append(entry) if matches else load.ledger.refuse(entry, "filtered")
        sns.call("Publish", TopicArn=arn_of("events", "sns"), Message=body, MessageAttributes=attributes)
        load.ledger.acknowledge(recipients)

    def publish_in_order():
        bodies = dict(load.new_body() for _ in range(3))
        entries = [load.ledger.offer("steps.fifo", key, digest_of(body), group="g") for key, body in bodies.items()]
        response = sns.call("PublishBatch", TopicArn=arn_of("steps.fifo", "sns"), PublishBatchRequestEntries=[
            {"Id": str(i), "Message": body, "MessageGroupId": "g", "MessageDeduplicationId": key}
            for i, (key, body) in enumerate(bodies.items())])
        take_batch(response, len(entries), lambda done: load.ledger.acknowledge([entries[i] for i in done]))
    steps = itertools.cycle([publish, publish, publish, publish_in_order])
    load.every(0.5, "publisher", lambda: next(steps)())
    return [*(f"topics: received from {queue}" for queue in subscriptions), "ledger: filtered"]


def dead_letters(load):
    load.create_queue("failing")
    load.create_queue("dead")  # second, so that it is emptied after its source
    load.site.quern("queue", "set", "failing", "--dead-letter-queue", "dead", "--max-receives", 2)
    load.ledger.sources["dead"] = "failing"
    client = load.json_client()

    def fail():
        load.receive(client, "failing", wait=0, lease=0)
        return load.length(client, "failing") == 0

    def redriven():
        task = client.call("ListMessageMoveTasks", SourceArn=arn_of("dead"))["Results"][0]
        assert task["Status"] in ("RUNNING", "COMPLETED"), task
        return task["Status"] == "COMPLETED" and task

    def step():
        load.send(client, "failing", 5)
        wait_for(fail, "the messages are dead letters")
        receipts = load.receive(client, "dead", most=2)
        load.delete(client, "dead", receipts)
        load.count("dead letters: received", len(receipts))
        try:
            client.call("StartMessageMoveTask", SourceArn=arn_of("dead"))
        except Refused as error:
            if "running" not in str(error):  # the task of an interrupted round
                raise
            raise Interrupted(str(error)) from error
        load.count("dead letters: redriven", wait_for(redriven, "the redrive ends")["ApproximateNumberOfMessagesMoved"])
        wait_for(lambda: not load.delete(client, "failing", load.receive(client, "failing", wait=0))
                 and load.length(client, "failing") == 0, "the redriven messages are done")
        load.delete(client, "dead", load.receive(client, "dead", wait=0))
    load.every(10, "dead letters", step)
    return ["dead letters: received", "dead letters: redriven"]


def purges(load):
    load.create_queue("purged")
    client = load.json_client()

    def step():
        load.drain(client, "purged")  # so that no purge accounts for a message that was lost earlier
        load.send(client, "purged", 10)
        load.receive(client, "purged", most=2)
        confirm = load.ledger.begin_fence("purged", "purged")
        client.call("PurgeQueue", QueueUrl=url_of("purged"))
        confirm()
        load.send(client, "purged", 3)
    load.every(10, "purges", step)
    return ["ledger: purged"]


def retention(load):
    load.create_queue("expiring", "--retention", "60s")
    load.ledger.retention["expiring"] = 60
    client, rounds = load.json_client(), itertools.count(1)

    def step():
        load.send(client, "expiring", 2)
        if next(rounds) % 15 == 0:
            load.drain(client, "expiring")
    load.every(5, "retention", step)
    return ["ledger: expired"]


ALL = [standard_queue, partitioned_queue, fifo_queue, large_messages, long_polls, topics, dead_letters, purges,
       retention]
