#include "harness/plan/switches.h"

#include <algorithm>

#include "harness/plan/concerns.h"
#include "harness/plan/plan_load.h"
#include "harness/plan/queue_numbers.h"
#include "harness/plan/switch_table.h"

namespace quern::harness {

namespace {

// In the order of Switch. Those with a share of 20% or less take long to simulate.
const std::array<SwitchInfo, switch_count>& switch_table() {
    using enum OpKind;
    static const std::array<SwitchInfo, switch_count> table = {{
        {"fifo", 48, &RunPlan::fifo},
        {"tenants", 35, &RunPlan::tenants},
        {"priorities", 35, &RunPlan::priorities},
        {"dead_letters", 50, &RunPlan::dead_letters},
        {"redrives", 70, nullptr, {redrive, cancel_redrive, list_redrives}, bit_of(Switch::dead_letters)},
        {"pauses", 40, &RunPlan::pauses},
        {"message_attributes", 42, &RunPlan::message_attributes},
        {"size_limits", 42, &RunPlan::size_limits},
        {"short_retention", 7, &RunPlan::short_retention},
        {"subscriptions", 33, &RunPlan::subscriptions},
        {"tags", 38, nullptr, {tag, untag, list_tags}},
        {"permissions", 52, nullptr, {add_permission, remove_permission}, sqs_switches},
        {"listings", 42, &RunPlan::listings, {lookup, list_queues, list_sources}},
        {"native", 75, &RunPlan::native},
        {"sqs_json", 42, &RunPlan::sqs_json},
        {"sqs_query", 42, &RunPlan::sqs_query},
        {"member_changes", 13, &RunPlan::member_changes},
        {"queue_moves", 24, &RunPlan::queue_moves},
        {"partitions", 20, &RunPlan::partitions},
        {"hot_queue", 1, &RunPlan::hot_queue},
        {"backups", 15, &RunPlan::backups},
        {"scrubbing", 24, &RunPlan::scrub_ms},
        {"attacks", hostile_per_cent},
        {"bad_requests", 55, nullptr, {bad_request}, sqs_switches},
        {"fills_disk", 3, &RunPlan::fills_disk},
        {"library_clients", 26, &RunPlan::library_clients},
        {"tours", 35, &RunPlan::tours},
        {"drills", 41, &RunPlan::drill},
        {"small_limits", 50},
        {"faults", 85},
        {"announce", 85, &RunPlan::announce},
        {"names_askers", 85, &RunPlan::names_askers},
        {"notes_key_uses", 85, &RunPlan::notes_key_uses},
        {"late_deletes", 35, &RunPlan::late_deletes},
        {"accepts_late_deletes", 21, &RunPlan::accepts_late_deletes},
        {"state_trial", 21, &RunPlan::state_trial, {}, bit_of(Switch::dead_letters)},
        {"poison_messages", 21, &RunPlan::poison_messages, {}, bit_of(Switch::dead_letters)},
        {"allowed_sources", 25, &RunPlan::allowed_sources, {}, bit_of(Switch::dead_letters)},
        {"policies", 24, &RunPlan::policies},
        {"partitions_ahead", 50, &RunPlan::partitions_ahead, {}, bit_of(Switch::partitions)},
        {"regions", 40, &RunPlan::regions, {}, sqs_switches},
        {"accounts", 30, &RunPlan::accounts},
        {"rising_level", 10, &RunPlan::rising_level},
        {"small_disks", 4, &RunPlan::small_disks, {}, bit_of(Switch::faults)},
        {"topics", 22, &RunPlan::topics},
    }};
    return table;
}

constexpr std::array<IllegalPair, 7> illegal_pair_table = {{
    {Switch::attacks, Switch::small_limits, "the bounds on time and memory under attack assume the usual limits"},
    {Switch::drills, Switch::small_limits, "the bounds of drills assume the usual limits"},
    {Switch::small_limits, Switch::poison_messages, "the scenario assumes the usual limits"},
    {Switch::small_limits, Switch::allowed_sources, "the scenario assumes the usual limits"},
    {Switch::small_limits, Switch::policies, "the scenario assumes the usual limits"},
    {Switch::small_limits, Switch::accounts, "the scenario assumes the usual limits"},
    {Switch::small_limits, Switch::partitions_ahead, "the scenario assumes the usual limits"},
}};

bool has_kind(const SwitchInfo& info, OpKind kind) { return std::ranges::count(info.operations, kind) > 0; }

bool has_switch(const RunPlan& plan, Switch which) {
    if (which == Switch::attacks) return !plan.attacks.empty();
    if (which == Switch::small_limits) return std::ranges::any_of(plan.limits, [](int64_t value) { return value > 0; });
    if (which == Switch::faults) {
        return !plan.faults.faults.empty() || !plan.aims.empty() || plan.fault_points != 0 || plan.late_answers != 0;
    }
    const SwitchInfo& info = info_of(which);
    const auto is_drawn = [&plan](OpKind kind) { return plan.weights[static_cast<size_t>(kind)] > 0; };
    const auto is_listed = [&info](const PlannedOperation& op) { return has_kind(info, op.kind); };
    return (info.knob != nullptr && plan.*info.knob > 0) || std::ranges::any_of(info.operations, is_drawn) ||
           std::ranges::any_of(plan.operations, is_listed);
}

void use_weights_of(RunPlan& plan, Switch which) {
    for (const OpKind kind : info_of(which).operations) {
        if (weight_in(plan, kind) == 0) weight_in(plan, kind) = usual_weights[static_cast<size_t>(kind)];
    }
}

void remove_faults(RunPlan& plan) {
    plan.faults.faults.clear();
    plan.aims.clear();
    plan.fault_points = plan.fault_points_from_ms = plan.late_answers = plan.lost_syncs = plan.bare_quorum = 0;
}

// Moves the listed operations of a protocol that is off to one that is on.
void replace_protocol(RunPlan& plan, Protocol off) {
    if (!plan.uses_sqs()) plan.native = 1;
    const Protocol other_sqs = plan.sqs_json != 0 ? Protocol::sqs_json : Protocol::sqs_query;
    for (PlannedOperation& op : plan.operations) {
        if (op.protocol == off) op.protocol = plan.uses_sqs() ? other_sqs : Protocol::native;
    }
}

}  // namespace

const SwitchInfo& info_of(Switch which) { return switch_table()[static_cast<size_t>(which)]; }

std::vector<Switch> switches_in(uint64_t switches) {
    std::vector<Switch> members;
    for (size_t i = 0; i < switch_count; ++i) {
        if (is_on(switches, static_cast<Switch>(i))) members.push_back(static_cast<Switch>(i));
    }
    return members;
}

std::vector<std::string> switch_names(uint64_t switches) {
    std::vector<std::string> names;
    for (const Switch which : switches_in(switches)) names.emplace_back(info_of(which).name);
    return names;
}

uint64_t switches_of(const RunPlan& plan) {
    uint64_t switches = 0;
    for (const Switch which : switches_in(all_switches)) switches |= has_switch(plan, which) ? bit_of(which) : 0;
    return switches;
}

std::span<const IllegalPair> illegal_pairs() { return illegal_pair_table; }

bool is_legal_with(Switch which, uint64_t others) {
    return std::ranges::none_of(illegal_pair_table, [&](const IllegalPair& pair) {
        return (pair.first == which && is_on(others, pair.second)) ||
               (pair.second == which && is_on(others, pair.first));
    });
}

uint64_t legal_switches(uint64_t forced, uint64_t wanted, uint64_t seed) {
    uint64_t on = 0;
    const auto is_served = [&on](Switch which) {
        return info_of(which).needs == 0 || (on & info_of(which).needs) != 0;
    };
    const auto add = [&on](Switch which) { on |= is_legal_with(which, on) ? bit_of(which) : 0; };
    for (const Switch which : switches_in(forced)) add(which);
    for (const Switch which : switches_in(wanted)) {
        if (info_of(which).needs == 0) add(which);
    }
    for (const Switch which : switches_in(on)) {
        if (is_served(which)) continue;
        const std::vector<Switch> choice = switches_in(info_of(which).needs);
        add(choice[bounded(draw(seed, Concern::switches, static_cast<uint64_t>(which), 1), choice.size())]);
    }
    for (const Switch which : switches_in(wanted)) {
        if (is_served(which)) add(which);
    }
    return (on & protocol_switches) == 0 ? on | bit_of(Switch::native) : on;
}

void turn_off(RunPlan& plan, Switch which) {
    const SwitchInfo& info = info_of(which);
    if (info.knob != nullptr) plan.*info.knob = 0;
    for (const OpKind kind : info.operations) weight_in(plan, kind) = 0;
    std::erase_if(plan.operations, [&](const PlannedOperation& op) {
        return has_kind(info, op.kind) || (which == Switch::fifo && is_fifo_queue(op.queue)) ||
               (which == Switch::dead_letters && is_dead_letter_queue(op.queue));
    });
    switch (which) {
        case Switch::native: plan.native = plan.uses_sqs() ? 0 : 1; break;
        case Switch::sqs_json: replace_protocol(plan, Protocol::sqs_json); break;
        case Switch::sqs_query: replace_protocol(plan, Protocol::sqs_query); break;
        case Switch::attacks: plan.attacks.clear(); break;
        case Switch::small_limits: std::ranges::fill(plan.limits, 0); break;
        case Switch::faults: remove_faults(plan); break;
        default: break;
    }
    const uint64_t left = switches_of(plan);
    for (const Switch other : switches_in(left)) {
        const uint64_t needs = info_of(other).needs;
        if (is_on(needs, which) && (left & needs) == 0) turn_off(plan, other);
    }
}

void use_default_workload(RunPlan& plan) {
    use_basic_weights(plan);
    const uint64_t on = switches_of(plan);
    for (const Switch which : switches_in(all_switches)) {
        if (info_of(which).needs == 0 || (on & info_of(which).needs) != 0) use_weights_of(plan, which);
    }
    raise_weights_for_features(plan);
}

void expand_features(RunPlan& plan) {
    if (plan.features == 0) return;
    plan.features = 0;
    plan.fifo = plan.tenants = plan.priorities = plan.dead_letters = plan.pauses = plan.subscriptions = 1;
    plan.sqs_json = plan.sqs_query = 1;
    if (plan.scripted != 0) return;
    use_weights_of(plan, Switch::redrives);
    raise_weights_for_features(plan);
}

}  // namespace quern::harness
