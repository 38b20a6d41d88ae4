// The switches of swarm testing: what a plan can have on or off, independently of the rest. One table (switches.cc)
// drives the generator, the report of pairs, the shrinker and the RapidCheck generator.
#pragma once

#include <array>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "harness/plan/run_plan.h"

namespace quern::harness {

// Campaign files hold sets of switches as bits: add at the end only.
enum class Switch : uint8_t {
    fifo,
    tenants,
    priorities,
    dead_letters,
    redrives,
    pauses,
    message_attributes,
    size_limits,
    short_retention,
    subscriptions,
    tags,
    permissions,
    listings,
    native,
    sqs_json,
    sqs_query,
    member_changes,
    queue_moves,
    partitions,
    hot_queue,
    backups,
    scrubbing,
    attacks,
    bad_requests,
    fills_disk,
    library_clients,
    tours,
    drills,
    small_limits,
    faults,
    announce,
    names_askers,
    notes_key_uses,
    late_deletes,
    accepts_late_deletes,
    state_trial,
    poison_messages,
    allowed_sources,
    policies,
    partitions_ahead,
    regions,
    accounts,
    rising_level,
    small_disks,
    topics,
    count
};
constexpr size_t switch_count = static_cast<size_t>(Switch::count);

constexpr uint64_t bit_of(Switch which) { return uint64_t{1} << static_cast<unsigned>(which); }
template <typename... Switches>
constexpr uint64_t bits_of(Switches... which) {
    return (bit_of(which) | ...);
}
constexpr bool is_on(uint64_t switches, Switch which) { return (switches & bit_of(which)) != 0; }

// Returns the switches that the plan has on, as bits.
uint64_t switches_of(const RunPlan& plan);
std::vector<std::string> switch_names(uint64_t switches);

// Sets the usual weights for all operations that the plan's switches make useful.
void use_default_workload(RunPlan& plan);

// Replaces `features 1` by the switches that it stands for, and does nothing to other plans. A parser calls this last,
// after use_default_workload() if it calls that.
void expand_features(RunPlan& plan);

// Counts the runs in which each pair of switches was on together.
class PairCoverage {
public:
    void add(uint64_t switches);
    // The number of pairs that a plan may have, and of those that occurred.
    size_t legal() const;
    size_t met() const;
    // Returns the legal pairs that did not occur, such as "fifo + backups".
    std::vector<std::string> missing() const;
    // Returns the counts as a table of several lines.
    std::string table() const;

private:
    std::array<std::array<uint64_t, switch_count>, switch_count> runs_{};
};

}  // namespace quern::harness
