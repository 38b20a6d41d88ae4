"""A custom Lambda runtime that handles one event, sends its argument as the response, and exits."""
import json
import os
import sys
import urllib.error
import urllib.request

import orders

API = f"http://{os.environ['AWS_LAMBDA_RUNTIME_API']}/2018-06-01/runtime/invocation"


def post(request_id):
    try:
        return urllib.request.urlopen(f"{API}/{request_id}/response", sys.argv[1].encode()).status
    except urllib.error.HTTPError as error:
        return error.code


with urllib.request.urlopen(f"{API}/next") as invocation:
    orders.raises(json.load(invocation), None)
    current = invocation.headers["Lambda-Runtime-Aws-Request-Id"]
orders.append("statuses.log", f"{post('other')} {post(current)} {post(current)}")
