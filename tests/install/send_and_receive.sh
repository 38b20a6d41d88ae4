#!/bin/bash
# Starts a cluster in the current folder, and checks that CONSUMER receives what PRODUCER sends.
#
#     tests/install/send_and_receive.sh QUERN PRODUCER CONSUMER
set -euo pipefail

quern=$1 producer=$2 consumer=$3
cluster=
unset "${!QUERN_@}" # the cluster is found by its files alone

finish() {
    if [ -n "$cluster" ]; then
        kill "$cluster" 2>/dev/null || true
        wait "$cluster" || true
    fi
}
trap finish EXIT

die() {
    echo "$*"
    exit 1
}

# The timeout stops the cluster if this script is killed.
for _ in 1 2 3 4 5; do
    port=$((12000 + RANDOM % 700 * 10))
    timeout --kill-after=20 200 "$quern" dev --data quern-data --port $port >dev.log 2>&1 &
    cluster=$!
    for ((waited = 0; waited < 900; ++waited)); do
        grep -q "Ctrl-C stops it" dev.log && break 2
        kill -0 "$cluster" 2>/dev/null || break
        sleep 0.1
    done
    grep -q address_in_use dev.log || die "no cluster: $(cat dev.log)"
done
grep -q "Ctrl-C stops it" dev.log || die "no cluster: $(cat dev.log)"

seq -f 'line %g' 300 >lines
timeout 60 "$producer" jobs <lines || die "the producer failed"
timeout 60 "$consumer" jobs >received || die "the consumer failed"
sort lines >expected
sort received | diff expected - || die "what was received is not what was sent"
echo "sent and received $(wc -l <received) messages"
