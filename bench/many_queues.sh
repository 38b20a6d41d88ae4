#!/bin/bash
# Measures how fast queues are created, and what they cost when they are idle:
#
#     bench/many_queues.sh [COUNT] [--bin FOLDER] [--balancers 6] [--in-flight 1024] [--seconds 20]
#
# Starts three nodes and --balancers pure balancers from FOLDER (build/release/bin). Each of them takes 1,000 changes of
# the catalogue a second. Creates COUNT (1000000) queues through all of them. A user may own half of what others leave
# free, so further users follow the first. Then the cluster rests for ten seconds, and is watched for --seconds. Prints
# creations a second, the CPU that an idle node takes, and how much the nodes' resident memory has grown for each queue
# and replica. That includes the catalogue and the nodes' own balancers. Caches fill most in the beginning, so the
# growth after the first user's half million is printed, too. At last it prints what looking costs: the size of /metrics
# and /live, the time that they take, and the CPU that the three nodes together spend on one answer.
set -eu
. "$(dirname "${BASH_SOURCE[0]}")/cluster.sh"

count=1000000 bin=$root/build/release/bin balancers=6 in_flight=1024 seconds=20
queues_max=1000000 # of a cluster
[[ $# -eq 0 || $1 = --* ]] || { count=$1 && shift; }
read_options "bin balancers in-flight seconds" "$@"
[[ $count =~ ^[1-9][0-9]{0,6}$ && $count -le $queues_max ]] || wrong_usage "COUNT must be 1 to $queues_max, but is $count"
[[ $balancers =~ ^[1-9]?[0-9]$ ]] || wrong_usage "--balancers must be 0 to 99, but is $balancers"

make_cluster main "$bin"
home=$folder/main through="1 2 3"
admin=127.0.0.1:$((${first_ports[main]} + 200))
sed -i "1i admin = \"$admin\"" "$home/node1.toml"
start_nodes main 1 2 3
wait_healthy main
# The founders take six ports. So the balancers have the numbers from 7 on, as their ports do.
for node in $(seq 7 $((6 + balancers))); do
    {
        grep -E '^(cluster|secret_file) ' "$home/node1.toml"
        printf 'role = "balancer"\ndata = "%s"\n' "$home/data$node"
        printf 'client = "127.0.0.1:%d"\n' $((${first_ports[main]} + node - 1))
        printf 'join = ["127.0.0.1:%d"]\n' $((${first_ports[main]} + 3))
    } >"$home/node$node.toml"
    start_nodes main "$node"
    through=$node wait_healthy main
    through+=" $node"
done

# Prints the resident memory of the three nodes together.
resident_kib() {
    awk '/^VmRSS:/ { sum += $2 } END { print sum }' /proc/{"${nodes[main1]}","${nodes[main2]}","${nodes[main3]}"}/status
}

# Prints the share of a core that the busiest of the three nodes takes, in per cent.
idle_cpu() {
    local node before=()
    for node in 1 2 3; do before[node]=$(cpu_us_of "${nodes[main$node]}"); done
    sleep "$seconds"
    for node in 1 2 3; do echo $(($(cpu_us_of "${nodes[main$node]}") - before[node])); done |
        sort -g | awk -v seconds="$seconds" 'END { printf "%.2f\n", $1 / seconds / 10000 }'
}

# create USER QUEUES: makes the user, who then creates so many queues.
create() {
    local options=(--secret-file "$home/$1.secret") node made
    made=$(quern main user create "$1" --json)
    sed 's/.*"secret":"\([^"]*\)".*/\1/' <<<"$made" >"$home/$1.secret"
    options+=(--key "$(sed 's/.*"key[a-z_]*":"\([^"]*\)".*/\1/' <<<"$made")")
    quern main user grant "$1" create_queue >/dev/null
    for node in $through; do options+=(--endpoint "127.0.0.1:$((${first_ports[main]} + node - 1))"); done
    "$bin/quern" bench --operation create --queues "$2" --in-flight "$in_flight" --json "${options[@]}" >"$folder/result" ||
        { cat "$folder/result" >&2 && tail -n 5 "$home"/node[123].log >&2 && exit 1; }
    cat "$folder/result" >>"$folder/results"
}

# look PATH: asks for the page ten times a second, for --seconds, and prints what one answer costs beyond an idle cluster.
look() {
    local asked=$((seconds * 10)) begun idle_us us
    curl -fsS -o /dev/null -c "$folder/cookies" -H "X-Quern: 1" -H "Origin: http://$admin" "http://$admin/api/sign-in" \
        -d "{\"key\":\"admin\",\"secret\":\"$(cat "$home/admin.secret")\"}"
    begun=$(cpu_us main)
    sleep "$seconds"
    idle_us=$(($(cpu_us main) - begun))
    begun=$(cpu_us main)
    curl -fsS --rate 10/s -b "$folder/cookies" -o "$folder/page" -w '%{time_total}\n' "http://$admin$1#[1-$asked]" >"$folder/times"
    us=$((($(cpu_us main) - begun - idle_us) / asked))
    echo "$1: $(wc -c <"$folder/page") bytes, $us us of CPU, seconds: $(summary <"$folder/times")"
}

empty_cpu=$(idle_cpu)
empty_kib=$(resident_kib)
echo "without queues, $(look /metrics)"
echo "without queues, $(look /live)"
for ((made = 0, user = 1; made < count; made += share, ++user)); do
    share=$(((queues_max - made + 1) / 2))
    [ $share -le $((count - made)) ] || share=$((count - made))
    create "owner$user" $share
    if [ $user -eq 1 ]; then sleep 10 && first_kib=$(resident_kib) first_count=$share; fi
done
rate=$(grep -o '"seconds":[^,]*' "$folder/results" | cut -d: -f2 |
    awk -v count="$count" '{ sum += $1 } END { printf "%.0f", count / sum }')
echo "creations a second: $rate ($count queues, $((3 + balancers)) balancers)"
sleep 10
echo "idle CPU of the busiest node: $(idle_cpu) % of a core ($empty_cpu % without queues)"
full_kib=$(resident_kib)
echo "resident memory for each queue and replica: $(((full_kib - empty_kib) * 1024 / count / 3)) bytes" \
    "(a node has grown from $((empty_kib / 3072)) to $((full_kib / 3072)) MiB)"
if [ $first_count -lt $count ]; then
    echo "the same for the queues after the first $first_count:" \
        "$(((full_kib - first_kib) * 1024 / (count - first_count) / 3)) bytes"
fi
# Most of the idle CPU goes into the pings and the watches of balancers. The pure ones were only needed to create.
if [ "$balancers" -gt 0 ]; then
    kill_nodes main $(seq 7 $((6 + balancers)))
    through="1 2 3"
    sleep 5
    echo "idle CPU without the pure balancers: $(idle_cpu) % of a core"
fi
wait_healthy main
look /metrics
look /live
