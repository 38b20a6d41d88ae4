#include "harness/plan/oddities.h"

#include <algorithm>
#include <cstdlib>
#include <set>

#include <fmt/format.h>

#include "harness/plan/parse_number.h"
#include "sim/faults/plan_generate.h"

namespace quern::harness {

namespace {

bool is_missing_client(const RunPlan& plan, const std::string& name) {
    int64_t number = 0;
    return name.starts_with('c') && parse_number(std::string_view(name).substr(1), number) && number > plan.clients;
}

bool needs_group(const std::string& name) { return name == "@leader" || name == "@followers" || name == "@majority"; }

bool has_two_sides(sim::FaultKind kind) { return sim::strikes_links(kind) || kind == sim::FaultKind::disks_swapped; }

bool strikes_at_once(sim::FaultKind kind) {
    using enum sim::FaultKind;
    return kind == kill || kind == power_loss || kind == reset || kind == half_open || sim::destroys_durable_data(kind);
}

// True if the fault and others of the same size move a majority of clocks at once. Cluster time then jumps too, and
// the checks of the workload allow for no more of that than generated plans can cause.
bool moves_cluster_time(const RunPlan& plan, const sim::Fault& fault) {
    constexpr int64_t harmless_ms = 3'600;
    const int64_t ms = fault.parameter("ms", 0);
    if (fault.kind != sim::FaultKind::clock_jump || std::abs(ms) <= harmless_ms) return false;
    std::set<std::string> moved;
    for (const sim::Fault& other : plan.faults.faults) {
        const bool overlaps = other.at <= fault.at && fault.at < other.end();
        if (other.kind == fault.kind && other.parameter("ms", 0) == ms && overlaps)
            moved.insert(other.a.begin(), other.a.end());
    }
    if (moved.contains("@majority") || moved.contains("@followers")) return true;
    const auto nodes = std::ranges::count_if(moved, [](const std::string& name) { return name.starts_with('s'); });
    return 2 * nodes > (plan.founders > 0 ? plan.replication : plan.storage_nodes);
}

// Returns what is odd about the fault; empty if nothing.
std::string oddity(const RunPlan& plan, const sim::Fault& fault) {
    for (const auto* side : {&fault.a, &fault.b}) {
        for (const std::string& name : *side) {
            if (is_missing_client(plan, name)) return "names a client that the workload lacks: " + name;
            const bool of_disk = fault.kind >= sim::FaultKind::bit_rot && fault.kind <= sim::FaultKind::disks_swapped;
            const bool affected = side == &fault.a || has_two_sides(fault.kind);
            if (of_disk && affected && (name[0] == 'b' || name[0] == 'c'))
                return "names a machine without data: " + name;
            if (needs_group(name) && !fault.parameters.contains("group"))
                return "has no group=, so it means the catalogue";
        }
    }
    if (fault.parameter("group", 0) > plan.data_groups) return "names a group that this cluster lacks";
    if (has_two_sides(fault.kind) && fault.b.empty()) return "has no effect without the other side, b=";
    if (!has_two_sides(fault.kind) && !fault.b.empty()) return "affects only the machines of a=, and ignores b=";
    if (fault.at.ns > (plan.stop_ms > 0 ? plan.stop_ms : plan.chaos_ms) * 1'000'000) {
        return "would begin after chaos_ms, when faults are over";
    }
    if (fault.lasts.ns == 0 && !strikes_at_once(fault.kind)) return "has no effect without a duration, for=";
    if (moves_cluster_time(plan, fault))
        return "moves a majority of clocks, so a correct cluster may fail the checks; use drill wrong_clocks";
    return {};
}

bool has_queue(const RunPlan& plan, uint64_t queue) {
    if (is_fifo_queue(queue) && plan.fifo == 0) return false;
    if (is_dead_letter_queue(queue) && plan.dead_letters == 0) return false;
    return is_feature_queue(queue) || queue < static_cast<uint64_t>(plan.queues);
}

// Returns what is odd about the operation; empty if nothing.
std::string oddity(const RunPlan& plan, const PlannedOperation& op) {
    if (op.client > plan.clients) return fmt::format("never runs: there are {} clients", plan.clients);
    if (op.at_ns > std::max(plan.stop_ms, plan.chaos_ms) * 1'000'000)
        return "would begin after chaos_ms; a bare number in at= means seconds";
    if (op.protocol != Protocol::native && !plan.uses_sqs()) return "is native, since sqs_json and sqs_query are off";
    if (op.kind != OpKind::send || has_queue(plan, op.queue)) return {};
    const auto creates = [&op](const PlannedOperation& other) {
        return other.kind == OpKind::create_queue && other.queue == op.queue;
    };
    if (std::ranges::any_of(plan.operations, creates)) return {};
    return fmt::format("sends to {}, which the plan lacks", queue_name(op.queue));
}

// True if the plan has a scenario that sends messages of its own.
bool has_scenario(const RunPlan& plan) {
    return plan.drill != 0 || !plan.attacks.empty() || plan.tours != 0 || plan.library_clients != 0 ||
           plan.hot_queue != 0 || plan.fills_disk != 0 || plan.policies > 0 || plan.poison_messages > 0 ||
           plan.allowed_sources > 0 || plan.partitions_ahead > 0 || plan.topics != 0;
}

bool has_weights(const RunPlan& plan) {
    return std::ranges::any_of(plan.weights, [](int64_t weight) { return weight != 0; });
}

}  // namespace

std::vector<std::string> oddities(const RunPlan& plan) {
    std::vector<std::string> found;
    for (const sim::Fault& fault : plan.faults.faults) {
        if (const std::string odd = oddity(plan, fault); !odd.empty())
            found.push_back(fmt::format("fault {} {}", fault.id, odd));
    }
    for (const PlannedOperation& op : plan.operations) {
        const std::string odd = oddity(plan, op);
        if (odd.empty()) continue;
        found.push_back(fmt::format("op c{}#{} {}", op.client, op.ordinal, odd));
        break;  // a plan may have thousands
    }
    if (std::max(plan.visibility_ms_max, plan.delay_ms_max) >= plan.settle_ms && plan.scripted == 0) {
        found.emplace_back("a lease or delay may outlast settle_ms, and the drain then fails");
    }
    if ((plan.latency_us + plan.sync_us) * 5 > plan.election_ms * 1'000) {
        found.emplace_back("election_ms is too short for this latency_us and sync_us");
    }
    if ((plan.latency_us + plan.sync_us) * 10 > plan.attempt_timeout_ms * 1'000) {
        found.emplace_back("attempt_timeout_ms is too short for this latency_us and sync_us, so checks may fail");
    }
    if (std::max(plan.latency_us, plan.sync_us) > 20'000) {
        found.emplace_back("with latency_us or sync_us above 20ms, the checks of response times may fail");
    }
    if (plan.disk_mib * 1024 < 8 * plan.segment_kib)
        found.emplace_back("disk_mib holds fewer than 8 segments, so writes may never succeed");
    if (plan.member_changes > 0 && plan.founders == 0) found.emplace_back("member_changes needs founders");
    if (plan.queue_moves > 0 && plan.data_groups == 1) found.emplace_back("queue_moves needs two data_groups");
    if (plan.regions != 0 && plan.accounts == 0 && !plan.uses_sqs())
        found.emplace_back("regions needs sqs_json, sqs_query or accounts");
    if (plan.drill != 0 && plan.stop_ms > 0) found.emplace_back("the drill never runs, since stop_ms ends the run");
    if (plan.scripted == 0 && !has_weights(plan) && has_scenario(plan) && !plan.faults.faults.empty()) {
        found.emplace_back("the workload's clients send nothing during the faults; add weight_send and other weights");
    }
    return found;
}

bool lacks_workload(const RunPlan& plan) {
    return plan.scripted == 0 && !has_weights(plan) && (!has_scenario(plan) || plan.features != 0);
}

std::string why_nothing_is_tested(const RunPlan& plan) {
    if (plan.drill != 0 || plan.fills_disk != 0) return {};  // these follow the fault phase
    if (plan.chaos_ms == 0 && plan.stop_ms == 0) return "chaos_ms is 0, so the clients have no time to work";
    if (has_scenario(plan)) return {};
    if (plan.scripted != 0) {
        // Many bugs of Raft and storage need a fault and no message.
        const bool empty = plan.operations.empty() && plan.faults.faults.empty() && plan.aims.empty();
        return empty ? "it is scripted, and has no op or fault line" : "";
    }
    if (!has_weights(plan)) return "all weights are 0; remove the weight lines to get the default workload";
    if (plan.weights[static_cast<size_t>(OpKind::send)] == 0) return "no client sends a message; set weight_send";
    return {};
}

std::string why_nothing_was_tested(const RunPlan& plan, uint64_t sends) {
    std::string why = why_nothing_is_tested(plan);
    if (!why.empty() || sends > 0 || plan.scripted != 0 || plan.stop_ms > 0 || has_scenario(plan)) return why;
    return "no message was acknowledged; lengthen chaos_ms, or leave the cluster some time without faults";
}

}  // namespace quern::harness
