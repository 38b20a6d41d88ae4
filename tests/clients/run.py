"""run.py BUILD CLIENT [ARGUMENT...]: has one real client of SQS tell its story to a real cluster.

A story finds the cluster by the usual variables of AWS. In its middle it prints "kill the leader of QUEUE", and goes on
sending until the file $KILLED exists. It removes the file before it asks again. It fails with an exit status other
than 0. It may also run `quern`, which logs in as the same user: Debian's clients are older than the move tasks of SQS.
"""
import os
import pathlib
import shutil
import signal
import subprocess
import sys
import tempfile

from cluster import KEY, SECRET, Cluster
from npm_packages import node_modules

HERE = pathlib.Path(__file__).absolute().parent
PYTHON = [sys.executable, "-B"]
STORIES = {
    "boto3": PYTHON + [HERE / "boto3_story.py"],
    "boto3_tls": PYTHON + [HERE / "boto3_story.py"],
    "awscli": ["bash", HERE / "awscli_story.sh"],
    "kombu": PYTHON + [HERE / "kombu_story.py"],
    "php": ["php", HERE / "php_story.php"],
    "javascript": ["node", HERE / "javascript_story.js"],
    "signatures": PYTHON + [HERE / "signatures.py"],
    "command_line": PYTHON + [HERE / "command_line_story.py"],
    "python_worker": PYTHON + [HERE / "worker_story.py", *PYTHON, HERE / "../../docs/examples/worker.py"],
    "worker": PYTHON + [HERE / "worker_story.py"],  # the command line names the program
}


def bare_environment(folder):
    """Leaves out the keys and proxies of whoever runs the tests."""
    return {"PATH": "/usr/bin:" + os.environ["PATH"], "HOME": folder, "LANG": "C.UTF-8", "AWS_PAGER": "",
            "AWS_EC2_METADATA_DISABLED": "true"}


def tell_story(build, client, arguments, folder):
    environment = bare_environment(folder)
    if client == "javascript":
        environment["NODE_PATH"] = node_modules(build)
    with Cluster(build / "bin", folder, tls=client.endswith("_tls")) as cluster:
        killed = pathlib.Path(folder, "killed")
        environment.update(AWS_ENDPOINT_URL=cluster.url, AWS_ACCESS_KEY_ID=KEY, AWS_SECRET_ACCESS_KEY=SECRET,
                           AWS_REGION="eu-west-1", AWS_DEFAULT_REGION="eu-west-1", KILLED=str(killed))
        environment.update(PATH=f"{build}/bin:{environment['PATH']}", QUERN_ENDPOINTS=f"{cluster.host}:7400",
                           QUERN_KEY=KEY, QUERN_SECRET_FILE=f"{folder}/user.secret")
        environment["QUERN_TEST_QUEUES"] = os.environ.get("QUERN_TEST_QUEUES", "plain")
        if cluster.tls:
            environment["AWS_CA_BUNDLE"] = environment["QUERN_AUTHORITY"] = f"{folder}/authority.crt"
        command = ["timeout", "400", *STORIES[client], *arguments]
        with subprocess.Popen(command, env=environment, stdout=subprocess.PIPE, text=True) as story:
            for line in story.stdout:
                print(line, end="", flush=True)
                if line.startswith("kill the leader of "):
                    cluster.kill_leader_of(line.split()[-1])
                    killed.touch()
        assert story.returncode == 0, f"the story has ended with status {story.returncode}"
        assert killed.exists() or client == "signatures", "no leader was killed"


def paste_dev_lines(build, folder):
    """Runs the lines that `quern dev` prints for clients of SQS."""
    environment = dict(bare_environment(folder), NODE_PATH=node_modules(build))
    port = 19_000 + os.getpid() % 300 * 3  # below those of the other tests
    command = [build / "bin/quern", "dev", "--nodes", "1", "--port", str(port), "--data", f"{folder}/dev"]
    with subprocess.Popen(command, stdout=subprocess.PIPE, text=True) as dev:
        try:
            assert "Or as Amazon SQS:\n" in dev.stdout
            lines = list(iter(lambda: dev.stdout.readline().strip(), ""))
            exports = [line for line in lines if line.startswith("export ")]
            assert len(lines) == len(exports) + 4, lines
            assert "AWS_SECRET_ACCESS_KEY=for-this-machine-only" in exports[1]
            for line in lines[len(exports):]:
                done = subprocess.run(["bash", "-ec", "\n".join(exports + [line])], env=environment, timeout=100,
                                      capture_output=True, text=True)
                assert f":{port}/000000000000/jobs" in done.stdout, (line, done.stdout, done.stderr)
        finally:
            dev.send_signal(signal.SIGINT)
            dev.stdout.read()
    assert dev.returncode == 0


def main(build, client, arguments):
    with tempfile.TemporaryDirectory(prefix="quern-clients-") as folder:
        paste_dev_lines(build, folder) if client == "dev_lines" else tell_story(build, client, arguments, folder)


if __name__ == "__main__":
    main(pathlib.Path(sys.argv[1]).absolute(), sys.argv[2], sys.argv[3:])
