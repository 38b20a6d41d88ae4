"""A consumer for command_test.py that starts fast: it needs no SDK. It appends each body to $QUERN_SIM_DIR/done.

Its arguments select behaviours; see their uses below. With `send` it only sends its other arguments.
"""
import fcntl
import json
import os
import signal
import socket
import sys
import threading
import time

MODES = sys.argv[1:]


def call(action, **parameters):
    host, port = os.environ["AWS_ENDPOINT_URL"].removeprefix("http://").split(":")
    body = json.dumps({"QueueUrl": os.environ["QUEUE_URL"], **parameters}).encode()
    scope = os.environ["AWS_ACCESS_KEY_ID"] + "/20260101/us-east-1/sqs/aws4_request"
    head = (f"POST / HTTP/1.1\r\nHost: {host}:{port}\r\nX-Amz-Target: AmazonSQS.{action}\r\n"
            f"Authorization: AWS4-HMAC-SHA256 Credential={scope}, SignedHeaders=host, Signature=0\r\n"
            f"Content-Type: application/x-amz-json-1.0\r\nContent-Length: {len(body)}\r\nConnection: close\r\n\r\n")
    with socket.create_connection((host.encode(), int(port))) as connection:
        connection.sendall(head.encode() + body)
        response = connection.makefile("rb").read()
    if not response.startswith(b"HTTP/1.1 200"):
        raise OSError(f"{action} failed: {response!r}")
    return json.loads(response.partition(b"\r\n\r\n")[2] or "{}")


def record(line):
    with open(os.environ["QUERN_SIM_DIR"] + "/done", "a+", encoding="utf-8") as done:
        fcntl.flock(done, fcntl.LOCK_EX)  # two deliveries may overlap
        done.seek(0)
        if "idempotent" not in MODES or line not in done.read().splitlines():
            done.write(line + "\n")


def finish_slowly(*_):
    time.sleep(0.3)
    record("finished")
    os._exit(0)


def claim(message):
    """Takes an "in progress" record that expires after 2 s. Returns False if another delivery has it."""
    path = os.environ["QUERN_SIM_DIR"] + "/claim-" + message["Body"]
    if os.path.exists(path) and ("for-ever" in MODES or time.time() - os.path.getmtime(path) < 2):
        return False
    with open(path, "w", encoding="utf-8") as file:
        file.write("in progress")
    return True


def forward(message):
    """Sends the body on, and swallows the error of the last attempt."""
    for _ in range(int(MODES[MODES.index("forward") + 1])):
        try:
            call("SendMessage", QueueUrl=os.environ["QUERN_SIM_QUEUE_URL_OUT"], MessageBody=message["Body"])
            return True
        except OSError:
            pass
    return False


def charge(message):
    """Posts the body to $PAYMENTS_URL, and returns the status."""
    address, _, path = os.environ["PAYMENTS_URL"].removeprefix("http://").partition("/")
    with socket.create_connection(address.split(":")) as connection:
        head = f"POST /{path} HTTP/1.1\r\nKey: {message['Body']}\r\nConnection: close\r\n"
        if "expect" in MODES:
            connection.sendall(f"{head}Expect: 100-continue\r\nContent-Length: 1\r\n\r\n".encode())
            connection.recv(100)
        connection.sendall(b"x" if "expect" in MODES else f"{head}\r\n".encode())
        return int(connection.makefile("rb").read().split()[1])


def heartbeat(message):
    for _ in range(6000):
        time.sleep(0.1)
        call("ChangeMessageVisibility", ReceiptHandle=message["ReceiptHandle"], VisibilityTimeout=30)


def send_outbox() -> None:
    """At the start, and then every 4 s."""
    for _ in range(150):
        with open(os.environ["QUERN_SIM_DIR"] + "/outbox", "a+", encoding="utf-8") as outbox:
            outbox.seek(0)
            for line in outbox.read().splitlines():
                record(line)
        time.sleep(4)


def handle(message):
    if "charge" in MODES and charge(message) != 200 and "ignore-status" not in MODES:
        if "leak-heartbeat" in MODES:
            threading.Thread(target=heartbeat, args=[message], daemon=True).start()
        return
    if "outbox" in MODES:
        threading.Timer(1, record, [message["Body"]]).start()
        call("DeleteMessage", ReceiptHandle=message["ReceiptHandle"])
        return
    if "slow-outbox" in MODES:
        with open(os.environ["QUERN_SIM_DIR"] + "/outbox", "a", encoding="utf-8") as outbox:
            outbox.write(message["Body"] + "\n")
        call("DeleteMessage", ReceiptHandle=message["ReceiptHandle"])
        return
    if "claim" in MODES:
        if not claim(message):
            return
        call("ChangeMessageVisibility", ReceiptHandle=message["ReceiptHandle"], VisibilityTimeout=3)
    if "forward" in MODES and not forward(message):
        if "keep-unsent" not in MODES:
            call("DeleteMessage", ReceiptHandle=message["ReceiptHandle"])
        return
    record((message["Attributes"]["MessageGroupId"] + ":" if "groups" in MODES else "") + message["Body"])
    call("DeleteMessage", ReceiptHandle=message["ReceiptHandle"])


def consume():
    messages = call("ReceiveMessage", WaitTimeSeconds=0 if "exit-when-empty" in MODES else 20,
                    AttributeNames=["All"]).get("Messages", [])
    if not messages and "exit-when-empty" in MODES:
        sys.exit(0)
    for message in messages:
        if message["Body"] == "poison":
            record("poison")
            call("ChangeMessageVisibility", ReceiptHandle=message["ReceiptHandle"], VisibilityTimeout=0)
            continue
        if "slow-threads" in MODES:
            threading.Timer(3, handle, [message]).start()
        elif "abandon" not in MODES:
            handle(message)


if MODES[:1] == ["send"]:
    for text in MODES[1:]:
        call("SendMessage", MessageBody=text)
    sys.exit(0)
if MODES[:1] == ["send-batch"]:  # and ignore the entries that failed
    call("SendMessageBatch", Entries=[{"Id": text, "MessageBody": text} for text in MODES[1:]])
    sys.exit(0)
if "ask-tls" in MODES:
    with socket.create_connection(os.environ["DATABASE_URL"].split("/")[2].split(":")) as database:
        database.sendall(bytes.fromhex("0000000804d2162f"))  # PostgreSQL's SSLRequest
        record(database.recv(1).decode())
if "slow-outbox" in MODES:
    threading.Thread(target=send_outbox, daemon=True).start()
if "ignore-term" in MODES:
    signal.signal(signal.SIGTERM, signal.SIG_IGN)
if "finish-slowly" in MODES:
    signal.signal(signal.SIGTERM, finish_slowly)
if "flood" in MODES:
    sys.stdout.buffer.write(b"noise \x00\xff\x1b[31m <&>\n" * 500_000 + b"the last words\n")
    sys.stdout.flush()
while True:
    consume()  # an error ends the process, and quern-sim restarts it
