// A run as data: cluster, knobs, workload and faults. A seed makes a plan; a plan can be printed, parsed, edited and
// run again. docs/formats/plan.md describes its text.
#pragma once

#include <array>
#include <string>
#include <utility>

#include "harness/hostile/attack.h"
#include "harness/plan/aim.h"
#include "harness/plan/plan_values.h"
#include "harness/plan/planned_operation.h"
#include "harness/plan/small_limits.h"
#include "harness/plan/swarm_weights.h"
#include "sim/faults/fault_plan.h"

namespace quern::harness {

struct RunPlan {
    uint64_t seed = 1;
    // The cluster.
    int64_t storage_nodes = 3;
    int64_t founders = 0;  // so many storage nodes begin the cluster, and the others may join; 0: all, and it stays so
    int64_t whole_list = 0;  // 1: the cluster begins only when all founders have answered, as without --new-cluster
    int64_t zones = 0;
    int64_t member_changes = 0;  // that an operator asks for while faults strike
    int64_t queue_moves = 0;     // likewise
    int64_t hot_queue = 0;       // 1: a further queue is so busy that it gets parts
    int64_t features = 0;        // 1: further queues use FIFO, tenants, priorities, pauses, dead letters and redrives
    int64_t replace_after_ms = 600'000;  // with founders: a node that is silent for so long is lost
    int64_t balancers = 2;
    int64_t data_groups = 2;
    int64_t replication = 3;
    int64_t election_ms = 500;
    int64_t heartbeat_ms = 100;
    int64_t ping_ms = 1000;
    int64_t snapshot_entries = 2'000;
    int64_t segment_kib = 1024;
    int64_t latency_us = 60;        // of a link, at least
    int64_t sync_us = 80;           // of a disk's sync, at least
    int64_t disk_mib = 4096;        // room on each disk
    int64_t payload_cache_kib = 0;  // of recent entries in memory; 0: four segments
    int64_t small_tables = 0;       // 1: there is room for few sessions, long polls and connections, and little memory
    int64_t fault_points = 0;       // 1: the product's own rare paths are taken often; 2: many calls end in doubt
    int64_t late_answers = 0;       // of a hundred answers of leaders, balancers get so many late
    int64_t fault_points_from_ms = 0;  // fault points and late answers begin this long after the clients
    int64_t lost_syncs = 0;            // of a hundred starts on a disk that may lose data, so many miss its last syncs
    int64_t sessions_max = 0;          // of each data group; 0: as small_tables and the limits say
    int64_t announce = 0;              // 1: balancers tell clients of each other, as in production
    int64_t names_askers = 0;          // 1: receives and deletes carry their client's name, as in production
    int64_t notes_key_uses = 0;        // 1: balancers report when access keys were used, as in production
    int64_t proxies = 0;   // 1: some SQS clients come through a proxy; 2: and the gateways have a public URL
    int64_t scrub_ms = 0;  // how often nodes read their disks to find damage; 0: never
    int64_t backups = 0;   // 1: a backup is taken while faults strike, and restored afterwards
    LimitValues limits = LimitValues(limit_names().size());
    // The workload.
    int64_t clients = 8;
    int64_t worker_clients = 1;  // so many of them are a second user, whose permissions come and go
    int64_t hands = 1;           // how many calls each client makes at a time
    int64_t queues = 3;
    int64_t think_ms = 200;  // average pause of a hand between two calls
    int64_t calls_max = 0;   // of all clients together, spread over chaos_ms; 0: no limit
    int64_t batch_max = 5;
    int64_t body_bytes_max = 2'000;
    int64_t visibility_ms_max = 8'000;
    int64_t delay_ms_max = 3'000;
    int64_t wait_ms_max = 4'000;
    int64_t stale_per_cent = 10;  // of receipts: used again, or after their time
    int64_t forged_per_cent = 3;
    int64_t request_timeout_ms = 10'000;
    int64_t attempt_timeout_ms = 2'500;
    int64_t by_name = 0;          // 1: clients name queues instead of remembering their ids
    int64_t plain_queues = 0;     // 1: all queues have the default attributes
    int64_t scripted = 0;         // 1: runs the operations below instead of drawn ones
    int64_t library_clients = 0;  // so many more have a producer and a consumer of the client library
    int64_t listings = 0;         // 1: one more client lists queues and users in small pages
    int64_t tours = 0;            // 1: one more client tries all operations in turn; there are no listings then
    int64_t probes = 0;           // 1: after the heal each client and each balancer must get a send through
    std::array<int64_t, op_kind_count> weights{};

    // The protocols among which each operation chooses. One that SQS lacks is always native.
    int64_t native = 1;
    int64_t sqs_json = 0;
    int64_t sqs_query = 0;

    // The features that the workload's queues and messages use. Redrives, tags and permissions have weights instead.
    int64_t fifo = 0;
    int64_t tenants = 0;
    int64_t priorities = 0;
    int64_t dead_letters = 0;
    int64_t pauses = 0;
    int64_t message_attributes = 0;
    int64_t size_limits = 0;      // 1: most queues are small, and many drop their oldest messages
    int64_t short_retention = 0;  // 1: most queues have the shortest retention, and some leases and delays outlast it
    int64_t partitions = 0;       // 1: standard queues gain and lose partitions
    int64_t subscriptions = 0;    // 1: one client consumes through a subscription
    int64_t fills_disk = 0;       // 1: after the drain the disks shrink, and a client fills and purges them
    int64_t late_deletes = 0;     // 1: standard queues have the attribute, which changes, and many have short leases
    int64_t accepts_late_deletes = 0;  // the cluster's default
    int64_t encrypted_disks = 0;       // 1: the cluster declares them, and SQS clients ask for managed encryption
    int64_t regions = 0;               // 1: the cluster has a region of its own, and queues in others
    int64_t accounts = 0;      // 1: further accounts have generated users and queues, which short-lived clients use
    int64_t rising_level = 0;  // 1: the cluster begins one feature level below the newest
    int64_t small_disks = 0;   // 1: the disks shrink during the faults, and a client fills them
    int64_t topics = 0;        // 1: further clients publish to topics, change their subscriptions and consume
    // The scenarios of harness/scenarios/scripts.h. -1: some seeds have it.
    int64_t state_trial = -1;
    int64_t poison_messages = -1;
    int64_t allowed_sources = -1;
    int64_t policies = -1;
    int64_t partitions_ahead = -1;
    // Phases.
    int64_t chaos_ms = 20'000;   // operations and faults
    int64_t settle_ms = 60'000;  // the core has this long to answer everything
    int64_t drill = 0;           // after the drain; the numbers are those of harness/plan/drill.h; 0: none
    int64_t core_size = 0;       // how many storage nodes heal; 0: drawn
    int64_t bare_quorum = 0;     // 1: at first only the nodes heal that the groups need; 2: within a membership change
    int64_t barrier = 0;         // 1: once the cluster has settled, the speed of calls is checked again
    int64_t stop_ms = 0;         // the run is judged as it stands this long after the clients began; 0: never
    // Of a million events that call for a costly check, so many get one.
    int64_t deep_per_million = 20'000;
    std::vector<PlannedOperation> operations;
    sim::FaultPlan faults;
    std::vector<Aim> aims;
    std::vector<hostile::Attack> attacks;
    // The events that a run with this seed must reach, in this order: parts of lines of the trace, with '*' for any text.
    std::vector<std::string> reaches;

    void set_seed(uint64_t other) {
        if (std::exchange(seed, other) != other) reaches.clear();
    }

    bool uses_sqs() const { return sqs_json != 0 || sqs_query != 0; }
    const char* region() const { return regions != 0 ? "eu-north-1" : ""; }

    std::string to_string() const;
    // Returns the plan without the knobs that have their defaults.
    std::string to_short_string() const;
    // Reads a plan, and gives it the default workload if it has none. The error invalid_argument names the line.
    static Result<RunPlan> parse(const std::string& text);
};

// Names one knob of a plan. knobs_of() returns all, in the order of printing.
struct Knob {
    std::string name;
    int64_t* value;
    ValueRange range;
};
std::vector<Knob> knobs_of(RunPlan& plan);

// Adds the aims that the plan's seed draws for that cell, unless the plan has one for it already.
void add_aim(RunPlan& plan, const CoverageCell& cell);

// Of a hundred seeds, so many have hostile clients beside the honest ones.
constexpr uint32_t hostile_per_cent = 10;

// Says which switches (switches.h) every seed has on, in addition to those that it draws.
enum class PlanKind : uint8_t {
    swarm,     // none
    small,     // no switch is drawn: at most 15 short faults, for three nodes, two balancers, eight clients and the
               // usual workload. The simulator's speed is measured by these runs.
    members,   // nodes come and go
    moves,     // queues move
    parts,     // both, and a hot queue gains and loses partitions
    features,  // all queue features and protocols
    sqs,       // both SQS protocols
    backups,   // a backup and its restore
};
constexpr std::array<std::string_view, 8> plan_kind_names = {"swarm", "small",    "members", "moves",
                                                             "parts", "features", "sqs",     "backups"};
constexpr std::string_view name_of(PlanKind kind) { return plan_kind_names[static_cast<size_t>(kind)]; }

struct SwarmOptions {
    bool faults = true;  // false: no seed has any
    PlanKind kind = PlanKind::swarm;
    uint32_t hostile = hostile_per_cent;
    SwarmWeights weights{};  // change how often each fault and each operation is drawn
};

// Makes the plan that a campaign runs for this seed.
RunPlan swarm_plan(uint64_t seed, const SwarmOptions& options = {});

// Makes the basic plan of a seed, on which swarm_plan() builds: a cluster and a native workload on standard queues.
// `faults` allows the faults of sim/faults/plan_generate.h.
RunPlan make_plan(uint64_t seed, bool faults, const SwarmWeights& weights = {});

}  // namespace quern::harness
