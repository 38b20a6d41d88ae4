#include "harness/audit/model_audit.h"

#include "harness/model/group_judge.h"

namespace quern::harness {

ModelAudit::ModelAudit(AuditedCluster& cluster, Verdict& verdict) : cluster_(cluster), verdict_(verdict) {
    effects_.created = [this](QueueId queue) { return cluster_.created(queue); };
    effects_.journal.name_of = [this](QueueId queue) -> std::optional<JournalName> {
        const metadata::QueueRecord* record = cluster_.queue_record(queue);
        if (record == nullptr) return std::nullopt;
        const std::string account = record->name.account == metadata::default_account ? "" : record->name.account + ":";
        return JournalName{account + std::string(record->whole_name()),
                           record->is_further_part() ? record->parts.all.front().id : queue};
    };
}

ModelAudit::~ModelAudit() = default;

void ModelAudit::begin_entry(Group& group, NodeId feeder, LogIndex index, ClusterTime time) {
    const auto raised = group.levels.find(index);
    group.judge->begin(index, time, cluster_.world().now().ns, raised == group.levels.end() ? 0 : raised->second);
    group.feeder = feeder;
    group.fed_at = cluster_.world().now();
    group.entry_open = true;
}

void ModelAudit::command_applied(NodeId self, GroupId group, LogIndex index, ClusterTime time,
                                 const queue::Command& command, const queue::Reply& reply) {
    Group& g = groups_[group];
    if (!g.judge) {
        effects_.bounds = cluster_.shape().tables.group;
        g.judge = std::make_unique<GroupJudge>(group, effects_, verdict_);
    }
    if (index > g.judge->index()) begin_entry(g, self, index, time);
    // An entry is applied in one instant. A feeder that died in it leaves it open, and applies it again in its next life.
    const bool same_life = g.fed_at == cluster_.world().now();
    if (g.entry_open && g.feeder == self && index == g.judge->index() && same_life) g.judge->command(command, reply);
}

void ModelAudit::level_raised(GroupId group, LogIndex index, uint32_t level) {
    if (cluster_.watching()) groups_[group].levels[index] = level;
}

void ModelAudit::entry_applied(NodeId self, GroupId group, LogIndex index, const replica::QueueService& data) {
    Group& g = groups_[group];
    if (!g.judge) return;
    if (index > g.judge->index()) begin_entry(g, self, index, data.state().time());  // it held no command
    if (!g.entry_open || g.feeder != self || index != g.judge->index()) return;
    g.entry_open = false;
    g.judge->end([&data](QueueId queue) { return data.state().counters(queue); });
}

const GroupJudge* ModelAudit::judge(GroupId group) const {
    const auto found = groups_.find(group);
    return found == groups_.end() ? nullptr : found->second.judge.get();
}

}  // namespace quern::harness
