#include "harness/plan/run_plan.h"

#include <set>
#include <vector>

#include <fmt/format.h>

#include "harness/plan/drill.h"
#include "harness/plan/parse_number.h"
#include "harness/plan/roles.h"

namespace quern::harness {

std::vector<Knob> knobs_of(RunPlan& p) {
    std::vector<Knob> knobs = {
        {"storage_nodes", &p.storage_nodes},
        {"balancers", &p.balancers},
        {"data_groups", &p.data_groups},
        {"replication", &p.replication},
        {"election_ms", &p.election_ms},
        {"heartbeat_ms", &p.heartbeat_ms},
        {"ping_ms", &p.ping_ms},
        {"snapshot_entries", &p.snapshot_entries},
        {"segment_kib", &p.segment_kib},
        {"latency_us", &p.latency_us},
        {"sync_us", &p.sync_us},
        {"disk_mib", &p.disk_mib},
        {"payload_cache_kib", &p.payload_cache_kib},
        {"small_tables", &p.small_tables},
        {"fault_points", &p.fault_points},
        {"late_answers", &p.late_answers},
        {"lost_syncs", &p.lost_syncs},
        {"sessions_max", &p.sessions_max},
        {"clients", &p.clients},
        {"worker_clients", &p.worker_clients},
        {"hands", &p.hands},
        {"queues", &p.queues},
        {"think_ms", &p.think_ms},
        {"batch_max", &p.batch_max},
        {"body_bytes_max", &p.body_bytes_max},
        {"visibility_ms_max", &p.visibility_ms_max},
        {"delay_ms_max", &p.delay_ms_max},
        {"wait_ms_max", &p.wait_ms_max},
        {"by_name", &p.by_name},
        {"plain_queues", &p.plain_queues},
        {"scripted", &p.scripted},
        {"library_clients", &p.library_clients},
        {"listings", &p.listings},
        {"tours", &p.tours},
        {"probes", &p.probes},
        {"stale_per_cent", &p.stale_per_cent},
        {"forged_per_cent", &p.forged_per_cent},
        {"request_timeout_ms", &p.request_timeout_ms},
        {"attempt_timeout_ms", &p.attempt_timeout_ms},
        {"chaos_ms", &p.chaos_ms},
        {"settle_ms", &p.settle_ms},
        {"drill", &p.drill},
        {"core_size", &p.core_size},
        {"founders", &p.founders},
        {"whole_list", &p.whole_list},
        {"zones", &p.zones},
        {"member_changes", &p.member_changes},
        {"queue_moves", &p.queue_moves},
        {"hot_queue", &p.hot_queue},
        {"features", &p.features},
        {"replace_after_ms", &p.replace_after_ms},
        {"stop_ms", &p.stop_ms},
        {"deep_per_million", &p.deep_per_million},
        {"announce", &p.announce},
        {"names_askers", &p.names_askers},
        {"notes_key_uses", &p.notes_key_uses},
        {"fault_points_from_ms", &p.fault_points_from_ms},
        {"scrub_ms", &p.scrub_ms},
        {"backups", &p.backups},
        {"native", &p.native},
        {"sqs_json", &p.sqs_json},
        {"sqs_query", &p.sqs_query},
        {"fifo", &p.fifo},
        {"tenants", &p.tenants},
        {"priorities", &p.priorities},
        {"dead_letters", &p.dead_letters},
        {"pauses", &p.pauses},
        {"message_attributes", &p.message_attributes},
        {"size_limits", &p.size_limits},
        {"short_retention", &p.short_retention},
        {"partitions", &p.partitions},
        {"subscriptions", &p.subscriptions},
        {"fills_disk", &p.fills_disk},
    };
    for (size_t i = 0; i < op_kind_count; ++i) {
        knobs.push_back({fmt::format("weight_{}", op_kind_name(static_cast<OpKind>(i))), &p.weights[i]});
    }
    const std::vector<std::string_view> limits = limit_names();
    for (size_t i = 0; i < limits.size(); ++i) knobs.push_back({fmt::format("limit_{}", limits[i]), &p.limits[i]});
    return knobs;
}

namespace {

std::string text_of(RunPlan plan, const RunPlan* defaults) {
    std::string text = fmt::format("seed {}\n", plan.seed);
    RunPlan other = defaults != nullptr ? *defaults : plan;
    const std::vector<Knob> theirs = knobs_of(other);
    const std::vector<Knob> knobs = knobs_of(plan);
    for (size_t i = 0; i < knobs.size(); ++i) {
        if (defaults != nullptr && *knobs[i].value == *theirs[i].value) continue;
        if (*knobs[i].value == 0 && knobs[i].name.starts_with("limit_")) continue;
        text += fmt::format("{} {}\n", knobs[i].name, *knobs[i].value);
    }
    for (const PlannedOperation& op : plan.operations) text += "op " + op.to_string() + "\n";
    for (const sim::Fault& fault : plan.faults.faults) text += "fault " + fault.to_string() + "\n";
    for (const Aim& aim : plan.aims) text += "aim " + aim.to_string() + "\n";
    for (const hostile::Attack& attack : plan.attacks) text += "attack " + attack.to_string() + "\n";
    return text;
}

// Removes a comment, which begins the line or follows a space. So c2#7 holds none.
std::string without_comment(const std::string& line) {
    if (line.starts_with('#')) return {};
    return line.substr(0, line.find(" #"));
}

// Returns what is wrong; empty if nothing.
std::string set_knob(RunPlan& plan, std::string_view name, std::string_view text) {
    constexpr const char* no_number = "the value must be a whole number, without a unit";
    if (name == "seed") return parse_number(text, plan.seed) ? "" : no_number;
    for (const Knob& knob : knobs_of(plan)) {
        if (knob.name != name) continue;
        if (!parse_number(text, *knob.value)) return no_number;
        const bool no_drill = plan.drill < 0 || plan.drill >= static_cast<int64_t>(drill_count);
        return no_drill ? fmt::format("drills have the numbers 1 to {}", drill_count - 1) : "";
    }
    return "there is no such knob; `quern-sim plan 1` shows them, and harness/plan/small_limits.cc the limits";
}

}  // namespace

void add_aim(RunPlan& plan, const CoverageCell& cell) {
    for (const Aim& aim : plan.aims) {
        if (aim.cell() == cell) return;
    }
    plan.aims.push_back(make_aim(plan.seed, cell));
    for (Aim& aim : make_paired_aims(plan.seed, cell)) plan.aims.push_back(std::move(aim));
}

std::string RunPlan::to_string() const { return text_of(*this, nullptr); }

std::string RunPlan::to_short_string() const {
    const RunPlan defaults;
    return text_of(*this, &defaults);
}

Result<RunPlan> RunPlan::parse(const std::string& text) {
    RunPlan plan;
    std::set<uint32_t> fault_numbers;
    size_t at = 0;
    for (int line_number = 1; at < text.size(); ++line_number) {
        const size_t end = std::min(text.find('\n', at), text.size());
        std::string line = text.substr(at, end - at);
        at = end + 1;
        line = without_comment(line);
        while (!line.empty() && line.back() == ' ') line.pop_back();
        if (line.empty()) continue;
        const size_t space = line.find(' ');
        const std::string name = line.substr(0, space);
        const std::string rest = space == std::string::npos ? "" : line.substr(space + 1);
        auto bad = [&](const std::string& why) {
            return fail(ErrorCode::invalid_argument, fmt::format("line {}: {}: {}", line_number, why, line));
        };
        if (name == "fault") {
            Result<sim::Fault> fault = sim::Fault::parse(rest);
            if (!fault) return bad(fault.error().detail);
            if (const std::string role = unknown_role(*fault); !role.empty())
                return bad("there is no role " + role + "; see \"Write a plan\" in docs/testing/simulator.md");
            if (!fault_numbers.insert(fault->id).second) return bad("another fault has this number");
            plan.faults.faults.push_back(std::move(*fault));
        } else if (name == "aim") {
            Result<Aim> aim = Aim::parse(rest);
            if (!aim) return bad(aim.error().detail);
            plan.aims.push_back(std::move(*aim));
        } else if (name == "attack") {
            Result<hostile::Attack> attack = hostile::Attack::parse(rest);
            if (!attack) return bad(attack.error().detail);
            plan.attacks.push_back(*attack);
        } else if (name == "op") {
            Result<PlannedOperation> op = PlannedOperation::parse(rest);
            if (!op) return bad(op.error().detail);
            plan.operations.push_back(std::move(*op));
        } else if (const std::string wrong = set_knob(plan, name, rest); !wrong.empty()) {
            return bad(wrong);
        }
    }
    plan.faults.sort();
    return plan;
}

}  // namespace quern::harness
