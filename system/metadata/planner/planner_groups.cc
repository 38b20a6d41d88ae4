// How many data groups there should be.
#include <fmt/format.h>

#include "system/base/limits.h"
#include "system/metadata/planner/layout.h"
#include "system/metadata/planner/queue_planner.h"

namespace quern::metadata {

namespace {

constexpr int64_t groups_of_a_node_min = 2;
constexpr int64_t groups_of_a_node_max = 16;
constexpr int64_t groups_made_at_once = 16;

bool takes_queues(const GroupRecord& group) {
    return group.id != metadata_group && group.state == GroupStateKind::active;
}

// Returns the nodes for a new group; fewer than it needs if there are no more. `added` counts the groups just made.
Nodes nodes_for_a_group(const Layout& layout, const std::map<NodeId, int64_t>& added) {
    Nodes nodes;
    while (nodes.size() < layout.input().settings.replication) {
        const Layout::Members others = layout.members(nodes);
        const auto cost = [&](const Layout::Node& node) {
            const auto more = added.find(node.id);
            return std::tuple(!node.counts(), Layout::closeness(node, others),
                              node.burden.groups + (more == added.end() ? 0 : more->second), node.burden.load);
        };
        const Layout::Node* best = nullptr;
        for (const Layout::Node& node : layout.nodes()) {
            const bool fit =
                node.state == NodeStateKind::active && node.answers() && node.reported && node.report.has_room;
            if (fit && !has(nodes, node.id) && (best == nullptr || cost(node) < cost(*best))) best = &node;
        }
        if (best == nullptr) break;
        nodes = with(std::move(nodes), best->id);
    }
    return nodes;
}

void make_groups(const PlannerInput& input, GroupId next, int64_t count, Plan& plan) {
    const Layout layout(input);
    std::map<NodeId, int64_t> added;
    for (; count > 0; --count, next = next.next()) {
        if (next.value >= limits::groups_max) {
            return plan.waits.push_back(fmt::format(
                "cannot create a group: a cluster can have at most {} in its lifetime", limits::groups_max));
        }
        Nodes nodes = nodes_for_a_group(layout, added);
        if (nodes.size() < input.settings.replication) {
            return plan.waits.push_back("cannot create a group: too few active nodes are reachable and have room");
        }
        for (const NodeId node : nodes) ++added[node];
        std::string text =
            fmt::format("group {} is being created on nodes {}: there are too few groups for the nodes and queues",
                        next.value, nodes_text(nodes));
        plan.steps.push_back({CreateGroup{next, std::move(nodes)}, std::move(text)});
    }
}

// Takes a group that is idle, and whose queues can all move. One ends at a time, unless a queue of that one has grown
// too long meanwhile.
void end_a_group(const PlannerInput& input, const QueuePicture& picture, Plan& plan) {
    const Layout layout(input);
    const GroupRecord* emptiest = nullptr;
    for (const GroupRecord& group : input.groups) {
        const GroupLoad* load = input.loads.of(group.id);
        if (load != nullptr && (load->messages > limits::moved_messages_max || load->bytes > limits::moved_bytes_max))
            continue;
        if (group.state == GroupStateKind::ending) return;
        if (!takes_queues(group) || load == nullptr || layout.load_of(group.id) > 0) continue;
        if (emptiest == nullptr || picture.groups.at(group.id).queues <= picture.groups.at(emptiest->id).queues) {
            emptiest = &group;
        }
    }
    if (emptiest == nullptr) return;
    plan.steps.push_back({EndGroup{emptiest->id},
                          fmt::format("group {} is being retired: there are too many groups for the nodes and queues",
                                      emptiest->id.value)});
}

}  // namespace

int64_t groups_missing(const PlannerInput& input) {
    if (input.settings.level < mobile_level || input.settings.balance != Balance::on) return 0;
    const int64_t groups = std::ranges::count_if(input.groups, takes_queues);
    const int64_t nodes = std::max<int64_t>(1, std::ranges::count_if(input.nodes, [](const NodeRecord& node) {
                                                return node.storage && node.state == NodeStateKind::active;
                                            }));
    const auto queues = static_cast<int64_t>(input.queues);
    const int64_t least = std::min(queues, groups_of_a_node_min * nodes);
    const int64_t most = std::clamp(queues, groups_of_a_node_min * nodes, groups_of_a_node_max * nodes);
    return std::clamp(groups, least, most) - groups;
}

void plan_group_count(const PlannerInput& input, const QueuePicture& picture, Plan& plan) {
    const int64_t missing = groups_missing(input);
    if (missing > 0) make_groups(input, picture.next_group, std::min(missing, groups_made_at_once), plan);
    if (missing < 0) end_a_group(input, picture, plan);
}

}  // namespace quern::metadata
