// Draws from a seed which faults strike in a round against real nodes. The schedule is a plan of faults as in
// simulated runs (sim/faults/fault_plan.h), so `quern-sim` can run it too. Draws are keyed by (seed, class, ordinal):
// without one class, the others stay as they were.
#pragma once

#include <optional>
#include <set>
#include <string>
#include <string_view>

#include "sim/faults/fault_plan.h"

namespace quern::harness::chaos {

// The faults that real nodes can suffer. Each comment names the simulator's fault that stands for it.
enum class FaultClass : uint8_t {
    kill,         // kill: SIGKILL, a start later
    pause,        // pause: SIGSTOP, SIGCONT
    cut,          // partition: no packets either way
    cut_one_way,  // partition_one_way
    loss,         // slow_link with loss_percent, of packets
    rate,         // slow_link with rate_kbit, of all that a host sends
    delay,        // slow_link with delay_ms, of packets
    clock,        // clock_jump: the wall clock is `ms` off
    full_disk,    // disk_full: of a small file system
    power_loss,   // power_loss: un-synced data is forgotten
    // These change the members (member_schedule.h), and strike only if they are named.
    join,   // a further node starts
    drain,  // a node is drained, and then removed
    wipe,   // a node starts again without its data, and so joins as a new one
    count
};
constexpr size_t fault_class_count = static_cast<size_t>(FaultClass::count);
constexpr bool changes_members(FaultClass fault_class) { return fault_class >= FaultClass::join; }
// Returns all classes but those that change the members.
std::set<FaultClass> usual_fault_classes();
std::string_view fault_class_name(FaultClass fault_class);
std::optional<FaultClass> fault_class_from(std::string_view name);
// Returns the class of a fault that make_schedule() made.
FaultClass fault_class_of(const sim::Fault& fault);

struct ScheduleOptions {
    uint64_t seed = 1;
    uint32_t nodes = 3;
    uint32_t clients = 8;
    int64_t length_ms = 30'000;    // all faults begin and end within it
    std::set<FaultClass> classes;  // the seed chooses among these
};

// Returns the node whose disk may become full. Power losses spare that node.
uint32_t small_disk_node(const ScheduleOptions& options);
// True if never more than one node's clock was off, so that cluster time had to stay right.
bool clocks_have_a_majority(const sim::FaultPlan& plan);
// Makes the schedule, with at least one fault if any usual class is allowed. Times count from when the clients begin.
sim::FaultPlan make_schedule(const ScheduleOptions& options);

}  // namespace quern::harness::chaos
