"""Lambda handlers that charge orders, and (as a script) the check that each valid order was charged once."""
import json
import os
import pathlib
import sys
import time

STATE = pathlib.Path(os.environ["QUERN_SIM_DIR"])


def append(path, line):
    with open(path, "a") as file:
        file.write(line + "\n")


def charge(record, once=True):
    append("deliveries.log", f"{record['body']} {record['attributes']['ApproximateReceiveCount']}")
    if record["body"] == "invalid":
        raise ValueError("no such order: é")
    if record["body"] == "flaky" and record["attributes"]["ApproximateReceiveCount"] == "1":
        raise ConnectionError("try again")
    (STATE / f"{record['body']} {'' if once else time.time_ns()}").touch()


def failures(event):
    for record in event["Records"]:
        try:
            charge(record)
        except (ValueError, ConnectionError):
            yield record


def correct(event, context):
    return {"batchItemFailures": [{"itemIdentifier": record["messageId"]} for record in failures(event)]}


def stops_at_a_failure(event, context):
    first = next(failures(event), None)
    rest = event["Records"][event["Records"].index(first):] if first else []
    return {"batchItemFailures": [{"itemIdentifier": record["messageId"]} for record in rest]}


def lists_receipts(event, context):
    return {"batchItemFailures": [{"itemIdentifier": record["receiptHandle"]} for record in failures(event)]}


def swallows(event, context):
    for record in event["Records"]:
        try:
            charge(record)
        except Exception as error:
            print(repr(error))


def raises(event, context):
    for record in event["Records"]:
        charge(record)


def charges_again(event, context):
    for record in event["Records"]:
        charge(record, once=False)


def hangs_once(event, context):
    for record in event["Records"]:
        charge(record, once="BUG" not in os.environ)
    append("processes.log", str(os.getpid()))
    if event["Records"][0]["attributes"]["ApproximateReceiveCount"] == "1":
        time.sleep(600)


def slow(event, context):
    time.sleep(3)
    raises(event, context)


def records_its_arguments(event, context):
    seen = vars(context) | {"event": event, "remaining": context.get_remaining_time_in_millis(), "identity": None}
    append("arguments.log", json.dumps(seen))


if __name__ == "__main__":
    charged = [path.name.split(" ")[0] for path in STATE.iterdir()]
    for line in pathlib.Path(os.environ["QUERN_SIM_INPUT"]).read_text().splitlines():
        if charged.count(line) != (line != "invalid"):
            sys.exit(f"{line} was charged {charged.count(line)} times")
