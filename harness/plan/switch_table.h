// The table of switches (switches.h), and what generators and shrinkers do with it. Sets of switches are bits.
#pragma once

#include <cstdint>
#include <span>
#include <string_view>
#include <vector>

#include "harness/plan/switches.h"

namespace quern::harness {

struct SwitchInfo {
    std::string_view name;
    int64_t per_cent = 0;  // of the seeds in which `needs` is met and no earlier switch rules it out
    // The switch is on if this setting, or the weight of one of these operations, is not zero. Faults, attacks and
    // small limits have neither.
    int64_t RunPlan::*knob = nullptr;
    std::vector<OpKind> operations{};
    uint64_t needs = 0;  // at least one of these must be on
};
const SwitchInfo& info_of(Switch which);
// Returns the members of a set, in the order of the table.
std::vector<Switch> switches_in(uint64_t switches);

constexpr uint64_t all_switches = (uint64_t{1} << switch_count) - 1;
constexpr uint64_t sqs_switches = bits_of(Switch::sqs_json, Switch::sqs_query);
constexpr uint64_t protocol_switches = bit_of(Switch::native) | sqs_switches;
constexpr uint64_t feature_switches = bit_of(Switch::native) - 1;
// With these the planner moves groups and leaders, or removes partitions, by itself.
constexpr uint64_t rebalancing_switches = bits_of(Switch::member_changes, Switch::partitions, Switch::hot_queue);

struct IllegalPair {
    Switch first;
    Switch second;
    std::string_view reason;
};
std::span<const IllegalPair> illegal_pairs();
// True if `which` may be on together with all of `others`.
bool is_legal_with(Switch which, uint64_t others);

// Returns a set that a plan can have. It holds the `forced` switches and what they need, the `wanted` ones whose needs
// are met, and at least one protocol. Of an illegal pair the forced one stays, or else the earlier one.
uint64_t legal_switches(uint64_t forced, uint64_t wanted, uint64_t seed);

// Returns a few sets that between them contain every legal pair.
const std::vector<uint64_t>& covering_sets();

// Turns on a legal set of switches in a basic plan, with settings that the plan's seed draws, and fits the plan's
// length and load to them. Faults are left to the caller, since they depend on the cluster that results.
void turn_on(RunPlan& plan, uint64_t switches);
// Turns a switch off, and those that need it. Also removes or rewrites the listed operations that depend on it.
void turn_off(RunPlan& plan, Switch which);

}  // namespace quern::harness
