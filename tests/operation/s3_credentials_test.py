"""Temporary credentials for S3, from mocks of STS and of a container agent."""
import http.server
import json
import threading
import time
import unittest
import urllib.parse

from s3_mock import fault
from s3_test import WithBucket
from site_of_nodes import address


class Issuer(http.server.BaseHTTPRequestHandler):
    """Each session token names the token for which it was issued."""

    def issue(self, token_field, token, render):
        expires = time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(time.time() + self.server.seconds))
        fields = {"AccessKeyId": "key", "SecretAccessKey": "secret", token_field: f"for-{token}", "Expiration": expires}
        status, body, _ = self.server.faults.pop(0) if self.server.faults else (200, render(fields).encode(), {})
        self.send_response(status)
        self.end_headers()
        self.wfile.write(body)

    def do_GET(self):
        self.server.asked.append(self.path)
        self.issue("Token", self.headers["Authorization"], json.dumps)

    def do_POST(self):
        def render(fields):
            text = "".join(f"<{name}>{value}</{name}>" for name, value in fields.items())
            for name in "Credentials", "AssumeRoleWithWebIdentityResult", "AssumeRoleWithWebIdentityResponse":
                text = f"<{name}>{text}</{name}>"
            return text
        form = dict(urllib.parse.parse_qsl(self.rfile.read(int(self.headers["Content-Length"])).decode()))
        self.server.asked.append(form)
        self.issue("SessionToken", form["WebIdentityToken"], render)

    def log_message(self, *words):
        pass


class Temporary(WithBucket):
    def setUp(self):
        super().setUp()
        self.issuer = http.server.HTTPServer((address(0), 0), Issuer)
        self.issuer.seconds, self.issuer.faults, self.issuer.asked = 3600, [], []
        threading.Thread(target=self.issuer.serve_forever, daemon=True).start()
        self.addCleanup(self.issuer.server_close)
        self.addCleanup(self.issuer.shutdown)
        for name in "AWS_ACCESS_KEY_ID", "AWS_SECRET_ACCESS_KEY", "AWS_SESSION_TOKEN":
            del self.site.environment[name]
        self.token = self.site.folder / "token"
        self.token.write_text("a+b\n")
        url = f"http://{address(0)}:{self.issuer.server_port}"
        self.web = dict(AWS_WEB_IDENTITY_TOKEN_FILE="token", AWS_ROLE_ARN="arn:role/b", AWS_ENDPOINT_URL_STS=url)
        self.container = dict(AWS_CONTAINER_CREDENTIALS_FULL_URI=url + "/private",
                              AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE="token")

    def test_one_request_for_credentials_serves_a_whole_command(self):
        self.fill(self.site.start(), "jobs", 10)
        self.backup("create", **self.web)
        self.backup("verify", **self.container)
        self.assertEqual(self.issuer.asked, [
            {"Action": "AssumeRoleWithWebIdentity", "Version": "2011-06-15", "RoleArn": "arn:role/b",
             "RoleSessionName": "quern-backup", "WebIdentityToken": "a+b"}, "/private"])
        self.assertEqual(set(self.bucket.tokens), {"for-a+b"})

    def test_they_are_renewed_with_the_latest_token_also_for_a_retry(self):
        def rotate(method, path):
            self.token.write_text("next")
            self.bucket.respond_first()
            return fault(503, "SlowDown", headers={"Retry-After": 2})
        self.issuer.seconds, self.bucket.before = 3, rotate
        self.assertIn("no such backup", self.backup("list", check=False, **self.web).stderr)
        self.assertEqual(self.bucket.tokens, ["for-a+b", "for-next"])

    def test_a_failed_renewal_does_not_stop_a_command_whose_credentials_are_valid(self):
        def break_issuer(method, path):
            self.issuer.faults = [fault(503, "Unavailable")] * 20
            self.bucket.respond_first()
            return fault(503, "SlowDown", headers={"Retry-After": 16})
        self.issuer.seconds, self.bucket.before = 30, break_issuer
        self.assertRegex(self.backup("list", check=False, **self.web).stderr, "the previous ones\n.*no such backup")
        self.assertEqual(len(self.issuer.asked), 2)

    def test_credentials_that_the_store_calls_expired_are_renewed(self):
        def expire(method, path):
            if method == expiring and self.bucket.tokens[-1] == "for-first":
                with self.bucket.mutex:
                    self.token.with_name("new").write_text("next")
                    self.token.with_name("new").replace(self.token)
                return fault(400, "ExpiredToken")
        self.fill(self.site.start(), "jobs", 3000)
        self.bucket.before = expire
        for expiring in "GET", "HEAD", "PUT":
            self.token.write_text("first")
            self.issuer.asked.clear()
            self.backup("create", **self.web)
            self.assertEqual(self.issuer.asked[-1]["WebIdentityToken"], "next", expiring)
        self.backup("verify", **self.container)

    def test_a_source_of_expired_credentials_is_not_asked_for_ever(self):
        self.bucket.before = lambda method, path: fault(400, "ExpiredToken")
        self.assertIn("hands out expired ones", self.backup("list", check=False, **self.container).stderr)
        self.assertEqual(len(self.issuer.asked), 4)

    def test_errors_name_the_source_but_no_secret(self):
        self.issuer.faults = [fault(500, "InternalError"), fault(403, "AccessDenied", "Not authorized")]
        self.refused(self.backup("list", check=False, **self.web), 1, "403 AccessDenied (Not authorized)")
        self.issuer.faults = [(200, b'{"SecretAccessKey": "private"}', {})]
        done = self.backup("list", check=False, **self.container)
        self.refused(done, 1, "no valid credentials")
        self.assertNotIn("private", done.stderr)
        self.token.unlink()
        self.refused(self.backup("list", check=False, **self.web), 1, "cannot get credentials from http://")
        self.assertEqual(self.bucket.tokens, [])


if __name__ == "__main__":
    unittest.main()
