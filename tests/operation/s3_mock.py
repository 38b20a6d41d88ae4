"""An S3 server for tests. It checks each signature with the code of AWS's own SDK, and lists three keys to a page."""
import base64
import hashlib
import http.server
import re
import socket
import ssl
import struct
import threading
import time
import urllib.parse
from xml.sax.saxutils import escape

import botocore.auth
import botocore.awsrequest
import botocore.credentials

RESET = "reset"
SIGNATURE = r"AWS4-HMAC-SHA256 Credential=key/\d+/here/s3/aws4_request, ?SignedHeaders=(\S+), ?Signature=(\w+)"


def fault(status, code, message="", headers=None):
    return status, f"<Error><Code>{code}</Code><Message>{escape(message)}</Message></Error>".encode(), headers or {}


def is_archived(headers):
    if 'ongoing-request="false"' in headers.get("x-amz-restore", ""):
        return False
    return headers.get("x-amz-storage-class") in ("GLACIER", "DEEP_ARCHIVE") or "x-amz-archive-status" in headers


class Handler(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    wbufsize = 65536

    def is_signed(self, body):
        given = re.fullmatch(SIGNATURE, self.headers["Authorization"])
        if not given or self.headers["x-amz-content-sha256"] != hashlib.sha256(body).hexdigest():
            return False
        signed = {name: self.headers[name] for name in given[1].split(";")}
        request = botocore.awsrequest.AWSRequest(self.command, f"http://{self.headers['Host']}{self.path}", signed)
        request.context["timestamp"] = self.headers["x-amz-date"]
        signer = botocore.auth.S3SigV4Auth(botocore.credentials.Credentials("key", "secret"), "s3", "here")
        expected = signer.signature(signer.string_to_sign(request, signer.canonical_request(request)), request)
        return "x-amz-security-token" in signed and given[2] == expected

    def do_GET(self):
        length = int(self.headers.get("Content-Length", 0))
        body, bucket = self.rfile.read(length), self.server
        if len(body) < length:
            return
        bucket.tokens.append(self.headers["x-amz-security-token"])
        response = None if self.is_signed(body) else fault(403, "SignatureDoesNotMatch")
        response = response or bucket.before(self.command, self.path)
        if response == RESET:
            self.connection.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
            self.close_connection = True
            return
        with bucket.mutex:
            status, content, headers = response or bucket.perform(self.command, self.path, self.headers, body)
        self.send_response(status)
        for name, value in {"Content-Length": len(content), **headers}.items():
            self.send_header(name, value)
        self.end_headers()
        self.wfile.write(content if self.command != "HEAD" else b"")
    do_HEAD = do_PUT = do_DELETE = do_GET

    def handle_expect_100(self):
        return super().handle_expect_100() and not self.wfile.flush()

    def log_message(self, *words):
        pass


class Bucket(http.server.ThreadingHTTPServer):
    """It has Object Lock, so it is versioned and requires checksums. Objects are named by their paths."""
    request_queue_size = 64

    def __init__(self, host, certificate=None):
        super().__init__((host, 0), Handler)
        self.objects, self.modified, self.mutex = {}, {}, threading.Lock()
        self.tokens = []  # the session token of each request
        self.headers = {}  # of each object, such as its storage class
        self.headers_of_new = {}
        self.before = lambda method, path: None  # may wait, and may return a response in place of the true one
        if certificate:
            context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
            context.load_cert_chain(*certificate)
            self.socket = context.wrap_socket(self.socket, server_side=True)
        self.variables = dict(AWS_ENDPOINT_URL=f"http{'s' if certificate else ''}://{host}:{self.server_port}",
                              AWS_REGION="here", AWS_ACCESS_KEY_ID="key", AWS_SECRET_ACCESS_KEY="secret",
                              AWS_SESSION_TOKEN="token")
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def close(self):
        self.shutdown()
        self.server_close()

    def handle_error(self, request, address):
        """A client that gives up closes its connections."""

    def respond_first(self, *responses):
        left = list(responses)
        self.before = lambda method, path: left.pop(0) if left else None
        return left

    def perform(self, method, path, headers, body):
        if "?" in path:
            bucket, query = path.split("?")
            return self.list(bucket + "/", dict(urllib.parse.parse_qsl(query)))
        if method == "PUT":
            if headers["Content-MD5"] != base64.b64encode(hashlib.md5(body).digest()).decode():
                return fault(400, "InvalidRequest", "Content-MD5 is required for Put Object requests with Object Lock")
            self.objects[path], self.modified[path] = body, time.time()
            self.headers.pop(path, None)
            if self.headers_of_new:
                self.headers[path] = self.headers_of_new
            return 200, b"", {}
        if method == "DELETE":
            self.objects.pop(path, None)
            return 204, b"", {"x-amz-delete-marker": "true"}
        if path not in self.objects:
            return fault(404, "NoSuchKey")
        if method == "GET" and is_archived(self.headers.get(path, {})):
            return fault(403, "InvalidObjectState", "The operation is not valid for the object's storage class")
        return 200, self.objects[path], self.headers.get(path, {})

    def list(self, bucket, query):
        after = query.get("continuation-token", "").removeprefix("+/= ")
        paths = sorted(path for path in self.objects if path.startswith(bucket + query["prefix"]) and path > after)
        text = f"<IsTruncated>{str(len(paths) > 3).lower()}</IsTruncated>"
        if len(paths) > 3:
            text += f"<NextContinuationToken>+/= {escape(paths[2])}</NextContinuationToken>"
        for path in paths[:3]:
            modified = time.strftime("%Y-%m-%dT%H:%M:%S.000Z", time.gmtime(self.modified[path]))
            text += (f"<Contents><Key>{escape(path.removeprefix(bucket))}</Key><LastModified>{modified}</LastModified>"
                     f"<Size>{len(self.objects[path])}</Size></Contents>")
        return 200, f"<ListBucketResult>{text}</ListBucketResult>".encode(), {}
