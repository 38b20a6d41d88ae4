#!/bin/bash
# Measures how long sends are interrupted when the leader of their queue is lost:
#
#     bench/leader_loss.sh [--bin FOLDER] [--runs 10] [--signal KILL] [--rate 500] [--seconds 5] [--operation send]
#
# Starts three nodes on this machine from FOLDER (build/release/bin). In each run `quern bench` sends at a steady rate.
# Early in the measured seconds the leader gets the signal: KILL, TERM, or STOP, which is like a pulled cable.
# CONT does nothing, and so shows the pauses of the machine itself. Prints each run's longest time without an answer.
# Fails at an error, and if a message is missing or comes twice. `--operation cycle` has consumers at work as well.
set -eu
. "$(dirname "${BASH_SOURCE[0]}")/cluster.sh"

bin=$root/build/release/bin runs=10 signal=KILL rate=500 seconds=5 operation=send
read_options "bin runs signal rate seconds operation" "$@"

make_cluster main "$bin"
start_nodes main 1 2 3
for ((run = 0; run < runs; ++run)); do
    wait_healthy main
    quern main bench --json --verify --operation "$operation" --rate "$rate" --seconds "$seconds" \
        >"$folder/result" &
    client=$!
    sleep 0.5 # the leader is looked up while the client warms up, for a second
    queue=$(quern main queue list --json | grep -o 'bench-[0-9a-f]*' | tail -n 1)
    leader=$(quern main queue show "$queue" --json | field leader)
    sleep 0.7
    kill "-$signal" "${nodes[main$leader]}"
    wait $client || { echo "quern bench failed: $(cat "$folder/result")" >&2 && exit 1; }
    echo "$(field longest_silence_ms <"$folder/result") ms, slowest call $(field max_us <"$folder/result") µs" |
        tee -a "$folder/times"
    if [[ $signal = STOP || $signal = CONT ]]; then
        kill -CONT "${nodes[main$leader]}"
    else
        kill_nodes main "$leader"
        start_nodes main "$leader"
    fi
done
echo "longest time without an answer, ms: $(summary <"$folder/times")"
