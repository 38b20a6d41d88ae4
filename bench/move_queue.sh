#!/bin/bash
# Measures how long a queue pauses while it moves to another group:
#
#     bench/move_queue.sh [--bin FOLDER] [--rate 2000] [--runs 20]
#
# Starts three nodes from FOLDER (build/release/bin). In each run --rate messages a second flow through a new queue for
# two seconds, once with a move in the middle and once without. Prints the longest time that a message took in either
# case. Fails if a message is lost or comes twice.
set -eu
. "$(dirname "${BASH_SOURCE[0]}")/cluster.sh"

bin=$root/build/release/bin rate=2000 runs=20
read_options "bin rate runs" "$@"

make_cluster main "$bin"
start_nodes main 1 2 3
wait_healthy main

# measure still|moved
measure() {
    local load queue group
    quern main bench --rate "$rate" --seconds 2 --verify --json >"$folder/result" &
    load=$!
    sleep 1.5
    queue=$(quern main queue list --json | grep -o 'bench-[0-9a-f]*')
    group=$(quern main queue show "$queue" --json | field group)
    [ "$1" = still ] || quern main cluster move-queue "$queue" $((group % 4 + 1)) >/dev/null
    wait $load
    field max_us <"$folder/result" | awk '{ print $1 / 1000 }' >>"$folder/$1"
}

for _ in $(seq "$runs"); do
    measure still
    measure moved
done
echo "longest time of a message, in ms, without a move: $(summary <"$folder/still")"
echo "longest time of a message, in ms, with a move:    $(summary <"$folder/moved")"
