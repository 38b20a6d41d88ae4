"""The tables and the chart of bench/peers/run, its order of runs, and its options. Starts no server."""
import json
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path
from types import SimpleNamespace
from unittest import mock
from xml.etree import ElementTree

PEERS = Path(__file__).resolve().parents[2] / "bench/peers"
sys.path.insert(0, str(PEERS))
import measure  # noqa: E402
import report  # noqa: E402
import rows  # noqa: E402


def runs(row, figure, **systems):
    """A string stands for a run that measured a huge figure and then failed with that error."""
    return [{"row": row, "system": system, "round": number,
             **({figure: 1e9, "error": value} if isinstance(value, str) else {figure: value})}
            for system, values in systems.items() for number, value in enumerate(values, 1)]


class Command(unittest.TestCase):
    def setUp(self):
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory()))

    def command(self, status, *words):
        done = subprocess.run([PEERS / "run", *words], capture_output=True, text=True, timeout=120)
        self.assertEqual(done.returncode, status, done.stderr)
        self.assertNotIn("Traceback", done.stderr)
        return done.stdout + done.stderr

    def report(self, records, status=0):
        (self.folder / "results.jsonl").write_text("".join(json.dumps(record) + "\n" for record in records))
        return self.command(status, "report", self.folder)


class Report(Command):
    def test_the_lead_is_over_the_best_peer_of_the_same_round(self):
        # The ratio of the medians would be 3.
        text = self.report(runs("cycle", "rate", nats=[100, 400, 200], redis=[200, 100, 150], quern=[800, 600, 400]))
        self.assertIn("| 200 (100–400) | 150 (100–200) | **600** (400–800) | 2.00 (1.50–4.00) |", text)
        self.assertIn("All 9 runs passed", text)

    def test_a_higher_latency_is_shown_as_behind(self):
        text = self.report(runs("send-1", "p50_us", nats=[500], redis=[2000], quern=[1000]))
        self.assertIn("| **0.50 ms** | 2.00 ms | 1.00 ms | 0.50, **behind** |", text)

    def test_a_failed_run_is_named_and_gives_its_round_no_lead(self):
        text = self.report(runs("cycle", "rate", nats=[100, 100], redis=[200, "3 missing"], quern=[400, 400]), status=1)
        self.assertIn("| 100 | 200 **1 of 2 failed** | **400** | 2.00 |", text)
        self.assertIn("* redis, cycle, round 2: 3 missing", text)
        self.assertNotIn("passed", text)

    def test_another_build_is_compared_but_is_no_peer(self):
        records = runs("cycle", "rate", nats=[100], quern=[400], old=[800])
        for record, cpu in zip(records, (90, 30, 20)):
            record["server_cpu_us"] = cpu
        text = self.report(records)
        self.assertIn("| 100 | **400** | 800 | 4.00 |", text)
        self.assertIn("| 90.0 | 30.0 | 20.0 |", text)
        self.assertIn("messages/s | 0.50 | 1.50 |", text)

    def test_a_row_is_compared_with_its_baseline_in_the_same_round(self):
        records = runs("plain", "rate", quern=[100, 400]) + runs("tls", "rate", quern=[90, 280])
        for record, p99 in zip(records, (2000, 2000, 3000, 3000)):
            record["p99_us"] = p99
        text = self.report(records)
        self.assertIn("| Quern, tls / plain | 0.80 (0.70–0.90) |  |  | 1.50 |", text)
        self.assertIn("all ports, 64 in flight, messages/s | 3.00 |", text)

    def test_busy_bystanders_are_reported(self):
        calm, busy = runs("cycle", "rate", quern=[400, 400])
        text = self.report([calm | {"idle_cores": 0.02}, busy | {"idle_cores": 0.3}])
        self.assertIn("round 2: 30% of a core", text)
        self.assertNotIn("round 1", text)

    def test_other_work_on_the_machine_is_reported(self):
        calm, busy = runs("cycle", "rate", quern=[400, 400])
        self.assertNotIn("other work", self.report([calm | {"background_cores": 0.05}]))
        self.assertIn("other work just before 1 of 2 runs", self.report([calm, busy | {"background_cores": 1.9}]))

    def test_a_long_backlog_is_relative_to_the_shortest(self):
        text = self.report([{"row": "backlog", "system": "quern", "round": 1, "size": 64, "count": count,
                             "fill_rate": fill, "drain_rate": drain}
                            for count, fill, drain in ((1000, 800, 1000), (100, 1000, 4000))])
        self.assertIn("| Quern, 1,000 relative to 100 | 0.80 | 0.25 |", text)

    def test_disk_space_that_stayed_is_not_given_a_time(self):
        run = {"row": "large", "system": "quern", "round": 1, "size": 64, "count": 9, "disk_wait_s": 120.2}
        self.assertIn("is back, s | not within 120 |", self.report([run | {"disk_came_back": False}]))
        self.assertIn("is back, s | 120 |", self.report([run | {"disk_came_back": True}]))

    def test_tails_are_relative_to_rabbitmq_and_stalls_are_matched_with_events(self):
        def run(row, system, scale, **more):
            latencies = {"p50_us": 1000, "p99_us": 4000, "p999_us": 10000, "max_us": 80000}
            return {"row": row, "system": system, "round": 1, "timed": 30000, "waiting": 999, "max_us_by_second": [7],
                    **{name: value * scale for name, value in latencies.items()}, **more}

        seconds = [2000] * 30
        seconds[3], seconds[11], seconds[16], seconds[25] = 9000, 30000, 40000, 20000
        text = self.report([run("tail", "rabbitmq", 1), run("tail", "quern", 0.25), run(
            "sqs-tail", "quern", 0.5, max_us_by_second=seconds, snapshots_s=[12.4, 12.4, 24.8], backup_s=[15.0, 17.5],
            backup={"messages": 1234})])
        self.assertIn("| Quern over SQS | 0.50 | 2.00 | 5.00 | 40.0 |", text)
        self.assertIn("| Quern over SQS / RabbitMQ | 0.50 | 0.50 | 0.50 | 0.50 |", text)
        self.assertIn("p99.9 | 10.0 ms | **2.50 ms** | 4.00 |", text)
        self.assertIn("| 30,000 | 999 | 3 | 1,234 messages, from 15.0 to 17.5 s | 40.0 ms at 16 s (backup); "
                      "30.0 ms at 11 s (snapshot); 20.0 ms at 25 s; 9.00 ms at 3 s; 2.00 ms at 0 s |", text)

    def test_a_failed_tail_run_has_no_figures(self):
        text = self.report(runs("tail", "p999_us", quern=["the backup exited with 1"]), status=1)
        self.assertIn("| Quern **1 of 1 failed** |  |  |  |  |", text)
        self.assertNotIn("went through", text)

    def test_added_latency_is_counted_in_measured_round_trips(self):
        (near,), (far,) = runs("near-send-1", "p50_us", quern=[500]), runs("zones-send-1", "p50_us", quern=[4900])
        text = self.report([near | {"round_trip_us": 100}, far | {"round_trip_us": 2300}])
        self.assertIn("| Quern, zones-send-1 | 0.10 | 2.30 | 2.00 |", text)

    def test_a_faster_rebuild_and_fewer_written_bytes_lead(self):
        text = self.report(runs("near-rebuild", "mib_rate", quern=[400])
                           + runs("zones-rebuild", "mib_rate", rabbitmq=[100], quern=[300])
                           + runs("written-backlog", "written", rabbitmq=[2], quern=[3]))
        self.assertIn("MiB/s | 100 | **300** | 3.00 |", text)
        self.assertIn("| Quern, zones-rebuild / near-rebuild | 0.75 |", text)
        self.assertIn("of a backlog | **2.00** | 3.00 | 0.67, **behind** |", text)

    def test_a_rebuild_is_also_shown_with_the_time_to_join(self):
        rabbitmq, quern = runs("near-rebuild", "rebuild_s", rabbitmq=[8], quern=[2])
        text = self.report([rabbitmq | {"mib": 1000}, quern | {"mib": 1000, "join_s": 3}])
        self.assertIn("| RabbitMQ, near-rebuild |  | 8.00 | 8.00 | 125 |", text)
        self.assertIn("| Quern, near-rebuild | 3.00 | 2.00 | 5.00 | 200 |", text)

    def test_a_small_amount_is_flagged_and_the_bound_of_written_bytes_is_stated(self):
        run, = runs("written-backlog", "written", quern=[1.7])
        text = self.report([run | {"messages": 2**20}])
        self.assertIn("up to 0.38 too low", text)
        self.assertNotIn("too little", text)
        self.assertIn("2 MiB are too little", self.report([run | {"messages": 2048}]))

    def test_a_progress_line_has_the_figure_of_its_row(self):
        lines = [report.progress(run | {"rate": 500}) for row in ("written-flow", "cycle")
                 for run in runs(row, "written", quern=[1.5])]
        self.assertEqual(lines, ["quern, written-flow, round 1: written 1.50", "quern, cycle, round 1: rate 500"])

    def test_bars_are_proportional_to_medians(self):
        self.report(runs("cycle", "rate", nats=[100, 200, 900], redis=["down"], quern=[600]), status=1)
        panel, = ElementTree.parse(self.folder / "chart.svg").findall("{*}g")
        nats, quern = (float(bar.get("width")) for bar in panel.findall("{*}rect"))
        self.assertAlmostEqual(quern / nats, 3, places=1)
        self.assertEqual([text.text for text in panel.findall("{*}text")][2:],
                         ["NATS", "200", "Redis", "failed", "Quern", "600"])

    def test_missing_or_damaged_results_are_an_error(self):
        self.assertIn("results.jsonl", self.command(1, "report", self.folder))
        self.assertIn("has no runs", self.report([], status=1))
        self.assertIn("is damaged", self.report([{"row": "cycle"}], status=1))


class Order(unittest.TestCase):
    def test_systems_take_turns_within_a_row_and_each_begins_once(self):
        clusters = [SimpleNamespace(name=name, processes=[]) for name in "abc"]
        with mock.patch.object(measure, "settle", return_value={}):
            done = list(measure.compare(SimpleNamespace(run=lambda *_: {}), clusters, rows.ROWS[:2], 3, 1))
        self.assertEqual("".join(run["system"] for run in done), "abc" "bac" "bac" "cab" "cab" "acb")
        self.assertEqual([run["row"] for run in done], (["send-1"] * 3 + ["paced"] * 3) * 3)


class Options(Command):
    def test_a_row_brings_its_baseline(self):
        self.assertEqual([row.name for row in rows.with_baselines(["fifo", "cycle"])], ["cycle", "short-queue", "fifo"])

    def test_namespaces_are_refused_without_root(self):
        as_user = "import os, runpy; os.geteuid = lambda: 1000; runpy.run_path('run', None, '__main__')"
        done = subprocess.run([sys.executable, "-Bc", as_user, "--rows", "near-cycle"], cwd=PEERS, text=True,
                              capture_output=True, timeout=120)
        self.assertEqual(done.returncode, 2, done.stderr)
        self.assertIn("network namespaces need root", done.stderr)

    def test_mistakes_are_refused_before_anything_is_installed(self):
        for name in "quern", "quernd", "results.jsonl":
            (self.folder / name).touch(mode=0o700)
        for words, complaint in [
            ("--rounds 0", "from 1 to 1000"), ("--seconds nan", "from 0.1 to 3600"),
            ("--rows send-2", "'send-2' is not one of"), ("--systems quern,kafka", "'kafka' is not one of"),
            ("--systems nats --rows sqs-send", "only Quern has"), ("--also old", "NAME=FOLDER"),
            ("--systems nats --rows tls,idle", "only Quern has"),
            ("--systems nats --rows tail", "only Quern and RabbitMQ have"), ("--mib 0", "from 1 to"),
            ("--also old=@/none", "no program"), ("--also redis=@", "a name of its own"),
            ("--also a=@ --also a=@", "a name of its own"), ("--build @", "no program"), ("--rabbitmq @", "no program"),
            ("--load @/quern --rows near-cycle --out @", "delay_line"),
            ("--out @", "already has results"), ("backlog --counts 10,x", "whole number"),
            ("large --size 8", "from 32"), ("large --rows cycle", "unrecognized"), ("race", "invalid choice"),
        ]:
            with self.subTest(words):
                self.assertIn(complaint, self.command(2, *(w.replace("@", str(self.folder)) for w in words.split())))


if __name__ == "__main__":
    unittest.main()
