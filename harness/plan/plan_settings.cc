// The settings of a plan, with their units, ranges and meanings.
#include <fmt/format.h>

#include "harness/plan/drill.h"
#include "harness/plan/plan_reference.h"
#include "harness/plan/run_plan.h"

namespace quern::harness {

namespace {

enum class Topic : uint8_t { cluster, phases, workload, features, scenarios, faults };
constexpr std::string_view topic_titles[] = {"Cluster",        "Phases",    "Workload",
                                             "Queue features", "Scenarios", "Random faults"};

struct PlanSetting {
    std::string_view name;
    int64_t RunPlan::*member;
    ValueRange range;
    Topic topic;
    std::string_view meaning;
};

constexpr ValueRange on_or_off = {Unit::flag, 0, 1};
constexpr ValueRange on_off_or_auto = {Unit::flag, -1, 1};
constexpr ValueRange any_weight = {Unit::count, 0, 1'000'000'000};

// In the order in which a plan is printed.
// clang-format off
constexpr PlanSetting plan_settings[] = {
    {"storage_nodes", &RunPlan::storage_nodes, {Unit::count, 1, 256}, Topic::cluster,
     "Storage machines, named s1, s2, ..."},
    {"balancers", &RunPlan::balancers, {Unit::count, 0, 64}, Topic::cluster,
     "Machines that only balance, named b1, b2, ...; with 0, the storage nodes play both roles"},
    {"data_groups", &RunPlan::data_groups, {Unit::count, 1, 256}, Topic::cluster,
     "Raft groups that hold queues, numbered from 1. Group 0 is the catalogue"},
    {"replication", &RunPlan::replication, {Unit::count, 1, 7}, Topic::cluster,
     "Replicas of each group; at most storage_nodes"},
    {"election_ms", &RunPlan::election_ms, {Unit::ms, 10, 60'000}, Topic::cluster,
     "Election timeout"},
    {"heartbeat_ms", &RunPlan::heartbeat_ms, {Unit::ms, 1, 10'000}, Topic::cluster,
     "Raft heartbeat interval; less than election_ms"},
    {"ping_ms", &RunPlan::ping_ms, {Unit::ms, 10, 60'000}, Topic::cluster,
     "Interval of pings between nodes"},
    {"snapshot_entries", &RunPlan::snapshot_entries, {Unit::count, 1, 1'000'000'000}, Topic::cluster,
     "Log entries between snapshots"},
    {"segment_kib", &RunPlan::segment_kib, {Unit::kib, 64, 256 * 1024}, Topic::cluster,
     "Size of log and body segments"},
    {"latency_us", &RunPlan::latency_us, {Unit::us, 1, 100'000}, Topic::cluster,
     "Minimum latency of a link"},
    {"sync_us", &RunPlan::sync_us, {Unit::us, 0, 100'000}, Topic::cluster,
     "Minimum duration of a disk sync"},
    {"disk_mib", &RunPlan::disk_mib, {Unit::mib, 1, 1024 * 1024}, Topic::cluster,
     "Capacity of each disk"},
    {"payload_cache_kib", &RunPlan::payload_cache_kib, {Unit::kib, 0, 1024 * 1024}, Topic::cluster,
     "Cache of recent entries; 0 means four segments"},
    {"small_tables", &RunPlan::small_tables, on_or_off, Topic::cluster,
     "Few sessions, long polls, connections and queues are allowed, and memory is small"},
    {"fault_points", &RunPlan::fault_points, {Unit::count, 0, 2}, Topic::faults,
     "1 turns on random fault points; 2 also loses many responses"},
    {"late_answers", &RunPlan::late_answers, any_percentage, Topic::faults,
     "Leaders' responses that reach the balancer up to a second late"},
    {"lost_syncs", &RunPlan::lost_syncs, any_percentage, Topic::faults,
     "Restarts at which a damageable disk loses its last syncs"},
    {"sessions_max", &RunPlan::sessions_max, {Unit::count, 0, 1'000'000}, Topic::cluster,
     "Client sessions per data group; 0 leaves the limit as it is"},
    {"clients", &RunPlan::clients, {Unit::count, 1, 150}, Topic::workload,
     "Clients, named c1, c2, ..."},
    {"worker_clients", &RunPlan::worker_clients, {Unit::count, 0, 150}, Topic::workload,
     "How many clients act as a second user, whose permissions come and go"},
    {"hands", &RunPlan::hands, {Unit::count, 1, 1'000}, Topic::workload,
     "Concurrent calls per client"},
    {"queues", &RunPlan::queues, {Unit::count, 1, 1'000}, Topic::workload,
     "Standard queues, named q0, q1, ..."},
    {"think_ms", &RunPlan::think_ms, {Unit::ms, 0, hour_ms}, Topic::workload,
     "Mean pause between two calls"},
    {"batch_max", &RunPlan::batch_max, {Unit::count, 1, 1'000}, Topic::workload,
     "Messages per send"},
    {"body_bytes_max", &RunPlan::body_bytes_max, {Unit::bytes, 0, 4 * 1024 * 1024}, Topic::workload,
     "Size of large bodies. Most are below a quarter of it, and a few up to twice as large"},
    {"visibility_ms_max", &RunPlan::visibility_ms_max, {Unit::ms, 0, 12 * hour_ms}, Topic::workload,
     "Longest visibility timeout"},
    {"delay_ms_max", &RunPlan::delay_ms_max, {Unit::ms, 0, 900'000}, Topic::workload,
     "Longest delay"},
    {"wait_ms_max", &RunPlan::wait_ms_max, {Unit::ms, 0, hour_ms}, Topic::workload,
     "Longest long poll"},
    {"by_name", &RunPlan::by_name, on_or_off, Topic::workload,
     "Clients address queues by name instead of by id"},
    {"plain_queues", &RunPlan::plain_queues, on_or_off, Topic::workload,
     "Queues have the default attributes instead of random ones"},
    {"scripted", &RunPlan::scripted, on_or_off, Topic::workload,
     "Clients perform the op lines instead of random operations"},
    {"library_clients", &RunPlan::library_clients, {Unit::count, 0, 99}, Topic::scenarios,
     "More clients, each with a Producer and a Consumer"},
    {"listings", &RunPlan::listings, on_or_off, Topic::scenarios,
     "One more client lists queues and users in small pages"},
    {"tours", &RunPlan::tours, on_or_off, Topic::scenarios,
     "One more client runs the API scenario: every operation, on its own queues"},
    {"probes", &RunPlan::probes, on_or_off, Topic::phases,
     "After the heal, each client and each healed balancer must get a send through"},
    {"stale_per_cent", &RunPlan::stale_per_cent, any_percentage, Topic::workload,
     "Receipts that are used again or too late"},
    {"forged_per_cent", &RunPlan::forged_per_cent, any_percentage, Topic::workload,
     "Receipts that are altered, or belong to another queue"},
    {"request_timeout_ms", &RunPlan::request_timeout_ms, {Unit::ms, 1, hour_ms}, Topic::workload,
     "Deadline of a call, with its retries"},
    {"attempt_timeout_ms", &RunPlan::attempt_timeout_ms, {Unit::ms, 1, hour_ms}, Topic::workload,
     "Deadline of one attempt"},
    {"chaos_ms", &RunPlan::chaos_ms, up_to_a_day, Topic::phases,
     "Length of the fault phase, in which the clients work"},
    {"settle_ms", &RunPlan::settle_ms, {Unit::ms, 1, 24 * hour_ms}, Topic::phases,
     "Time that the healed cluster has to deliver everything"},
    {"drill", &RunPlan::drill, {Unit::drill, 0, drill_count - 1}, Topic::phases,
     "The drill that ends the run"},
    {"core_size", &RunPlan::core_size, {Unit::count, 0, 256}, Topic::phases,
     "Storage nodes that are healed afterwards. 0 picks a random majority or more"},
    {"founders", &RunPlan::founders, {Unit::count, 0, 256}, Topic::cluster,
     "Initial members; the other storage nodes are spares. 0 means all, and no membership changes"},
    {"whole_list", &RunPlan::whole_list, on_or_off, Topic::cluster,
     "Initial members wait for all others, as without quernd --new-cluster"},
    {"zones", &RunPlan::zones, {Unit::count, 0, 256}, Topic::cluster,
     "Zones, assigned round robin; 0 for none"},
    {"member_changes", &RunPlan::member_changes, {Unit::count, 0, 10'000}, Topic::scenarios,
     "Membership changes that an operator requests; needs founders"},
    {"queue_moves", &RunPlan::queue_moves, {Unit::count, 0, 10'000}, Topic::scenarios,
     "Moves of queues between groups that an operator requests"},
    {"hot_queue", &RunPlan::hot_queue, on_or_off, Topic::scenarios,
     "Three more clients load one queue until it gains partitions"},
    {"features", &RunPlan::features, on_or_off, Topic::features,
     "Forces fifo, tenants, priorities, dead_letters, pauses, subscriptions, redrives, sqs_json and sqs_query on"},
    {"replace_after_ms", &RunPlan::replace_after_ms, {Unit::ms, 1'000, 365 * (24 * hour_ms)}, Topic::cluster,
     "With founders: a node that is silent for this long counts as lost"},
    {"stop_ms", &RunPlan::stop_ms, up_to_a_day, Topic::phases,
     "Stop this long after the clients began, and check the run as it stands; 0 means never"},
    {"deep_per_million", &RunPlan::deep_per_million, {Unit::per_million, 0, 1'000'000}, Topic::phases,
     "Share of eligible events after which the costly audits run"},
    {"announce", &RunPlan::announce, on_or_off, Topic::cluster,
     "Balancers tell clients about each other. On in production"},
    {"names_askers", &RunPlan::names_askers, on_or_off, Topic::cluster,
     "Receives and deletes carry their client's name. On in production"},
    {"notes_key_uses", &RunPlan::notes_key_uses, on_or_off, Topic::cluster,
     "Balancers report when access keys were used. On in production"},
    {"fault_points_from_ms", &RunPlan::fault_points_from_ms, up_to_a_day, Topic::faults,
     "Fault points and late responses begin this long after the clients"},
    {"scrub_ms", &RunPlan::scrub_ms, up_to_a_day, Topic::cluster,
     "Interval at which nodes scrub their disks; 0 means never"},
    {"backups", &RunPlan::backups, on_or_off, Topic::scenarios,
     "A backup is taken during the faults, and restored afterwards"},
    {"native", &RunPlan::native, on_or_off, Topic::workload,
     "Operations may use the native protocol. Those that SQS lacks always do"},
    {"sqs_json", &RunPlan::sqs_json, on_or_off, Topic::workload,
     "Operations may use the SQS JSON protocol"},
    {"sqs_query", &RunPlan::sqs_query, on_or_off, Topic::workload,
     "Operations may use the SQS Query protocol"},
    {"fifo", &RunPlan::fifo, on_or_off, Topic::features,
     "FIFO queues, with message groups and deduplication"},
    {"tenants", &RunPlan::tenants, on_or_off, Topic::features,
     "Messages name a tenant"},
    {"priorities", &RunPlan::priorities, on_or_off, Topic::features,
     "Messages have priorities"},
    {"dead_letters", &RunPlan::dead_letters, on_or_off, Topic::features,
     "Queues have dead-letter queues"},
    {"pauses", &RunPlan::pauses, on_or_off, Topic::features,
     "Sends or receives are paused at times"},
    {"message_attributes", &RunPlan::message_attributes, on_or_off, Topic::features,
     "Messages have attributes"},
    {"size_limits", &RunPlan::size_limits, on_or_off, Topic::features,
     "Most queues are small, and many drop their oldest messages"},
    {"short_retention", &RunPlan::short_retention, on_or_off, Topic::features,
     "Most queues keep messages for only a minute"},
    {"partitions", &RunPlan::partitions, on_or_off, Topic::features,
     "Standard queues gain and lose partitions"},
    {"subscriptions", &RunPlan::subscriptions, on_or_off, Topic::features,
     "One more client consumes through a subscription"},
    {"fills_disk", &RunPlan::fills_disk, on_or_off, Topic::scenarios,
     "After the drain the disks shrink; a client fills them and purges its queue"},
    {"encrypted_disks", &RunPlan::encrypted_disks, on_or_off, Topic::cluster,
     "The cluster declares encrypted disks, and SQS clients ask for managed encryption"},
    {"proxies", &RunPlan::proxies, {Unit::count, 0, 2}, Topic::cluster,
     "1: some SQS clients use a trusted proxy, and others forge its headers; 2: also a public URL"},
    {"late_deletes", &RunPlan::late_deletes, on_or_off, Topic::features,
     "Standard queues have this attribute, which clients change, and many have short leases"},
    {"accepts_late_deletes", &RunPlan::accepts_late_deletes, on_or_off, Topic::features,
     "The cluster's default accepts late deletes"},
    {"state_trial", &RunPlan::state_trial, on_off_or_auto, Topic::scenarios,
     "Generated commands drive the queue state machine directly"},
    {"poison_messages", &RunPlan::poison_messages, on_off_or_auto, Topic::scenarios,
     "After the heal a receive passes over many dead letters"},
    {"allowed_sources", &RunPlan::allowed_sources, on_off_or_auto, Topic::scenarios,
     "After the heal each kind of redrive allow policy is tried"},
    {"policies", &RunPlan::policies, on_off_or_auto, Topic::scenarios,
     "After the heal users of several accounts work under generated grants and policies"},
    {"partitions_ahead", &RunPlan::partitions_ahead, on_off_or_auto, Topic::scenarios,
     "After the drain a queue gets a minimum of partitions, and one loses its majority"},
    {"bare_quorum", &RunPlan::bare_quorum, {Unit::count, 0, 2}, Topic::phases,
     "1: at first only the nodes heal that the groups need; 2: this begins within a membership change"},
    {"barrier", &RunPlan::barrier, on_or_off, Topic::phases,
     "Once the cluster has settled, each client tries each balancer; then the speed of calls is checked again"},
    {"regions", &RunPlan::regions, on_or_off, Topic::cluster,
     "The cluster has a region of its own. SQS clients and accounts also use others"},
    {"accounts", &RunPlan::accounts, on_or_off, Topic::scenarios,
     "More accounts have generated users, queues and policies, which short-lived clients use during the faults"},
    {"rising_level", &RunPlan::rising_level, on_or_off, Topic::scenarios,
     "The cluster begins at the previous feature level, and an operator raises it during the faults"},
    {"small_disks", &RunPlan::small_disks, on_or_off, Topic::scenarios,
     "The disks are small during the faults; a client fills them and purges its queue"},
    {"topics", &RunPlan::topics, on_or_off, Topic::scenarios,
     "More clients publish to topics, change the subscriptions and their queues, and consume"},
    {"calls_max", &RunPlan::calls_max, {Unit::count, 0, 1'000'000}, Topic::workload,
     "Clients that are ahead of their share of so many drawn calls pause, and go on together; 0: no limit"},
};
// clang-format on

std::string weight_name(size_t kind) { return fmt::format("weight_{}", op_kind_name(static_cast<OpKind>(kind))); }

}  // namespace

std::vector<Knob> knobs_of(RunPlan& plan) {
    const std::vector<LimitInfo> infos = limit_infos();
    std::vector<Knob> knobs;
    knobs.reserve(std::size(plan_settings) + op_kind_count + infos.size());
    for (const PlanSetting& setting : plan_settings) {
        knobs.push_back({std::string(setting.name), &(plan.*setting.member), setting.range});
    }
    for (size_t i = 0; i < op_kind_count; ++i) {
        knobs.push_back({weight_name(i), &plan.weights[i], any_weight});
    }
    for (size_t i = 0; i < infos.size(); ++i) {
        knobs.push_back({fmt::format("limit_{}", infos[i].name), &plan.limits[i], infos[i].range});
    }
    return knobs;
}

std::vector<ReferenceSection> setting_sections() {
    const RunPlan defaults;
    std::vector<ReferenceSection> sections;
    for (const std::string_view title : topic_titles) sections.push_back({title, {}});
    for (const PlanSetting& setting : plan_settings) {
        sections[static_cast<size_t>(setting.topic)].rows.push_back(
            {std::string(setting.name), value_text(defaults.*setting.member, setting.range.unit),
             range_text(setting.range), std::string(setting.meaning)});
    }
    ReferenceSection weights{"Weights (a plan without any gets the default workload)", {}};
    for (size_t i = 0; i < op_kind_count; ++i) {
        const auto kind = static_cast<OpKind>(i);
        weights.rows.push_back({weight_name(i), std::to_string(defaults.weights[i]), range_text(any_weight),
                                kind == OpKind::change_members
                                    ? "No effect; use member_changes"
                                    : fmt::format("Relative frequency of {}", op_kind_name(kind))});
    }
    sections.push_back(std::move(weights));
    sections.push_back({"Seed",
                        {{"seed", std::to_string(defaults.seed), fmt::format("0 to {}", UINT64_MAX),
                          "Decides all that the plan leaves open; a seed on the command line replaces it"}}});
    return sections;
}

}  // namespace quern::harness
