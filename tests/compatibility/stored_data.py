"""What the recorded data directories hold. It is written twice: before the last snapshot, and in the log after it."""
import json

from releases import FIRST, SECOND, THIRD, until

PLACES = "snapshot", "log"
BINARY = "\x00\x01\udcff\udcfe binary"
# The first condition holds for the tests' clients, and the second does not.
CONDITIONS = json.dumps({"Version": "2012-10-17", "Statement": [
    {"Effect": "Deny", "Principal": "*", "Action": action, "Condition": {operator: {"aws:SourceIp": "127.0.0.0/8"}}}
    for action, operator in (("sqs:SendMessage", "IpAddress"), ("sqs:ReceiveMessage", "NotIpAddress"))]})


def write_basics(site, place):
    """Returns what only its writer can know: receipts and a user's key."""
    jobs, kept = f"{place}-jobs", {}
    site.quern("queue", "create", jobs, "--visibility", "12h", "--max-messages", 100, "--tag", "team=billing")
    for body in "deleted", "leased", "returned", "ready ✓", BINARY:
        site.quern("send", jobs, stdin=body)
    site.quern("send", jobs, "delayed", "--delay", "2h")
    deleted, leased, returned = (message["receipt"] for message in site.messages("receive", jobs, "--max", 3))
    site.quern("delete", jobs, deleted)
    site.quern("visibility", jobs, returned, "0s")
    kept["receipt"] = leased
    for fate in "purge", "delete":
        site.quern("queue", "create", f"{place}-{fate}d")
        site.quern("send", f"{place}-{fate}d", "gone")
        site.quern("queue", fate, f"{place}-{fate}d")
    kept["user"] = site.json("user", "create", f"{place}-worker")
    site.quern("user", "grant", f"{place}-worker", "send", "peek", "purge", "--prefix", place)
    site.quern("user", "grant", f"{place}-worker", "purge", "--deny")
    return kept


def make_dead_letters(site, source, target, bodies):
    """Returns their last receipts."""
    site.quern("queue", "create", source, "--dead-letter-queue", target, "--max-receives", 1, "--visibility", "12h")
    site.quern("send", source, "--lines", "-", stdin="\n".join(bodies))
    receipts = [message["receipt"] for message in site.messages("receive", source, "--max", len(bodies))]
    for receipt in receipts:
        site.quern("visibility", source, receipt, "0s")
    assert site.messages("receive", source) == []
    return receipts


def write_features(site, place):
    fifo = f"{place}-orders.fifo"
    site.quern("queue", "create", fifo, "--visibility", "12h")
    for body in "a1", "b1", "a2", "b2":
        site.quern("send", fifo, body, "--group", body[0], "--deduplication-id", body)
    site.quern("receive", fifo)
    site.quern("queue", "create", f"{place}-urgent", "--priorities", 3)
    for body, priority in ("low", 0), ("high", 2), ("middle", 1):
        site.quern("send", f"{place}-urgent", body, "--priority", priority, "--attribute", f"rank={body}")
    site.quern("queue", "create", f"{place}-dead")
    make_dead_letters(site, f"{place}-failing", f"{place}-dead", ["poison 1", "poison 2"])
    until(lambda: site.counters(f"{place}-dead")["ready"] == 2, "the dead letters have arrived")
    site.quern("queue", "create", f"{place}-wide", "--partitions", 4)
    site.quern("send", f"{place}-wide", "spread")
    site.quern("user", "grant", f"{place}-worker", "observe")


def write_level_6_rules(site):
    """Leaves entries in the log that level 7 would apply differently."""
    site.quern("queue", "create", "rule-dead")
    make_dead_letters(site, "rule-evicted", "rule-dead", [f"dead {number}" for number in range(5)])
    until(lambda: site.counters("rule-dead")["ready"] == 5, "the dead letters have arrived")
    site.quern("queue", "set", "rule-evicted", "--max-messages", 2, "--overflow", "drop_oldest")
    site.quern("send", "rule-evicted", "--lines", "-", stdin="fresh 1\nfresh 2")
    site.quern("redrive", "start", "rule-dead")
    until(lambda: "completed" in site.quern("redrive", "list", "rule-dead").stdout, "the redrive is done")

    site.quern("queue", "create", "rule-delayed", "--max-messages", 3, "--overflow", "drop_oldest")
    site.quern("send", "rule-delayed", "--lines", "-", "--delay", "1h", stdin="old 1\nold 2")
    for number in 1, 2, 3:
        site.quern("send", "rule-delayed", f"new {number}")

    site.quern("queue", "create", "rule-late", "--retention", "1h")
    site.quern("send", "rule-late", "never due", "--delay", "3h")

    site.quern("queue", "create", "rule-paused")
    site.quern("queue", "pause", "rule-paused")
    site.quern("delete", "rule-waiting", *make_dead_letters(site, "rule-waiting", "rule-paused", ["deleted late"]))


def receive_twice(site, queue, body):
    """Sends a message and leaves it leased. Returns the receipt of its first receive."""
    site.quern("send", queue, body)
    receipt = site.messages("receive", queue)[0]["receipt"]
    site.quern("visibility", queue, receipt, "0s")
    assert site.messages("receive", queue)[0]["body"] == body
    return receipt


def call_as_sdk(site, place):
    """The first time this sends, receives and purges. Later the same calls are retries."""
    sent = site.sqs("SendMessage", f"{place}-retried", f"{place} send", MessageBody="once")
    received = site.sqs("ReceiveMessage", f"{place}-retried", f"{place} receive")
    site.sqs("PurgeQueue", f"{place}-spared", f"{place} purge")
    return {"sent": sent, "received": received}


def write_level_7(site, place):
    """Returns the receipts for late deletes, and the responses to an SDK's calls."""
    kept = {"late": {}}
    site.quern("cluster", "set", "encrypted_disks=on" if place == "snapshot" else "late_deletes=accept")
    for rule in "accept", "ignore":
        queue = f"{place}-{rule}"
        site.quern("queue", "create", queue, "--late-deletes", rule, "--visibility", "12h")
        site.quern("delete", queue, receive_twice(site, queue, "deleted late"), check=rule == "accept")
        kept["late"][rule] = receive_twice(site, queue, "received twice")
    site.quern("queue", "create", f"{place}-split", "--partitions", 4, "--min-partitions", 2)
    until(lambda: len(site.json("queue", "show", f"{place}-split").get("parts", ())) == 2, "it has two partitions")
    site.quern("send", f"{place}-split", "in a partition")
    site.quern("queue", "create", f"{place}-guarded")
    site.quern("send", f"{place}-guarded", "before the policy")
    site.quern("queue", "policy", f"{place}-guarded", stdin=CONDITIONS)

    for queue in "retried", "spared", "renewed":
        site.quern("queue", "create", f"{place}-{queue}", "--visibility", "12h")
    site.sqs("SetQueueAttributes", f"{place}-retried", Attributes={"SqsManagedSseEnabled": "false"})
    site.quern("send", f"{place}-spared", "before the purge")
    kept["sdk"] = call_as_sdk(site, place)
    site.quern("send", f"{place}-spared", "after the purge")
    site.quern("send", f"{place}-renewed", "expired and renewed")
    expired, = site.sqs("ReceiveMessage", f"{place}-renewed", VisibilityTimeout=0)["Messages"]
    site.sqs("ChangeMessageVisibility", f"{place}-renewed", ReceiptHandle=expired["ReceiptHandle"],
             VisibilityTimeout=36_000)

    # Level 6 would keep the delayed messages, and let the dead letter expire while it waits.
    site.quern("queue", "create", f"{place}-dropping", "--max-messages", 3, "--overflow", "drop_oldest")
    site.quern("send", f"{place}-dropping", "--lines", "-", "--delay", "1h", stdin="old 1\nold 2")
    for number in 1, 2, 3:
        site.quern("send", f"{place}-dropping", f"new {number}")
    site.quern("queue", "create", f"{place}-paused")
    site.quern("queue", "pause", f"{place}-paused")
    make_dead_letters(site, f"{place}-waiting", f"{place}-paused", ["waits"])
    site.quern("queue", "set", f"{place}-waiting", "--retention", "1h")
    return kept


def write(site, release, place):
    kept = write_basics(site, place)
    if release != FIRST:
        write_features(site, place)
    if release == SECOND and place == "log":
        write_level_6_rules(site)
    if release == THIRD:
        kept |= write_level_7(site, place)
    return kept


def contents(site):
    """Returns every queue with its counters and messages, and every user, as the command line shows them."""
    queues = {name: {"shown": site.json("queue", "show", name), "messages": site.messages("peek", name, "--max", 1000)}
              for name in site.quern("queue", "list").stdout.split()}
    return {"queues": queues, "users": site.json("user", "list")["users"]}
