"""Clients of the SQS port. Like an SDK behind a load balancer, each retries a call at the next node."""
import base64
import http.client
import json
import socket
import ssl
import time
import uuid

import boto3
import botocore.exceptions
from botocore.auth import SigV4Auth
from botocore.awsrequest import AWSRequest
from botocore.config import Config
from botocore.credentials import Credentials

PORT, REGION, ATTEMPTS, TIMEOUT = 9324, "us-east-1", 8, 40


class Interrupted(Exception):
    """A failure that a stopped node or a stalled machine can cause. The request may have taken effect."""


class Refused(Exception):
    """A request was rejected for a reason of its own."""


def url_of(queue):
    return f"https://quern.invalid/000000000000/{queue}"  # only a parameter, whose host Quern ignores


def arn_of(name, service="sqs"):
    return f"arn:aws:{service}:{REGION}:000000000000:{name}"


class Route:
    """Leads to the first host, and for a while after a failure to the next. If clients stayed there, they would
    gather at the nodes that never stop, which would look like a leak."""

    def __init__(self, hosts):
        self.hosts, self.failures, self.failed = hosts, 0, 0

    def host(self):
        if time.monotonic() > self.failed + TIMEOUT / 2:
            self.failures = 0
        return self.hosts[self.failures % len(self.hosts)]

    def fail(self):
        self.failures, self.failed = self.failures + 1, time.monotonic()


class JsonClient:
    """The JSON protocol, which Debian's boto3 does not speak. For one thread."""

    def __init__(self, hosts, context, login, keep_alive=True):
        self.route, self.context, self.keep_alive = Route(hosts), context, keep_alive
        self.signer = SigV4Auth(Credentials(*login), "sqs", REGION)
        self.protocol = "SQS JSON" if keep_alive else "SQS JSON, a connection per call"
        self.connection, self.retried = None, False  # the latter of the last call

    def close(self):
        if self.connection:
            self.connection.close()
        self.connection = None

    def post(self, action, parameters, invocation, attempt=1):
        host = self.route.host()
        if not self.connection or self.connection.host != host:
            self.close()
            self.connection = http.client.HTTPSConnection(host, PORT, timeout=TIMEOUT, context=self.context)
            self.connection.connect()
            self.connection.sock.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        body = json.dumps(parameters, default=lambda binary: base64.b64encode(binary).decode()).encode()
        request = AWSRequest("POST", f"https://{host}:{PORT}/", data=body, headers={
            "Content-Type": "application/x-amz-json-1.0", "X-Amz-Target": f"AmazonSQS.{action}",
            "amz-sdk-invocation-id": invocation, "amz-sdk-request": f"attempt={attempt}; max={ATTEMPTS}"})
        self.signer.add_auth(request)
        self.connection.request("POST", "/", body, dict(request.headers))

    def call(self, action, **parameters):
        invocation = str(uuid.uuid4())
        for attempt in range(1, ATTEMPTS + 1):
            self.retried = attempt > 1
            try:
                self.post(action, parameters, invocation, attempt)
                response = self.connection.getresponse()
                status, text = response.status, response.read()
            except (OSError, http.client.HTTPException) as error:
                status, text = 500, repr(error).encode()
            if status != 200 or not self.keep_alive:
                self.close()
            if status == 200:
                return json.loads(text or "{}")
            if status < 500 and status != 408 and b"RequestThrottled" not in text:
                raise Refused(f"{action}: {text.decode()}")
            self.route.fail()
            time.sleep(0.1 * (attempt - 1))
        raise Interrupted(f"{action}: {text.decode()}")


class BotoClient:
    """The Query protocol of SQS, or SNS. Create it on the main thread."""

    def __init__(self, hosts, authority, login, service="sqs"):
        self.route = Route(hosts)
        config = Config(proxies={}, read_timeout=TIMEOUT, retries={"mode": "standard", "max_attempts": ATTEMPTS})
        self.client = boto3.client(service, REGION, endpoint_url=f"https://{hosts[0]}:{PORT}", verify=authority,
                                   aws_access_key_id=login[0], aws_secret_access_key=login[1], config=config)
        self.client.meta.events.register("before-sign", self.choose_host)
        self.protocol = f"{service.upper()} {self.client.meta.service_model.protocol.title()}, boto3"

    def choose_host(self, request, **_):
        if request.context.get("retries", {}).get("attempt", 1) > 1:
            self.route.fail()
        request.url = f"https://{self.route.host()}:{PORT}/"

    def call(self, action, **parameters):
        try:
            return getattr(self.client, botocore.xform_name(action))(**parameters)
        except botocore.exceptions.ClientError as error:
            status = error.response["ResponseMetadata"]["HTTPStatusCode"]
            raise (Interrupted if status >= 500 or status == 408 else Refused)(str(error)) from error
        except (botocore.exceptions.ConnectionError, botocore.exceptions.HTTPClientError, ssl.SSLError) as error:
            raise Interrupted(str(error)) from error
