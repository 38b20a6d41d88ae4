"""Keeps account of every message from what clients see, and checks it against docs/concepts/guarantees.md.

A message is known by its queue and a key in its body. It is settled once a consumer has begun to delete it, or a purge,
the deletion of its queue or its retention accounts for it. Being received is not enough. Any thread may call.
"""
import collections
import dataclasses
import math
import threading
import time

SLACK = 1.0  # seconds by which cluster time may differ from this machine's clock


@dataclasses.dataclass(eq=False, slots=True)
class Entry:
    queue: str
    key: str
    digest: bytes  # of body and attributes
    offered: float
    delay: float
    group: str | None
    acknowledged: float = math.inf
    barred: str | None = None  # why a receive that begins after `barred_from` must not return it
    barred_from: float = math.inf
    deliveries: list = dataclasses.field(default_factory=list)


@dataclasses.dataclass(eq=False, slots=True)
class Delivery:
    key: str
    digest: bytes
    count: int  # the receive count
    id: str = ""  # natively shorter than over SQS
    entry: Entry | None = None
    arrived: float = 0
    leased_until: float = 0  # at least


class Ledger:
    def __init__(self, clock=time.monotonic):
        self.clock, self.lock = clock, threading.RLock()
        self.entries = collections.defaultdict(dict)  # by queue and key
        self.unsettled = collections.defaultdict(dict)  # the same, in the order of sending
        self.retention = {}  # seconds, by queue
        self.sources = {}  # of dead-letter queues
        self.totals = collections.Counter()
        self.violations = []

    def offer(self, queue, key, digest, delay=0, group=None):
        """Before a send. Name a group only in a FIFO queue, and send its messages one request at a time."""
        with self.lock:
            assert key not in self.entries[queue], key
            entry = Entry(queue, key, digest, self.clock(), delay, group)
            self.entries[queue][key] = self.unsettled[queue][key] = entry
            return entry

    def acknowledge(self, entries):
        """A message that is neither acknowledged nor refused may arrive or not."""
        with self.lock:
            for entry in entries:
                entry.acknowledged = self.clock()
                self.totals["acknowledged"] += 1

    def refuse(self, entry, reason):
        """The message must never arrive: it was denied, filtered or deduplicated."""
        with self.lock:
            if entry.deliveries:
                self.violate(entry, f"arrived though it was {reason}")
            entry.barred, entry.barred_from = reason, -math.inf
            self.settle(entry, reason)

    def receive(self, queue, deliveries, asked=-math.inf, lease=0):
        """The response to one receive that began at `asked`. Returns the deliveries of known messages."""
        with self.lock:
            queue, known = self.sources.get(queue, queue), []
            for delivery in deliveries:
                entry = delivery.entry = self.entries[queue].get(delivery.key)
                if not entry:
                    self.violations.append(f"{queue}: {delivery.key[:40]!r} was never sent")
                    continue
                delivery.arrived, delivery.leased_until = self.clock(), asked + lease
                self.check_delivery(entry, delivery, asked)
                self.check_order(entry, [earlier.entry for earlier in known])
                self.totals["received again"] += bool(entry.deliveries)
                entry.deliveries.append(delivery)
                known.append(delivery)
            return known

    def check_delivery(self, entry, delivery, asked):
        if delivery.digest != entry.digest:
            self.violate(entry, "arrived damaged")
        if asked >= entry.barred_from:
            self.violate(entry, f"arrived though it was {entry.barred}")
        if delivery.arrived < entry.offered + entry.delay - SLACK:
            self.violate(entry, "arrived before its delay had passed")
        if asked > entry.acknowledged + self.retention.get(entry.queue, math.inf) + SLACK:
            self.violate(entry, "arrived after its retention")
        redriven = entry.queue in self.sources.values()  # a redrive makes a new message
        for other in entry.deliveries:
            if delivery.arrived < min(other.leased_until, delivery.leased_until) - SLACK:
                self.violate(entry, "was leased to two consumers at once")
            same_protocol = len(other.id) == len(delivery.id)
            if not redriven and (other.count == delivery.count or same_protocol and other.id != delivery.id):
                self.violate(entry, "was stored twice")

    def check_order(self, entry, same_response):
        if entry.group is None or entry.key not in self.unsettled[entry.queue]:
            return
        for earlier in self.unsettled[entry.queue].values():
            if earlier is entry:
                return
            if earlier.group == entry.group and earlier.acknowledged < math.inf and earlier not in same_response:
                self.violate(entry, f"overtook {earlier.key}")

    def begin_change(self, delivery, lease):
        """Before a change of visibility. Call the result if it succeeds."""
        until = self.clock() + lease
        delivery.leased_until = min(delivery.leased_until, until)
        return lambda: setattr(delivery, "leased_until", until)

    def begin_delete(self, deliveries):
        with self.lock:
            for delivery in deliveries:
                self.settle(delivery.entry, "deleted")

    def confirm_delete(self, deliveries):
        """In a standard queue, a delete whose lease may have ended can report success and delete nothing."""
        with self.lock:
            for delivery in deliveries:
                if delivery.entry.group is not None or self.clock() < delivery.leased_until - SLACK:
                    self.bar(delivery.entry, "deleted")
                    self.totals["deletes confirmed"] += 1

    def begin_fence(self, queue, reason):
        """Before purging or deleting a queue, to which nobody sends meanwhile. Call the result if it succeeds."""
        with self.lock:
            entries = list(self.unsettled[queue].values())
            for entry in entries:
                self.settle(entry, reason)

        def confirm():
            with self.lock:
                for entry in entries:
                    if entry.acknowledged < math.inf:
                        self.bar(entry, reason)
        return confirm

    def audit(self, queue):
        """The queue has just been found empty, and nobody sends to it."""
        with self.lock:
            for entry in list(self.unsettled[queue].values()):
                if entry.acknowledged == math.inf:
                    self.settle(entry, "never acknowledged")
                elif self.clock() > entry.offered + self.retention.get(queue, math.inf) - SLACK:
                    self.settle(entry, "expired")
                else:
                    self.violate(entry, "is lost")
                    self.settle(entry, "lost")

    def check_sent_counter(self, queue, sent):
        """Finds extra copies that no consumer has seen."""
        with self.lock:
            entries = self.entries[queue].values()
            least = sum(entry.acknowledged < math.inf for entry in entries)
            most = sum(entry.barred_from > -math.inf for entry in entries)
            if not least <= sent <= most:
                self.violations.append(f"{queue}: counts {sent} messages as sent, instead of {least} to {most}")

    def bar(self, entry, reason):
        if not entry.barred:
            entry.barred, entry.barred_from = reason, self.clock()

    def settle(self, entry, reason):
        if self.unsettled[entry.queue].pop(entry.key, None):
            self.totals[reason] += 1

    def violate(self, entry, what):
        self.violations.append(f"{entry.queue}: {entry.key}, sent {self.clock() - entry.offered:.1f} s ago, {what}")
