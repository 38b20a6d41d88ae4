#!/bin/bash
# Installs what was built, builds the project of this folder against it as others would, with cmake and with
# pkg-config, and lets its producer and its consumer work with a cluster of the installed programs. The worker of
# docs/examples is built in the same way, and goes through its story.
#
#     tests/install/install_test.sh BUILD COMPILER
set -euo pipefail

build=${1:?the folder that was built}
compiler=${2:?a C++ compiler}
project=$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)
scratch=$(mktemp -d "$build/install_test.XXXXXX")
cluster=
unset "${!QUERN_@}" # the cluster is found by its files alone

finish() {
    if [ -n "$cluster" ]; then
        kill "$cluster" 2>/dev/null || true
        wait "$cluster" || true
    fi
    rm -rf "$scratch"
}
trap finish EXIT

die() {
    echo "$*"
    exit 1
}

cmake --install "$build" --prefix "$scratch/prefix" --strip >"$scratch/log" || die "$(tail "$scratch/log")"
for file in bin/quern bin/quernd bin/quern-sim include/quern/client.h share/doc/quern/LICENSE; do
    [ -f "$scratch/prefix/$file" ] || die "$file was not installed"
done

cmake -S "$project" -B "$scratch/project" -DCMAKE_PREFIX_PATH="$scratch/prefix" -DCMAKE_CXX_COMPILER="$compiler" \
    >"$scratch/log" && cmake --build "$scratch/project" >>"$scratch/log" || die "$(tail -n 40 "$scratch/log")"
consumer=$scratch/project/consumer
if command -v pkg-config >/dev/null; then
    packages=$(dirname "$(find "$scratch/prefix" -name quern.pc)")
    consumer=$scratch/consumer
    # shellcheck disable=SC2046 # these are many words
    "$compiler" -std=c++17 "$project/consumer.cc" -o "$consumer" \
        $(PKG_CONFIG_PATH=$packages pkg-config --static --cflags --libs quern)
else
    echo "skipped: the build by pkg-config, which is not installed"
fi

cmake -S "$scratch/prefix/share/doc/quern/docs/examples" -B "$scratch/examples" -DCMAKE_PREFIX_PATH="$scratch/prefix" \
    -DCMAKE_CXX_COMPILER="$compiler" >"$scratch/log" && cmake --build "$scratch/examples" >>"$scratch/log" ||
    die "$(tail -n 40 "$scratch/log")"
for example in worker subscriber; do
    /usr/bin/python3 -B "$project/../clients/run.py" "$scratch/prefix" worker "$(realpath "$scratch/examples/$example")" ||
        die "the $example of docs/examples failed"
done

# Ends by itself, should nobody be left who ends it.
cd "$scratch"
for _ in 1 2 3 4 5; do
    port=$((12000 + RANDOM % 700 * 10))
    timeout --kill-after=20 200 prefix/bin/quern dev --data quern-data --port $port >dev.log 2>&1 &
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
timeout 60 project/producer jobs <lines || die "the producer failed"
timeout 60 "$consumer" jobs >received || die "the consumer failed"
sort lines >expected
sort received | diff expected - || die "what was received is not what was sent"
echo "sent and received $(wc -l <received) messages"
