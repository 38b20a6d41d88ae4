"""Markdown tables of saved runs. Failed runs are listed first, and count in no figure."""
from typing import Callable, Iterable

from rows import (ENOUGH_MIB, PEERS, ROWS, TITLES, WAL_MIB, Record, Row, Spread, advantage, by_round, higher_is_better,
                  lead, number_text, ratios, row_spread, row_unit, select, spread, systems)

BUSY_IDLE_CORES = 0.1
COSTS = {"server_cpu_us": "Server CPU", "p50_us": "p50", "p99_us": "p99"}
BUSY_BACKGROUND_CORES = 0.4  # well above the error of a sample that counts timer ticks
TAILS = {"p50_us": "p50", "p99_us": "p99", "p999_us": "p99.9", "max_us": "Maximum"}
STALLS_SHOWN = 5
SNAPSHOT_S = 3  # a snapshot's file gets its name at the end, so it may explain a stall this much earlier
LARGE_LINES = {
    "fill_rate": "Fill, messages/s",
    "memory_per_message": "Memory per message on a node, bytes",
    "restart_s": "Restart after killing all nodes, s",
    "restarted_memory_per_message": "Memory per message after the restart, bytes",
    "drain_rate": "Drain, messages/s",
    "empty_disk_mib": "Disk space of all nodes when empty, MiB",
    "full_disk_mib": "When full, MiB",
    "final_disk_mib": "At the end, MiB",
}


def table(title: str, head: list[str], lines: list[list[str]]) -> list[str]:
    if not lines:
        return []
    rule = ["---"] + ["---:"] * (len(head) - 1)
    return [f"### {title}\n\n" + "\n".join(f"| {' | '.join(cells)} |" for cells in [head, rule, *lines])]


def cell(figures: Spread | None, unit: str = "", bold: bool = False) -> str:
    if figures is None:
        return ""
    median = number_text(figures.median) + unit
    extent = f" ({number_text(figures.low)}–{number_text(figures.high)})" if figures.low != figures.high else ""
    return (f"**{median}**" if bold else median) + extent


def titles(names: list[str]) -> list[str]:
    return [TITLES.get(name, name) for name in names]


def failures(records: list[Record], **wanted: object) -> str:
    runs = select(records, **wanted)
    failed = sum("error" in run for run in runs)
    return f" **{failed} of {len(runs)} failed**" if failed else ""


def lead_cell(records: list[Record], row: Row) -> str:
    figures = spread(lead(records, row))
    return cell(figures) + (", **behind**" if figures and figures.median < 1 else "")


def results_line(records: list[Record], row: Row, names: list[str]) -> list[str]:
    spreads = {name: row_spread(records, row, name) for name in names}
    medians = [figures.median for name, figures in spreads.items() if figures and name in TITLES]
    best = (max if higher_is_better(row) else min)(medians) if len(medians) > 1 else None
    cells = [cell(figures, row_unit(row), figures is not None and figures.median == best)
             + failures(records, row=row.name, system=name) for name, figures in spreads.items()]
    return [row.title, *map(str.strip, cells)] + ([lead_cell(records, row)] if PEERS.keys() & set(names) else [])


def ratio_cells(above: list[Record], below: list[Record], figures: Iterable[str]) -> list[str]:
    return [cell(spread(ratios(by_round(above, figure), by_round(below, figure)))) for figure in figures]


def comparison(records: list[Record]) -> list[str]:
    rows = [row for row in ROWS if select(records, row=row.name)]
    names = systems(records)
    builds = [name for name in names if name not in TITLES]

    def cost_lines(figure: str, text: Callable[[float], str], shown: list[Row] = rows) -> list[list[str]]:
        spreads = [[spread(by_round(records, figure, row=row.name, system=name)) for name in names] for row in shown]
        return [[row.title.split(", p50")[0].split(", p99.9")[0], *(text(one.median) if one else "" for one in line)]
                for row, line in zip(shown, spreads) if any(line)]

    def against(row: Row, build: str) -> list[str]:
        ours, theirs = (select(records, row=row.name, system=name) for name in ("quern", build))
        return [cell(spread(advantage(records, row, build))), *ratio_cells(ours, theirs, COSTS)]

    def against_baseline(row: Row, name: str) -> list[str]:
        ours, theirs = (select(records, row=one, system=name) for one in (row.name, row.baseline))
        return [f"{TITLES.get(name, name)}, {row.name} / {row.baseline}",
                *ratio_cells(ours, theirs, [row.figure, *COSTS])]

    def milliseconds(value: float) -> str:
        return number_text(value / 1000)

    head = ["Workload", *titles(names)]
    lead_head = ["Quern's lead"] if PEERS.keys() & set(names) else []
    return (table("Results", head + lead_head, [results_line(records, row, names) for row in rows])
            + table("Server CPU per message, µs", head, cost_lines("server_cpu_us", number_text))
            + table("Latency, p50, ms", head, cost_lines("p50_us", milliseconds))
            + table("Latency, p99, ms", head, cost_lines("p99_us", milliseconds))
            + table("Disk flushes per message", head, cost_lines("flushes", lambda value: f"{value:.3f}"))
            # Runs of a few seconds miss the writes that come in large steps.
            + table("Bytes that a replica writes per byte of a body", head,
                    cost_lines("written", number_text, [row for row in rows if row.workload == "steady"]))
            + table("Load generator's CPU per message, µs", head, cost_lines("client_cpu_us", number_text))
            + table("Rows relative to their baselines", ["Rows", "Result", *COSTS.values()],
                    [against_baseline(row, name) for row in rows if row.baseline
                     for name in systems(select(records, row=row.name))])
            + table("Quern relative to its other builds",
                    ["Workload", *(f"{what} / {build}" for build in builds for what in ("Speed", *COSTS.values()))],
                    [[row.title, *(text for build in builds for text in against(row, build))]
                     for row in rows if builds]))


def milliseconds_cell(values: dict[int, float]) -> str:
    return cell(spread({number: value / 1000 for number, value in values.items()}))


def worst_seconds(run: Record) -> str:
    """The seconds in which the slowest sends were due, and what else went on then."""
    def note(second: int, latency_us: float) -> str:
        end = second + 1 + latency_us / 1e6
        events = {"backup": "backup_s" in run and second <= run["backup_s"][1] and run["backup_s"][0] < end,
                  "snapshot": any(second <= time < end + SNAPSHOT_S for time in run.get("snapshots_s", []))}
        during = ", ".join(name for name, happened in events.items() if happened)
        return f"{number_text(latency_us / 1000)} ms at {second} s" + (f" ({during})" if during else "")

    maxima: list[float] = run["max_us_by_second"]
    worst = sorted(enumerate(maxima), key=lambda pair: -pair[1])[:STALLS_SHOWN]
    return "; ".join(note(*pair) for pair in worst)


def tails(records: list[Record]) -> list[str]:
    rows = [row for row in ROWS if row.workload == "steady"]
    lines, runs = [], []
    rabbitmq = select(records, row=rows[0].name, system="rabbitmq")
    for row in rows:
        for name in systems(select(records, row=row.name)):
            ours, title = select(records, row=row.name, system=name), TITLES.get(name, name) + " over SQS" * row.sqs
            lines.append([title + failures(ours), *(milliseconds_cell(by_round(ours, figure)) for figure in TAILS)])
            if rabbitmq and name != "rabbitmq":
                lines.append([f"{title} / RabbitMQ", *ratio_cells(ours, rabbitmq, TAILS)])
            runs += [[f"{title}, round {run['round']}", f"{run['timed']:,.0f}", f"{run['waiting']:,.0f}",
                      str(len(run["snapshots_s"])) if "snapshots_s" in run else "",
                      "{:,} messages, from {} to {} s".format(run["backup"]["messages"], *run["backup_s"])
                      if "backup" in run else "", worst_seconds(run)] for run in ours if "error" not in run]
    return (table("Send latency at a fixed rate, from when each send was due, ms", ["System", *TAILS.values()], lines)
            + table("What these runs went through", ["Run", "Sends timed", "Messages waiting at the end",
                                                     "Snapshots on all nodes", "Backup", "Worst seconds"], runs))


def distances(records: list[Record]) -> list[str]:
    def added(figure: str, row: Row, name: str) -> dict[int, float]:
        far, near = (by_round(records, figure, row=one, system=name) for one in (row.name, row.baseline))
        return {number: far[number] - near[number] for number in far if number in near}

    def line(row: Row, name: str) -> list[str]:
        trips = ratios(added("p50_us", row, name), added("round_trip_us", row, name))
        return [f"{TITLES.get(name, name)}, {row.name}",
                *(milliseconds_cell(by_round(records, "round_trip_us", row=one, system=name))
                  for one in (row.baseline, row.name)), cell(spread(trips)) if row.figure == "p50_us" else ""]

    return table("The delay line", ["Row", "Round trip without delay, ms", "With it, ms", "Round trips per send"],
                 [line(row, name) for row in ROWS if row.round_trip_us
                  for name in systems(select(records, row=row.name))])


def rebuilds(records: list[Record]) -> list[str]:
    def line(row: Row, name: str) -> list[str]:
        join, copy, mib = (by_round(records, figure, row=row.name, system=name)
                           for figure in ("join_s", "rebuild_s", "mib"))
        total = {number: join.get(number, 0) + copy[number] for number in copy}
        return [f"{TITLES.get(name, name)}, {row.name}",
                *(cell(spread(one)) for one in (join, copy, total, ratios(mib, total)))]

    lines = [line(row, name) for row in ROWS if row.workload == "rebuild"
             for name in systems(select(records, row=row.name))]
    note = ("The rebuild rows divide by the copy's time. Quern's begins once 512 KiB have reached the new node, which "
            "has started and joined by then. RabbitMQ's node keeps running, and its time includes `add_member`.")
    return table("Rebuilding a replica", ["Row", "Start and join, s", "Copy, s", "Total, s", "MiB/s of the total"],
                 lines) + ([note] if lines else [])


def backlog(records: list[Record]) -> list[str]:
    records = select(records, row="backlog")
    counts = sorted({record["count"] for record in records})
    figures = ["fill_rate", "drain_rate", "fill_server_cpu_us", "drain_server_cpu_us"]
    lines = []
    for name in systems(records):
        title = TITLES.get(name, name)
        values = {count: [by_round(records, figure, system=name, count=count) for figure in figures]
                  for count in counts}
        for count in counts:
            lines.append([f"{title}, {count:,} messages" + failures(records, system=name, count=count),
                          *(cell(spread(one)) for one in values[count])])
        for count in counts[1:]:
            lines.append([f"{title}, {count:,} relative to {counts[0]:,}",
                          *(cell(spread(ratios(*pair))) for pair in zip(values[count], values[counts[0]]))])
    return table(f"Backlogs of {records[0]['size']:,}-byte messages" if records else "",
                 ["Backlog", "Fill, messages/s", "Drain, messages/s", "Server CPU per message filled, µs",
                  "Per message drained, µs"], lines)


def large(records: list[Record]) -> list[str]:
    records = select(records, row="large")
    if not records:
        return []
    names = systems(records)

    def disk_wait(name: str) -> str:
        gave_up = by_round(records, "disk_wait_s", system=name, disk_came_back=False)
        return (f"not within {min(gave_up.values()):.0f}" if gave_up
                else cell(spread(by_round(records, "disk_wait_s", system=name))))

    lines = [[title, *(cell(spread(by_round(records, figure, system=name))) for name in names)]
             for figure, title in LARGE_LINES.items()]
    lines.append(["From the drain's end until 90% of the space is back, s", *map(disk_wait, names)])
    return table(f"{records[0]['count']:,} messages of {records[0]['size']:,} bytes",
                 ["Measurement", *(TITLES.get(name, name) + failures(records, system=name) for name in names)], lines)


def describe(run: Record) -> str:
    size = f" of {run['count']:,}" if "count" in run else ""
    return f"{run['system']}, {run['row']}{size}, round {run['round']}"


def progress(run: Record) -> str:
    written = any(row.name == run["row"] and row.figure == "written" for row in ROWS)
    shown = ("written",) if written else ("rate", "p50_us", "p999_us", "idle_cpu_us", "join_s", "rebuild_s")
    figures = (f"{key} {number_text(value)}" for key, value in run.items() if key.endswith(shown))
    return f"{describe(run)}: {run.get('error') or ', '.join(figures)}"


def amounts(records: list[Record]) -> list[str]:
    """What the rows that send a fixed amount can tell."""
    paragraphs = []
    for row in (row for row in ROWS if row.figure in ("written", "mib_rate")):
        counts = by_round(records, "messages" if row.figure == "written" else "fill_messages", row=row.name)
        mib = min(counts.values(), default=0) * row.options["size"] / 2**20
        if 0 < mib < ENOUGH_MIB:
            paragraphs.append(f"**{mib:g} MiB are too little for a reliable {row.name} row: use `--mib {ENOUGH_MIB}` "
                              "or more.**")
        if mib and row.workload == "fill":
            paragraphs.append(f"The {row.name} row stops counting at the last acknowledgement, when bodies still wait "
                              f"in the WAL. So Quern's figure can be up to {min(1, WAL_MIB / mib):.2f} too low.")
    return paragraphs


def notes(records: list[Record]) -> list[str]:
    runs = [record for record in records if "row" in record]
    paragraphs = [record["setup"] for record in records if "setup" in record]
    if failed := [f"* {describe(run)}: {run['error']}" for run in runs if "error" in run]:
        paragraphs.append(f"**{len(failed)} of {len(runs)} runs failed:**\n\n" + "\n".join(failed))
    else:
        paragraphs.append(f"All {len(runs)} runs passed their checks: no errors, and no missing or duplicate messages.")
    if idle := [run["idle_cores"] for run in runs if "idle_cores" in run]:
        paragraphs.append(f"The clusters that awaited their turn used {sum(idle) / len(idle):.1%} of a core together.")
    if busy := [f"* {describe(run)}: {run['idle_cores']:.0%} of a core" for run in runs
                if run.get("idle_cores", 0) > BUSY_IDLE_CORES]:
        paragraphs.append("**They were busy during these runs:**\n\n" + "\n".join(busy))
    if disturbed := sum(run.get("background_cores", 0) > BUSY_BACKGROUND_CORES for run in runs):
        paragraphs.append(f"**The machine was busy with other work just before {disturbed} of {len(runs)} runs.**")
    legend = "Figures are medians over the rounds, with their range. Ratios are taken within each round."
    if PEERS.keys() & set(systems(records)):
        legend += " Quern's lead is over the round's best peer; below 1 it is behind."
    return [*paragraphs, legend]


def markdown(records: list[Record]) -> str:
    parts = notes, amounts, comparison, tails, distances, rebuilds, backlog, large
    return "\n\n".join(text for part in parts for text in part(records)) + "\n"
