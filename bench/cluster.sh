# Clusters of three nodes on this machine, for the scripts of this folder, which source this file. Each cluster has a
# name. All nodes are killed, and their files removed, when the script ends. TMPDIR chooses the disk.

root=$(cd "$(dirname "${BASH_SOURCE[0]}")/.." && pwd)
folder=$(mktemp -d)
declare -A programs first_ports nodes # by name; nodes holds process ids, by name and number

end() {
    kill_nodes "" "${!nodes[@]}"
    rm -rf "$folder"
}
trap end EXIT
trap 'exit 130' INT TERM

# Prints the comment at the top of the script, and exits.
help() {
    sed -n '2,/^[^#]/s/^# \{0,1\}//p' "$0"
    echo "The variables TMPDIR and QUERN_BENCH_PORT (7800) choose the disk and the first port."
    exit 0
}

wrong_usage() {
    echo "$0: $*; see --help" >&2
    exit 2
}

# read_options "NAME..." ARGUMENT...: sets the variable `in_flight` from `--in-flight VALUE`, and so for all names.
read_options() {
    local names=" $1 " name
    shift
    while [ $# -gt 0 ]; do
        name=${1#--}
        [ "$1" != --help ] || help
        [[ $1 = --* && $names = *" $name "* ]] || wrong_usage "there is no option $1"
        [ $# -ge 2 ] || wrong_usage "$1 needs a value"
        [[ ! $name =~ ^(runs|seconds)$ || $2 =~ ^[1-9][0-9]*$ ]] || wrong_usage "$1 must be 1 or more, but is $2"
        printf -v "${name//-/_}" %s "$2"
        shift 2
    done
}

# make_cluster NAME FOLDER [tls]: writes the files of a cluster that runs the programs in FOLDER. It takes six ports,
# from QUERN_BENCH_PORT (7800) on.
make_cluster() {
    local home=$folder/$1 id=6f1d0c5a9b7e4c21a3d84e0f52b96c17 first node other
    [ -x "$2/quernd" ] || { echo "there is no quernd in $2; build it first" >&2 && exit 1; }
    first=$((${QUERN_BENCH_PORT:-7800} + 6 * clusters++))
    programs[$1]=$2
    first_ports[$1]=$first
    umask 077
    mkdir "$home"
    head -c 32 /dev/urandom | od -An -tx1 | tr -d ' \n' >"$home/cluster.secret"
    echo "the administrator's secret" >"$home/admin.secret"
    [ $# -lt 3 ] || "$2/quern" certificate authority --directory "$home" >/dev/null
    for node in 1 2 3; do
        {
            echo "node = $node"
            echo "cluster = \"$id\""
            echo "client = \"127.0.0.1:$((first + node - 1))\""
            echo "peer = \"127.0.0.1:$((first + node + 2))\""
            echo "data = \"$home/data$node\""
            echo "secret_file = \"$home/cluster.secret\""
            echo "admin_secret_file = \"$home/admin.secret\""
            if [ $# -ge 3 ]; then
                "$2/quern" certificate node $node --cluster $id --directory "$home" >/dev/null
                echo "[tls]"
                echo "certificate = \"$home/node-$node.crt\""
                echo "key = \"$home/node-$node.key\""
                echo "authority = \"$home/authority.crt\""
            fi
            for other in 1 2 3; do
                printf '[[nodes]]\nid = %d\nhost = "127.0.0.1"\nclient_port = %d\npeer_port = %d\n' \
                    $other $((first + other - 1)) $((first + other + 2))
            done
        } >"$home/node$node.toml"
    done
}
clusters=0

# start_nodes NAME NUMBER...
start_nodes() {
    local node
    for node in "${@:2}"; do
        "${programs[$1]}/quernd" --config "$folder/$1/node$node.toml" >>"$folder/$1/node$node.log" 2>&1 &
        nodes[$1$node]=$!
        disown # the shell need not tell that it was killed
    done
}

# kill_nodes NAME NUMBER...: returns when they are gone.
kill_nodes() {
    local node
    for node in "${@:2}"; do
        while kill -KILL "${nodes[$1$node]}" 2>/dev/null; do sleep 0.01; done
        unset "nodes[$1$node]"
    done
}

# quern NAME ARGUMENT...: runs the command line tool as the cluster's administrator. It asks any node, or only the one
# in the variable `through`.
quern() {
    local options=(--secret-file "$folder/$1/admin.secret") node
    [ ! -f "$folder/$1/authority.crt" ] || options+=(--authority "$folder/$1/authority.crt")
    for node in ${through:-1 2 3}; do options+=(--endpoint "127.0.0.1:$((${first_ports[$1]} + node - 1))"); done
    "${programs[$1]}/quern" "${@:2}" "${options[@]}"
}

# wait_healthy NAME
wait_healthy() {
    local until=$((SECONDS + 30))
    while [ $SECONDS -lt $until ]; do
        quern "$1" cluster status --json --timeout 5 2>/dev/null | grep -q '"healthy":true' && return
        sleep 0.02
    done
    echo "the cluster was not healthy within 30 s; its logs end with:" >&2
    tail -n 5 "$folder/$1"/node*.log >&2
    exit 1
}

# wait_placed NAME NODES [TEXT]: waits until so many nodes are active and have replicas, no group moves, and the
# cluster's status in JSON has the text.
wait_placed() {
    local until=$((SECONDS + 300)) status
    while [ $SECONDS -lt $until ]; do
        sleep 0.1
        status=$(quern "$1" cluster status --json --timeout 5 2>/dev/null) || continue
        [[ $status = *'"healthy":true'* && $status = *"${3:-}"* && ! $status =~ \"target\":\[[0-9] ]] || continue
        [ "$(grep -o '"state":"active","zone":"[^"]*","replicas":[1-9]' <<<"$status" | wc -l)" -ne "$2" ] || return 0
    done
    echo "the groups were not in place within 300 s; the logs end with:" >&2
    tail -n 5 "$folder/$1"/node*.log >&2
    exit 1
}

# cpu_us_of PROCESS...: prints the CPU time that all their threads have used.
cpu_us_of() {
    local process
    for process in "$@"; do cat "/proc/$process"/task/*/schedstat; done |
        awk '{ sum += $1 } END { printf "%.0f\n", sum / 1000 }'
}

# cpu_us NAME: prints that of the cluster's nodes.
cpu_us() { cpu_us_of "${nodes[${1}1]}" "${nodes[${1}2]}" "${nodes[${1}3]}"; }

# field NAME: prints that number of the JSON object on stdin.
field() { sed -n "s/.*\"$1\":\([0-9.]*\).*/\1/p"; }

# Prints median, least and greatest of the numbers on stdin.
summary() {
    sort -g | awk '{ all[NR] = $1 }
        END { printf "median %g (%g to %g)\n", (all[int((NR + 1) / 2)] + all[int(NR / 2) + 1]) / 2, all[1], all[NR] }'
}
