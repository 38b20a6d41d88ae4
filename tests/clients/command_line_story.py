"""Quern's own command line, with FIFO queues, priorities, pauses, dead letters and redrives."""
import json
import os

import boto3

from command_line import answer, counters, expect, kill_leader_of, objects, quern, refused, says, until


def bodies(line):
    return [one["body"] for one in objects(line)]


def reasons(what):
    return [one["reason"] for one in answer(f"queue explain {what}")["findings"]]


def fifo():
    expect(answer("bench --groups 3 --backlog 20 --seconds 1 --rate 200 --verify")["lost"], 0)
    quern("queue create orders.fifo --visibility 5m")
    refused("send orders.fifo x", "group")
    refused("send orders.fifo x --group a", "deduplication")
    ids = [answer(f"send orders.fifo {body} --group {body[0]} --deduplication-id {body}")["id"]
           for body in ("a1", "b1", "a2")]
    held = answer("receive orders.fifo --attempt-id first")
    expect((held["body"], held["group"], held["deduplication_id"]), ("a1", "a", "a1"))
    kill_leader_of("orders.fifo")
    expect(answer("receive orders.fifo --attempt-id first")["receipt"], held["receipt"])
    expect(bodies("receive orders.fifo --max 10 --delete"), ["b1"])
    expect([reasons(f"orders.fifo {one}") for one in ids], [["leased"], ["gone"], ["behind_group_head"]])
    quern(f"delete orders.fifo {held['receipt']}")
    expect(quern("send orders.fifo other --group a --deduplication-id a1"), ids[0] + "\n")
    expect(bodies("receive orders.fifo --max 10 --delete"), ["a2"])
    quern("queue set orders.fifo --content-deduplication on")
    expect(quern("send orders.fifo same --group a"), quern("send orders.fifo same --group a"))


def priorities_and_tenants():
    quern("queue create urgent --priorities 3")
    for body, priority in ("low", 0), ("high", 2), ("middle", 1):
        quern(f"send urgent {body} --priority {priority}")
    refused("send urgent x --priority 3", "no such priority")
    refused("send urgent x --deduplication-id x", "only a FIFO queue")
    expect(bodies("receive urgent --max 10 --delete"), ["high", "middle", "low"])
    for body in "a1", "a2", "a3", "b1":
        quern(f"send urgent {body} --group {body[0]}")
    expect(bodies("receive urgent --max 2"), ["a1", "b1"])


def pauses():
    quern("queue create mail")
    quern("send mail first")
    expect(answer("queue pause mail"), {"paused": "mail"})
    refused("send mail second", "queue_paused")
    expect(reasons("mail"), ["sends_paused", "receives_paused", "ready", "nobody_asks"])
    says(quern("queue resume mail --sends"), "takes sends, and hands out nothing")
    quern("send mail second")
    expect(bodies("receive mail"), [])
    says(quern("queue explain mail"), "the queue is paused and delivers no messages")
    expect(answer("queue resume mail"), {"resumed": "mail"})
    expect(bodies("receive mail --max 10 --delete"), ["first", "second"])


def dead_letters():
    quern("queue create failed --allow-sources jobs,reports")
    refused("queue create other --dead-letter-queue failed --max-receives 1", "does not allow")
    for queue in "jobs", "reports":
        quern(f"queue create {queue} --dead-letter-queue failed --max-receives 1")
    expect(quern("queue sources failed"), "jobs\nreports\n")
    expect(answer("queue sources jobs"), {"queues": []})
    ids = [answer(f"send jobs {number}")["id"] for number in range(10)]
    expect(len(objects("receive jobs --max 10 --visibility 0")), 10)
    expect(bodies("receive jobs"), [])
    until(lambda: counters("failed")["ready"] == 10)
    origins = [one["dead_letter_of"] for one in objects("peek failed")]
    expect([(one["queue"], one["id"]) for one in origins], [("jobs", one) for one in ids])


def redrives():
    def latest():
        return max(answer("redrive list failed")["redrives"], key=lambda one: one["id"])

    refused("redrive start failed --to nowhere", "queue_does_not_exist")
    slow = answer("redrive start failed --to reports --rate 1")["redrive"]
    refused("redrive start failed", "already_exists")
    until(lambda: latest()["moved"] > 0)
    expect(answer("redrive cancel failed")["redrive"], slow)
    until(lambda: latest()["state"] == "cancelled")
    moved = latest()["moved"]
    says(quern("redrive start failed"), "has started")
    until(lambda: latest()["state"] == "completed")
    says(quern("redrive list failed"), "its source")
    numbers = [str(number) for number in range(10)]
    expect([bodies(f"peek {queue}") for queue in ("reports", "jobs", "failed")], [numbers[:moved], numbers[moved:], []])
    expect(answer("receive jobs")["receive_count"], 1)


def beside_sqs():
    sqs = boto3.client("sqs", endpoint_url=os.environ["AWS_ENDPOINT_URL"])
    url = sqs.create_queue(QueueName="shared")["QueueUrl"]
    sent = sqs.send_message(QueueUrl=url, MessageBody="m", MessageAttributes={
        "b": {"DataType": "Binary", "BinaryValue": b"\0"}, "n": {"DataType": "Number", "StringValue": "1"}})
    expect(reasons(f"shared {sent['MessageId']}"), ["ready", "nobody_asks"])
    refused("queue explain shared nonsense", "not a Quern or SQS message id")
    expect(answer("receive shared --delete")["attributes"],
           {"b": {"type": "Binary", "value": "AA=="}, "n": {"type": "Number", "value": "1"}})
    quern("send shared --attribute z=1 --attribute a=b=c body=m")
    for wrong in "=1", "a", "a" * 257 + "=1":
        refused(f"send shared m --attribute {wrong}", "NAME=TEXT")
    refused("send shared m --attribute AWS.a=1", "reserved")
    refused("send shared m --attribute a=1 --attribute a=2", "same name")
    [got] = sqs.receive_message(QueueUrl=url, MessageAttributeNames=["All"])["Messages"]
    expect(got["Body"], "body=m")
    expect({name: one["StringValue"] for name, one in got["MessageAttributes"].items()}, {"a": "b=c", "z": "1"})

    admin = "--key admin --secret-file " + os.path.expanduser("~/admin.secret")
    guest = answer(f"{admin} user create guest --account 444455556666")
    quern(f"{admin} user grant guest send")
    secret = os.path.expanduser("~/guest.secret")
    with open(os.open(secret, os.O_WRONLY | os.O_CREAT, 0o600), "w") as file:
        file.write(guest["secret"])
    sqs.add_permission(QueueUrl=url, Label="guest", AWSAccountIds=["444455556666"], Actions=["SendMessage"])
    send = f"--key {guest['key']} --secret-file {secret} send {url.split('/')[-2]}:shared hello"
    refused(send, "444455556666 (--sender")
    quern(f"{send} --sender 444455556666")
    expect(answer("receive shared")["sender"], "444455556666")

    def policy(effect, queue, **more):
        return json.dumps({"Statement": {"Effect": effect, "Principal": {"AWS": "444455556666"}, "Action": "sqs:SendMessage",
                                         "Resource": f"arn:aws:sqs:eu-west-1:{url.split('/')[-2]}:{queue}", **more}})
    quern("queue set shared --no-policy")
    refused("queue policy shared", "--region", stdin=policy("Allow", "shared"))
    refused("queue policy shared --region us-east-1", "no Resource", stdin=policy("Allow", "shared"))
    refused("queue policy shared", "--region", stdin=policy("Allow", "shared").replace("eu-west-1", ""))
    set_policy = "queue policy shared --region eu-west-1"
    refused(set_policy, "--no-policy", stdin="")
    refused(set_policy, "statement 1 has no Resource", stdin=policy("Deny", "other"))
    refused(f"{send} --sender 444455556666", "queue_does_not_exist")
    quern("queue create shared-failed")
    quern("queue set shared --dead-letter-queue shared-failed --max-receives 5")
    in_full = set_policy.replace("shared", url.split("/")[-2] + ":shared")
    assert "changed" in json.loads(quern(in_full + " --json", stdin=policy("Allow", "shared")))
    says(quern("queue show shared"), "shared-failed")
    quern(f"{send} --sender 444455556666")
    kept = sqs.get_queue_attributes(QueueUrl=url, AttributeNames=["Policy"])["Attributes"]["Policy"]
    expect(json.loads(kept), json.loads(policy("Allow", "shared")))


def errors():
    [paused] = answer("errors queue_paused")["errors"]
    expect(paused["outcome"], "not_applied")
    says(quern("errors"), paused["meaning"])
    says(quern("errors queue_paused"), paused["next_step"])
    says(quern("errors EmptyBatchRequest"), "status 400")
    says(quern("errors OverLimit"), "queue_full: The queue, or the topic's backlog, has reached")
    expect([one["code"] for one in answer("errors QueueDoesNotExist")["errors"]], ["queue_does_not_exist"])
    refused("errors nonsense", "`quern errors` lists them")


for part in fifo, priorities_and_tenants, pauses, dead_letters, redrives, beside_sqs, errors:
    part()
