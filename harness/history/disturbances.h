// What disturbed a run: when, whom it could affect, and what it excuses. A call that no disturbance excuses is checked
// strictly. The simulator fills this in (harness/testbed/disturbance_log.h); docs/testing/faults.md has the rules.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "harness/history/history.h"
#include "harness/history/register.h"
#include "system/base/time.h"

namespace quern::harness {

// A set of bits.
enum class Excuse : uint8_t {
    none = 0,
    service = 1,     // a call may be slow, or fail as unavailable, timed out and the like
    storage = 2,     // insufficient_storage
    protocol = 4,    // protocol_error
    clock = 8,       // the SQS gateway may reject the date of a signature
    damage = 16,     // a replica may lack a message's body
    absence = 32,    // a storage node is down
    aftermath = 64,  // the cluster should have recovered, but a rare call may still be slow or fail
    delay = service | aftermath,
};
constexpr Excuse operator|(Excuse a, Excuse b) {
    return static_cast<Excuse>(static_cast<unsigned>(a) | static_cast<unsigned>(b));
}
constexpr bool includes(Excuse set, Excuse any_of) {
    return (static_cast<unsigned>(set) & static_cast<unsigned>(any_of)) != 0;
}

inline Interval extended(Interval when, Duration more) {
    return {when.from_ns, when.until_ns == never_ns ? never_ns : when.until_ns + more.ns};
}

struct Disturbance {
    std::string_view reason;  // a string literal, for the tallies
    Excuse excuses = Excuse::service;
    Interval when{};
    // Each of these narrows it, unless it is empty.
    std::vector<GroupId> groups{};
    std::vector<uint32_t> clients{};
};

class Disturbances {
public:
    void add(Disturbance disturbance) { all_.push_back(std::move(disturbance)); }
    // Notes that calls on the queue may go to the group during `when`. A call on a queue that is never placed, or on no
    // queue, may go to any group.
    void place(const std::string& queue, GroupId group, Interval when) { places_[queue].emplace_back(group, when); }

    // Returns the first disturbance that gives the call one of these excuses; null if there is none.
    const Disturbance* find(const Operation& op, Excuse excuse) const;
    bool excuse(const Operation& op, Excuse excuse) const { return find(op, excuse) != nullptr; }

private:
    bool uses_any(const Operation& op, const std::vector<GroupId>& groups) const;

    std::vector<Disturbance> all_;
    std::map<std::string, std::vector<std::pair<GroupId, Interval>>> places_;
};

}  // namespace quern::harness
