#!/bin/bash
# Counts system calls and context switches per message, in three nodes and in `quern bench`.
#
#     bench/syscalls.sh [--build build/release/bin] [--operation send] [--in-flight 1] [--seconds 3] [--tls no|yes]
#
# The client asks the node that leads its queue. The counts come from the kernel's tracepoints, which slow the programs
# far less than strace does. That needs `perf` (Debian: linux-perf) and root.
set -eu
# shellcheck source=cluster.sh
. "$(dirname "${BASH_SOURCE[0]}")/cluster.sh"

build=$root/build/release/bin operation=send in_flight=1 seconds=3 tls=no
read_options "build operation in-flight seconds tls" "$@"

case $tls in
    no) make_cluster counted "$build" ;;
    yes) make_cluster counted "$build" tls ;;
    *) wrong_usage "--tls must be no or yes, but is $tls" ;;
esac

events=context-switches,raw_syscalls:sys_enter
for call in epoll_wait epoll_ctl recvfrom sendmsg sendto futex write pwritev2 timerfd_settime; do
    events+=,syscalls:sys_enter_$call
done
perf stat --event "$events" true 2>"$folder/perf.log" || { cat "$folder/perf.log" >&2 && exit 1; }

# count NAME PROCESSES: writes the events of `seconds` into the file NAME.
count() { perf stat -x , --output "$folder/$1" --event "$events" --pid "$2" sleep "$seconds" 2>"$folder/perf.log"; }

start_nodes counted 1 2 3
sleep 3 # new nodes fill their spare log files
wait_healthy counted
quern counted cluster transfer-leader 1 1 >/dev/null
through=1 quern counted bench --json --operation "$operation" --in-flight "$in_flight" --seconds "$seconds" \
    >"$folder/result" &
load=$!
sleep 1 # it warms up
count client "$(pgrep --parent $load)" &
counter=$!
count nodes "${nodes[counted1]},${nodes[counted2]},${nodes[counted3]}"
wait $counter
wait $load || { cat "$folder/result" >&2 && exit 1; }

printf '%-18s %8s %8s\n' "per message" nodes client
paste -d , <(grep '^[0-9]' "$folder/nodes" | cut -d , -f 1,3) <(grep '^[0-9]' "$folder/client" | cut -d , -f 1) |
    awk -F , -v rate="$(field rate <"$folder/result")" -v seconds="$seconds" '{
        sub(/^raw_syscalls.*/, "system calls", $2)
        sub(/^syscalls:sys_enter_/, "  ", $2)
        printf "%-18s %8.2f %8.2f\n", $2, $1 / rate / seconds, $3 / rate / seconds
    }'
