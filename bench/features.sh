#!/bin/bash
# Compares a FIFO queue and a long backlog with a short standard queue, on the same cluster:
#
#     bench/features.sh [--bin FOLDER] [--runs 5] [--seconds 3] [--size 100]
#
# Starts three nodes from FOLDER (build/release/bin). Each measurement sends, receives and deletes, in batches of 100. The
# FIFO queue holds a message in each of 100,000 groups meanwhile. Prints the rates, and the medians of their ratios.
set -eu
. "$(dirname "${BASH_SOURCE[0]}")/cluster.sh"

bin=$root/build/release/bin runs=5 seconds=3 size=100
read_options "bin runs seconds size" "$@"
make_cluster main "$bin"
start_nodes main 1 2 3
wait_healthy main

rate() {
    quern main bench --in-flight 8 --batch 100 --size "$size" --seconds "$seconds" --json "$@" |
        sed -E 's/.*"rate":([0-9]+).*/\1/'
}
median() { sort -n "$folder/$1" | sed -n "$(((runs + 1) / 2))p"; }

for _ in $(seq "$runs"); do
    short=$(rate --backlog 1000)
    long=$(rate --backlog 1000000)
    fifo=$(rate --backlog 100000 --groups 100000)
    echo "a second: $short with 1,000 waiting, $long with a million, $fifo in the FIFO queue"
    echo $((100 * long / short)) >>"$folder/long"
    echo $((100 * fifo / short)) >>"$folder/fifo"
done
echo "a million waiting: $(median long) %; FIFO with 100,000 groups: $(median fifo) %"
