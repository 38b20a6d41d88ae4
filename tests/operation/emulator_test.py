"""`quern dev --emulator`, `--queues` and `quern queue apply`, as a test suite would use them."""
import contextlib
import json
import os
import pathlib
import re
import signal
import socket
import subprocess
import sys
import types
import unittest
from unittest import mock

import boto3
import botocore.exceptions

from site_of_nodes import PROGRAMS, SOURCE, SiteTest, address, fetch, has_exited, until

GUIDE = (SOURCE / "docs/clients/emulator.md").read_text()
EXAMPLE = re.search(r"```toml\n(.*?)```", GUIDE, re.S)[1]
NAMES = ["jobs", "jobs-dead", "orders.fifo"]


def client(endpoint, region="us-east-1", key="test", secret="test"):
    return boto3.client("sqs", endpoint_url=endpoint, region_name=region, aws_access_key_id=key,
                        aws_secret_access_key=secret)


def names(sqs):
    return sorted(url.rsplit("/", 1)[1] for url in sqs.list_queues().get("QueueUrls", []))


def url_of(sqs, name):
    return sqs.get_queue_url(QueueName=name)["QueueUrl"]


def attributes(sqs, name):
    return sqs.get_queue_attributes(QueueUrl=url_of(sqs, name), AttributeNames=["All"])["Attributes"]


def node_of(process):
    return int(pathlib.Path(f"/proc/{process.pid}/task/{process.pid}/children").read_text())


def accepts(host, port):
    with socket.socket() as probe:
        return probe.connect_ex((host, port)) == 0


def free_ports():
    """Returns the first of three, below those that the kernel hands out and apart from those of the other tests."""
    return next(first for first in range(10900, 10999, 3)
                if not any(accepts("127.0.0.1", first + i) for i in range(3)))


class EmulatorTest(SiteTest):
    def setUp(self):
        self.site = self.site_of(1)
        self.temporary = self.site.folder / "tmp"
        self.temporary.mkdir()
        self.cluster_environment = self.site.environment
        self.site.environment = {"PATH": f"{PROGRAMS}:/usr/bin:/bin", "TMPDIR": str(self.temporary)}
        (self.site.folder / "queues.toml").write_text(EXAMPLE)

    def begin(self, *words):
        return self.site.begin("quern", "dev", *words, stdout=subprocess.PIPE, stderr=subprocess.PIPE)

    def start(self, *words):
        process = self.begin("--emulator", "--json", "--port", 0, *words)
        started = json.loads(process.stdout.readline())
        self.assertNotIn("error", started)
        return process, started

    def stop(self, process, number=signal.SIGTERM):
        process.send_signal(number)
        self.assertEqual((*process.communicate(timeout=60), process.returncode), ("", "", 0))

    def banner(self, process):
        text = ""
        while "Ctrl-C" not in text and (line := process.stdout.readline()):
            text += line
        return text

    def refused_start(self, status, sentence, *words):
        self.refused(self.site.quern("dev", *words, check=False), status, sentence)


class Emulator(EmulatorTest):
    def test_the_fixture_of_the_guide(self):
        example = {}
        with mock.patch.dict(sys.modules, pytest=types.SimpleNamespace(fixture=contextlib.contextmanager)):
            exec(re.search(r"```python\n(.*?)```", GUIDE, re.S)[1], example)
        with mock.patch.dict(os.environ, self.site.environment), contextlib.chdir(self.site.folder):
            with example["sqs"]() as sqs:
                example["test_a_job_arrives"](sqs)
        self.assertEqual(list(self.temporary.iterdir()), [])

    def test_what_differs_from_a_real_cluster(self):
        _, started = self.start("--queues", "queues.toml")
        sqs = client(f"http://localhost:{started['port']}")
        for other in sqs, client(started["endpoint"], "eu-west-1", "AKIAOTHER", "x"):
            self.assertEqual(names(other), NAMES)
        self.assertIn('"maxReceiveCount":5', attributes(sqs, "jobs")["RedrivePolicy"])
        encryption = {"KmsMasterKeyId": "alias/aws/sqs", "KmsDataKeyReusePeriodSeconds": "600"}
        for name, given in ("kms", encryption), ("managed", {"SqsManagedSseEnabled": "true"}):
            sqs.create_queue(QueueName=name, Attributes=given)
            self.assertLessEqual(given.items(), attributes(sqs, name).items())

        url = url_of(sqs, "kms")
        sqs.send_message(QueueUrl=url, MessageBody="slow")
        first, _ = (sqs.receive_message(QueueUrl=url, VisibilityTimeout=seconds, WaitTimeSeconds=20)["Messages"][0]
                    for seconds in (0, 600))
        sqs.delete_message(QueueUrl=url, ReceiptHandle=first["ReceiptHandle"])
        self.assertEqual(self.site.counters("kms")["deleted"], 1)

        proxied = {"X-Forwarded-Proto": "https", "X-Forwarded-Host": "sqs.example"}
        self.assertIn("https://sqs.example/", fetch(started["endpoint"], b"Action=ListQueues", proxied)[1])

    def test_with_a_region_other_regions_have_their_own_queues(self):
        _, started = self.start("--queues", "queues.toml", "--region", "eu-west-1")
        self.assertEqual(names(client(started["endpoint"], "eu-west-1")), NAMES)
        self.assertEqual(names(client(started["endpoint"])), [])
        abroad = """queues = [{name = "us-east-1:000000000000:a", dead_letter_queue = "b", max_receives = 1},
                              {name = "us-east-1:000000000000:b"}]"""
        self.site.quern("queue", "apply", "-", stdin=abroad)
        self.assertEqual(names(client(started["endpoint"])), ["a", "b"])

    def test_the_port_opens_when_all_queues_exist(self):
        (self.site.folder / "many.toml").write_text("".join(f'[[queues]]\nname = "q{i}"\n' for i in range(300)))
        host = address(2)
        process = self.begin("--emulator", "--listen", host, "--queues", "many.toml")
        until(lambda: accepts(host, 9324), "the port is open")
        self.assertEqual(fetch(f"http://{host}:9324", b"Action=ListQueues")[1].count("<QueueUrl>"), 300)
        self.assertEqual(fetch(f"http://{host}:9324/ready")[0], 200)
        banner = self.banner(process)
        for words in "any credentials", "KMS attributes without effect", "late deletes", "proxy", "300 created":
            self.assertIn(words, banner)
        self.refused_start(1, "choose another with --port", "--emulator", "--listen", f"{host}:9324")
        self.stop(process, signal.SIGINT)
        self.assertIn("is ready", self.banner(self.begin("--emulator", "--listen", host)))

    def test_it_listens_on_loopback_unless_told_otherwise(self):
        _, started = self.start()
        self.assertEqual((accepts("127.0.0.1", started["port"]), accepts(address(2), started["port"])), (True, False))
        process, started = self.start("--listen", "0.0.0.0")
        self.assertTrue(accepts(address(2), started["port"]))
        self.assertIn("warning: anyone who can reach 0.0.0.0", process.stderr.readline())

    def test_several_are_independent_and_small_and_leave_nothing(self):
        processes = [self.begin("--emulator", "--json", "--port", 0) for _ in range(3)]
        starts = [json.loads(process.stdout.readline()) for process in processes]
        ids = set()
        for started in starts:
            data = pathlib.Path(started["data"])
            until(lambda: len(list(data.glob("node1/wal/*.seg"))) >= 3, "the spare segments exist")
            self.assertLess(sum(file.stat().st_blocks * 512 for file in data.rglob("*")), 30 << 20)
            sqs = client(started["endpoint"])
            self.assertEqual(names(sqs), [])
            url = sqs.create_queue(QueueName="q")["QueueUrl"]
            ids.add(sqs.send_message(QueueUrl=url, MessageBody="x")["MessageId"])
        self.assertEqual(len(ids), 3)
        self.refused(self.site.quern("queue", "list", check=False), 1, "no key to log in with")

        node = node_of(processes[0])
        processes[0].kill()
        until(lambda: has_exited(node), "the node has ended with its parent")
        processes[0].wait()
        processes[0], _ = self.start()
        self.assertEqual([os.path.exists(started["data"]) for started in starts], [False, True, True])
        for process in processes:
            node = node_of(process)
            self.stop(process)
            self.assertTrue(has_exited(node))
        self.assertEqual(list(self.temporary.iterdir()), [])

    def test_messages_larger_than_its_log_segments_survive_a_restart(self):
        process, started = self.start("--data", "kept", "--queues", "queues.toml")
        sqs = client(started["endpoint"])
        bodies = [f"{number:02}" * 500_000 for number in range(40)]
        for body in bodies:
            sqs.send_message(QueueUrl=url_of(sqs, "jobs"), MessageBody=body)
        self.refused_start(1, "another emulator runs in", "--emulator", "--port", 0, "--data", "kept")
        self.stop(process)
        _, started = self.start("--data", "kept", "--queues", "queues.toml")
        sqs, received = client(started["endpoint"]), []
        while messages := sqs.receive_message(QueueUrl=url_of(sqs, "jobs"), MaxNumberOfMessages=10).get("Messages"):
            received += [message["Body"] for message in messages]
        self.assertTrue(sorted(received) == bodies)

    def test_the_death_of_its_node_is_an_error(self):
        process, _ = self.start()
        os.kill(node_of(process), signal.SIGKILL)
        self.assertIn("ended by signal 9", json.loads(process.communicate(timeout=60)[0])["error"]["message"])
        self.assertEqual((process.returncode, list(self.temporary.iterdir())), (1, []))

    def test_a_real_cluster_cannot_become_one(self):
        real = self.begin("--nodes", 1, "--port", free_ports(), "--queues", "queues.toml")
        banner = self.banner(real)
        self.assertIn("3 created", banner)
        with self.assertRaisesRegex(botocore.exceptions.ClientError, "SignatureDoesNotMatch"):
            client(re.search(r"AWS_ENDPOINT_URL=(\S+)", banner)[1]).list_queues()
        self.start()
        self.assertEqual(self.site.json("queue", "list")["queues"], NAMES)
        real.terminate()
        real.wait(60)
        self.assertEqual(self.site.json("queue", "list")["queues"], [])

        self.refused_start(1, "cannot be turned into one", "--emulator", "--port", 0, "--data", "quern-data")
        self.stop(self.start("--data", "kept")[0])
        self.refused_start(1, "holds an emulator", "--data", "kept")
        self.refused_start(1, "holds an emulator", "add", "--data", "kept")
        for sentence, file, change in (
            ("that of a real cluster", "quern-data/node1.toml", "emulator=true"),
            ("the data of a real cluster", "kept/emulator.toml", f"data={self.site.folder}/quern-data/node1"),
            ("is the ID of an emulator", "kept/emulator.toml", "emulator=false"),
            ("single node", "kept/emulator.toml", "join=127.0.0.1:1"),
        ):
            self.refused(self.site.run("quernd", "--config", file, "--set", change, check=False), 2, sentence)

    def test_wrong_options_and_files(self):
        self.refused_start(2, "single node", "--emulator", "--nodes", 3)
        self.refused_start(2, "--emulator", "--listen", "0.0.0.0")
        self.refused_start(2, "only an emulator", "--port", 0)
        self.refused_start(1, "must be an IP address", "--emulator", "--listen", "everywhere")
        self.refused_start(1, "absent.toml", "--emulator", "--queues", "absent.toml")
        bad = '[[queues]]\nname = "a"\ndead_letter_queue = "b"\nmax_receives = 1\n'
        (self.site.folder / "bad.toml").write_text(bad)
        self.refused_start(1, "bad.toml:3: queue a: dead_letter_queue: b is not in the file",
                           "--emulator", "--port", 0, "--queues", "bad.toml")
        self.assertEqual(list(self.temporary.iterdir()), [])
        self.assertFalse((self.site.folder / "quern-data").exists())


class Apply(EmulatorTest):
    def setUp(self):
        super().setUp()
        self.site.environment = self.cluster_environment
        self.site.start()

    def apply(self, text, *words, **options):
        return self.site.json("queue", "apply", "-", *words, stdin=text, **options)

    def test_it_creates_and_updates_and_says_what_it_did(self):
        site, order = self.site, ["jobs-dead", "orders.fifo", "jobs"]
        self.assertEqual(self.apply(EXAMPLE, "--dry-run"),
                         {"dry_run": True, "created": order, "changed": [], "unchanged": []})
        self.assertEqual(site.json("queue", "list")["queues"], [])
        self.assertEqual(self.apply(EXAMPLE)["created"], order)
        self.assertEqual(self.apply("\ufeff" + EXAMPLE.replace("\n", "\r\n"))["unchanged"], order)

        site.quern("send", "jobs", "kept")
        site.quern("queue", "set", "jobs", "--visibility", "1m", "--max-messages", 77)
        site.quern("queue", "tag", "jobs", "team=other", "stage=test")
        site.quern("queue", "delete", "orders.fifo")
        site.quern("queue", "create", "undeclared")
        self.assertEqual(site.quern("queue", "apply", "queues.toml").stdout,
                         re.search(r"```text\n(.*?)```", GUIDE, re.S)[1])
        shown = site.quern("queue", "show", "jobs").stdout
        for row in "visibility +5 min", "queue_messages_max +77", "tag stage +test", "tag team +billing":
            self.assertRegex(shown, row)
        self.assertEqual(site.counters("jobs")["ready"], 1)
        self.assertEqual(site.json("queue", "list")["queues"], NAMES + ["undeclared"])
        self.assertEqual(self.apply('[[queues]]\nname = "orders.fifo"\npolicy = ""')["changed"],
                         [{"name": "orders.fifo", "keys": ["policy"]}])

    def test_a_size_limit_for_several_partitions_is_refused_before_any_change(self):
        site = self.site
        self.apply('queues = [{name = "jobs", partitions = 2, min_partitions = 2}]')
        until(lambda: len(site.json("queue", "show", "jobs").get("parts", [])) == 2, "it has two partitions")
        text = 'queues = [{name = "other"}, {name = "jobs", partitions = 1, min_partitions = 1, max_messages = 9}]'
        for options in ["--dry-run"], []:
            self.refused(site.quern("queue", "apply", "-", *options, stdin=text, check=False), 1, "single partition")
        self.assertEqual(site.json("queue", "list")["queues"], ["jobs"])

    def test_any_text_may_stand_beside_a_multi_line_policy(self):
        self.apply("# billing — nightly\n" + EXAMPLE.replace('"billing"', '"Zürich"'))
        self.assertEqual(self.site.json("queue", "show", "jobs")["tags"]["team"], "Zürich")

    def test_failures(self):
        site = self.site
        done = site.quern("queue", "apply", "-", stdin=EXAMPLE + 'delay = "soon"\n', check=False)
        self.refused(done, 1, f"stdin:{len(EXAMPLE.splitlines()) + 1}: queue orders.fifo: delay: 'soon' must be")
        self.refused(site.quern("queue", "apply", "/dev/zero", check=False), 1, "/dev/zero")
        self.assertEqual(site.json("queue", "list")["queues"], [])

        key, secret = site.make_user("team", "create_queue", "get_attributes", "--queue", "team-a")
        site.quern("user", "grant", "team", "get_attributes", "--queue", "other")
        (site.folder / "team.secret").write_text(secret)
        (site.folder / "team.secret").chmod(0o600)
        result = self.apply('queues = [{name = "team-a"}, {name = "other"}]', check=False,
                            QUERN_KEY=key, QUERN_SECRET_FILE="team.secret")
        self.assertEqual((result["created"], result["error"]["code"]), (["team-a"], "access_denied"))


if __name__ == "__main__":
    unittest.main()
