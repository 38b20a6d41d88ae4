#!/bin/bash
# The long searches of both models, with all rules in force. It stops at the first harm and prints its trace.
#
#     tests/models/search.sh [FOLDER OF THE PROGRAMS]
set -euo pipefail

programs=${1:-$(dirname "${BASH_SOURCE[0]}")/../../build/release/bin}

run() {
    local model=$1
    shift
    echo "== model_$model $*"
    "$programs/model_$model" "$@"
}

# States in order of depth. Only the first of these searches sees all there are within its bounds.
broad() { run membership --states 8000000 --ending-every 300 "$@"; }
run membership --nodes 3 --terms 3 --entries 8 --target 1 --target 123 --ending-every 100
broad --nodes 3 --terms 3 --entries 7 --founders 1 --target 123 --commands 1 --restarts 1
broad --nodes 4 --terms 3 --entries 7 --target 234 --restarts 1
broad --nodes 4 --terms 2 --entries 9 --target 124 --target 123 --restarts 1
broad --nodes 4 --terms 3 --entries 7 --late 3 --target 124 --restarts 1
broad --nodes 5 --terms 2 --entries 10 --target 124 --target 145
broad --nodes 5 --terms 2 --entries 10 --target 12345 --target 123
broad --nodes 3 --terms 3 --entries 9 --target 1 --target 12 --target 123 --restarts 1

# Random walks through several changes.
deep() { run membership --walks 400000 --entries 16 --commands 2 "$@"; }
deep --seed 1 --nodes 5 --terms 4 --restarts 2 --target 124 --target 145 --target 123
deep --seed 2 --nodes 5 --terms 5 --restarts 3 --target 12345 --target 123 --target 345
deep --seed 3 --nodes 3 --terms 5 --restarts 3 --target 1 --target 123 --target 2 --target 123
deep --seed 4 --nodes 4 --terms 5 --restarts 3 --late 3 --target 124 --target 123 --target 234

# Each change can end, whichever node is gone. These bounds leave terms and entries for the way to the end.
ending() { run membership --walks 100000 --ending-every 20 --terms 3 --entries 9 --commands 1 --restarts 1 "$@"; }
ending --nodes 5 --target 124 --target 145
ending --nodes 5 --target 12345 --target 123
ending --nodes 3 --target 1 --target 123
ending --nodes 4 --late 3 --target 234

# Each of these sees all states within its bounds.
run queue_move --moves 4
run queue_move --moves 3 --deletions 1 --requests 3
run queue_move --moves 3 --forgetting 1
run queue_move --moves 2 --deletions 1 --forgetting 1
run queue_move --moves 2 --deletions 1 --other-drops 1
run queue_move --moves 2 --other-drops 1 --edits 1
run queue_move --moves 3 --with late_seal_may_close --with owner_not_told
