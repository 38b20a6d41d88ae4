#include "harness/consumer/dependency_faults.h"

#include <algorithm>
#include <array>

#include <fmt/format.h>

namespace quern::harness::consumer {

namespace {

// Further calls are left to the seeds.
constexpr size_t fixed_calls_max = 16;
constexpr size_t fixed_batch_calls_max = 6;
constexpr size_t distinct_calls_max = 100;

struct CallFault {
    std::string_view name;
    Phase phase;
    ActionKind action;
    bool needs_lease;
};
constexpr CallFault call_error{"error-at", Phase::before, ActionKind::error, false};
// A kill after one call is the same as a kill before the next.
constexpr std::array<CallFault, 6> call_faults{{{"crash-before", Phase::before, ActionKind::kill, false},
                                                call_error,
                                                {"lost-response-of", Phase::after, ActionKind::drop, false},
                                                {"pause-before", Phase::before, ActionKind::expire, true},
                                                {"race-at", Phase::before, ActionKind::overlap, true},
                                                {"shutdown-at", Phase::before, ActionKind::term, true}}};

// The occurrences of one call, such as the second INSERT of each message.
using Occurrences = std::vector<const Event*>;

// A fault at one of these has the effect of a fault at the next call.
bool is_preamble(const Event& event) {
    return event.command == "BEGIN" || event.command == "PREPARE" || event.command == "DEALLOCATE";
}

bool is_read(const Occurrences& call) { return call[0]->command == "SELECT" || call[0]->command == "GET"; }

// If a worker deletes a batch at its end, the calls for all of it count for its first message.
bool is_repetition(const Occurrences& call) { return call[0]->batch && call[0]->nth > 1; }

std::vector<Occurrences> distinct_calls(const std::vector<Event>& events, bool only_in_batches) {
    std::vector<Occurrences> calls;
    for (const Event& event : events) {
        if (event.kind != EventKind::dependency || event.phase != Phase::before || is_preamble(event)) continue;
        if (only_in_batches && !event.batch) continue;
        const auto found = std::ranges::find_if(calls, [&event](const Occurrences& call) {
            return call[0]->point == event.point && call[0]->command == event.command && call[0]->nth == event.nth &&
                   call[0]->target == event.target;
        });
        if (found != calls.end()) {
            found->push_back(&event);
        } else if (calls.size() < distinct_calls_max) {
            calls.push_back({&event});
        }
    }
    return calls;
}

FaultFamily call_family(const CallFault& fault, const Occurrences& call, bool is_fixed) {
    FaultFamily family;
    for (const Event* event : call) {
        const EventEntry entry = event->entries.empty() ? EventEntry() : event->entries[0];
        family.rules.push_back({EventKind::dependency, event->point, entry.message, entry.delivery, fault.phase,
                                Action{.kind = fault.action}, event->command, event->nth});
    }
    if (!is_fixed) return family;
    const Event& first = *call[0];
    family.name = fmt::format("{}-{}", fault.name, first.point);
    if (!first.command.empty()) family.name += "-" + first.command;
    if (first.nth > 1) family.name += fmt::format("-{}", first.nth);
    if (first.nth == 0) family.name += "-in-background";
    return family;
}

}  // namespace

DependencyFaults dependency_faults(const std::vector<Event>& events) {
    const std::vector<Occurrences> calls = distinct_calls(events, false);
    std::vector<const Occurrences*> fixed;
    for (const Occurrences& call : calls) {
        if (!is_repetition(call)) fixed.push_back(&call);
    }
    // If there are too many, writes matter more.
    std::stable_partition(fixed.begin(), fixed.end(), [](const Occurrences* call) { return !is_read(*call); });
    const size_t left_out = fixed.size() - std::min(fixed.size(), fixed_calls_max);
    fixed.resize(fixed.size() - left_out);
    std::vector<FaultFamily> families;
    for (const CallFault& fault : call_faults) {
        for (const Occurrences& call : calls) {
            if (fault.needs_lease && call[0]->entries.empty()) continue;
            FaultFamily family = call_family(fault, call, std::ranges::count(fixed, &call) > 0);
            if (!family.name.empty() && std::ranges::count(families, family.name, &FaultFamily::name) > 0)
                family.name += fmt::format("-of-message-{}", family.rules[0].message.number);
            families.push_back(std::move(family));
        }
        if (fault.action != ActionKind::expire) continue;
        const std::vector<Occurrences> in_batches = distinct_calls(events, true);
        for (size_t i = 0; i < std::min(in_batches.size(), fixed_batch_calls_max); ++i) {
            families.push_back(call_family(call_error, in_batches[i], true));
            families.back().name += "-in-batch";
        }
    }
    return {std::move(families), left_out};
}

}  // namespace quern::harness::consumer
