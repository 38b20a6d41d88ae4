"""The rows of the comparison, and the statistics over saved runs."""
import statistics
from typing import Any, NamedTuple

Record = dict[str, Any]  # one line of results.jsonl
PEERS = {"rabbitmq": "RabbitMQ", "nats": "NATS", "redis": "Redis"}
TITLES = PEERS | {"quern": "Quern"}
WAL_MIB = 6 * 64  # at the end of a fill, Quern may not yet have copied this much out of its WAL
ENOUGH_MIB = 1024  # for the rows that send a fixed amount


class Row(NamedTuple):
    name: str
    title: str
    figure: str  # the key of the records that the row shows
    workload: str  # this and the options are for the load generator, or for `quern bench`
    options: dict[str, int]
    sqs: bool = False
    own_cluster: bool = False  # each run starts a new Quern cluster, and `quern bench` loads it
    tls: bool = False
    at_leader: bool = False  # whether `quern bench` always connects to the leader, as the load generator does
    baseline: str = ""  # the row that this one is compared with
    production: bool = False  # each run starts a new cluster of Quern or RabbitMQ; see production.py
    round_trip_us: int | None = None  # between nodes that have their own network namespaces

    @property
    def shares_clusters(self) -> bool:
        return not (self.own_cluster or self.production)

    def is_for(self, peer: str) -> bool:
        if self.sqs or self.own_cluster:
            return False
        return peer == "rabbitmq" or not (self.production or "subscribers" in self.options)


BATCHES = {"in-flight": 8, "batch": 100, "size": 100}
DEFAULT_ROWS = [
    Row("send-1", "Send latency, 1 in flight, p50", "p50_us", "send", {"in-flight": 1}),
    Row("paced", "Send to receive at 500 messages/s, p50", "p50_us", "cycle", {"in-flight": 64, "rate": 500}),
    Row("send-64", "Sends/s, 64 in flight", "rate", "send", {"in-flight": 64}),
    Row("send-256", "Sends/s, 256 in flight", "rate", "send", {"in-flight": 256}),
    Row("cycle", "Send, receive and delete, messages/s", "rate", "cycle", {"in-flight": 256}),
    Row("sqs-send", "SQS sends/s, 64 connections", "rate", "send", {"in-flight": 64}, sqs=True),
    Row("sqs-cycle", "SQS cycle in batches of ten, messages/s", "rate", "cycle",
        {"in-flight": 160, "batch": 10, "receivers": 16}, sqs=True),
]
ROWS = DEFAULT_ROWS + [
    Row("connections", "Native sends/s, 64 connections", "rate", "send", {"in-flight": 64, "producers": 64},
        own_cluster=True, at_leader=True, baseline="sqs-send"),
    Row("plain", "Cycle without TLS, 64 in flight, messages/s", "rate", "cycle", {"in-flight": 64}, own_cluster=True),
    Row("tls", "Cycle with TLS on all ports, 64 in flight, messages/s", "rate", "cycle", {"in-flight": 64},
        own_cluster=True, tls=True, baseline="plain"),
    Row("short-queue", "Cycle in batches of 100, 1,000 waiting, messages/s", "rate", "cycle",
        BATCHES | {"backlog": 1000}, own_cluster=True),
    Row("long-queue", "Cycle in batches of 100, 1,000,000 waiting, messages/s", "rate", "cycle",
        BATCHES | {"backlog": 1_000_000}, own_cluster=True, baseline="short-queue"),
    Row("fifo", "FIFO cycle in batches of 100, 100,000 groups, messages/s", "rate", "cycle",
        BATCHES | {"backlog": 100_000, "groups": 100_000}, own_cluster=True, baseline="short-queue"),
    Row("idle", "Server CPU per idle second", "idle_cpu_us", "idle", {}, own_cluster=True),
    Row("tls-idle", "Server CPU per idle second, with TLS", "idle_cpu_us", "idle", {}, own_cluster=True, tls=True,
        baseline="idle"),
]
SUBSCRIBERS = 1, 10, 200
ROWS += [Row(f"fan-out-{count}", f"Deliveries/s to {count} subscribed queues", "rate", "cycle",
             {"in-flight": 256, "subscribers": count}) for count in SUBSCRIBERS]
ROWS += [Row(f"publish-{count}", f"Publish latency, {count} subscribers, 1 in flight, p50", "p50_us", "send",
             {"in-flight": 1, "subscribers": count}, baseline="send-1") for count in SUBSCRIBERS]

STEADY = {"rate": 1000, "backlog": 100_000, "prefetch": 10, "warmup-ms": 5000}  # the fill must not show in the tail
LARGE_BODIES = {"size": 65536, "in-flight": 32, "prefetch": 10}
SPREAD_OUT = [
    Row("send-1", "send latency, 1 in flight, p50", "p50_us", "send", {"in-flight": 1}),
    Row("send-256", "sends/s, 256 in flight", "rate", "send", {"in-flight": 256}),
    Row("cycle", "send, receive and delete, messages/s", "rate", "cycle", {"in-flight": 256}),
    Row("rebuild", "rebuilding a replica, MiB/s", "mib_rate", "rebuild", {"size": 1024, "in-flight": 1000}),
]
ROWS += [row._replace(production=True) for row in [
    Row("tail", "Send latency at 1,000 messages/s, p99.9", "p999_us", "steady", STEADY | {"in-flight": 1024}),
    Row("sqs-tail", "SQS send latency at 1,000 messages/s, p99.9", "p999_us", "steady", STEADY | {"in-flight": 64},
        sqs=True),
    Row("cycle-64k", "Cycle of 64 KiB messages, messages/s", "rate", "cycle", LARGE_BODIES),
    Row("sqs-cycle-64k", "SQS cycle of 64 KiB messages, messages/s", "rate", "cycle", LARGE_BODIES, sqs=True),
    Row("queues", "Cycle over 1,000 queues, messages/s", "rate", "cycle",
        {"in-flight": 256, "queues": 1000, "warmup-ms": 3000}),
    Row("written-flow", "Bytes written per byte of a flowing queue", "written", "flow", {"size": 1024}),
    Row("written-backlog", "Bytes written per byte of a backlog", "written", "fill", {"size": 1024}),
    *(one for row in SPREAD_OUT for one in (
        row._replace(name=f"near-{row.name}", title=f"No delay: {row.title}", round_trip_us=0),
        row._replace(name=f"zones-{row.name}", title=f"2 ms apart: {row.title}", round_trip_us=2000,
                     baseline=f"near-{row.name}"))),
]]


def with_baselines(names: list[str]) -> list[Row]:
    wanted = {*names, *(row.baseline for row in ROWS if row.name in names)}
    return [row for row in ROWS if row.name in wanted]


def higher_is_better(row: Row) -> bool:
    return row.figure.endswith("rate")


class Spread(NamedTuple):
    median: float
    low: float
    high: float


def spread(values: dict[int, float]) -> Spread | None:
    ordered = sorted(values.values())
    return Spread(statistics.median(ordered), ordered[0], ordered[-1]) if ordered else None


def select(records: list[Record], **wanted: object) -> list[Record]:
    return [record for record in records if all(record.get(key) == value for key, value in wanted.items())]


def by_round(records: list[Record], figure: str, **wanted: object) -> dict[int, float]:
    """The figure of the matching runs that succeeded."""
    return {run["round"]: run[figure] for run in select(records, **wanted) if figure in run and "error" not in run}


def ratios(above: dict[int, float], below: dict[int, float]) -> dict[int, float]:
    return {number: above[number] / below[number] for number in above if below.get(number)}


def systems(records: list[Record]) -> list[str]:
    """The peers, then Quern, then its other builds."""
    names = {record["system"] for record in records if "system" in record}
    return [name for name in TITLES if name in names] + sorted(names - TITLES.keys())


def advantage(records: list[Record], row: Row, other: str) -> dict[int, float]:
    """How many times better than the other system Quern was in each round."""
    ours, theirs = (by_round(records, row.figure, row=row.name, system=name) for name in ("quern", other))
    return ratios(ours, theirs) if higher_is_better(row) else ratios(theirs, ours)


def lead(records: list[Record], row: Row) -> dict[int, float]:
    """The advantage over each round's best peer. A round in which a peer failed has none: it may have been the best."""
    each = [advantage(records, row, name) for name in systems(select(records, row=row.name)) if name in PEERS]
    return {number: min(one[number] for one in each) for number in (each[0] if each else {})
            if all(number in one for one in each)}


def number_text(value: float) -> str:
    """Three significant digits, but at most two decimals."""
    rounded = float(f"{value:.3g}")
    return f"{rounded:,.0f}" if rounded >= 100 else f"{value:.1f}" if rounded >= 10 else f"{value:.2f}"


def row_spread(records: list[Record], row: Row, system: str) -> Spread | None:
    """In the row's unit, which for a time is milliseconds."""
    scale = 1000 if row_unit(row) else 1
    values = by_round(records, row.figure, row=row.name, system=system)
    return spread({number: value / scale for number, value in values.items()})


def row_unit(row: Row) -> str:
    return " ms" if row.figure.endswith("_us") else ""
