"""The earlier releases: their programs, and clusters whose configuration files every release accepts."""
import fcntl
import hashlib
import hmac
import json
import os
import pathlib
import shutil
import subprocess
import sys
import tempfile
import time
import unittest
import uuid

HERE = pathlib.Path(__file__).absolute().parent
sys.path.append(str(HERE.parent / "operation"))
from site_of_nodes import ADMIN_SECRET, PROGRAMS, SOURCE, ManualSite, fetch, until, write_secret  # noqa: E402, F401

FIRST, SECOND, THIRD = RELEASES = "e0097b8", "a1a6cc38", "5b1b0925"
RECORDED = HERE / "recorded"


def build(release, folder, names):
    """Compiles without optimisation, and in batches where the release's names allow it: about four CPU minutes."""
    archive = subprocess.run(["git", "-C", SOURCE, "archive", release], capture_output=True)
    if archive.returncode != 0:
        raise unittest.SkipTest(f"commit {release} is not in this checkout's history, and QUERN_RELEASES is not set")
    with tempfile.TemporaryDirectory(dir=folder.parent) as name:
        tree = pathlib.Path(name)
        subprocess.run(["tar", "-x", "-C", tree], input=archive.stdout, check=True)
        options = ["-DCMAKE_BUILD_TYPE=None", "-DCMAKE_CXX_FLAGS=-O0 -w"]
        if release == FIRST:
            options += ["-DCMAKE_UNITY_BUILD=ON", "-DCMAKE_UNITY_BUILD_BATCH_SIZE=12"]
            with open(tree / "CMakeLists.txt", "a") as file:
                file.write("set_target_properties(quern_base quern_wire quern_cli_job quern\n"
                           "                      PROPERTIES UNITY_BUILD OFF)\n")
        subprocess.run(["cmake", "-S", tree, "-B", tree / "build", "-G", "Ninja", *options], check=True)
        jobs = str(len(os.sched_getaffinity(0)))
        subprocess.run(["ninja", "-C", tree / "build", "-j", jobs, *names], check=True)
        folder.mkdir(exist_ok=True)
        for program in names:
            (tree / "build/bin" / program).rename(folder / program)


def programs_of(release, *others):
    """Returns the folder with the release's quern, quernd and others. QUERN_RELEASES may name a folder of such."""
    if given := os.environ.get("QUERN_RELEASES"):
        return pathlib.Path(given, release).absolute()
    if not shutil.which("git"):
        raise unittest.SkipTest("git is not installed, and QUERN_RELEASES is not set")
    folder = pathlib.Path(os.environ.get("XDG_CACHE_HOME") or pathlib.Path.home() / ".cache", "quern/releases", release)
    folder.parent.mkdir(parents=True, exist_ok=True)
    with open(folder.parent / "lock", "w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        if missing := [name for name in ("quern", "quernd", *others) if not (folder / name).exists()]:
            build(release, folder, missing)
    return folder


class ReleasedSite(ManualSite):
    """A cluster with only the settings that the first release has."""

    def founders(self):
        return [{"host": node.host, "peer_port": 7500, "client_port": 7400} for node in self.nodes]

    def settings(self, node):
        return {"client": f"{node.host}:7400", "peer": f"{node.host}:7500", "data_groups": 2,
                "replication": len(self.nodes)}

    def start_alone(self, program=None, sqs=False):
        """Starts a single node without the pause before it creates a cluster. Needs the third release or later."""
        port = {"QUERND_SQS": f"{self.nodes[0].host}:9324"} if sqs else {}
        return self.start(program, QUERND_FOUNDING_PAUSE_MS="0", **port)

    def sqs(self, action, queue, call="", **parameters):
        """Calls SQS as the administrator, by the node's clock. Attempts with the same `call` are an SDK's retries."""
        node = self.nodes[0]
        offset_ns = int.from_bytes((node.folder / "clock").read_bytes(), sys.byteorder, signed=True)
        now = time.strftime("%Y%m%dT%H%M%SZ", time.gmtime(time.time() + offset_ns / 1e9))
        host, scope = f"{node.host}:9324", f"{now[:8]}/us-east-1/sqs/aws4_request"
        body = json.dumps({"QueueUrl": f"http://localhost/000000000000/{queue}", **parameters}).encode()
        headers = {"content-type": "application/x-amz-json-1.0", "host": host, "x-amz-date": now,
                   "x-amz-target": f"AmazonSQS.{action}"}
        names = ";".join(headers)
        request = ["POST", "/", "", *map(":".join, headers.items()), "", names, hashlib.sha256(body).hexdigest()]
        digest = hashlib.sha256("\n".join(request).encode()).hexdigest()
        key = f"AWS4{ADMIN_SECRET}".encode()
        for text in *scope.split("/"), f"AWS4-HMAC-SHA256\n{now}\n{scope}\n{digest}":
            key = hmac.digest(key, text.encode(), "sha256")
        headers["authorization"] = (f"AWS4-HMAC-SHA256 Credential=admin/{scope}, SignedHeaders={names}, "
                                    f"Signature={key.hex()}")
        if call:
            headers["amz-sdk-invocation-id"] = str(uuid.uuid5(uuid.NAMESPACE_URL, call))
        status, response, _ = fetch(f"http://{host}/", body, headers)
        assert status == 200, f"{action} {queue}: {status} {response}"
        return json.loads(response or "{}")

    def messages(self, *words, **options):
        """Runs `receive` or `peek`, which print one object a line."""
        return json_lines(self.quern("--json", *words, **options).stdout)

    def login(self, user):
        """Returns the variables with which a command runs as this result of `user create`."""
        write_secret(self.folder / "user.secret", user["secret"])
        return {"QUERN_KEY": user["key"], "QUERN_SECRET_FILE": str(self.folder / "user.secret")}


def json_lines(text):
    return [json.loads(line) for line in text.splitlines()]
