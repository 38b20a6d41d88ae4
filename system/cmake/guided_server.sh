#!/bin/bash
# Builds FOLDER/bin/quernd with profile-guided optimisation, for the packages:
#
#     system/cmake/guided_server.sh BUILD FOLDER
#
# Builds quernd with counters, runs the native and SQS workloads of bench/peers against three such nodes on the loopback
# interface, builds it again, and checks the result with the same workloads. BUILD is a release build with quern, quernd
# and the client library. Needs GCC.
set -euo pipefail

build=$(realpath "${1:?a release build}") folder=$(realpath -m "${2:?a folder to build in}")
source=$(cd "$(dirname "${BASH_SOURCE[0]}")/../.." && pwd)

build_server() {
    cmake --fresh -S "$source" -B "$folder" --preset release -DQUERN_GUIDED="$1" \
        -DBUILD_TESTING=OFF -DCMAKE_CXX_COMPILER_LAUNCHER=
    ninja -C "$folder" -j "$(nproc)" quernd
}

# run_workloads NAME SECONDS: fails if a message is lost, repeated or changed. /tmp may be in memory, which it refuses.
run_workloads() {
    rm -rf "${folder:?}/$1"
    mkdir -p "$folder/tmp"
    cp "$build/bin/quern" "$folder/bin/"
    TMPDIR=$folder/tmp "$source/bench/peers/run" --build "$build" --systems quern --also "$1=$folder/bin" --rounds 1 \
        --seconds "$2" --out "$folder/$1"
}

build_server generate
find "$folder" -name '*.gcda' -delete
run_workloads training 2
if [ -z "$(find "$folder" -name '*.gcda' -print -quit)" ]; then
    echo "error: the nodes wrote no profile; use GCC, or ./quern package --no-profile" >&2
    exit 1
fi
build_server use
run_workloads check 1
