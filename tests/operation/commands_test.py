"""The command line with slow, broken and oversized input and output: its counts and exit statuses are true."""
import json
import os
import re
import signal
import subprocess
import time
import unittest
from unittest import mock

import boto3
import botocore.exceptions

import queue_kinds
from site_of_nodes import MEMORY_CAP, Site, SiteTest, fetch, until, write_secret

PIPES = {"stdin": subprocess.PIPE, "stdout": subprocess.PIPE, "stderr": subprocess.PIPE}


def numbers(count, width=0):
    return "".join(f"{number:0{width}}\n" for number in range(1, count + 1))


def feed(process, text):
    process.stdin.write(text)
    process.stdin.flush()


class OneNode(SiteTest):
    @classmethod
    def setUpClass(cls):
        cls.site = Site(numbers=(1,))
        cls.addClassCleanup(cls.site.close)
        config = cls.site.nodes[0].folder / "node.toml"
        settings = "".join(f'{key} = "{value}"\n' for key, value in queue_kinds.SETTINGS.items())
        config.write_text(settings + config.read_text())
        cls.site.start()
        cls.admin_environment = dict(cls.site.environment)
        if queue_kinds.KIND == "account":
            user = cls.site.json("user", "create", "tenant", "--account", queue_kinds.ACCOUNT)
            cls.site.quern("user", "grant", "tenant", "all")
            cls.site.environment.update(QUERN_KEY=user["key"], QUERN_SECRET_FILE=str(cls.site.folder / "tenant.secret"))
            write_secret(cls.site.folder / "tenant.secret", user["secret"])

    def as_admin(self):
        """For commands about the whole cluster, which a user of another account may not run."""
        return mock.patch.dict(self.site.environment, self.admin_environment, clear=True)

    def make_user(self, name, grant):
        with self.as_admin():
            user = self.site.json("user", "create", name, "--account", queue_kinds.ACCOUNT)
            self.site.quern("user", "grant", name, grant)
        return user["key"], user["secret"]

    def queue(self, *options, suffix="", lines=""):
        """Creates a queue that is named after the test."""
        name = queue_kinds.QUALIFIER + self._testMethodName[5:65] + suffix
        self.site.quern("queue", "create", name, *options)
        queue_kinds.adapt(name, self.site.json)
        if lines:
            self.site.quern("send", name, "--lines", "-", *(["--group", "g"] if ".fifo" in name else []), stdin=lines)
        return name

    def shell(self, line):
        return self.site.run("bash", "-c", line, check=False)

    def peek(self, queue, field="body"):
        lines = self.site.quern("--json", "peek", queue, "--max", 1000).stdout.splitlines()
        return [json.loads(line)[field] for line in lines]

    def await_count(self, queue, name, count):
        until(lambda: self.site.counters(queue)[name] == count, f"{name} is {count}")

    def let_pass(self, seconds):
        """Waits until a timeout or lease of this length, begun before now, has certainly ended."""
        end = time.monotonic() + seconds + 0.3
        until(lambda: time.monotonic() > end, "the time has passed")


class SendLines(OneNode):
    def test_empty_input_needs_a_queue_that_exists(self):
        key, secret = self.make_user("only-sends", "send")
        (self.site.folder / "sender.secret").touch(0o600)
        (self.site.folder / "sender.secret").write_text(secret)
        queues = self.queue(), self.queue("--content-deduplication", "on", suffix=".fifo")
        for login in (), ("--key", key, "--secret-file", "sender.secret"):
            for missing in "nosuch", "nosuch.fifo":
                done = self.site.quern(*login, "send", missing, "--lines", "-", check=False)
                self.refused(done, 1, "queue_does_not_exist")
                self.assertEqual(done.stdout, "")
            for queue in queues:
                self.assertEqual(self.site.json(*login, "send", queue, "--lines", "-"), {"sent": 0})
                self.assertEqual(self.site.counters(queue)["sent"], 0)

    def test_lines_go_out_as_they_come_and_a_pause_may_outlast_the_timeout(self):
        queue = self.queue()
        sender = self.site.begin("quern", "--timeout", 3, "send", queue, "--lines", "-", **PIPES)
        feed(sender, numbers(950) + "la")
        self.await_count(queue, "ready", 950)
        self.let_pass(3)
        self.assertEqual(sender.communicate("st", timeout=60), (f"sent 951 messages to {queue}\n", ""))
        self.assertEqual(sender.returncode, 0)
        self.assertCountEqual(self.peek(queue), numbers(950).split() + ["last"])

    def test_a_huge_line_is_named_without_being_read(self):
        queue = self.queue()
        done = self.shell("echo a >h; truncate -s 400M h; printf '\\nb\\n' >>h; "
                          f"{MEMORY_CAP}quern send {queue} --lines h")
        self.refused(done, 1, "message_too_large: line 2 was not sent")
        self.assertIn("stored: 1; not stored: 2 onwards; unknown: none", done.stderr)
        self.assertEqual(self.peek(queue), ["a"])

    def test_a_line_may_have_exactly_the_limit(self):
        queue = self.queue()
        line = "x" * (1 << 20)
        done = self.site.quern("send", queue, "--lines", "-", stdin=f"{line}\n" * 6 + f"{line}y", check=False)
        self.refused(done, 1, "stored: 1-6; not stored: 7 onwards")
        self.assertEqual([len(body) for body in self.peek(queue)], [1 << 20] * 6, "peek shows more than one response")

    def test_unreadable_input_is_an_error(self):
        queue = self.queue()
        self.refused(self.shell(f"quern send {queue} --lines ."), 1, "cannot read .: Is a directory")
        for words in "--lines -", "":
            self.refused(self.shell(f"quern send {queue} {words} <&-"), 1, "cannot read standard input: Bad file")
        self.assertEqual(self.peek(queue), [])

    def test_non_blocking_input_is_waited_for(self):
        queue = self.queue()
        reader, writer = os.pipe()
        os.set_blocking(reader, False)
        sender = self.site.begin("quern", "send", queue, "--lines", "-", stdin=reader)
        os.close(reader)
        for count in 1, 2:
            os.write(writer, b"line\n")
            self.await_count(queue, "ready", count)
        os.close(writer)
        self.assertEqual(sender.wait(60), 0)

    def test_the_report_of_a_failure_matches_the_queue(self):
        queue = self.queue("--max-messages", 250)
        error = self.site.json("send", queue, "--lines", "-", stdin=numbers(5000), check=False)["error"]
        lines = error["lines"]
        stored, refused = ([n for a, b in lines[kind] for n in range(a, b + 1)] for kind in ("stored", "not_stored"))
        self.assertEqual(stored, sorted(map(int, self.peek(queue))))
        self.assertEqual(sorted(stored + refused), list(range(1, lines["unsent_from"])))
        self.assertEqual((error["code"], error["outcome"], lines["unknown"]), ("queue_full", "unknown", []))

    def test_ctrl_c_ends_a_wait_for_input_and_sends_no_half_line(self):
        queue = self.queue()
        sender = self.site.begin("quern", "send", queue, "--lines", "-", **PIPES)
        feed(sender, "1\n2\nhal")
        self.await_count(queue, "ready", 2)
        sender.send_signal(signal.SIGINT)
        self.assertIn("stored: 1-2; not stored: 3 onwards; unknown: none", sender.communicate(timeout=60)[1])
        self.assertEqual((sender.returncode, self.peek(queue)), (1, ["1", "2"]))

    def test_lines_without_a_response_are_reported_as_unknown(self):
        queue = self.queue()
        sender = self.site.begin("quern", "--timeout", 3, "send", queue, "--lines", "-", **PIPES)
        feed(sender, "1\n")
        self.await_count(queue, "ready", 1)
        node = self.site.nodes[0].pid()
        os.kill(node, signal.SIGSTOP)
        self.enterContext(self.as_admin())
        self.addCleanup(self.site.await_health)
        self.addCleanup(os.kill, node, signal.SIGCONT)
        feed(sender, "2\n3\n")
        self.assertEqual(sender.wait(60), 1)
        self.assertIn("stored: 1; not stored: 4 onwards; unknown: 2-3", sender.stderr.read())

    def test_a_fifo_queue_stores_nothing_after_a_refused_line(self):
        for limit in "--max-message-bytes", "--max-bytes":
            queue = self.queue("--content-deduplication", "on", limit, "1KiB", suffix=limit + ".fifo")
            lines = "a\n" + "x" * (2000 if "message" in limit else 1020) + "\nb\n"
            done = self.site.quern("send", queue, "--group", "g", "--lines", "-", stdin=lines, check=False)
            self.refused(done, 1, "line 2 was not sent")
            self.assertEqual(self.peek(queue), ["a"])

    def test_duplicates_are_not_counted_as_sent(self):
        queue = self.queue("--content-deduplication", "on", suffix=".fifo")
        send = "send", queue, "--group", "g", "--lines", "-"
        self.assertEqual(self.site.json(*send, stdin="a\nb\na\n"), {"sent": 2, "duplicates": 1})
        self.assertEqual(self.site.quern(*send, stdin="a\nb\nc\n").stdout,
                         f"sent 1 messages to {queue}; not stored again: 2 duplicates\n")


class Receive(OneNode):
    def test_no_message_is_taken_twice_without_a_lease(self):
        dead = self.queue(suffix="-dead")
        for count, words in (1, ["--max", 10]), (150, ["--max", 2000]):
            queue = self.queue("--dead-letter-queue", dead, "--max-receives", 5, suffix=str(count),
                               lines=numbers(count))
            done = self.site.run("timeout", 60, "quern", "receive", queue, "--visibility", "0s", *words, check=False)
            self.assertEqual(done.returncode, 0, done.stderr)
            self.assertCountEqual(done.stdout.splitlines()[1::2], numbers(count).split())
            self.assertEqual(self.peek(queue, "receive_count"), [1] * count)

    def test_follow_without_a_lease_is_refused(self):
        queue = self.queue("--visibility", "0s", lines=numbers(3))
        follow = "timeout", 60, "quern", "receive", queue, "--follow"
        done = self.site.run(*follow, "--visibility", "0s", check=False)
        self.refused(done, 1, "without a lease")
        self.assertEqual((done.stdout, self.peek(queue, "receive_count")), ("", [0] * 3))
        done = self.site.run(*follow, check=False)  # only a receive shows the queue's own setting
        self.refused(done, 1, "without a lease")
        self.assertCountEqual(done.stdout.splitlines()[1::2], numbers(3).split())
        self.assertEqual(self.peek(queue, "receive_count"), [1] * 3)

    def test_more_than_one_receive_is_made_while_the_leases_last(self):
        queue = self.queue("--visibility", "1h", lines=numbers(1500))
        self.assertEqual(len(self.site.quern("--json", "receive", queue, "--max", 2000).stdout.splitlines()), 1500)

    def test_a_failed_command_does_not_get_its_message_again(self):
        queue = self.queue(lines="0\n3\n")
        done = self.site.quern("receive", queue, "--max", 9, "--visibility", "2s", "--exec",
                               "read t; echo $t; sleep $t; false", check=False)
        self.assertEqual((done.returncode, done.stdout, self.peek(queue, "receive_count")), (1, "0\n3\n", [1, 1]))
        queue = self.queue(suffix="-0", lines="a\n")
        self.site.quern("receive", queue, "--max", 9, "--visibility", "0s", "--exec", "false", check=False)
        self.assertEqual(self.peek(queue, "receive_count"), [1])

    def test_a_fifo_group_does_not_go_on_after_a_failed_command(self):
        queue = self.queue("--content-deduplication", "on", suffix=".fifo", lines="true\nfalse\necho overtook\n")
        done = self.site.quern("receive", queue, "--max", 9, "--exec", "sh", check=False)
        self.assertEqual((done.returncode, done.stdout, self.peek(queue, "receive_count")), (1, "", [1, 0]))

    def test_a_delete_that_came_too_late_is_a_failure(self):
        queue = self.queue("--content-deduplication", "on", suffix=".fifo", lines="a\n")
        done = self.site.quern("receive", queue, "--max", 9, "--visibility", "0s", "--delete", check=False)
        self.refused(done, 1, "lease expired before it was deleted")
        self.assertEqual(done.stdout, "a\n")

    def test_what_could_not_be_printed_is_not_deleted(self):
        queue = self.queue("--visibility", "1h", lines=numbers(3, 100_000))
        for output, why in (">/dev/full", "No space"), (">&-", "Bad file"), ("| head -c 1", "Broken pipe"):
            for form in "", "--json":
                done = self.shell(f"set -o pipefail; quern {form} receive {queue} --max 3 --delete {output}")
                self.refused(done, 1, "cannot write to standard output: " + why)
                self.assertEqual(self.site.counters(queue)["ready"], 3)

    def test_leases_last_while_the_output_is_blocked(self):
        receivers = {}
        for name, words in ("-out", ["--delete"]), ("-err", ["--exec", "cat >&2"]):
            queue = self.queue("--visibility", "3s", suffix=name, lines=numbers(1, 500_000))
            receivers[queue] = self.site.begin("quern", "receive", queue, *words, **PIPES)
            self.await_count(queue, "leased", 1)
        self.let_pass(3)
        self.assertEqual([self.site.counters(queue)["leased"] for queue in receivers], [1, 1])
        for queue, receiver in receivers.items():
            self.assertEqual("".join(receiver.communicate(timeout=60)).strip(), numbers(1, 500_000).strip())
            self.assertEqual((receiver.returncode, self.site.counters(queue)["deleted"]), (0, 1))

    def test_a_signal_ends_a_blocked_output(self):
        queue = self.queue("--visibility", "1h", lines=numbers(1, 500_000))
        receiver = self.site.begin("quern", "--json", "receive", queue, "--follow", "--delete", **PIPES)
        receiver.stdout.read(1)
        receiver.terminate()
        self.assertEqual((receiver.wait(60), self.site.counters(queue)["ready"]), (1, 1))


class Counts(OneNode):
    def test_lost_output_is_a_failure(self):
        queue = self.queue(lines=numbers(1, 100_000))

        def loses_output(*commands):
            for words in commands:
                self.refused(self.shell(f"timeout 60 quern {words} >/dev/full"), 1, "cannot write to standard output")

        account = f" --account {queue_kinds.QUALIFIER[:-1]}" if queue_kinds.QUALIFIER else ""
        loses_output("queue list" + account, f"peek {queue}", f"--json send {queue} x", "--help")
        with self.as_admin():
            loses_output("events --follow", "top")
        self.refused(self.shell("quern --json queue show nowhere >/dev/full"), 1, "queue_does_not_exist")

    def test_json_text_and_metrics_have_the_same_counters_in_their_released_order(self):
        queue = self.queue("--visibility", "1h", "--max-messages", 12, "--overflow", "drop_oldest")
        self.site.quern("send", queue, "--lines", "-", stdin=numbers(17))
        self.site.quern("queue", "purge", queue)
        self.site.quern("send", queue, "--lines", "-", stdin=numbers(9))
        self.site.quern("receive", queue, "--max", 4, "--delete")
        self.site.quern("receive", queue, "--max", 2)
        self.site.quern("send", queue, "later", "--delay", "1h")
        expected = [("ready", 3), ("leased", 2), ("delayed", 1), ("live_bytes", 10), ("sent", 27), ("received", 6),
                    ("deleted", 4), ("expired", 0), ("purged", 12), ("dropped", 5), ("late_deletes_ignored", 0)]
        self.assertEqual(list(self.site.counters(queue).items()), expected)
        shown = self.site.quern("queue", "show", queue).stdout.splitlines()
        self.assertEqual([tuple(line.split()) for line in shown[-11:]],
                         [(name, str(count)) for name, count in expected])
        queue = queue.removeprefix(queue_kinds.QUALIFIER)
        page = fetch(f"{self.site.nodes[0].url()}/metrics/queues?prefix={queue}")[1]
        page = page.replace(queue_kinds.METRIC_LABELS, "")
        series = re.findall(rf'^quern_queue_(\w+){{queue="{queue}",?(.*)}} (\d+)$', page, re.M)
        self.assertEqual([name for name, _, _ in series[10:]],
                         ["oldest_seconds", "bytes", "consumers", "late_deletes_ignored_total"])
        self.assertEqual([" ".join(one) for one in series[:10] + series[11::2]],
                         [f'messages state="{name}" {count}' for name, count in expected[:3]] +
                         [f'messages_total event="{name}" {count}'
                          for name, count in expected[4:7] + [("moved", 0)] + expected[7:10]] +
                         ["bytes  10", "late_deletes_ignored_total  0"])

    def test_delete_counts_what_it_deleted(self):
        queue = self.queue(lines="a\n")
        stale = self.site.json("receive", queue, "--visibility", "0s")["receipt"]
        newest = self.site.json("receive", queue)["receipt"]
        self.site.quern("send", queue, "b")
        other = self.site.json("receive", queue)["receipt"]
        self.refused(self.site.quern("delete", queue, stale, other, check=False), 1,
                     "receipt 1 of 2 deleted nothing; the rest deleted 1 message; "
                     "receive the message again for a new receipt\n")
        self.refused(self.site.quern("delete", self.queue(suffix="2"), newest, check=False), 1, "receipt_invalid")
        self.assertEqual(self.site.json("delete", queue, newest, newest, other), {"deleted": 1, "already_gone": 1})

    def test_create_compares_only_what_it_names(self):
        dead, queue = self.queue(suffix="-dead"), self.queue()
        self.site.quern("queue", "set", queue, "--partitions", 8, "--priorities", 2, "--visibility", "1m",
                        "--dead-letter-queue", dead, "--max-receives", 3)
        for words in [], ["--visibility", "1m"]:
            self.assertIn("already exists", self.site.quern("queue", "create", queue, *words).stdout)
        for words, why in ((["--visibility", "30s"], "visibility is 1m, not 30s"), (["--tag", "a=b"], "these tags"),
                           (["--partitions", 2], "partitions is 8, not 2")):
            self.refused(self.site.quern("queue", "create", queue, *words, check=False), 1, why)
        key, secret = self.make_user("creator", "all")
        region = queue_kinds.REGION if queue_kinds.KIND == "region" else "us-east-1"
        queue = queue.removeprefix(queue_kinds.QUALIFIER)
        sqs = boto3.client("sqs", region, endpoint_url=f"http://{self.site.nodes[0].host}:9324",
                           aws_access_key_id=key, aws_secret_access_key=secret)
        self.addCleanup(sqs.close)
        self.assertIn(queue, sqs.create_queue(QueueName=queue, Attributes={"VisibilityTimeout": "60"})["QueueUrl"])
        with self.assertRaisesRegex(botocore.exceptions.ClientError, "different value for attribute VisibilityTimeout"):
            sqs.create_queue(QueueName=queue, Attributes={"VisibilityTimeout": "30"})

    def test_a_cancelled_redrive_reports_its_final_count(self):
        source, target = self.queue(lines=numbers(5000)), self.queue(suffix="-target")
        self.site.quern("redrive", "start", source, "--to", target, "--rate", 50)
        until(lambda: self.site.counters(target)["ready"] > 0, "the redrive runs")
        moved = self.site.json("redrive", "cancel", source)["moved"]
        [redrive] = self.site.json("redrive", "list", source)["redrives"]
        self.assertEqual((redrive["state"], self.site.counters(target)["ready"]), ("cancelled", moved))

    def test_events_name_who_did_it_in_a_sentence(self):
        self.enterContext(self.as_admin())
        self.site.quern("backup", "create", "saved")
        until(lambda: "A backup was completed by admin" in self.site.quern("events").stdout, "it is an event", 10)


if __name__ == "__main__":
    unittest.main()
