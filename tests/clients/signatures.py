"""Has botocore sign drawn requests. Each must be accepted as it is, and refused once a signed part is changed."""
import http.client
import os
import random
import string
import urllib.parse

import boto3
from botocore.auth import SigV4Auth, SigV4QueryAuth
from botocore.awsrequest import AWSRequest

ENDPOINT = os.environ["AWS_ENDPOINT_URL"]
CREDENTIALS = boto3.Session().get_credentials()
draw = random.Random(1)


def text(letters, longest):
    return "".join(draw.choices(letters, k=draw.randint(1, longest)))


def drawn_request():
    anything = string.printable + "\u00e9\u20ac\U0001f600"
    fields = [(text("aAb-~ +/%\u00e9", 3), draw.choice(["", text(anything, 12)])) for _ in range(draw.randint(0, 5))]
    query = urllib.parse.urlencode(dict(fields), quote_via=urllib.parse.quote)
    path = "/" + "/".join(urllib.parse.quote(text("ab ~%:\u00e9", 5)) for _ in range(draw.randint(0, 2)))
    presigned = draw.random() < 0.3
    request = AWSRequest("GET" if presigned else "POST", f"{ENDPOINT}{path}?{query}",
                         data=b"" if presigned else draw.randbytes(draw.randint(0, 3000)))
    for _ in range(draw.randint(0, 5)):
        request.headers["X-" + text("aAb", 2)] = "v" + text("ab,;=\"  \t", 10)
    region = draw.choice(["us-east-1", "cn-north-1", "local"])
    (SigV4QueryAuth if presigned else SigV4Auth)(CREDENTIALS, "sqs", region).add_auth(request)
    return request.method, request.url[len(ENDPOINT):], request.headers.items(), request.body or b""


def changed(method, target, headers, body):
    choices = [("POST" if method == "GET" else "GET", target, headers, body), (method, "/x" + target[1:], headers, body),
               (method, target + "&z=", headers, body), (method, target, headers, body + b"x")]
    return draw.choice(choices + [(method, target, headers + [(name, "more")], body) for name, _ in headers if len(name) <= 4])


def ask(method, target, headers, body):
    connection = http.client.HTTPConnection(ENDPOINT.split("/")[-1], timeout=60)
    connection.putrequest(method, target)
    for name, value in headers + [("Content-Length", len(body))]:
        connection.putheader(name, value)
    connection.endheaders(body)
    response = connection.getresponse()
    return response.status, response.read().decode()


for number in range(1500):
    request = drawn_request()
    status, answer = ask(*request)
    assert status in (400, 404) and "Signature" not in answer, (request, answer)  # it is signed, but asks nothing
    if number % 20 == 0:  # a refusal takes a tenth of a second
        forged = changed(*request)
        assert "SignatureDoesNotMatch" in ask(*forged)[1], forged

sqs = boto3.client("sqs", endpoint_url=ENDPOINT)
url = sqs.create_queue(QueueName="jobs")["QueueUrl"]
at_queue = AWSRequest("GET", url, params={"Action": "SendMessage", "MessageBody": "by a link"})
SigV4QueryAuth(CREDENTIALS, "sqs", "eu-west-1").add_auth(at_queue)
assert ask("GET", at_queue.url[len(ENDPOINT):], [], b"")[0] == 200
link = sqs.generate_presigned_url("receive_message", {"QueueUrl": url}, HttpMethod="GET")
assert "<Body>by a link</Body>" in ask("GET", link[len(ENDPOINT):], [], b"")[1]
