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
unset "${!QUERN_@}" # the cluster is found by its files alone
trap 'rm -rf "$scratch"' EXIT

die() {
    echo "$*"
    exit 1
}

cmake --install "$build" --prefix "$scratch/prefix" --strip >"$scratch/log" || die "$(tail "$scratch/log")"
for file in bin/quern bin/quernd bin/quern-sim bin/quern-sim-planted include/quern/client.h share/doc/quern/LICENSE; do
    [ -f "$scratch/prefix/$file" ] || die "$file was not installed"
done
ln -s prefix/bin/quern-sim "$scratch/linked-sim"
"$scratch/linked-sim" run --seeds 1..1 >"$scratch/log" 2>&1 && grep -q '^canary: ' "$scratch/log" ||
    die "the installed simulator does not find its canary: $(tail "$scratch/log")"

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

cd "$scratch"
"$project/send_and_receive.sh" prefix/bin/quern project/producer "$consumer"
