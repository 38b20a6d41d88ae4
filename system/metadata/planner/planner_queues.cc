// Which queues go to which group.
#include <fmt/format.h>

#include "system/base/limits.h"
#include "system/metadata/planner/layout.h"
#include "system/metadata/planner/queue_planner.h"

namespace quern::metadata {

namespace {

constexpr int64_t hot_load_min = 100;  // a group that takes less of a core, in thousandths, is left alone
constexpr size_t emptied_at_once = 4;

class QueueMoves {
public:
    QueueMoves(const PlannerInput& input, const QueuePicture& picture, Plan& plan)
        : input_(input), picture_(picture), plan_(plan), layout_(input) {}

    void empty(const GroupRecord& group);
    void relieve(const GroupRecord& group);

private:
    const Loads::Group* report_of(GroupId group) const;
    bool may_take(const GroupRecord& group) const;
    template <typename Cost>
    const GroupRecord* best_taker(Cost cost) const;
    const GroupRecord* idlest_but(GroupId giver);
    void move(QueueId queue, GroupId to, const std::string& why);

    const PlannerInput& input_;
    const QueuePicture& picture_;
    Plan& plan_;
    const Layout layout_;
    std::map<GroupId, size_t> given_;  // queues, in this plan
    std::optional<std::multimap<std::pair<uint64_t, int64_t>, const GroupRecord*>> by_load_;
};

// Returns null unless the group's leader has reported it in the last round.
const Loads::Group* QueueMoves::report_of(GroupId group) const {
    const auto found = input_.loads.groups.find(group);
    return found != input_.loads.groups.end() && found->second.leader ? &found->second : nullptr;
}

bool QueueMoves::may_take(const GroupRecord& group) const {
    if (group.id == metadata_group || group.state != GroupStateKind::active || report_of(group.id) == nullptr)
        return false;
    return layout_.may_take_queues(group);
}

// `cost` returns nothing for a group that is out of the question.
template <typename Cost>
const GroupRecord* QueueMoves::best_taker(Cost cost) const {
    const GroupRecord* best = nullptr;
    for (const GroupRecord& group : input_.groups) {
        if (may_take(group) && cost(group) && (best == nullptr || cost(group) < cost(*best))) best = &group;
    }
    return best;
}

// The groups are sorted once for each plan, since a large cluster may have hundreds of hot ones.
const GroupRecord* QueueMoves::idlest_but(GroupId giver) {
    if (!by_load_) {
        by_load_.emplace();
        for (const GroupRecord& group : input_.groups) {
            if (!may_take(group) || picture_.groups.at(group.id).rests) continue;
            int64_t of_nodes = 0;
            for (const NodeId node : group.wanted()) of_nodes += layout_.node(node).burden.load;
            // Groups that do next to nothing count as equal, and then their nodes decide.
            const uint64_t work = layout_.load_of(group.id) == 0 ? 0 : report_of(group.id)->load.work;
            by_load_->emplace(std::pair(work, of_nodes), &group);
        }
    }
    for (const auto& [load, group] : *by_load_) {
        if (group->id != giver && !given_.contains(group->id)) return group;
    }
    return nullptr;
}

void QueueMoves::move(QueueId id, GroupId to, const std::string& why) {
    const QueuePicture::Queue& queue = picture_.queues.at(id);
    ++given_[to];
    plan_.steps.push_back(
        {MoveQueue{id, to, queue.version},
         fmt::format("queue {} moves from group {} to group {}: {}", queue.name, queue.group.value, to.value, why)});
}

void QueueMoves::empty(const GroupRecord& group) {
    if (!picture_.groups.at(group.id).is_named) {
        return plan_.steps.push_back({EndGroup{group.id}, fmt::format("group {} has been retired", group.id.value)});
    }
    const Loads::Group* report = report_of(group.id);
    if (report == nullptr) return;
    size_t moved = 0;
    for (const auto& [id, queue] : picture_.queues) {
        const auto fewest_queues = [this, &avoided = queue.of_its_parts](const GroupRecord& taker) {
            const auto given = given_.find(taker.id);
            const size_t queues = picture_.groups.at(taker.id).queues + (given == given_.end() ? 0 : given->second);
            return std::optional(std::pair(std::ranges::count(avoided, taker.id), queues));
        };
        const GroupRecord* taker =
            queue.group == group.id && moved < emptied_at_once ? best_taker(fewest_queues) : nullptr;
        if (taker == nullptr) continue;
        move(id, taker->id, "its group is being retired");
        ++moved;
    }
    if (moved > 0 || picture_.groups.at(group.id).queues == 0) return;
    plan_.waits.push_back(
        fmt::format("group {} will be retired when its {} queues have moved; a queue of more than {} messages or {} "
                    "MiB cannot move",
                    group.id.value, picture_.groups.at(group.id).queues, limits::moved_messages_max,
                    limits::moved_bytes_max >> 20));
}

void QueueMoves::relieve(const GroupRecord& group) {
    const Loads::Group* report = report_of(group.id);
    const int64_t load = layout_.load_of(group.id);
    if (report == nullptr || load < hot_load_min || !has(group.wanted(), report->leader)) return;
    const int64_t of_leader = layout_.node(report->leader).burden.load;
    if (2 * load < of_leader || picture_.groups.at(group.id).rests || given_.contains(group.id)) return;
    const GroupRecord* taker = idlest_but(group.id);
    if (taker == nullptr) return;
    // The giver must stay clearly above what the taker had, so that noise moves nothing to and fro.
    const auto margin = static_cast<int64_t>(report->load.work / 8);
    const int64_t gap = static_cast<int64_t>(report->load.work) - static_cast<int64_t>(report_of(taker->id)->load.work);
    std::pair<int64_t, QueueId> best;
    for (const QueueLoad& queue : report->load.busiest) {
        const auto work = static_cast<int64_t>(queue.work);
        const auto known = picture_.queues.find(queue.id);
        if (known == picture_.queues.end() || known->second.group != group.id || gap - work < margin) continue;
        if (std::ranges::count(known->second.of_its_parts, taker->id) > 0) continue;
        if (queue.fits_a_move) {
            best = std::max(best, {work / 16 * ((gap - work) / 16), queue.id});
        } else {
            plan_.waits.push_back(fmt::format(
                "queue {} holds more than {} messages or {} MiB, too much to move; its neighbours move instead",
                known->second.name, limits::moved_messages_max, limits::moved_bytes_max >> 20));
        }
    }
    if (best.first == 0) return;
    move(best.second, taker->id,
         fmt::format("group {} makes up {} % of node {}'s load", group.id.value, 100 * load / of_leader,
                     report->leader.value));
}

}  // namespace

void plan_queue_moves(const PlannerInput& input, const QueuePicture& picture, Plan& plan) {
    if (input.settings.level < mobile_level || input.settings.balance != Balance::on) return;
    QueueMoves moves(input, picture, plan);
    for (const GroupRecord& group : input.groups) {
        if (group.id == metadata_group) continue;
        group.state == GroupStateKind::ending ? moves.empty(group) : moves.relieve(group);
    }
}

}  // namespace quern::metadata
