#include "harness/history/disturbances.h"

#include <algorithm>

namespace quern::harness {

const Disturbance* Disturbances::find(const Operation& op, Excuse excuse) const {
    for (const Disturbance& each : all_) {
        if (!includes(each.excuses, excuse) || !each.when.overlaps(during(op))) continue;
        if (!each.clients.empty() && std::ranges::count(each.clients, op.client) == 0) continue;
        if (each.groups.empty() || uses_any(op, each.groups)) return &each;
    }
    return nullptr;
}

bool Disturbances::uses_any(const Operation& op, const std::vector<GroupId>& groups) const {
    const auto places = places_.find(op.queue);
    return places == places_.end() || std::ranges::any_of(places->second, [&](const auto& place) {
               return place.second.overlaps(during(op)) && std::ranges::count(groups, place.first) > 0;
           });
}

}  // namespace quern::harness
