"""`quern-sim test` finds the usual bugs in Lambda handlers, and passes correct ones."""
import json
import pathlib
import re
import shlex
import shutil
import sys
import unittest

HERE = pathlib.Path(__file__).absolute().parent
sys.path.append(str(HERE.parent / "consumers"))

from sandbox import BUILD, SandboxTest  # noqa: E402
from npm_packages import node_modules  # noqa: E402

CHECK = "--check 'python3 orders.py'"
# A single scenario, whose fault the event source hides by a retry.
ONCE = "--rule 'on receive before: error'"
# The first batch has one message, and the second has the rest.
FLAKY = "first", "flaky", "last"


class LambdaTest(SandboxTest):
    def setUp(self):
        super().setUp()
        shutil.copytree(HERE, self.folder, dirs_exist_ok=True)

    def write(self, name, text):
        (self.folder / name).parent.mkdir(parents=True, exist_ok=True)
        (self.folder / name).write_text(text)

    def sim(self, options, *bodies, queue="orders", status=0, **variables):
        self.write("input.txt", "".join(body + "\n" for body in bodies or ["first"]))
        for log in self.folder.glob("*.log"):
            log.unlink()
        return self.execute("quern-sim", "test", "--queue", queue, "--send", "input.txt", *shlex.split(options),
                            status=status, **variables)

    def log(self, name):
        return (self.folder / f"{name}.log").read_text().splitlines()

    def assert_no_process_is_left(self):
        left = []
        for process in pathlib.Path("/proc").glob("[0-9]*"):
            try:
                if (process / "cwd").readlink() == self.folder:
                    left.append((process / "cmdline").read_text()[:100])
            except OSError:
                pass
        self.assertEqual(left, [])


class Quick(LambdaTest):
    def test_only_listed_and_undeleted_messages_return(self):
        output = self.sim(f"--handler orders.py:correct {CHECK} --rule 'on delete orders/1 before: kill'", *FLAKY)
        self.assertEqual(sorted(self.log("deliveries")), ["first 1", "first 2", "flaky 1", "flaky 2", "last 1"], output)
        self.assert_no_process_is_left()


class Python(LambdaTest):
    def test_correct_handler_passes(self):
        output = self.sim(f"--handler orders.py:correct {CHECK} --dead-letter-queue dead --seeds 3", *FLAKY, "invalid")
        self.assertNotRegex(output, "Warning: for|Faulty|never failed|heartbeat")

    def test_event_and_context(self):
        self.write("send.py", """import boto3, os
boto3.client("sqs", endpoint_url=os.environ["AWS_ENDPOINT_URL"]).send_message(
    QueueUrl=os.environ["QUERN_SIM_QUEUE_URL_OTHER"], MessageBody='é "<b>"', MessageAttributes={
        "kind": {"DataType": "String", "StringValue": "x"}, "raw": {"DataType": "Binary", "BinaryValue": b"\\0"}})""")
        self.execute(*shlex.split(f"""quern-sim test --queue orders --queue other --event-source other {ONCE}
            --produce 'python3 send.py' --handler orders.py:records_its_arguments --lambda-timeout 25s"""))
        (seen,) = map(json.loads, self.log("arguments"))
        (record,) = seen["event"]["Records"]
        self.assertEqual((record["body"], record["eventSource"]), ('é "<b>"', "aws:sqs"))
        self.assertRegex(record["eventSourceARN"], r"^arn:aws:sqs:us-east-1:\d{12}:other$")
        lists = {"stringListValues": [], "binaryListValues": []}
        self.assertEqual(record["messageAttributes"], {"kind": {"dataType": "String", "stringValue": "x"} | lists,
                                                       "raw": {"dataType": "Binary", "binaryValue": "AA=="} | lists})
        self.assertRegex(seen["invoked_function_arn"], r"^arn:aws:lambda:us-east-1:\d{12}:function:quern-sim$")
        self.assertTrue(0 < seen["remaining"] <= 25_000, seen)

    def test_batch_size(self):
        self.sim(f"--handler orders.py:records_its_arguments --batch-size 2 {ONCE}", *"abcdefghijkl")
        self.assertEqual({len(json.loads(line)["event"]["Records"]) for line in self.log("arguments")}, {1, 2})

    def test_missing_idempotency_is_saved_and_replays(self):
        output = self.sim(f"--handler orders.py:charges_again --batch-size 3 {CHECK}", status=1)
        self.assertRegex(output, "(?m)^FAILED .*first was charged 2 times")
        (saved,) = self.folder.glob("quern-scenarios/*.plan")
        self.assertNotIn(str(BUILD), saved.read_text())
        self.assertIn("charged 2 times", self.execute("quern-sim", "test", "--replay", saved, status=1))
        self.execute("quern-sim", "test", "--replay", saved, "--handler", "orders.py:correct")

    def test_exception_fails_the_batch(self):
        output = self.sim(f"--handler orders.py:raises {CHECK} --seeds 0", "flaky")
        self.assertRegex(output, r"process orders/1: the handler raised ConnectionError: try again \(orders.py, line")

    def test_timeout_restarts_the_runtime(self):
        options = f"--handler orders.py:hangs_once --workers 1 --lambda-timeout 3s {CHECK} {ONCE}"
        self.sim(options)
        self.assertEqual(len(set(self.log("processes"))), 2)
        self.assert_no_process_is_left()
        self.assertRegex(self.sim(options, status=1, BUG="1"), r"(?s)charged 2 times.*orders/1: .* timed out after 3s")

    def test_handler_may_outlast_the_work_limit(self):
        self.sim(f"--handler orders.py:slow {CHECK} {ONCE}")
        self.assertEqual(self.log("deliveries"), ["first 1"])

    def test_swallowed_error(self):
        options = f"--handler orders.py:swallows {ONCE}"
        self.assertIn("flaky was charged 0 times", self.sim(f"{options} {CHECK}", "flaky", status=1))
        self.assertRegex(self.sim(options, "flaky"), "Warning: for orders/1.*try again")

    def test_wrong_identifiers(self):
        options = f"--handler orders.py:lists_receipts {CHECK} {ONCE}"
        self.assertRegex(self.sim(options, *FLAKY, status=1), "(?m)^FAILED .*receiptHandle instead of a messageId")
        self.assertIn("last 2", self.log("deliveries"))
        self.assertRegex(self.sim(options + " --allow-faulty-responses", *FLAKY), "(?m)^Faulty response: .*receiptH")

    def test_fifo(self):
        output = self.sim(f"--handler orders.py:correct {ONCE}", *FLAKY, queue="orders.fifo", status=1)
        self.assertRegex(output, "(?m)^FAILED .*lists orders.fifo/2 but not orders.fifo/3")
        self.sim(f"--handler orders.py:stops_at_a_failure {CHECK} --seeds 3", *FLAKY, queue="orders.fifo")

    def test_fifo_messages_do_not_follow_a_bad_one(self):
        options = "--handler orders.py:stops_at_a_failure --dead-letter-queue dead.fifo --max-receives 2"
        self.sim(f"{options} {CHECK} {ONCE}", "first", "invalid", "last", queue="orders.fifo")
        self.assertEqual(self.log("deliveries"), ["first 1", "invalid 1", "invalid 2", "last 2"])

    def test_imports(self):
        self.write("email.py", "from orders import raises")
        self.write("flat/helper.py", "from orders import raises")
        self.write("flat/app.py", "from helper import raises")
        self.write("shop/helper.py", "from orders import raises")
        self.write("shop/handlers/app.py", "from ..helper import raises")
        for handler in "email.py:raises", "flat/app.raises", "shop.handlers.app.raises":
            self.sim(f"--handler {handler} {CHECK.replace('python3', 'python3 -P')} {ONCE}")
        self.assertEqual(list(self.folder.rglob("__pycache__")), [])


class Node(LambdaTest):
    def test_each_style_reports_failures(self):
        self.write("esm.mjs", """import orders from "./orders.cjs";
await new Promise((resolve) => setTimeout(resolve, 10));
if (typeof require !== "undefined" || typeof fs !== "undefined" || process.execArgv.length) throw new Error("leak");
export const handler = orders.promise;""")
        for handler in ("orders.cjs:promise", "orders.cjs:callback", "orders.cjs:callbackWithOpenHandle",
                        "orders.cjs:succeed", "esm.handler"):
            with self.subTest(handler):
                self.sim(f"--handler {handler} {CHECK} {ONCE}", *FLAKY)
                self.assertEqual(sorted(self.log("deliveries")), ["first 1", "flaky 1", "flaky 2", "last 1"])

    def test_a_synchronous_result_counts_from_node_24_on(self) -> None:
        options = f"--handler orders.cjs:synchronous {ONCE} -- node -r ./version.cjs"
        self.write("version.cjs", 'Object.defineProperty(process.versions, "node", { value: process.env.VERSION });')
        output = self.sim(options, "flaky", VERSION="22.0.0")
        self.assertEqual(self.log("deliveries"), ["flaky 1"])
        self.assertRegex(output, "Warning: for orders/1.*handler that is not async")
        self.sim(options, "flaky", VERSION="24.0.0")
        self.assertEqual(self.log("deliveries"), ["flaky 1", "flaky 2"])

    def test_work_after_the_response_is_frozen(self) -> None:
        output = self.sim(f"--handler orders.cjs:unawaited --settle-limit 1s {CHECK} {ONCE}", status=1)
        self.assertRegex(output, "(?m)^FAILED .*first was charged 0 times")
        self.assert_no_process_is_left()

    def test_errors_fail_the_batch(self):
        for handler in "rejects", "throwsLater":
            with self.subTest(handler):
                output = self.sim(f"--handler orders.cjs:{handler} {CHECK} --seeds 0", "flaky")
                self.assertIn("failed to process orders/1: the handler raised RangeError: try again", output)
                self.assertEqual(self.log("deliveries")[:2], ["flaky 1", "flaky 2"])


class CustomRuntime(LambdaTest):
    def test_runtime_that_exits_after_each_event(self):
        self.sim(f"--lambda --batch-size 1 --workers 1 {CHECK} {ONCE} -- python3 bootstrap.py null", "first", "last")
        self.assertEqual(self.log("statuses"), ["400 202 403"] * 2)

    def test_response_must_be_json_unless_it_is_ignored(self):
        options = f"--lambda --dead-letter-queue dead --max-receives 2 {ONCE} -- python3 bootstrap.py OK"
        self.assertRegex(self.sim(options, status=1), "(?m)^FAILED .*not JSON: OK")
        self.sim("--no-batch-item-failures " + options)
        self.assertEqual(self.log("deliveries"), ["first 1"])


class Setup(LambdaTest):
    def test_one_message_and_no_process(self):
        self.write("syntax.py", "def handler(:")
        self.write("daemon.py", "import subprocess\nsubprocess.Popen(['setsid', 'sleep', '600'])\nimport absent")
        self.write("awaits.py", "async def handler(event, context): pass")
        self.write("hangs.py", "import time\ntime.sleep(600)")
        self.write("imports.mjs", "import 'absent';")
        self.write("app.ts", "")
        for options, message in {
            "--handler absent.py:handler": "there is no file absent.py",
            "--handler orders.py": "give a file and a function",
            "--handler orders.correct": "both orders.py and orders.cjs exist",
            "--handler app.ts:handler": "compile TypeScript first",
            "--handler orders.py:absent": "does not load: AttributeError: .* 'absent'",
            "--handler syntax.py:handler": r"does not load: SyntaxError: .*syntax.py, line 1",
            "--handler daemon.py:handler": r"does not load: ModuleNotFoundError: .*'absent' \(daemon.py, line 3\)",
            "--handler awaits.py:handler": "Lambda does not await handler",
            "--handler hangs.py:handler --command-limit 9s": "did not load within 6s",
            "--handler orders.cjs:absent": "orders.cjs exports no function absent",
            "--handler imports.mjs:handler": "does not load: .*Cannot find package 'absent'",
            "--handler orders.py:correct -- ./python": "cannot start the handler .*python",
            "--handler orders.py:correct --event-source absent": "there is no queue 'absent'",
            "--lambda": "needs the runtime's command",
            "--lambda -- sh -c 'echo no key; exit 3'": "does not load: the runtime exited with status 3: no key",
            "--batch-size 2 -- true": "need --lambda or --handler",
        }.items():
            with self.subTest(options):
                output = self.sim(options, status=2)
                self.assertEqual(len(re.findall(message, output)), 1, output)
                self.assertEqual(len(output.splitlines()), 1, output)
                self.assert_no_process_is_left()


class Powertools(LambdaTest):
    def setUp(self):
        super().setUp()
        (self.folder / "node_modules").symlink_to(node_modules(BUILD))

    def test_correct_handlers_pass(self):
        self.sim(f"--handler powertools.mjs:standard {CHECK} --seeds 3", *FLAKY)
        self.sim(f"--handler powertools.mjs:fifo {CHECK} --seeds 3", *FLAKY, queue="orders.fifo")

    def test_standard_processor_on_a_fifo_queue(self):
        output = self.sim(f"--handler powertools.mjs:standard {ONCE}", *FLAKY, queue="orders.fifo", status=1)
        self.assertRegex(output, "(?m)^FAILED .*follows it in its FIFO group")

    def test_response_is_not_returned(self):
        output = self.sim(f"--handler powertools.mjs:dropsTheResponse {CHECK} {ONCE}", *FLAKY, status=1)
        self.assertRegex(output, "(?m)^FAILED .*flaky was charged 0 times")


if __name__ == "__main__":
    unittest.main()
