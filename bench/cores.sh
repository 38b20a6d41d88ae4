#!/bin/bash
# Measures what more nodes on a host bring:
#
#     bench/cores.sh [--bin FOLDER] [--most CORES] [--hosts 1] [--seconds 5] [--operation cycle] [--in-flight 64]
#                    [--size 1KiB]
#
# Starts a new cluster from FOLDER (build/release/bin) with `cores` = 1, 2, 4, ... up to --most, which is half of this
# machine's cores unless named, since the load needs the others. Its 1 to 7 hosts are loopback addresses, and each has a
# replica of every group. There are as many groups as nodes, and one `quern bench` for each. Prints the messages a
# second of all together, and the CPU time of all processes of quernd. A cluster needs 200 MiB of disk for each node.
set -eu
. "$(dirname "${BASH_SOURCE[0]}")/cluster.sh"

bin=$root/build/release/bin most=$((($(nproc) + 1) / 2)) hosts=1 seconds=5 operation=cycle in_flight=64 size=1KiB
read_options "bin most hosts seconds operation in-flight size" "$@"
[[ $hosts =~ ^[1-7]$ ]] || wrong_usage "--hosts must be 1 to 7, but is $hosts"
[[ $most =~ ^[1-9][0-9]?$ ]] && ((most * hosts <= 64)) || wrong_usage "--most must be 1 to $((64 / hosts)), but is $most"

make_cluster main "$bin"
home=$folder/main client_port=${first_ports[main]} peer_port=$((${first_ports[main]} + 1))
through=1 # the first host has the address and port of node 1

# write_host NUMBER CORES: replaces the configuration of that node by one of a host.
write_host() {
    local other
    grep -E '^(cluster|secret_file|admin_secret_file) ' "$home/node1.toml" >"$home/common"
    {
        cat "$home/common"
        printf 'node = %d\ncores = %d\ndata = "%s"\n' "$1" "$2" "$home/data$1"
        printf 'client = "127.0.0.%d:%d"\npeer = "127.0.0.%d:%d"\n' "$1" "$client_port" "$1" "$peer_port"
        printf 'replication = %d\ndata_groups = %d\n' "$hosts" $((hosts * $2))
        for ((other = 1; other <= hosts; ++other)); do
            printf '[[nodes]]\nid = %d\nhost = "127.0.0.%d"\nclient_port = %d\npeer_port = %d\n' \
                $other $other "$client_port" "$peer_port"
        done
    } >"$home/node$1.toml"
}

# wait_settled NODES: waits until so many have joined, and the planner has rested for two seconds.
wait_settled() {
    local until=$((SECONDS + 300)) calm=0 status
    while [ $SECONDS -lt $until ]; do
        status=$(quern main cluster status --json --timeout 5 2>/dev/null) || status=
        calm=$((calm + 1))
        [[ $status = *'"healthy":true'* && ! $status =~ \"target\":\[[0-9] ]] || calm=0
        [ "$(grep -o '"state":"active"' <<<"$status" | wc -l)" -eq "$1" ] || calm=0
        [ $calm -le 4 ] || return 0
        sleep 0.5
    done
    echo "the cluster did not settle within 300 s; its logs end with:" >&2
    tail -n 5 "$home"/node*.log >&2
    exit 1
}

# Prints the process ids of all quernd and their children.
all_processes() {
    local parent
    for parent in "${nodes[@]}"; do echo "$parent" $(pgrep -P "$parent"); done
}

# measure CORES: prints one line of the table.
measure() {
    local clients=() client first cpu rate
    for ((client = 0; client < hosts * $1; ++client)); do
        quern main bench --json --operation "$operation" --in-flight "$in_flight" --size "$size" \
            --seconds "$seconds" >"$folder/result$client" &
        clients+=($!)
    done
    sleep 1 # they warm up
    first=$(cpu_us_of $(all_processes))
    sleep "$seconds"
    cpu=$((($(cpu_us_of $(all_processes)) - first) / seconds))
    for client in "${clients[@]}"; do wait "$client" || { cat "$folder"/result* >&2 && exit 1; }; done
    rate=$(cat "$folder"/result* | field rate | awk '{ sum += $1 } END { print sum }')
    awk -v cores="$1" -v rate="$rate" -v cpu="$cpu" \
        'BEGIN { printf "%5d %12.0f %12.2f %20.1f\n", cores, rate, cpu / 1e6, cpu / rate }'
}

printf '%5s %12s %12s %20s\n' cores rate busy_cores cpu_us_per_message
for ((cores = 1; cores <= most; cores *= 2)); do
    for host in $(seq "$hosts"); do write_host "$host" $cores; done
    start_nodes main $(seq "$hosts")
    wait_settled $((hosts * cores))
    measure $cores
    # An orderly stop ends only when the children have left their ports.
    kill -TERM "${nodes[@]}"
    for parent in "${nodes[@]}"; do timeout 20 tail --pid "$parent" -s 0.1 -f /dev/null; done
    nodes=()
    rm -rf "$home"/{data?,member-*} "$folder"/result*
done
