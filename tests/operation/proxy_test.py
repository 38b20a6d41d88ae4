"""Real nodes behind proxies. Headers plays the proxy itself; the other classes start nginx and HAProxy."""
import concurrent.futures
import http.client
import json
import signal
import socket
import ssl
import threading
import time
import unittest
import urllib.parse

import boto3
import botocore.auth
import botocore.awsrequest
import botocore.config
import botocore.credentials

from proxies import Haproxy, Nginx, add_shared_name, configure, trust_proxy
from site_of_nodes import SiteTest, address, fetch, until

STRANGER = address(7)
ACCOUNT = "000000000000"


def admin_secret(site):
    return (site.cluster / "admin.secret").read_text().strip()


def connect(url, source="127.0.0.1", ca=None):
    options = {"source_address": (source, 0), "timeout": 60}
    authority = urllib.parse.urlsplit(url).netloc
    if ca:
        return http.client.HTTPSConnection(authority, context=ssl.create_default_context(cafile=ca), **options)
    return http.client.HTTPConnection(authority, **options)


def exchange(connection, method, path, body=None, headers=None):
    connection.request(method, path, body, headers or {})
    response = connection.getresponse()
    return response.status, response.read().decode(), response.headers


def call(site, connection, action, parameters, signed_for, path="/", **headers):
    """Signs for one URL, and sends `path` and `headers`. Returns the response's body."""
    body = json.dumps(parameters)
    request = botocore.awsrequest.AWSRequest("POST", signed_for, {"X-Amz-Target": f"AmazonSQS.{action}"}, body)
    credentials = botocore.credentials.Credentials("admin", admin_secret(site))
    botocore.auth.SigV4Auth(credentials, "sqs", "us-east-1").add_auth(request)
    added = {name.replace("_", "-"): value for name, value in headers.items()}
    return exchange(connection, "POST", path, body, {**request.headers, **added})[1]


def create_queue(site, connection, name, signed_for, path="/", **headers):
    """Returns the queue's URL, or the error."""
    text = call(site, connection, "CreateQueue", {"QueueName": name}, signed_for, path, **headers)
    return json.loads(text).get("QueueUrl", text)


def sign_in(site, connection, origin, **headers):
    body = json.dumps({"key": "admin", "secret": admin_secret(site)})
    added = {name.replace("_", "-"): value for name, value in headers.items()}
    return exchange(connection, "POST", "/api/sign-in", body, {"X-Quern": "1", "Origin": origin, **added})


class ProxyTest(SiteTest):
    def connect(self, *words, **options):
        connection = connect(*words, **options)
        self.addCleanup(connection.close)
        return connection

    def await_audit(self, site, queue, client):
        def lines():
            return [line for node in site.nodes for line in node.log().splitlines()
                    if "create_queue" in line and queue in line]
        self.assertIn(client, until(lines, "the audit log has the request")[0])


class Headers(ProxyTest):
    def start(self, **settings):
        site = self.site_of(1)
        configure(site, **settings)
        site.start()
        return site, f"http://{site.nodes[0].host}:9324"

    def test_only_a_trusted_proxy_is_believed(self):
        site, url = self.start(trusted_proxies='["127.0.0.1/32"]')
        said = {"X_Forwarded_For": "192.0.2.66, 203.0.113.9", "X_Forwarded_Proto": "https"}
        self.assertEqual(create_queue(site, self.connect(url), "proxied", url, **said),
                         url.replace("http:", "https:") + f"/{ACCOUNT}/proxied")
        self.await_audit(site, "proxied", "203.0.113.9")
        self.assertEqual(create_queue(site, self.connect(url, STRANGER), "forged", url, **said),
                         f"{url}/{ACCOUNT}/forged")
        self.await_audit(site, "forged", STRANGER)

        console = site.nodes[0].url()
        said.update(Host="console.example")
        status, _, headers = sign_in(site, self.connect(console), "https://console.example", **said)
        self.assertEqual(status, 200)
        self.assertTrue(headers["Set-Cookie"].endswith("; Secure"))
        status, body, _ = sign_in(site, self.connect(console, STRANGER), "https://console.example", **said)
        self.assertEqual(status, 403)
        self.assertIn("trusted_proxies", body)
        self.assertEqual(sign_in(site, self.connect(console), console, X_Forwarded_For="203.0.113.9")[0], 403)

    def test_public_url_health_checks_and_idle_time(self):
        public = "https://queues.example/sqs"
        site, url = self.start(sqs_url=f'"{public}/"', http_idle_timeout='"2s"')
        for path, host in ("/sqs", "queues.example"), ("/", "upstream"):
            self.assertEqual(create_queue(site, self.connect(url), "q", public, path, Host=host),
                             f"{public}/{ACCOUNT}/q")
        self.assertIn("InvalidSignature", create_queue(site, self.connect(url), "q", "https://other.example/sqs"))
        for port, paths in (url, ("/health", "/ready", "/sqs/ready")), (site.nodes[0].url(), ("/health", "/ready")):
            for path in paths:
                for method in "HEAD", "GET":
                    connection = self.connect(port)
                    status, body, headers = exchange(connection, method, path)
                    self.assertEqual((status, headers["Connection"], bool(body)), (200, "keep-alive", method == "GET"))
            connection.sock.settimeout(30)
            self.assertEqual(connection.sock.recv(1), b"", "it is closed long before the default idle time")

    def test_a_client_without_the_required_certificate_gets_only_health_checks(self):
        site = self.site_of(1, tls=True)
        node, = site.nodes
        node.start(QUERND_TLS_CLIENTS_NEED_CERTIFICATES="true")
        sqs = f"https://{node.host}:9324"
        for url in sqs, node.url():
            until(lambda: fetch(url + "/ready")[:2] == (200, "ready\n"), "the node is ready")
            self.assertEqual(fetch(url + "/health")[0], 200)
            for path, data in ("/", None), ("/metrics", None), ("/health", b"Action=ListQueues"):
                status, body, _ = fetch(url + path, data)
                self.assertEqual(status, 403)
                self.assertIn("requires a client certificate", body)

    def test_other_protocols_get_a_reason_at_once(self):
        site, _ = self.start()
        for first, reason in ((b"PROXY TCP4 192.0.2.1 192.0.2.2 1 2\r\n", b"trusted_proxies"),
                              (b"\r\n\r\n\0\r\nQUIT\n\x20\0\0\0", b"trusted_proxies"), (b"\x16\x03\x01", b"TLS")):
            for port in 9324, 7600:
                with socket.create_connection((site.nodes[0].host, port), 30) as raw:
                    raw.sendall(first)
                    response = raw.recv(4096)
                self.assertTrue(response.startswith(b"HTTP/1.1 400 "), response)
                self.assertIn(reason, response)

    def test_wrong_settings_are_named(self):
        site = self.site_of(1)
        for setting, sentence in (("sqs_url=sqs.example.com", "sqs_url must begin with https://"),
                                  ("sqs_url=https://a:99999", "sqs_url needs a port"),
                                  ("sqs_url=https://a/b?c", "sqs_url may not have a query"),
                                  ("trusted_proxies=10.0.0.0/8,proxy.example", 'but has "proxy.example"'),
                                  ("trusted_proxies=10.0.0.0/33", "trusted_proxies must list IP addresses"),
                                  ("http_idle_timeout=0s", "http_idle_timeout must be")):
            done = site.run("quernd", "--config", site.nodes[0].folder / "node.toml", "--check", "--set", setting,
                            check=False)
            self.refused(done, 2, sentence)


class Examples:
    """The tests for each example file."""

    def start(self, *numbers, reencrypts=False):
        site = self.site_of(*numbers, tls=reencrypts)
        if reencrypts:
            add_shared_name(site)
        trust_proxy(site)
        proxy = self.program(site.start(), reencrypts)
        self.addCleanup(proxy.stop)
        return site, proxy.start()

    def client(self, site, proxy, attempts=1):
        config = botocore.config.Config(retries={"mode": "standard", "total_max_attempts": attempts}, proxies={})
        client = boto3.client("sqs", "us-east-1", endpoint_url=proxy.url, verify=proxy.ca, config=config,
                              aws_access_key_id="admin", aws_secret_access_key=admin_secret(site))
        self.addCleanup(lambda: client._endpoint.http_session.close())
        return client

    def check_requests(self, site, proxy):
        sqs = self.client(site, proxy)
        queue = sqs.create_queue(QueueName="jobs")["QueueUrl"]
        self.assertEqual(queue, f"{proxy.url}/{ACCOUNT}/jobs")
        largest = "<" * (1 << 20)
        sqs.send_message(QueueUrl=queue, MessageBody=largest)
        self.assertEqual(sqs.receive_message(QueueUrl=queue, WaitTimeSeconds=20)["Messages"][0]["Body"], largest)

        forged = {"X_Forwarded_For": "192.0.2.66", "X_Forwarded_Proto": "http", "X_Forwarded_Host": "other.example",
                  "X_Forwarded_Port": "1", "X_Forwarded_Prefix": "/other"}
        self.assertEqual(create_queue(site, self.connect(proxy.url, STRANGER, proxy.ca), "forged", proxy.url, **forged),
                         f"{proxy.url}/{ACCOUNT}/forged")
        self.await_audit(site, "forged", STRANGER)

        browser = self.connect(proxy.console_url, STRANGER, proxy.ca)
        self.assertEqual(sign_in(site, browser, "https://other.example", **forged)[0], 403)
        status, body, headers = sign_in(site, browser, proxy.console_url)
        self.assertEqual(status, 200, body)
        self.assertTrue(headers["Set-Cookie"].endswith("; Secure"))
        self.assertEqual(exchange(browser, "GET", "/live", None, {"Cookie": headers["Set-Cookie"]})[0], 200)
        self.assertEqual(fetch(proxy.console_url + "/metrics/queues")[0], 404)

    def test_tls_ends_at_the_proxy(self):
        site, proxy = self.start(1)
        self.check_requests(site, proxy)
        sqs = self.client(site, proxy)
        queue = sqs.create_queue(QueueName="empty")["QueueUrl"]
        self.assertNotIn("Messages", sqs.receive_message(QueueUrl=queue, WaitTimeSeconds=20))

    def test_the_proxy_encrypts_again(self):
        self.check_requests(*self.start(1, 2, reencrypts=True))

    def test_a_rolling_restart_loses_and_repeats_no_send(self):
        site, proxy = self.start(1, 2, 3)
        sqs = self.client(site, proxy, attempts=10)
        queue = sqs.create_queue(QueueName="jobs")["QueueUrl"]
        stop, sent = threading.Event(), []

        def send():
            while not stop.is_set():
                sent.append(sqs.send_message(QueueUrl=queue, MessageBody="job")["MessageId"])
                time.sleep(0.01)

        with concurrent.futures.ThreadPoolExecutor(3) as pool:
            senders = [pool.submit(send) for _ in range(3)]
            try:
                for node in site.nodes:
                    node.stop(signal.SIGTERM)
                    node.start()
                    site.await_health()
                    proxy.renew_certificate()
                    before = len(sent)
                    until(lambda: len(sent) > before + 100 or any(one.done() for one in senders), "sends go on")
            finally:
                stop.set()
            for sender in senders:
                sender.result()
        self.assertEqual(site.counters("jobs")["sent"], len(sent))


class BehindNginx(Examples, ProxyTest):
    program = Nginx


class BehindHaproxy(Examples, ProxyTest):
    program = Haproxy

    def test_the_proxy_protocol_replaces_the_headers(self):
        site = self.site_of(1)
        trust_proxy(site)
        proxy = Haproxy(site.start())
        self.addCleanup(proxy.stop)
        text = proxy.file.read_text().replace("option forwardfor", "default-server send-proxy-v2-ssl")
        proxy.file.write_text("".join(line for line in text.splitlines(True) if "X-Forwarded" not in line))
        self.check_requests(site, proxy.start())


if __name__ == "__main__":
    unittest.main()
