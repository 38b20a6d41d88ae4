"""quern-sim capacity, and the fit of its prices. QUERN_SIM names the program."""
import json
import pathlib
import shlex
import sys
import unittest

from commands_test import SIM, Simulator

SCALING = pathlib.Path(__file__).resolve().parents[2] / "bench" / "scaling"
COSTS = json.loads((SCALING / "costs.json").read_text())
# High prices keep the runs short.
PRICES = {"wake_up": 50_000, "socket_call": 80_000, "disk_operation": 100_000, "kib": 4000, "frame": 10_000,
          "entry": 30_000, "request": 40_000, "command": 20_000, "message": 10_000}


class Capacity(Simulator):
    def costs(self, **changes):
        self.write("costs.json", json.dumps(COSTS | {"prices_ns": PRICES} | changes))
        return "capacity --costs costs.json"

    def test_text_and_json_have_the_same_figures_and_say_that_they_are_simulated(self):
        for table in "queues", "partitions":
            command = f"{self.costs()} --only {table} --nodes 3,4 --queues-per-node 2 --in-flight 2"
            text = self.sim(command).stdout
            report = json.loads(self.sim(command + " --json").stdout)
            self.assertIn("These figures are simulated", text)
            self.assertIs(report["simulated"], True)
            small, large = report[table]
            self.assertEqual([row[table] for row in (small, large)], [6, 8] if table == "queues" else [3, 4])
            self.assertAlmostEqual(large["of_linear"], large["rate"] / small["rate"] * 3 / 4)
            self.assertRegex(text, rf"\n +4 +{large[table]} +{large['rate']:.0f} ")
            self.assertIn(f"PASSED: {report['acknowledged']} messages acknowledged, 0 lost", text)

    def test_the_fit_finds_the_costs_of_runs_that_the_simulator_made_up(self):
        runs = [run | {"in_flight": min(run["in_flight"], 8), "paced_rate": 0} for run in COSTS["runs"]]
        command = self.costs(runs=runs) + " --only calibration --json"
        made_up = json.loads(self.sim(command).stdout)["calibration"]
        for run, row in zip(runs, made_up):
            # Runs that are not marked for the fit must have no effect on it.
            factor = 1 if run["fitted"] else 10
            run["cpu_ns_by_node"] = [factor * 1e9 * node["busy"] / row["rate"] for node in row["by_node"]]
        self.costs(runs=runs, disk_sync_cpu_ns=0)
        self.shell(shlex.join([sys.executable, "-B", str(SCALING / "fit.py"), SIM, "costs.json", "costs.json"]))
        for expected, row in zip(made_up, json.loads(self.sim(command).stdout)["calibration"], strict=True):
            self.assertAlmostEqual(row["cpu_us_per_message"] / expected["cpu_us_per_message"], 1, delta=0.25)

    def test_bad_options_are_usage_errors(self):
        for options in ("--nodes 2", "--nodes 3,65", "--nodes 3,x", "--only all", "--window 0", "--size 1MiB",
                        "--in-flight 0", "--resize-by 5", "--resize-busy 0", "--queues-per-node 1"):
            self.assertIn(options.split()[0], self.sim(f"{self.costs()} {options}", 2).stderr)
        self.assertIn("--costs is required", self.sim("capacity", 2).stderr)
        self.assertIn("missing.json", self.sim("capacity --costs missing.json", 2).stderr)

    def test_a_bad_costs_file_is_refused_with_the_name_of_the_field(self):
        for field, changes in (("frame", {"prices_ns": PRICES | {"frame": -1}}),
                               ("kib", {"prices_ns": PRICES | {"kib": 2**40}}), ("prices_ns", {"prices_ns": 1}),
                               ("disk_sync_us", {"disk_sync_us": "fast"}), ("name", {"runs": [7]}),
                               ("through", {"runs": [COSTS["runs"][0] | {"through": 4}]})):
            self.assertIn(f'"{field}" must be', self.sim(self.costs(**changes), 2).stderr)
        for text, words in ("[]", "not a JSON object"), ('{"a": 1\n"b": 2}', "at line 2"):
            self.write("costs.json", text)
            self.assertIn(words, self.sim("capacity --costs costs.json", 2).stderr)


if __name__ == "__main__":
    unittest.main()
