// The groups of this node: group 0, which is the catalogue, and the data groups that were found on disk or that the
// catalogue has placed here. Each has a state machine and a replica that drives it.
//
// A group that is no longer placed here stays until a command of its own removes it. Data is never deleted because
// something suggests that it is not needed (faults.md 3.23).
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <vector>

#include "system/base/open_work.h"
#include "system/replica/group/group_replica.h"
#include "system/replica/host/options.h"
#include "system/replica/service/catalogue_service.h"
#include "system/replica/service/queue_service.h"

namespace quern::replica {

class HostedGroups {
public:
    using Replicas = std::map<GroupId, std::unique_ptr<GroupReplica>>;

    // `catalogue_changed` runs after entries that raised the catalogue's version.
    HostedGroups(GroupHost& host, ClusterClock& clock, const HostOptions& options, Callback<void()> catalogue_changed);

    // Starts group 0 and the groups found on disk. `ready` runs when all of them have started, or with the first error.
    // A data group that has only voted so far waits for place(), since it has no first entry to name its voters.
    void start(std::vector<storage::RecoveredGroup> found, Callback<void(Result<void>)> ready);
    // Starts the groups that the catalogue places here and that do not run yet. `started` runs for each.
    void place(const std::function<void(GroupReplica&)>& started);
    // Has the groups that hold the oldest part of a long log take a snapshot now. Groups with little traffic take few
    // otherwise.
    void free_log_space();

    const Replicas& replicas() const { return replicas_; }
    GroupReplica* replica(GroupId group) const;  // null: not here
    QueueService* data(GroupId group) const;     // null: not here
    GroupReplica& metadata_replica() const { return *replicas_.at(metadata_group); }
    CatalogueService& metadata() { return metadata_; }
    const metadata::Catalogue& catalogue() const { return metadata_.catalogue(); }
    const MessageRoom& message_room() const { return message_room_; }
    RecentUsers& recent_users() { return recent_users_; }
    // True if the catalogue is there and all groups know their leaders.
    bool healthy() const;
    wire::GroupStatusAnswer status() const;

    void list_work(OpenWork& work) const {
        work.add("groups that load", loading_);
        metadata_.list_work(work);
        for (const auto& [group, service] : data_) service->list_work(work);
        for (const auto& [group, replica] : replicas_) replica->list_work(work);
    }

private:
    void start_group(GroupId group, const Uuid& incarnation, const std::vector<NodeId>& voters,
                     storage::RecoveredGroup recovered, Callback<void(Result<void>)> ready);
    QueueService& add_data(GroupId group);
    GroupReplica::Options group_options(GroupId group, const Uuid& incarnation, const std::vector<NodeId>& voters);

    GroupHost& host_;
    ClusterClock& clock_;
    const HostOptions& options_;
    MessageRoom message_room_;
    RecentUsers recent_users_;
    UserTurns request_turns_;
    UserTurns answer_turns_;
    CatalogueService metadata_;
    std::map<GroupId, std::unique_ptr<QueueService>> data_;
    Replicas replicas_;
    std::map<GroupId, storage::RecoveredGroup> unplaced_;  // found on disk without a log
    size_t loading_ = 0;
    LifeGuard guard_;
};

}  // namespace quern::replica
