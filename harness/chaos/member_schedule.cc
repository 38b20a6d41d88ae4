#include "harness/chaos/member_schedule.h"

#include <algorithm>
#include <numeric>

#include <fmt/format.h>

#include "harness/chaos/hosts.h"
#include "system/base/prng.h"

namespace quern::harness::chaos {

namespace {

constexpr uint64_t members_concern = 2002;  // after that of the other faults

// A node joins before one leaves, and a disk is wiped before, between or after.
std::vector<FaultClass> draw_order(Prng& random, const ScheduleOptions& options) {
    std::vector<FaultClass> kinds;
    for (int64_t left = std::clamp<int64_t>(options.length_ms / 15'000, 1, 3); left > 0; --left) {
        kinds.insert(kinds.end(), {FaultClass::join, FaultClass::drain});
        kinds.insert(kinds.end() - static_cast<ptrdiff_t>(random.below(3)), FaultClass::wipe);
    }
    std::erase_if(kinds, [&options](FaultClass kind) { return !options.classes.contains(kind); });
    return kinds;
}

}  // namespace

std::string MemberChange::to_string() const {
    return fmt::format("{} at={}.{:03} a={}", fault_class_name(kind), at_ms / 1000, at_ms % 1000, host_name(node));
}

std::vector<MemberChange> make_member_schedule(const ScheduleOptions& options) {
    if (options.nodes < changing_nodes_min) return {};
    Prng random(quern::draw(options.seed, members_concern, 0, 0));
    const std::vector<FaultClass> kinds = draw_order(random, options);
    std::vector<uint32_t> members(options.nodes);
    std::iota(members.begin(), members.end(), 1u);
    uint32_t hosts = options.nodes;
    std::vector<MemberChange> changes;
    for (size_t i = 0; i < kinds.size(); ++i) {
        // Each has a part of the round to itself. The last part is left for the groups to follow.
        const uint64_t part_ms = static_cast<uint64_t>(options.length_ms) / (kinds.size() + 1);
        const auto at_ms = static_cast<int64_t>(i * part_ms + random.below(part_ms + 1));
        uint32_t node = members[random.below(members.size())];
        if (kinds[i] == FaultClass::join) {
            node = ++hosts;
            members.push_back(node);
        } else if (kinds[i] == FaultClass::drain) {
            if (members.size() <= changing_nodes_min) continue;
            std::erase(members, node);
        }
        changes.push_back({kinds[i], at_ms, node});
    }
    return changes;
}

}  // namespace quern::harness::chaos
