// Lets a reference model judge each data group. The group's model gets every committed command once, when the first
// replica that reaches it applies it.
#pragma once

#include <map>
#include <memory>

#include "harness/audit/audited_cluster.h"
#include "harness/model/effects.h"
#include "system/replica/service/queue_service.h"

namespace quern::harness {

class GroupJudge;

class ModelAudit {
public:
    // Both must outlive this object.
    ModelAudit(AuditedCluster& cluster, Verdict& verdict);
    ~ModelAudit();

    // To be called when a replica has applied a command, and then when it has applied the whole entry at `index`.
    void command_applied(NodeId self, GroupId group, LogIndex index, ClusterTime time, const queue::Command& command,
                         const queue::Reply& reply);
    void entry_applied(NodeId self, GroupId group, LogIndex index, const replica::QueueService& data);
    void level_raised(GroupId group, LogIndex index, uint32_t level);
    // Returns null if the group has applied nothing yet.
    const GroupJudge* judge(GroupId group) const;
    const Journal& journal() const { return effects_.journal; }
    void record_topics(std::shared_ptr<TopicJournal> journal) { effects_.topics = std::move(journal); }

private:
    struct Group {
        std::unique_ptr<GroupJudge> judge;
        NodeId feeder;  // the replica that feeds the judge in this entry
        sim::SimTime fed_at;
        bool entry_open = false;
        std::map<LogIndex, uint32_t> levels;  // of the entries that raise the feature level
    };
    void begin_entry(Group& group, NodeId feeder, LogIndex index, ClusterTime time);

    AuditedCluster& cluster_;
    Verdict& verdict_;
    Effects effects_;
    std::map<GroupId, Group> groups_;
};

}  // namespace quern::harness
