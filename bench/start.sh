#!/bin/bash
# Measures how soon after its last process a cluster is healthy:
#
#     bench/start.sh [--bin FOLDER] [--runs 10] [--apart 0]
#
# Starts three nodes on this machine from FOLDER (build/release/bin), so many seconds apart, and asks `quern cluster
# status` until it says so. Each run does that with empty disks, kills the nodes, and does it again with their data.
set -eu
. "$(dirname "${BASH_SOURCE[0]}")/cluster.sh"

bin=$root/build/release/bin runs=10 apart=0
read_options "bin runs apart" "$@"

make_cluster main "$bin"
for ((run = 0; run < runs; ++run)); do
    rm -rf "$folder"/main/{data?,member-*}
    for kind in first again; do
        for node in 1 2; do
            start_nodes main $node
            sleep "$apart"
        done
        began=$(date +%s%3N)
        start_nodes main 3
        wait_healthy main
        echo $(($(date +%s%3N) - began)) >>"$folder/$kind"
        kill_nodes main 1 2 3
    done
done
echo "first start, ms: $(summary <"$folder/first")"
echo "restart, ms:     $(summary <"$folder/again")"
