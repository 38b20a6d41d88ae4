#include "system/metadata/planner/demand.h"

#include <fmt/format.h>

#include <algorithm>

#include "system/metadata/planner/layout.h"

namespace quern::metadata {

namespace {

// Sums over the cluster. Shares are in thousandths of one node.
struct Totals {
    uint64_t active = 0;
    uint64_t silent = 0;  // of these
    uint64_t busy = 0;
    uint64_t full = 0;
    uint64_t least = 0;   // nodes, whatever the load is
    uint64_t useful = 0;  // more nodes would get no messages

    // Returns how many nodes it takes to stay within these shares.
    uint64_t nodes_for(uint64_t busy_max, uint64_t full_max) const {
        const uint64_t needed = std::max((busy + busy_max - 1) / busy_max, (full + full_max - 1) / full_max);
        return std::max(least, std::min(needed, useful));
    }
};

uint64_t share_of(const Layout::Store& store) {
    return store.planned == 0 ? 0 : store.planned / (store.capacity / 1000 + 1);
}

Totals totals_of(const PlannerInput& input) {
    const Layout layout(input);
    Totals totals;
    std::set<size_t> zones;
    for (const Layout::Node& node : layout.nodes()) {
        if (node.reported) {
            totals.busy += input.loads.nodes.at(node.id).busy;
            totals.full += std::min<uint64_t>(std::max(share_of(node.disk), share_of(node.memory)), 1000);
        }
        if (node.state != NodeStateKind::active) continue;
        ++totals.active;
        totals.silent += node.reported ? 0 : 1;
        if (node.zone != 0) zones.insert(node.zone);
    }
    totals.least = std::max<uint64_t>(input.settings.replication, zones.size());
    // More nodes get more groups, as far as there are queues for them.
    const uint64_t groups = std::max<uint64_t>(input.groups.size(), 1) - 1;
    totals.useful = std::max<uint64_t>(groups, input.settings.balance == Balance::on ? input.queues : 0) *
                    input.settings.replication;
    return totals;
}

struct EnoughNumbers {
    uint64_t from = 0;
    uint64_t below = 0;
};

// Keeps the times of the numbers that are still enough, and begins those of the others that are enough now.
void note_enough(std::map<uint64_t, int64_t>& since_ms, EnoughNumbers numbers, int64_t now_ms) {
    since_ms.erase(since_ms.begin(), since_ms.lower_bound(numbers.from));
    since_ms.erase(since_ms.lower_bound(numbers.below), since_ms.end());
    for (uint64_t number = numbers.from; number < numbers.below; ++number) since_ms.try_emplace(number, now_ms);
}

}  // namespace

Capacity Demand::take(const PlannerInput& input, int64_t now_ms, int64_t patience_ms) {
    const Totals totals = totals_of(input);
    const uint64_t reporting = std::max<uint64_t>(totals.active - totals.silent, 1);
    Capacity capacity;
    for (const auto& [id, node] : input.loads.nodes) capacity.busy[id] = node.busy;
    capacity.reason = fmt::format("{} now, {} % busy, {} % full", totals.active, totals.busy / reporting / 10,
                                  totals.full / reporting / 10);
    // The load of a silent node is not known.
    const uint64_t enough = totals.silent > 0 ? totals.active : totals.nodes_for(499, 499);
    note_enough(enough_since_ms_, {.from = enough, .below = totals.active}, now_ms);
    const auto proven =
        std::ranges::find_if(enough_since_ms_, [&](const auto& since) { return now_ms - since.second >= patience_ms; });
    if (proven == enough_since_ms_.end()) {
        capacity.nodes_wanted = static_cast<uint32_t>(std::max(totals.active, totals.nodes_for(600, 700)));
    } else {
        capacity.nodes_wanted = static_cast<uint32_t>(proven->first);
        capacity.reason += fmt::format("; fewer would have been enough for {} min", (now_ms - proven->second) / 60'000);
    }
    return capacity;
}

uint32_t Demand::take_balancers(const std::vector<uint32_t>& busy, int64_t now_ms, int64_t patience_ms) {
    uint64_t total = 0;
    for (const uint32_t share : busy) total += std::min(share, 1000u);
    const auto needed = [&](uint64_t share) -> uint64_t {
        return busy.empty() ? 0 : std::max<uint64_t>(2, (total + share - 1) / share);
    };
    if (balancers_wanted_ == 0) balancers_wanted_ = busy.size();
    balancers_wanted_ = std::max(balancers_wanted_, needed(600));
    note_enough(balancers_enough_since_ms_, {.from = needed(499), .below = balancers_wanted_}, now_ms);
    for (const auto& [number, since_ms] : balancers_enough_since_ms_) {
        if (now_ms - since_ms >= patience_ms) balancers_wanted_ = std::min(balancers_wanted_, number);
    }
    return static_cast<uint32_t>(balancers_wanted_);
}

}  // namespace quern::metadata
