#!/bin/bash
# Measures how long it takes to replace a replica of a large group under load:
#
#     bench/replace.sh [--bin FOLDER] [--mib 1024] [--rate 5000] [--runs 3]
#
# Starts three nodes from FOLDER (build/release/bin) with one group, and leaves --mib of messages of 64 KiB in it. Each
# run wipes a node's disk while --rate messages a second flow, and waits until its successor votes. Before that it copies
# as many bytes through a pipe into a file, and syncs that. Prints both times and their ratio. It needs ten times --mib
# of disk.
set -eu
. "$(dirname "${BASH_SOURCE[0]}")/cluster.sh"

bin=$root/build/release/bin mib=1024 rate=5000 runs=3
read_options "bin mib rate runs" "$@"
[[ $mib =~ ^[1-9][0-9]*$ ]] || wrong_usage "--mib must be 1 or more, but is $mib"

make_cluster main "$bin"
home=$folder/main through="1 2"
sed -i '1i data_groups = 1' "$home"/node?.toml
start_nodes main 1 2 3
wait_healthy main
head -c $((mib * 3 << 18)) /dev/urandom | base64 -w 65535 >"$folder/lines"
quern main queue create backlog >/dev/null
quern main send backlog --lines "$folder/lines" >/dev/null

now_ms() { date +%s%3N; }

for run in $(seq "$runs"); do
    # `quern` is a function, and a signal would end only its shell.
    "$bin/quern" bench --secret-file "$home/admin.secret" --endpoint "127.0.0.1:${first_ports[main]}" \
        --rate $((rate / 10)) --batch 10 --seconds 600 >/dev/null 2>&1 &
    nodes[load]=$!
    disown
    sleep 2
    began=$(now_ms)
    dd if="$folder/lines" bs=1M status=none | dd of="$folder/copy" bs=1M conv=fsync status=none
    plain_ms=$(($(now_ms) - began))
    kill_nodes main 3
    rm -r "$folder/copy" "$home/data3"
    began=$(now_ms)
    start_nodes main 3
    wait_placed main 3 "{\"node\":$((run + 3)),\"leader\""
    replace_ms=$(($(now_ms) - began))
    kill_nodes "" load
    echo "run $run: replaced in $replace_ms ms, copied in $plain_ms ms" >&2
    awk "BEGIN { printf \"%.2f\n\", $replace_ms / $plain_ms }" >>"$folder/ratios"
done
echo "times as long as a plain copy: $(summary <"$folder/ratios")"
