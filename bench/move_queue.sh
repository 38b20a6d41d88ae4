#!/bin/bash
# Measures how long a queue pauses while it moves to another group:
#
#     bench/move_queue.sh [--bin FOLDER] [--rate 2000] [--moves 100]
#
# Starts three nodes from FOLDER (build/release/bin). While --rate messages a second flow through a queue, it is moved
# again and again. Prints how long `quern cluster move-queue` takes. That is more than the pause: it includes the start
# of the program and its login, as `quern queue show` does. Fails if a message is lost or comes twice.
set -eu
. "$(dirname "${BASH_SOURCE[0]}")/cluster.sh"

bin=$root/build/release/bin rate=2000 moves=100
read_options "bin rate moves" "$@"

make_cluster main "$bin"
start_nodes main 1 2 3
wait_healthy main

# timed FILE WORDS...: runs the command, and appends its time in ms.
timed() {
    local began=${EPOCHREALTIME/./}
    quern main "${@:2}" >"$folder/answer"
    echo $((${EPOCHREALTIME/./} - began)) | awk '{ print $1 / 1000 }' >>"$folder/$1"
}

p99() { sort -g "$1" | awk '{ all[NR] = $1 } END { print all[int((NR * 99 + 99) / 100)] }'; }

quern main bench --rate "$rate" --seconds $((moves * 3 / 2 + 3)) --verify --json >"$folder/result" &
load=$!
sleep 1
queue=$(quern main queue list --json | grep -o 'bench-[0-9a-f]*')
for _ in $(seq "$moves"); do
    timed shown queue show "$queue" --json
    timed moved cluster move-queue "$queue" $(($(field group <"$folder/answer") % 4 + 1))
    sleep 1.2 # the old copy stays for a second
done
wait $load
echo "a move, in ms:   $(summary <"$folder/moved"), p99 $(p99 "$folder/moved")"
echo "a status, in ms: $(summary <"$folder/shown"), p99 $(p99 "$folder/shown")"
echo "the slowest message took $(field max_us <"$folder/result" | awk '{ printf "%.0f", $1 / 1000 }') ms"
