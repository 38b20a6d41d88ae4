#!/bin/bash
# Measures two clusters in turns: those of two builds, or one with TLS and one without.
#
#     bench/compare.sh [--before FOLDER] [--after FOLDER] [--tls none|after|both] [--runs 6] [--seconds 5]
#                      [--operation cycle] [--in-flight 64] [--size 1KiB]
#
# Both folders are build/release/bin unless named. Each run starts three new nodes of one side on this machine, lets
# `quern bench` load them, and does the same for the other side; the side that begins changes. `--operation idle` makes
# no load. Prints the figures of each side and the ratios within the runs. CPU time is that of the three nodes; on a
# machine with other work it is the figure to trust. Two equal sides show how noisy the machine is.
set -eu
. "$(dirname "${BASH_SOURCE[0]}")/cluster.sh"

before=$root/build/release/bin after=$root/build/release/bin tls=none
runs=6 seconds=5 operation=cycle in_flight=64 size=1KiB
read_options "before after tls runs seconds operation in-flight size" "$@"

case $tls in
    none) make_cluster before "$before" && make_cluster after "$after" ;;
    after) make_cluster before "$before" && make_cluster after "$after" tls ;;
    both) make_cluster before "$before" tls && make_cluster after "$after" tls ;;
    *) wrong_usage "--tls must be none, after or both, but is $tls" ;;
esac

# cpu_per_second SIDE: waits for `seconds`, and prints the µs of CPU time that the nodes used in each.
cpu_per_second() {
    local first
    first=$(cpu_us "$1")
    sleep "$seconds"
    echo $((($(cpu_us "$1") - first) / seconds))
}

measure_idle() {
    sleep 10 # groups go to sleep
    cpu_per_second "$1" >>"$folder/$1/cpu_us_per_second"
}

# Clients at the leader's own node save a hop. So that chance does not decide the figures, node 1 leads the group of the
# first queue, and all clients of a run ask the same node.
measure_load() {
    local client cpu figure through=$((run % 3 + 1))
    quern "$1" cluster transfer-leader 1 1 >/dev/null
    quern "$1" bench --json --operation "$operation" --in-flight "$in_flight" --size "$size" --seconds "$seconds" \
        >"$folder/result" &
    client=$!
    sleep 1 # it warms up
    cpu=$(cpu_per_second "$1")
    wait $client || { cat "$folder/result" >&2 && exit 1; }
    for figure in rate p50_us p99_us; do field $figure <"$folder/result" >>"$folder/$1/$figure"; done
    field rate <"$folder/result" | awk -v cpu="$cpu" '{ printf "%.1f\n", cpu / $1 }' >>"$folder/$1/cpu_us_per_message"
}

sides=(before after)
for ((run = 0; run < runs; ++run)); do
    for side in "${sides[run % 2]}" "${sides[1 - run % 2]}"; do
        start_nodes "$side" 1 2 3
        sleep 3 # new nodes fill their spare log files; a side that is healthy sooner shall not be measured meanwhile
        wait_healthy "$side"
        if [ "$operation" = idle ]; then measure_idle "$side"; else measure_load "$side"; fi
        kill_nodes "$side" 1 2 3
        rm -rf "$folder/$side"/{data?,member-*}
        sync --file-system "$folder" # the next run shall not pay for the removal
    done
done

for figure in rate p50_us p99_us cpu_us_per_message cpu_us_per_second; do
    [ -f "$folder/before/$figure" ] || continue
    echo "$figure"
    for side in "${sides[@]}"; do printf '  %-7s %s\n' "$side" "$(summary <"$folder/$side/$figure")"; done
    echo "  ratio   $(paste "$folder"/{before,after}/$figure | awk '{ printf "%.2f\n", $2 / $1 }' | summary)"
done
