#!/bin/bash
# Compares SendMessage over HTTP and JSON with native sends, on the same cluster:
#
#     bench/sqs.sh [--bin FOLDER] [--runs 5] [--seconds 5] [--size 1024]
#
# Starts three nodes from FOLDER (build/release/bin). In each run 64 sends are under way at the first node: natively on
# 4 connections, natively on 64, and on 64 connections of wrk. Each request has an invocation id of its own, as those of
# SDKs have. Prints the rates, the nodes' CPU time for a message, and the medians of the ratios. Needs wrk and
# python3-boto3.
set -eu
. "$(dirname "${BASH_SOURCE[0]}")/cluster.sh"

bin=$root/build/release/bin runs=5 seconds=5 size=1024
read_options "bin runs seconds size" "$@"
command -v wrk >/dev/null || wrong_usage "wrk is not installed"

make_cluster main "$bin"
url=http://127.0.0.2:${first_ports[main]}/ through=1
sed -i "1i sqs = \"127.0.0.2:${first_ports[main]}\"" "$folder/main/node1.toml"
start_nodes main 1 2 3
wait_healthy main

# Prints a script for wrk. The signature does not cover the invocation id, so one will do for a run.
signed_script() {
    /usr/bin/python3 - "$url" "$1" "$size" "$(cat "$folder/main/admin.secret")" <<'EOF'
import json, sys, uuid
from botocore.auth import SigV4Auth
from botocore.awsrequest import AWSRequest
from botocore.credentials import Credentials
url, queue, size, secret = sys.argv[1:]
body = json.dumps({"QueueUrl": f"{url}000000000000/{queue}", "MessageBody": "x" * int(size)})
headers = {"X-Amz-Target": "AmazonSQS.SendMessage", "Content-Type": "application/x-amz-json-1.0"}
request = AWSRequest("POST", url, headers, body)
SigV4Auth(Credentials("admin", secret), "sqs", "us-east-1").add_auth(request)
lines = [f"Host: {url[7:-1]}", f"Content-Length: {len(body)}", "amz-sdk-request: attempt=1"]
lines += ["User-Agent: " + "sdk/1.0 " * 20]
lines += [f"{name}: {value}" for name, value in request.headers.items()]
head = "\r\n".join(["POST / HTTP/1.1", *lines, "amz-sdk-invocation-id: "])
rest = "\r\n\r\n" + body
print(f"n = 0\nfunction request() n = n + 1; return {json.dumps(head + str(uuid.uuid4())[:28])} .. n .. {json.dumps(rest)} end")
EOF
}

# send_over_http QUEUE SECONDS
send_over_http() {
    signed_script "$1" >"$folder/send.lua"
    wrk --threads 1 --connections 64 --duration "${2}s" --timeout 10s --script "$folder/send.lua" "$url" >"$folder/wrk"
    ! grep -E 'Non-2xx|Socket errors' "$folder/wrk" || exit 1
}

cpu_us() { cpu_us_of "${nodes[@]}"; }
native_rate() {
    quern main bench --operation send --in-flight 64 --producers "$1" --size "$size" --seconds "$seconds" --json |
        sed -E 's/.*"rate":([0-9]+).*/\1/'
}
median() { sort -n "$folder/$1" | sed -n "$(((runs + 1) / 2))p"; }

for run in $(seq "$runs"); do
    before=$(cpu_us)
    native=$(native_rate 4)
    native_us=$((($(cpu_us) - before) / (native * (seconds + 1)))) # it warms up for a second
    apart=$(native_rate 64)

    quern main queue create "run$run" >/dev/null
    send_over_http "run$run" 1
    warming=$(awk '/requests in/ { print $1 }' "$folder/wrk")
    before=$(cpu_us)
    send_over_http "run$run" "$seconds"
    http=$(awk '/^Requests\/sec/ { printf "%d", $2 }' "$folder/wrk")
    http_us=$((($(cpu_us) - before) / (http * seconds)))
    answered=$((warming + $(awk '/requests in/ { print $1 }' "$folder/wrk")))
    stored=$(quern main queue show "run$run" --json | field ready)
    [ "$stored" -ge $answered ] || { echo "$answered sends were answered, but $stored are stored" >&2 && exit 1; }
    quern main queue delete "run$run" >/dev/null

    echo "native $native a second ($native_us µs each), $apart on 64 connections, HTTP $http a second ($http_us µs each)"
    echo $((100 * http / native)) >>"$folder/ratios"
    echo $((100 * http / apart)) >>"$folder/ratios_apart"
    echo $((100 * apart / native)) >>"$folder/ratios_native"
done
echo "HTTP reaches $(median ratios) % of the native rate, and $(median ratios_apart) % of that on 64 connections"
echo "native clients on 64 connections reach $(median ratios_native) % of the native rate"
