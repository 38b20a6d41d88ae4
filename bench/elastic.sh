#!/bin/bash
# Measures what clients see while nodes come and go:
#
#     bench/elastic.sh [--bin FOLDER] [--rate 20000] [--seconds 15] [--size 1KiB] [--batch 10]
#
# Starts three nodes in three zones from FOLDER (build/release/bin), and lets --rate messages a second flow through four
# queues. Three more nodes join; the load doubles; a node is killed, and its disk wiped; both nodes of a zone stand still
# for five seconds; the load falls, and the first three nodes drain and leave. Each phase has new queues, and lasts
# --seconds. Its line has the worst queue's p99 and longest silence. Fails if a message is lost, a step does not end
# within its phase, or a node that has left keeps messages. The cluster needs 3 GiB of disk.
set -eu
. "$(dirname "${BASH_SOURCE[0]}")/cluster.sh"

bin=$root/build/release/bin rate=20000 seconds=15 size=1KiB batch=10
read_options "bin rate seconds size batch" "$@"
[[ $rate =~ ^[1-9][0-9]*$ ]] || wrong_usage "--rate must be 1 or more, but is $rate"

make_cluster main "$bin"
home=$folder/main
for node in 1 2 3; do sed -i "1i zone = \"z$node\"" "$home/node$node.toml"; done
# The ports of nodes 4 to 6 follow those of the founders. So their clients' ports are the seventh to ninth.
for node in 4 5 6; do
    {
        grep -E '^(cluster|secret_file) ' "$home/node1.toml"
        printf 'zone = "z%d"\ndata = "%s"\n' $((node - 3)) "$home/data$node"
        printf 'client = "127.0.0.1:%d"\npeer = "127.0.0.1:%d"\n' \
            $((${first_ports[main]} + node + 2)) $((${first_ports[main]} + node + 5))
        printf 'join = ["127.0.0.1:%d"]\n' $((${first_ports[main]} + 3))
    } >"$home/node$node.toml"
done

# phase NAME RATE COMMAND...: runs the command under that load, and prints one line of the table.
phase() {
    local clients=() client ends=$((SECONDS + seconds + 1)) column
    for client in 1 2 3 4; do
        quern main bench --json --verify --rate "$(awk "BEGIN { print $2 / 4 / $batch }")" --batch "$batch" \
            --size "$size" --seconds "$seconds" --producers 1 --consumers 1 --in-flight 256 >"$folder/result$client" &
        clients+=($!)
    done
    sleep 2
    "${@:3}"
    [ $SECONDS -le $ends ] || { echo "$1: that took longer than the load ran; raise --seconds" >&2 && exit 1; }
    for client in "${clients[@]}"; do wait "$client" || { cat "$folder"/result? >&2 && exit 1; }; done
    printf '%-22s %8.0f' "$1" "$(cat "$folder"/result? | field rate | awk '{ sum += $1 } END { print sum }')"
    for column in p99_us longest_silence_ms; do
        printf ' %10.0f' "$(cat "$folder"/result? | field $column | sort -g | tail -n 1)"
    done
    for column in lost duplicated errors; do
        printf ' %10d' "$(cat "$folder"/result? | field $column | awk '{ sum += $1 } END { print sum }')"
    done
    echo
}

grow() {
    start_nodes main 4 5 6
    wait_placed main 6
}

wipe() {
    kill_nodes main 2
    rm -r "$home/data2"
    start_nodes main 2
    wait_placed main 6 '"state":"removed"'
}

cut_a_zone() {
    kill -STOP "${nodes[main3]}" "${nodes[main6]}"
    sleep 5
    kill -CONT "${nodes[main3]}" "${nodes[main6]}"
    wait_healthy main
}

# The second machine runs node 7 since it was wiped.
shrink() {
    local node
    for node in 1 7 3; do quern main cluster drain $node >/dev/null; done
    for node in 1 7 3; do quern main cluster drain $node --wait >/dev/null 2>&1; done
    for node in 1 7 3; do quern main cluster remove $node >/dev/null; done
    [ -z "$(find "$home"/data[123]/{bodies,snapshots} -type f)" ] || { echo "a node that left is not empty" >&2 && exit 1; }
}

start_nodes main 1 2 3
wait_healthy main
printf '%-22s %8s %10s %10s %10s %10s %10s\n' phase rate p99_us silence_ms lost duplicated errors
phase "three nodes" "$rate" true
phase "three more join" "$rate" grow
through="1 2 3 7 8 9"
phase "twice the load" $((rate * 2)) true
phase "a disk is wiped" "$rate" wipe
phase "a zone stands still" "$rate" cut_a_zone
through="7 8 9"
phase "three nodes leave" $((rate / 2)) shrink
