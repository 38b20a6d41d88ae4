"""Quern in the place of Amazon SQS, from its package: OpenTofu, Celery and JavaScript behind nginx with TLS."""
import pathlib
import socket
import ssl
import subprocess
import sys
import unittest
from unittest import mock

import site_of_nodes
from package_test import Packed, run
from proxies import Nginx, add_shared_name, trust_proxy
from site_of_nodes import PROGRAMS, SOURCE, SiteTest, until

sys.path.append(str(SOURCE / "tests/clients"))
from conda_packages import PROVIDER, conda_prefix  # noqa: E402
from npm_packages import node_modules  # noqa: E402
from recipes import blocks, recipe  # noqa: E402

JOBS_PER_STEP = 1000  # for each of the two consumers
STEPS = 5
SQS_PORT = 9324

# Both producers read a job's number from each line of their input.
CELERY = """
@app.task(name="record")
def record(number):
    with open("celery.done", "a") as done:
        done.write(f"{number}\\n")

if __name__ == "__main__":
    for line in open(0):
        record.delay(int(line))
"""
JAVASCRIPT = """
const queueUrl = process.env.QUEUE_URL;
async function produce() {
  const { SendMessageCommand } = require("@aws-sdk/client-sqs");
  for await (const line of require("readline").createInterface({ input: process.stdin })) {
    await sqs.send(new SendMessageCommand({ QueueUrl: queueUrl, MessageBody: line }));
  }
}
function consume() {
  const handleMessage = async (message) => {
    require("fs").appendFileSync("jobs.done", message.Body + "\\n");
    return message;
  };
  const consumer = require("sqs-consumer").Consumer.create({ sqs, queueUrl, handleMessage, batchSize: 10 });
  consumer.on("error", (error) => console.error(error.message));
  consumer.start();
}
process.argv[2] === "produce" ? produce() : consume();
"""


def served_certificate(host, port):
    context = ssl._create_unverified_context()
    with socket.create_connection((host, port), 30) as plain, context.wrap_socket(plain) as secured:
        return secured.getpeercert(binary_form=True)


class Deployment(Packed, SiteTest):
    @classmethod
    def setUpClass(cls):
        cls.tools = conda_prefix(PROGRAMS.parent)
        super().setUpClass()
        run("dpkg-deb", "--extract", cls.deb, cls.folder / "installed")
        cls.installed = cls.folder / "installed/usr"

    def setUp(self):
        self.enterContext(mock.patch.object(site_of_nodes, "PROGRAMS", self.installed / "bin"))
        site = self.site = self.site_of(1, 2, 3, tls=True)
        trust_proxy(site)
        add_shared_name(site)
        site.start()
        self.proxy = Nginx(site, reencrypts=True, examples=next(self.installed.rglob("nginx.conf*")).parent)
        self.addCleanup(self.proxy.stop)
        self.proxy.start()
        site.quern("cluster", "set", "late_deletes=accept")
        key, secret = site.make_user("team", "all")
        # AWS_ENDPOINT_URL keeps calls to any other service on this machine, too.
        site.environment.update(
            AWS_ENDPOINT_URL_SQS=self.proxy.url, AWS_ENDPOINT_URL=self.proxy.url, TF_VAR_endpoint=self.proxy.url,
            AWS_ACCESS_KEY_ID=key, AWS_SECRET_ACCESS_KEY=secret, AWS_REGION="eu-west-1", AWS_CA_BUNDLE=self.proxy.ca,
            AWS_EC2_METADATA_DISABLED="true", NODE_EXTRA_CA_CERTS=self.proxy.ca, HOME=str(site.folder),
            NODE_PATH=node_modules(PROGRAMS.parent), QUEUE_URL=f"{self.proxy.url}/000000000000/jobs")
        (site.folder / "tools/tofu").symlink_to(self.tools / "bin/tofu")

    def tofu(self, command, *options, check=True):
        return self.site.run("tofu", command, "-no-color", "-input=false", *options, check=check)

    def provision(self):
        site = self.site
        configuration, import_command = blocks("OpenTofu and Terraform")
        (site.folder / "main.tf").write_text(PROVIDER + configuration)
        self.tofu("init", f"-plugin-dir={self.tools}/plugins")
        self.assertIn("encrypted_disks", self.tofu("apply", "-auto-approve", check=False).stderr)
        site.quern("cluster", "set", "encrypted_disks=on")
        self.tofu("apply", "-auto-approve")
        self.assertIn("No changes.", self.tofu("plan", "-detailed-exitcode").stdout)
        site.run("tofu", "state", "rm", "aws_sqs_queue.dead")
        site.run("sh", "-ec", import_command.replace("123456789012", "000000000000"))
        self.assertIn("No changes.", self.tofu("plan", "-detailed-exitcode").stdout)

    def send_as_proxy(self, scheme):
        variables = self.site.environment
        return self.site.run(
            "curl", "--silent", "--cacert", variables["QUERN_AUTHORITY"], "--aws-sigv4", "aws:amz:eu-west-1:sqs",
            "--user", f"{variables['AWS_ACCESS_KEY_ID']}:{variables['AWS_SECRET_ACCESS_KEY']}",
            "--header", f"X-Forwarded-Proto: {scheme}", "--data", "Action=GetQueueAttributes&QueueUrl=jobs",
            f"https://{self.site.nodes[0].host}:{SQS_PORT}/").stdout

    def restart(self, node):
        self.site.quern("cluster", "safe-to-stop", node.host, "--wait", "4m")
        self.site.run("ssh", node.host, "systemctl restart quern")

    def renew_certificates(self):
        """The nodes get no signal."""
        ports = [(self.proxy.host, 9443)] + [(node.host, SQS_PORT) for node in self.site.nodes]
        self.site.await_health()
        before = {port: served_certificate(*port) for port in ports}
        add_shared_name(self.site)
        self.proxy.renew_certificate()
        for port in ports:
            until(lambda: served_certificate(*port) != before[port], f"{port} has the new certificate")

    def done(self, queue):
        file = pathlib.Path(self.site.folder, f"{queue}.done")
        return set(map(int, file.read_text().split())) if file.exists() else set()

    def test_no_job_is_lost_in_a_rolling_restart_and_a_renewal(self):
        self.provision()
        self.assertIn("AccessDenied", self.send_as_proxy("http"))
        self.assertIn("GetQueueAttributesResponse", self.send_as_proxy("https"))

        site, python, queues = self.site, self.tools / "bin/python", ("celery", "jobs")
        (site.folder / "tasks.py").write_text(recipe("Celery") + CELERY)
        (site.folder / "jobs.js").write_text(recipe("JavaScript") + JAVASCRIPT)
        consumers = [site.begin(python, "-m", "celery", "-A", "tasks", "worker", "--concurrency", 2, stderr=None),
                     site.begin("node", "jobs.js", stderr=None)]
        for consumer in consumers:
            self.addCleanup(lambda one: (one.terminate(), one.wait(120)), consumer)
        producers = [site.begin(*command, stdin=subprocess.PIPE, stderr=None)
                     for command in ([python, "tasks.py"], ["node", "jobs.js", "produce"])]

        first, second, third = site.nodes
        events = [site.await_health, lambda: self.restart(first), self.renew_certificates,
                  lambda: self.restart(second), lambda: self.restart(third)]
        for step, event in zip(range(STEPS), events, strict=True):
            jobs = range(step * JOBS_PER_STEP, (step + 1) * JOBS_PER_STEP)
            for producer in producers:
                print(*jobs, sep="\n", file=producer.stdin, flush=True)
            until(lambda: not self.done("celery").isdisjoint(jobs), "the jobs are being processed", 120)
            event()
            until(lambda: all(len(self.done(queue) & set(jobs)) > len(jobs) * 0.9 for queue in queues),
                  "most jobs of this step are done", 300)

        for producer in producers:
            producer.stdin.close()
            self.assertEqual(producer.wait(120), 0)
        site.await_health()
        for queue in queues:
            until(lambda: site.counters(queue)["deleted"] >= STEPS * JOBS_PER_STEP, f"{queue} is empty", 300)
            self.assertEqual(self.done(queue), set(range(STEPS * JOBS_PER_STEP)))
            self.assertEqual(site.counters(queue)["sent"], STEPS * JOBS_PER_STEP)
        self.assertEqual(site.counters("jobs-dead")["sent"], 0)
        self.assertEqual([consumer.poll() for consumer in consumers], [None, None])


if __name__ == "__main__":
    unittest.main()
