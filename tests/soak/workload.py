"""What all activities of the soak share: threads, counts, and sends and receives that go through the ledger."""
import base64
import collections
import hashlib
import itertools
import json
import random
import re
import ssl
import threading
import time
import traceback

from clients import BotoClient, Interrupted, JsonClient, Refused, url_of
from ledger import Delivery, Ledger

LEASE = 30  # seconds, the default of queues
PATIENCE = 120  # seconds, for anything that must happen soon


def digest_of(body, attributes=None):
    """Attributes are as SQS gives them, binary values in Base64 or not."""
    def value_of(attribute):
        value = attribute.get("StringValue") or attribute["BinaryValue"]
        return value if isinstance(value, str) else base64.b64encode(value).decode()
    listed = sorted((name, one["DataType"], value_of(one)) for name, one in (attributes or {}).items())
    return hashlib.sha1(body.encode() + repr(listed).encode()).digest()


def as_in_sqs(attributes, kind, value):
    """Converts the attributes in an SNS envelope or the output of `quern receive`."""
    return {name: {"DataType": one[kind], "StringValue": one[value]} for name, one in attributes.items()}


def delivery_of(body, attributes, count, id):
    if body.startswith("{") and '"TopicArn"' in body:
        envelope = json.loads(body)
        body, attributes = envelope["Message"], as_in_sqs(envelope.get("MessageAttributes", {}), "Type", "Value")
    key = re.match(r'\{"key":"(\w+)"', body)
    return Delivery(key[1] if key else body, digest_of(body, attributes), int(count), id)


def native_delivery(printed):
    attributes = as_in_sqs(printed.get("attributes", {}), "type", "value")
    return delivery_of(printed["body"], attributes, printed["receive_count"], printed["id"])


def wait_for(reached, what):
    deadline = time.monotonic() + PATIENCE
    while not (result := reached()):
        assert time.monotonic() < deadline, f"after {PATIENCE} s this is not so: {what}"
        time.sleep(0.5)
    return result


def take_batch(response, size, confirm, may_be_refused=False):
    """Confirms the positions of the entries that succeeded. Their IDs must be their positions."""
    done, failed = [int(one["Id"]) for one in response.get("Successful", [])], response.get("Failed", [])
    assert sorted(done + [int(one["Id"]) for one in failed]) == list(range(size)), response
    confirm(done)
    assert may_be_refused or not any(one["SenderFault"] for one in failed), failed
    if not all(one["SenderFault"] for one in failed):
        raise Interrupted(f"entries of a batch failed: {failed}")


class Activity(threading.Thread):
    """Runs `step` once per period until `ending` is set. After a stall it makes up at most ten seconds."""

    def __init__(self, name, period, step, ending, failures):
        super().__init__(name=name, daemon=True)
        self.period, self.step, self.ending, self.failures = period, step, ending, failures
        self.rounds, self.interruptions = 0, []

    def run(self):
        due = time.monotonic() + random.uniform(0, min(self.period, 5))
        while not self.ending.wait(max(0, due - time.monotonic())):
            self.rounds += 1
            try:
                self.step()
            except Interrupted as error:
                self.interruptions.append(str(error)[:300])
                self.ending.wait(1)
            except Exception:
                self.failures.append(f"{self.name}: {traceback.format_exc()}")
                return
            due = max(due + self.period, time.monotonic() - 10)


class Workload:
    def __init__(self, site):
        self.site, self.ledger, self.keys = site, Ledger(), itertools.count(1)
        self.login = site.make_user("soak", "all")
        self.authority = site.environment["QUERN_AUTHORITY"]
        self.context = ssl.create_default_context(cafile=self.authority)
        self.turns, self.lock = itertools.count(), threading.Lock()
        self.counts, self.failures, self.activities, self.queues = collections.Counter(), [], [], []
        self.sending_ends, self.receiving_ends = threading.Event(), threading.Event()

    def count(self, feature, times=1):
        with self.lock:
            self.counts[feature] += times

    def all_counts(self):
        with self.lock, self.ledger.lock:
            return {**self.counts, **{f"ledger: {name}": count for name, count in self.ledger.totals.items()}}

    def every(self, period, name, step, consumer=False):
        """Consumers go on until the queues are empty."""
        ending = self.receiving_ends if consumer else self.sending_ends
        self.activities.append(Activity(name, period, step, ending, self.failures))

    def hosts(self):
        """Each client begins at another node."""
        hosts = [node.host for node in self.site.nodes]
        first = next(self.turns) % len(hosts)
        return hosts[first:] + hosts[:first]

    def json_client(self, login=None, **options):
        return JsonClient(self.hosts(), self.context, login or self.login, **options)

    def boto_client(self, service="sqs"):
        return BotoClient(self.hosts(), self.authority, self.login, service)

    def create_queue(self, name, *options):
        """The queue must be empty in the end."""
        self.site.quern("queue", "create", name, *options)
        self.queues.append(name)

    def quern(self, *words):
        """Returns the JSON objects that the command printed."""
        done = self.site.quern("--json", *words, check=False)
        return self.printed_by(words, done.returncode, done.stdout, done.stderr)

    def printed_by(self, words, status, output, errors=""):
        printed = [json.loads(line) for line in output.splitlines()]
        if status == 0:
            return printed
        error = printed[-1].get("error", {}) if printed else {}
        passing = error.get("retryable") or error.get("outcome") == "unknown"
        raise (Interrupted if passing else Refused)(f"{words}: status {status}: {error or errors}")

    def new_body(self, size=None, **members):
        key = f"m{next(self.keys)}"
        filling = random.randbytes((size or random.randint(20, 1000)) // 2).hex()
        return key, json.dumps({"key": key, **members, "filling": filling}, separators=(",", ":"))

    def send(self, client, queue, count=1, size=None, **options):
        """Sends one message, or a batch. Returns the ledger's entries, which are all acknowledged."""
        entries, messages = [], []
        group = options.get("MessageGroupId") if queue.endswith(".fifo") else None
        for _ in range(count):
            key, body = self.new_body(size)
            digest = digest_of(body, options.get("MessageAttributes"))
            entries.append(self.ledger.offer(queue, key, digest, options.get("DelaySeconds", 0), group))
            messages.append({"MessageBody": body, **options, **({"MessageDeduplicationId": key} if group else {})})
        if count == 1:
            client.call("SendMessage", QueueUrl=url_of(queue), **messages[0])
            self.ledger.acknowledge(entries)
        else:
            self.batch(client, "SendMessageBatch", queue, messages,
                       lambda done: self.ledger.acknowledge([entries[i] for i in done]))
            self.count("batches sent")
        self.count(f"sent: {client.protocol}", count)
        return entries

    def batch(self, client, action, queue, entries, confirm):
        """Only an expired lease is the client's fault."""
        numbered = [{"Id": str(i), **entry} for i, entry in enumerate(entries)]
        response = client.call(action, QueueUrl=url_of(queue), Entries=numbered)
        take_batch(response, len(entries), confirm, action == "DeleteMessageBatch" and queue.endswith(".fifo"))

    def receive(self, client, queue, wait=1, lease=LEASE, most=10):
        """Returns the receipts, by delivery."""
        asked = time.monotonic()
        messages = client.call("ReceiveMessage", QueueUrl=url_of(queue), MaxNumberOfMessages=most, WaitTimeSeconds=wait,
                               VisibilityTimeout=lease, AttributeNames=["All"], MessageAttributeNames=["All"])
        receipts = {delivery_of(one["Body"], one.get("MessageAttributes"), one["Attributes"]["ApproximateReceiveCount"],
                                one["MessageId"]): one["ReceiptHandle"] for one in messages.get("Messages", [])}
        self.count(f"received: {client.protocol}", len(receipts))
        return {delivery: receipts[delivery] for delivery in self.ledger.receive(queue, receipts, asked, lease)}

    def delete(self, client, queue, receipts):
        deliveries = list(receipts)
        self.ledger.begin_delete(deliveries)
        if len(deliveries) == 1 and not queue.endswith(".fifo"):
            client.call("DeleteMessage", QueueUrl=url_of(queue), ReceiptHandle=receipts[deliveries[0]])
            self.ledger.confirm_delete(deliveries)
        elif deliveries:
            self.batch(client, "DeleteMessageBatch", queue, [{"ReceiptHandle": r} for r in receipts.values()],
                       lambda done: self.ledger.confirm_delete([deliveries[i] for i in done]))

    def change_visibility(self, client, queue, delivery, receipt, lease):
        held_until, confirm = delivery.leased_until, self.ledger.begin_change(delivery, lease)
        try:
            client.call("ChangeMessageVisibility", QueueUrl=url_of(queue), ReceiptHandle=receipt,
                        VisibilityTimeout=lease)
        except Refused as error:
            if time.monotonic() < held_until - 1 and lease > 0:  # the retry of a release finds the lease ended
                raise
            raise Interrupted(str(error)) from error
        confirm()

    def length(self, client, queue):
        names = [f"ApproximateNumberOfMessages{state}" for state in ("", "NotVisible", "Delayed")]
        counts = client.call("GetQueueAttributes", QueueUrl=url_of(queue), AttributeNames=names)["Attributes"]
        return sum(map(int, counts.values()))

    def drain(self, client, *queues):
        """Empties queues to which nobody else sends, and has the ledger audit them."""
        def emptied(queue):
            self.delete(client, queue, self.receive(client, queue, wait=0))
            return self.length(client, queue) == 0
        wait_for(lambda: all([emptied(queue) for queue in queues]), f"{queues} are empty")
        for queue in queues:
            self.ledger.audit(queue)
