"""What operators and deployments do during the soak. Each function sets up one job, and names what it must achieve."""
import ctypes
import itertools
import json
import os
import re
import signal

from clients import Interrupted, Refused, arn_of, url_of
from site_of_nodes import fetch
from workload import digest_of, wait_for

BACKUPS_KEPT = 2
RESTARTING = 3  # the node that is stopped all through the run
PR_SET_CHILD_SUBREAPER = 36


def adopt_nodes():
    """The nodes that start from now on become children of this process, which can then get their exit status."""
    assert ctypes.CDLL(None).prctl(PR_SET_CHILD_SUBREAPER, *map(ctypes.c_ulong, (1, 0, 0, 0))) == 0


def metric(node, name):
    found = re.search(rf"^quern_{name} (\d+)$", fetch(node.url() + "/metrics")[1], re.M)
    return found and int(found[1])


def check_damage(load, node):
    wait_for(lambda: metric(node, "damage_found_total") is not None, f"{node.host} shows its metrics")
    if (damage := metric(node, "damage_found_total")) != 0:
        load.failures.append(f"{node.host}: damage_found_total is {damage}")


def stop_node(load, node, number):
    check_damage(load, node)  # the count begins again with each start
    pid = node.pid()
    node.stop(number)
    status = os.waitstatus_to_exitcode(os.waitpid(pid, 0)[1])
    if status != (0 if number == signal.SIGTERM else -number):
        load.failures.append(f"{node.host}: exit status {status} after {number.name}")


def refuses(code, request):
    try:
        request()
    except Refused as error:
        if code not in str(error):
            raise
        return True
    return False


def passing_queues(load):
    """Each queue and topic has a new name."""
    client, sns, numbers = load.json_client(), load.boto_client("sns"), itertools.count()

    def subscribe_and_publish(name):
        topic = sns.call("CreateTopic", Name=name)["TopicArn"]
        subscription = sns.call("Subscribe", TopicArn=topic, Protocol="sqs", Endpoint=arn_of(name))["SubscriptionArn"]
        key, body = load.new_body()
        entry = load.ledger.offer(name, key, digest_of(body))
        sns.call("Publish", TopicArn=topic, Message=body)
        load.ledger.acknowledge([entry])
        sns.call("Unsubscribe", SubscriptionArn=subscription)
        wait_for(lambda: load.length(client, name) == 3, "the topic has delivered")
        sns.call("DeleteTopic", TopicArn=topic)
        load.count("topics created and deleted")

    def step():
        number = next(numbers)
        name = f"passing-{number}"
        client.call("CreateQueue", QueueName=name, tags={"round": str(number)})
        load.queues.append(name)  # in case this round is interrupted
        load.send(client, name, 2)
        if number % 5 == 0:
            subscribe_and_publish(name)
        load.drain(client, name)
        load.send(client, name)
        load.queues.remove(name)
        confirm = load.ledger.begin_fence(name, "deleted with its queue")
        client.call("DeleteQueue", QueueUrl=url_of(name))
        confirm()
        load.count("queues created and deleted")
    load.every(3, "passing queues", step)
    return ["queues created and deleted", "topics created and deleted", "ledger: deleted with its queue"]


def passing_users(load):
    load.create_queue("guarded")
    owner, numbers = load.json_client(), itertools.count()

    def denied(client, code="AccessDenied"):
        key, body = load.new_body()
        entry = load.ledger.offer("guarded", key, digest_of(body))
        if refuses(code, lambda: client.call("SendMessage", QueueUrl=url_of("guarded"), MessageBody=body)):
            if not client.retried:  # or else an earlier attempt may have been stored
                load.ledger.refuse(entry, "denied")
            return True
        load.ledger.acknowledge([entry])
        return False

    def set_policy(text):
        owner.call("SetQueueAttributes", QueueUrl=url_of("guarded"), Attributes={"Policy": text})

    def step():
        name = f"user-{next(numbers)}"
        made = load.quern("user", "create", name)[0]
        load.quern("user", "grant", name, "send", "--queue", "guarded")
        added = load.quern("user", "add-key", name)[0]
        old, new = (load.json_client((one["key"], one["secret"])) for one in (made, added))
        wait_for(lambda: not denied(old, ""), "the grant counts")
        load.quern("user", "remove-key", name, made["key"])
        wait_for(lambda: denied(old, "InvalidSignature"), "the removed key is refused")
        wait_for(lambda: not denied(new, ""), "the new key works")
        load.count("keys rotated")
        set_policy(json.dumps({"Statement": {"Effect": "Deny", "Action": "sqs:SendMessage",
                                             "Principal": {"AWS": f"arn:aws:iam::000000000000:user/{name}"}}}))
        wait_for(lambda: denied(new), "the policy denies")
        set_policy("")
        wait_for(lambda: not denied(new), "the policy is gone")
        load.count("policies set and removed")
        load.quern("user", "revoke", name, "all")
        wait_for(lambda: denied(new), "the grant is gone")
        load.count("grants given and revoked")
        old.close()
        new.close()
        load.quern("user", "delete", name)
        load.count("users created and deleted")
        load.drain(owner, "guarded")
    load.every(15, "passing users", step)
    return ["keys rotated", "policies set and removed", "grants given and revoked", "users created and deleted",
            "ledger: denied"]


def monitoring(load):
    secret, nodes = (load.site.cluster / "admin.secret").read_text().strip(), itertools.cycle(load.site.nodes)

    def scrape():
        url = next(nodes).url()
        for path, name in (("", "node_ready"), ("/queues", "queue_messages"), ("/topics", "topic_messages")):
            load.count(f"scrapes of /metrics{path}", f"quern_{name}" in fetch(f"{url}/metrics{path}")[1])

    def browse():
        url, cookie = load.site.nodes[0].url(), ""

        def ask(path, **given):
            status, body, headers = fetch(url + path, json.dumps(given).encode() if "/api/" in path else None,
                                          {"X-Quern": "1", "Origin": url, "Cookie": cookie})
            if status != 200:
                raise (Refused if 400 <= status < 500 else Interrupted)(f"{path}: {status} {body}")
            return body, headers
        ask("/")
        cookie = ask("/api/sign-in", key="admin", secret=secret)[1]["Set-Cookie"].split(";")[0]
        assert "queue_list" in json.loads(ask("/live")[0])
        ask("/api/queue/show", queue="plain")
        ask("/api/sign-out")
        load.count("console sessions")
    load.every(5, "scrapes", scrape)
    load.every(15, "console", browse)
    return [*(f"scrapes of /metrics{path}" for path in ("", "/queues", "/topics")), "console sessions"]


def backups(load, period):
    def step():
        load.quern("backup", "create", "backups")
        verified = load.quern("backup", "verify", "backups")[0]
        assert verified["sound"] and not verified["left_out"], verified
        load.count("backups verified")
        pruned = load.quern("backup", "prune", "backups", "--keep", BACKUPS_KEPT, "--grace", "1s")[0]
        assert len(pruned["kept"]) <= BACKUPS_KEPT, pruned
        load.count("backups pruned", len(pruned["removed"]))
    load.every(period, "backups", step)
    return ["backups verified", "backups pruned"]


def moves(load):
    turns = itertools.cycle([("queue", "plain"), ("queue", "orders.fifo"), ("topic", "events"), ("queue", "failing")])

    def step():
        kind, name = next(turns)
        group = load.quern(kind, "show", name)[0]["group"] % 4 + 1
        wait_for(lambda: not refuses("while a backup", lambda: load.quern("cluster", f"move-{kind}", name, group)),
                 "the backup has ended")
        assert load.quern(kind, "show", name)[0]["group"] == group
        load.count(f"{kind}s moved")
    load.every(12, "moves", step)
    return ["queues moved", "topics moved"]


def restarts(load, period):
    """Node 1 never stops, and node 2 only once, early in the warm-up, so that their processes can be judged."""
    signals = itertools.cycle([(signal.SIGKILL, "nodes killed"), (signal.SIGTERM, "nodes stopped")])
    turns = itertools.count()

    def step():
        if load.sending_ends.wait(period / 2):
            return
        node = load.site.nodes[1 if next(turns) == 0 else RESTARTING - 1]
        number, feature = next(signals)
        assert all(one.pid() for one in load.site.nodes), "a node has ended by itself"
        stop_node(load, node, number)
        load.sending_ends.wait(period / 8)
        node.start()
        wait_for(lambda: fetch(node.url() + "/ready")[0] == 200, f"{node.host} is ready again")
        load.count(feature)
    load.every(period, "restarts", step)
    return ["nodes killed", "nodes stopped"]
