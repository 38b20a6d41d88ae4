"""What the recorded data directories hold. It is written twice: before the last snapshot, and in the log after it."""
from releases import FIRST, until

PLACES = "snapshot", "log"
BINARY = "\x00\x01\udcff\udcfe binary"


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


def write(site, release, place):
    kept = write_basics(site, place)
    if release != FIRST:
        write_features(site, place)
    if release != FIRST and place == "log":
        write_level_6_rules(site)
    return kept


def contents(site):
    """Returns every queue with its counters and messages, and every user, as the command line shows them."""
    queues = {name: {"shown": site.json("queue", "show", name), "messages": site.messages("peek", name, "--max", 1000)}
              for name in site.quern("queue", "list").stdout.split()}
    return {"queues": queues, "users": site.json("user", "list")["users"]}
