#!/bin/bash
# Finds the CPU costs for `quern-sim capacity` from real runs:
#
#     bench/scaling/calibrate.sh [--bin FOLDER] [--seconds 2] [--out bench/scaling/costs.json]
#
# Starts three nodes from FOLDER (build/release/bin) on one core, and puts twelve loads on them from another. Then it
# fits the prices to eight of the runs, and prints how well the simulator predicts all twelve. It needs two idle cores
# for about a minute.
set -eu
# shellcheck source=../cluster.sh
. "$(dirname "${BASH_SOURCE[0]}")/../cluster.sh"

here=$root/bench/scaling
bin=$root/build/release/bin seconds=2 out=$here/costs.json
read_options "bin seconds out" "$@"
read -r -a cores <<<"$(python3 -c 'import os; print(*sorted(os.sched_getaffinity(0)))')"
[ ${#cores[@]} -ge 2 ] || wrong_usage "it needs two cores"
[ -x "$bin/quern-sim" ] || wrong_usage "there is no quern-sim in $bin"
[[ ! -d $out && -w $(dirname "$out") && (! -e $out || -w $out) ]] || wrong_usage "cannot write $out"

make_cluster main "$bin"
taskset -pc "${cores[0]}" $$ >/dev/null
start_nodes main 1 2 3
taskset -pc "${cores[-1]}" $$ >/dev/null
sleep 2 # new nodes fill their spare log files
wait_healthy main
quern main cluster set balance=repair >/dev/null
for group in 1 2 3 4; do quern main cluster transfer-leader $group $(((group - 1) % 3 + 1)) >/dev/null; done

python3 -B "$here/measure.py" "$bin/quern" "$folder/main" "${first_ports[main]}" "$seconds" \
    "${nodes[main1]}" "${nodes[main2]}" "${nodes[main3]}" >"$folder/runs.json"
kill_nodes main 1 2 3
python3 -B "$here/fit.py" "$bin/quern-sim" "$folder/runs.json" "$out"
"$bin/quern-sim" capacity --costs "$out" --only calibration
