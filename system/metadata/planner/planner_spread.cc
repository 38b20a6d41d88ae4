// Targets for groups that are sound, but would stand better elsewhere.
#include <algorithm>

#include "system/metadata/planner/layout.h"

namespace quern::metadata {

namespace {

// Moves that only even things out leave some room, so that a growing group need not move on at once.
constexpr uint64_t roomy_percent = 70;

// Looks for a better place for one replica.
class BetterPlace {
public:
    BetterPlace(const Layout& layout, const GroupRecord& group, NodeId from)
        : layout_(layout),
          group_(group),
          size_(*layout.input().loads.of(group.id)),
          rest_(layout.members(without(group.replicas, from))),
          closeness_(Layout::closeness(layout.node(from), rest_)),
          burden_(layout.burden_without(layout.node(from), group)),
          load_(layout.load_of(group.id)),
          rests_(layout.input().moved_lately.contains(group.id)),
          host_(layout.node(from).host),
          crowds_(crowds(layout.node(from), size_)) {}

    // The replica whose cost is highest moves first.
    auto cost() const { return std::tuple(closeness_, crowds_, load_ > 0 ? burden_.load : 0, burden_.groups); }

    // Returns the best node, and why the replica should go there; null if it should stay.
    std::pair<const Layout::Node*, const char*> find() const {
        std::pair<const Layout::Node*, const char*> best;
        std::tuple<Layout::Closeness, int64_t, int64_t> lowest;
        for (const Layout::Node& node : layout_.nodes()) {
            const std::tuple rank(Layout::closeness(node, rest_), load_ > 0 ? node.burden.load : 0, node.burden.groups);
            if (best.first != nullptr && rank >= lowest) continue;
            if (const char* why = reason_to_go(node, std::get<0>(rank))) {
                best = {&node, why};
                lowest = rank;
            }
        }
        return best;
    }

private:
    static bool crowds(const Layout::Node& node, const GroupLoad& size) {
        if (node.is_in_flux()) return false;
        return (size.bytes > 0 && node.disk.exceeds(Layout::full_percent)) ||
               (size.messages > 0 && node.memory.exceeds(Layout::full_percent));
    }

    const char* reason_to_go(const Layout::Node& node, const Layout::Closeness& closeness) const {
        if (closeness > closeness_) return nullptr;
        const bool apart = closeness < closeness_;
        const char* why = closeness.on_its_host < closeness_.on_its_host ? "its replicas share a host"
                          : apart                                        ? "its replicas share a zone"
                          : crowds_ && node.host != host_                ? "a node is more than 80 % full"
                                                          : reason_to_even_out(burden_, node.burden, load_, !rests_);
        if (why == nullptr || !node.reported || !node.counts() || has(group_.replicas, node.id)) return nullptr;
        if (layout_.input().stalled_lately.contains(node.id)) return nullptr;
        return layout_.may_take(node, group_, &size_, apart ? Layout::full_percent : roomy_percent) ? why : nullptr;
    }

    const Layout& layout_;
    const GroupRecord& group_;
    const GroupLoad& size_;
    Layout::Members rest_;
    Layout::Closeness closeness_;
    Burden burden_;
    int64_t load_;
    bool rests_;
    size_t host_;
    bool crowds_;
};

}  // namespace

void plan_spread(Layout& layout, const GroupRecord& group, Plan& plan) {
    const auto is_known = [&](NodeId id) { return layout.node(id).answers() && layout.node(id).reported; };
    if (!group.target.empty() || layout.input().loads.of(group.id) == nullptr) return;
    if (!std::ranges::all_of(group.replicas, is_known)) return;
    for (Nodes untried = group.replicas; !untried.empty();) {
        const NodeId from = *std::ranges::max_element(
            untried, {}, [&](NodeId node) { return std::pair(BetterPlace(layout, group, node).cost(), node); });
        std::erase(untried, from);
        const auto [to, why] = BetterPlace(layout, group, from).find();
        if (to == nullptr) continue;
        // If the best place is busy, the replica waits for it.
        if (!layout.is_busy(*to)) layout.decide(group, with(without(group.replicas, from), to->id), why, plan);
        return;
    }
}

}  // namespace quern::metadata
