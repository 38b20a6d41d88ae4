"""Runs all features together on three real nodes with TLS, and judges messages and resources (docs/testing/soak.md).

QUERN_BUILD names the folder whose `bin` has quern and quernd. Exit status: 0 passed, 1 not passed, 2 wrong usage.
"""
import argparse
import json
import pathlib
import signal
import sys
import time
import traceback

sys.path.append(str(pathlib.Path(__file__).absolute().parents[1] / "operation"))
import levelling  # noqa: E402
import resources  # noqa: E402
import traffic  # noqa: E402
import upkeep  # noqa: E402
from site_of_nodes import PROGRAMS, Site  # noqa: E402
from workload import PATIENCE, Workload, wait_for  # noqa: E402

SAMPLE_SECONDS = 2
MINUTES_MIN = 1.5  # the shortest retention is one minute
JUDGED_MINUTES_MIN = 30  # the warm-up, and four cycles of the WAL at the load's rate
ENDINGS = signal.SIGINT, signal.SIGTERM, signal.SIGHUP


def set_up(load, seconds):
    """Returns the features that must succeed."""
    jobs = [*traffic.ALL, upkeep.passing_queues, upkeep.passing_users, upkeep.monitoring, upkeep.moves,
            lambda load: upkeep.backups(load, period=min(60, seconds / 6)),
            lambda load: upkeep.restarts(load, period=min(120, seconds / 3))]
    return [feature for job in jobs for feature in job(load)]


def sample_times(seconds, needs_longer):
    """Yields the time since the start for `seconds`, and as long again if `needs_longer()` says so by then."""
    began = time.monotonic()
    for end in seconds, 2 * seconds:
        while (now := time.monotonic() - began) < end:
            yield now
            time.sleep(SAMPLE_SECONDS)
        if end == seconds and not needs_longer():
            return


def run(load, options):
    """Returns the samples. It ends early if something fails."""
    def needs_longer():
        return not options.ledger_only and resources.needs_longer(samples, upkeep.RESTARTING, options.minutes * 60)
    first, samples = load.site.nodes[0], []
    written, version = 0, (first_version := upkeep.metric(first, "catalogue_version"))
    for activity in load.activities:
        activity.start()
    for now in sample_times(options.minutes * 60, needs_longer):
        if load.failures or load.ledger.violations:
            break
        if len(samples) % 3 == 0:
            written = upkeep.metric(first, "wal_written_bytes_total") or written
            version = upkeep.metric(first, "catalogue_version") or version
        samples.append({"time": now, "WAL bytes": written, "catalogue changes": version - first_version,
                        "nodes": [resources.sample_node(node) for node in load.site.nodes],
                        "backups": sum(resources.files_below(load.site.folder / "backups").values()),
                        "counts": load.all_counts()})
        if options.samples:
            print(json.dumps(samples[-1]), file=options.samples, flush=True)
        if not first.pid():  # the restarts look at the others
            load.failures.append("node 1 has ended by itself")
    return samples


def finish(load):
    """Stops the producers, empties the queues, and closes the ledger."""
    def end(event):
        event.set()
        for activity in load.activities:
            if activity.ending is event:
                activity.join(3 * PATIENCE)
                assert not activity.is_alive(), f"{activity.name} hangs"
    end(load.sending_ends)
    client = load.json_client()
    for topic in "events", "steps.fifo":
        wait_for(lambda: load.quern("topic", "show", topic)[0]["counters"]["pending"] == 0, f"{topic} has delivered")
    for queue in "large", "parts":
        wait_for(lambda: load.length(client, queue) == 0, f"the native consumer of {queue} is done")
    end(load.receiving_ends)
    load.drain(client, *load.queues)
    assert not any(load.ledger.unsettled.values()), "a queue was not audited"
    for queue in set(load.queues) - {"failing", "dead"}:  # there a transfer counts as a send
        load.ledger.check_sent_counter(queue, load.site.counters(queue)["sent"])
    load.site.await_health()
    for node in load.site.nodes:
        upkeep.check_damage(load, node)


def report_work(load, features, earlier):
    """Prints the counts, and returns the problems. Each feature must have succeeded since the `earlier` counts."""
    counts = load.all_counts()
    for name, count in sorted(counts.items()):
        print(f"{count:9,}  {name}")
    problems = [f"no success{' in the second half' if earlier else ''}: {feature}" for feature in features
                if counts.get(feature, 0) == earlier.get(feature, 0)]
    for activity in load.activities:
        if count := len(activity.interruptions):
            text = f"{activity.name}: {count} of {activity.rounds} rounds failed, last: {activity.interruptions[-1]}"
            print(text)
            if count > 2 + activity.rounds / 10:  # a majority of the nodes is always up
                problems.append(text)
    return problems


def report_resources(samples, minutes):
    """Prints the verdicts, and returns the problems."""
    verdicts = resources.verdicts(samples, upkeep.RESTARTING, minutes * 60)
    print(f"after {samples[-1]['time'] / 60:.0f} minutes:")
    for name, verdict in verdicts.items():
        print(f"{name:30} {verdict.word}: {verdict.detail}")
    return [f"{name}: {verdict.word}" for name, verdict in verdicts.items() if verdict.word != levelling.LEVEL]


def soak(site, options):
    """Returns the problems."""
    upkeep.adopt_nodes()
    load = Workload(site.start())
    features = set_up(load, options.minutes * 60)
    samples = run(load, options)
    try:
        finish(load)
    except Exception:
        load.failures.append(traceback.format_exc())
    problems = load.failures + load.ledger.violations[:20]
    earlier = {} if options.ledger_only else samples[len(samples) // 2]["counts"]
    lacking = report_work(load, features, earlier)
    if not options.ledger_only:
        lacking += report_resources(samples, options.minutes)
    for number, node in enumerate(site.nodes if problems else [], 1):
        without_audit = [line for line in node.log().splitlines() if not line.startswith("{")]
        print(f"--- node {number}", *without_audit[-30:], sep="\n")
    return problems + lacking


def read_options():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--minutes", type=float, default=30,
                        help="how long the load runs; twice that if a resource is not level (default: %(default)s)")
    parser.add_argument("--ledger-only", action="store_true", help="do not judge whether resources level off")
    parser.add_argument("--samples", metavar="FILE", help="write each sample as JSON")
    options = parser.parse_args()
    if not options.minutes >= MINUTES_MIN:
        parser.error(f"--minutes must be at least {MINUTES_MIN}")
    if options.minutes < JUDGED_MINUTES_MIN and not options.ledger_only:
        parser.error(f"judging resources takes {JUDGED_MINUTES_MIN} minutes; a shorter run needs --ledger-only")
    if missing := [name for name in ("quern", "quernd") if not (PROGRAMS / name).exists()]:
        parser.error(f"{PROGRAMS / missing[0]} is missing; build it, or set QUERN_BUILD")
    try:  # last, because it empties the file
        options.samples = options.samples and argparse.FileType("w")(options.samples)
    except argparse.ArgumentTypeError as error:
        parser.error(f"--samples: {error}")
    return options


def interrupt(number, _):
    """Unwinds, so that the nodes are stopped and their files removed. A second signal must not cut that short."""
    for ending in ENDINGS:
        signal.signal(ending, signal.SIG_IGN)
    sys.exit(f"not passed: ended by {signal.Signals(number).name}")


def main():
    options = read_options()
    for ending in ENDINGS:
        if signal.getsignal(ending) != signal.SIG_IGN:  # as under nohup
            signal.signal(ending, interrupt)
    site = Site(tls=True)
    try:
        problems = soak(site, options)
    finally:
        site.close()
    print(*(f"not passed: {problem}" for problem in problems), sep="\n")
    if not problems:
        print("passed; resources were not judged" if options.ledger_only else "passed")
    return 1 if problems else 0


if __name__ == "__main__":
    sys.exit(main())
