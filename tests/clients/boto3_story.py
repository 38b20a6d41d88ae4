"""Debian's boto3, which speaks the Query protocol."""
import hashlib
import itertools
import json
import os
import subprocess
import threading
import time

import boto3
import botocore.exceptions

from command_line import adapt
from queue_kinds import ACCOUNT, QUALIFIER, URL_PATH

ENDPOINT = os.environ["AWS_ENDPOINT_URL"]
sqs = boto3.client("sqs", endpoint_url=ENDPOINT)
sqs.meta.events.register("after-call.sqs.CreateQueue",
                         lambda parsed, **_: "QueueUrl" in parsed and adapt(parsed["QueueUrl"].split("/")[-1]))


def refused(code, call, **parameters):
    try:
        call(**parameters)
    except botocore.exceptions.ClientError as error:
        assert error.response["Error"]["Code"] == code, error.response
        return error
    raise AssertionError(f"{code} was expected")


def attributes(url):
    return sqs.get_queue_attributes(QueueUrl=url, AttributeNames=["All"])["Attributes"]


def queues():
    assert boto3.client("sts", endpoint_url=ENDPOINT).get_caller_identity()["Arn"] == f"arn:aws:iam::{ACCOUNT}:user/team"
    assert "QueueUrls" not in sqs.list_queues()
    url = sqs.create_queue(QueueName="jobs", Attributes={"VisibilityTimeout": "300"}, tags={"a": "1"})["QueueUrl"]
    assert url == ENDPOINT + URL_PATH + "jobs" == sqs.get_queue_url(QueueName="jobs")["QueueUrl"]
    assert sqs.create_queue(QueueName="jobs")["QueueUrl"] == url
    assert sqs.create_queue(QueueName="jobs", Attributes={"DelaySeconds": "0"})["QueueUrl"] == url
    error = refused("QueueAlreadyExists", sqs.create_queue, QueueName="jobs", Attributes={"DelaySeconds": "1"})
    assert isinstance(error, sqs.exceptions.QueueNameExists) and str(error).endswith("attribute DelaySeconds")
    others = [sqs.create_queue(QueueName=f"other-{n}")["QueueUrl"] for n in range(5)]
    pages = sqs.get_paginator("list_queues").paginate(QueueNamePrefix="other", PaginationConfig={"PageSize": 2})
    assert [page["QueueUrls"] for page in pages] == [others[:2], others[2:4], others[4:]]
    sqs.set_queue_attributes(QueueUrl=url, Attributes={"MessageRetentionPeriod": "600"})
    sqs.set_queue_attributes(QueueUrl=url, Attributes={"RedrivePolicy": ""})
    wanted = {"MessageRetentionPeriod": "600", "VisibilityTimeout": "300", "MaximumMessageSize": "1048576",
              "QueueArn": f"arn:aws:sqs:eu-west-1:{ACCOUNT}:jobs"}
    assert wanted.items() <= attributes(url).items()
    assert abs(int(attributes(url)["CreatedTimestamp"]) - time.time()) < 120
    sqs.tag_queue(QueueUrl=url, Tags={"b": "<&>", "c": ""})
    sqs.untag_queue(QueueUrl=url, TagKeys=["a", "unknown"])
    assert sqs.list_queue_tags(QueueUrl=url)["Tags"] == {"b": "<&>", "c": ""}
    return url


def one_message(url):
    body = " a+b <&>\"' \r\n\t\u00e9\U0001f600 ]]> "
    given = {"text": {"DataType": "String.x", "StringValue": "<\r>"}, "raw": {"DataType": "Binary", "BinaryValue": b"\0\xff"}}
    sent = sqs.send_message(QueueUrl=url, MessageBody=body, MessageAttributes=given,
                            MessageSystemAttributes={"AWSTraceHeader": {"DataType": "String", "StringValue": "Root=1"}})
    [got] = sqs.receive_message(QueueUrl=url, AttributeNames=["All"], MessageAttributeNames=["All"])["Messages"]
    assert (got["Body"], got["MessageAttributes"], got["MessageId"]) == (body, given, sent["MessageId"])
    assert got["MD5OfBody"] == sent["MD5OfMessageBody"] == hashlib.md5(body.encode()).hexdigest()
    assert got["MD5OfMessageAttributes"] == sent["MD5OfMessageAttributes"]
    assert got["Attributes"]["AWSTraceHeader"] == "Root=1"
    assert "Messages" not in sqs.receive_message(QueueUrl=url)
    sqs.change_message_visibility(QueueUrl=url, ReceiptHandle=got["ReceiptHandle"], VisibilityTimeout=1)
    [again] = sqs.receive_message(QueueUrl=url, WaitTimeSeconds=20, AttributeNames=["ApproximateReceiveCount"])["Messages"]
    assert again["Attributes"] == {"ApproximateReceiveCount": "2"} and "MessageAttributes" not in again
    refused("InvalidParameterValue", sqs.change_message_visibility, QueueUrl=url, ReceiptHandle=got["ReceiptHandle"],
            VisibilityTimeout=0)
    for _ in range(2):
        sqs.delete_message(QueueUrl=url, ReceiptHandle=again["ReceiptHandle"])
    refused("ReceiptHandleIsInvalid", sqs.delete_message, QueueUrl=url, ReceiptHandle="garbage")


def sizes(url):
    attribute = {"k": {"DataType": "String", "StringValue": "v"}}  # counts as 8 bytes
    for limit in 1024, 1048576:
        sqs.set_queue_attributes(QueueUrl=url, Attributes={"MaximumMessageSize": str(limit)})
        sqs.send_message(QueueUrl=url, MessageBody="&" * (limit - 8), MessageAttributes=attribute)
        error = refused("InvalidParameterValue", sqs.send_message, QueueUrl=url, MessageBody="&" * (limit - 7),
                        MessageAttributes=attribute)
        assert str(error).endswith(f"Message must be shorter than {limit} bytes.")
        assert sqs.receive_message(QueueUrl=url)["Messages"][0]["Body"] == "&" * (limit - 8)
    sqs.send_message(QueueUrl=url, MessageBody="later", DelaySeconds=900)
    assert [attributes(url)["ApproximateNumberOfMessages" + kind] for kind in ("", "NotVisible", "Delayed")] == ["0", "2", "1"]
    sqs.purge_queue(QueueUrl=url)


def long_poll(url):
    sender = threading.Timer(1, sqs.send_message, kwargs={"QueueUrl": url, "MessageBody": "wake up"})
    sender.start()
    [got] = sqs.receive_message(QueueUrl=url, WaitTimeSeconds=20)["Messages"]
    sender.join()
    sqs.delete_message(QueueUrl=url, ReceiptHandle=got["ReceiptHandle"])


def batches_while_the_leader_dies(url):
    sent, received, after = [], [], 0
    for batch in itertools.takewhile(lambda _: after < 5, itertools.count()):
        if batch == 5:
            print("kill the leader of jobs", flush=True)
        after += os.path.exists(os.environ["KILLED"])
        bodies = [f"{batch}-{n}" for n in range(9)]
        entries = [{"Id": body, "MessageBody": body} for body in bodies] + [{"Id": "bad", "MessageBody": "\0"}]
        result = sqs.send_message_batch(QueueUrl=url, Entries=entries)
        assert [one["Id"] for one in result["Successful"]] == bodies
        assert [(one["Id"], one["Code"], one["SenderFault"]) for one in result["Failed"]] == [("bad", "InvalidMessageContents", True)]
        sent += bodies
    while messages := sqs.receive_message(QueueUrl=url, MaxNumberOfMessages=10).get("Messages"):
        received += [one["Body"] for one in messages]
        entries = [{"Id": one["Body"], "ReceiptHandle": one["ReceiptHandle"]} for one in messages]
        longer = [dict(entry, VisibilityTimeout=600) for entry in entries]
        assert len(sqs.change_message_visibility_batch(QueueUrl=url, Entries=longer)["Successful"]) == len(messages)
        assert len(sqs.delete_message_batch(QueueUrl=url, Entries=entries)["Successful"]) == len(messages)
    assert sorted(received) == sorted(sent)
    assert attributes(url)["ApproximateNumberOfMessagesNotVisible"] == "0"


def fifo_while_the_leader_dies():
    url = sqs.create_queue(QueueName="orders.fifo", Attributes={"FifoQueue": "true"})["QueueUrl"]
    refused("MissingParameter", sqs.send_message, QueueUrl=url, MessageBody="x", MessageDeduplicationId="x")

    def send(number, body):
        sent = sqs.send_message(QueueUrl=url, MessageBody=body, MessageGroupId=str(number % 3),
                                MessageDeduplicationId=str(number))
        return sent["MessageId"], sent["SequenceNumber"]

    def receive(**more):
        return sqs.receive_message(QueueUrl=url, VisibilityTimeout=300, **more).get("Messages", [])

    ids = [send(number, str(number)) for number in range(9)]
    [held] = receive(ReceiveRequestAttemptId="first")
    os.remove(os.environ["KILLED"])
    print("kill the leader of orders.fifo", flush=True)
    while not os.path.exists(os.environ["KILLED"]):
        ids.append(send(len(ids), str(len(ids))))
    assert [send(number, "a duplicate") for number in range(9)] == ids[:9]
    assert receive(ReceiveRequestAttemptId="first") == [held]

    def drain():
        groups = {}
        while messages := receive(MaxNumberOfMessages=10, AttributeNames=["MessageGroupId"]):
            for one in messages:
                groups.setdefault(one["Attributes"]["MessageGroupId"], []).append(int(one["Body"]))
            entries = [{"Id": one["Body"], "ReceiptHandle": one["ReceiptHandle"]} for one in messages]
            sqs.delete_message_batch(QueueUrl=url, Entries=entries)
        return groups

    # The lease that the dead leader gave holds up its group, and no other.
    assert drain() == {"1": list(range(1, len(ids), 3)), "2": list(range(2, len(ids), 3))}
    sqs.delete_message(QueueUrl=url, ReceiptHandle=held["ReceiptHandle"])
    assert drain() == {"0": list(range(3, len(ids), 3))}


def dead_letters(url):
    failed = sqs.create_queue(QueueName="failed")["QueueUrl"]
    policy = {"deadLetterTargetArn": attributes(failed)["QueueArn"], "maxReceiveCount": 2}
    sqs.set_queue_attributes(QueueUrl=url, Attributes={"RedrivePolicy": json.dumps(policy)})
    assert json.loads(attributes(url)["RedrivePolicy"]) == policy
    assert sqs.list_dead_letter_source_queues(QueueUrl=failed)["queueUrls"] == [url]
    sent = sqs.send_message(QueueUrl=url, MessageBody="poison")
    answers = [sqs.receive_message(QueueUrl=url, VisibilityTimeout=0) for _ in range(3)]
    assert ["Messages" in answer for answer in answers] == [True, True, False]
    look = {"WaitTimeSeconds": 20, "VisibilityTimeout": 0, "AttributeNames": ["All"]}
    [dead] = sqs.receive_message(QueueUrl=failed, **look)["Messages"]
    assert dead["MessageId"] == sent["MessageId"]
    assert dead["Attributes"]["DeadLetterQueueSourceArn"] == attributes(url)["QueueArn"]
    subprocess.run(["quern", "redrive", "start", QUALIFIER + "failed"], check=True)
    [back] = sqs.receive_message(QueueUrl=url, **look)["Messages"]
    assert (back["Body"], back["Attributes"]["ApproximateReceiveCount"]) == ("poison", "1")
    assert "Messages" not in sqs.receive_message(QueueUrl=failed)


jobs = queues()
for part in one_message, sizes, long_poll, batches_while_the_leader_dies, dead_letters:
    part(jobs)
fifo_while_the_leader_dies()
sqs.delete_queue(QueueUrl=jobs)
gone = refused("AWS.SimpleQueueService.NonExistentQueue", sqs.send_message, QueueUrl=jobs, MessageBody="x")
assert isinstance(gone, sqs.exceptions.QueueDoesNotExist)
refused("AWS.SimpleQueueService.NonExistentQueue", sqs.delete_queue, QueueUrl=jobs)
