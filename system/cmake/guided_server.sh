#!/bin/bash
# Builds FOLDER/bin/quernd with profile-guided optimisation, for the packages:
#
#     system/cmake/guided_server.sh BUILD FOLDER
#
# Builds quernd with counters, runs the native and SQS workloads of bench/peers against three such nodes on the loopback
# interface, and builds it again. BUILD is a release build with quern, quernd and the client library. Needs GCC.
set -euo pipefail

build=$(realpath "${1:?a release build}") folder=$(realpath -m "${2:?a folder to build in}")
source=$(cd "$(dirname "${BASH_SOURCE[0]}")/../.." && pwd)

build_server() {
    cmake -S "$source" -B "$folder" --preset release -DQUERN_GUIDED="$1" -DBUILD_TESTING=OFF -DCMAKE_CXX_COMPILER_LAUNCHER=
    ninja -C "$folder" -j "$(nproc)" quernd
}

build_server generate
find "$folder" -name '*.gcda' -delete
rm -rf "$folder/training"
cp "$build/bin/quern" "$folder/bin/"
"$source/bench/peers/run" --build "$build" --systems quern --also "counting=$folder/bin" --rounds 1 --seconds 2 \
    --out "$folder/training"
if [ -z "$(find "$folder" -name '*.gcda' -print -quit)" ]; then
    echo "error: the nodes wrote no profile; use GCC, or ./quern package --no-profile" >&2
    exit 1
fi
build_server use
