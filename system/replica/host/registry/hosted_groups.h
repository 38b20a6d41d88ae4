// The groups of this node: those that were found on disk, and those that the catalogue has placed here (placing.h).
// Each has a state machine and a replica that drives it. Group 0 is the catalogue, which is empty while it is not here.
//
//   unplaced ─place()→ running ─detach()→ leaving ─erase()→ unplaced
#pragma once

#include <map>
#include <memory>
#include <vector>

#include "system/base/open_work.h"
#include "system/replica/group/group_replica.h"
#include "system/replica/host/registry/options.h"
#include "system/replica/service/catalogue_service.h"
#include "system/replica/service/queue_service.h"

namespace quern::replica {

class HostedGroups {
public:
    using Replicas = std::map<GroupId, std::unique_ptr<GroupReplica>>;

    // `catalogue_changed` runs after entries that raised the catalogue's version.
    HostedGroups(GroupHost& host, ClusterClock& clock, const HostOptions& options, Callback<void()> catalogue_changed);

    // Starts the groups found on disk, and on a founder group 0. `ready` runs when all of them have started, or with the
    // first error. Any other group without a log waits for place(), since nothing says whether this node founds it.
    void start(std::vector<storage::RecoveredGroup> found, Callback<void(Result<void>)> ready);
    // True if the group runs or is leaving.
    bool holds(GroupId group) const { return replicas_.contains(group) || leaving_.contains(group); }
    // Starts a group that it does not hold, as a founder or as a newcomer.
    void place(const metadata::GroupRecord& record, Callback<void(GroupReplica&)> started);
    // Lets no more messages and requests reach the group, if it runs.
    void detach(GroupId group);
    // Erases a detached group, once it has ended what it was doing. Its term and vote stay. Call this until it returns
    // true: then nothing else of the group is left, durably.
    bool erase(GroupId group);
    // Notes that a permission was taken away at this version of the catalogue.
    void permissions_changed(CatalogueVersion policy_version);
    CatalogueVersion policy_version() const { return policy_version_; }
    // Adds up the bodies of the group's live messages that are only in the log. A snapshot has to copy them.
    storage::NodeStorage::BodyTotals bodies_in_log(GroupId group) const;

    const Replicas& replicas() const { return replicas_; }
    GroupReplica* replica(GroupId group) const;  // null: not here
    QueueService* data(GroupId group) const;     // null: not here
    CatalogueService& metadata() { return metadata_; }
    const metadata::Catalogue& catalogue() const { return metadata_.catalogue(); }
    const MessageRoom& message_room() const { return common_.room; }
    Traffic& traffic() { return common_.traffic; }
    // Returns the state of a data group that this node leads, and answers for; else null.
    const queue::GroupState* led_state(GroupId group) const;
    RecentUsers& recent_users() { return common_.users; }
    // True if each replica that votes knows a leader, and has no damage to repair.
    bool all_follow() const;
    wire::GroupStatusAnswer status() const;

    void list_work(OpenWork& work) const {
        work.add("groups that load", loading_);
        work.add("replicas to erase", leaving_.size());
        metadata_.list_work(work);
        for (const auto& [group, service] : data_) service->list_work(work);
        for (const auto& [group, replica] : replicas_) replica->list_work(work);
    }

private:
    // What the services of all groups share.
    struct Common {
        Common(Env& env, uint64_t message_memory_bytes)
            : room(message_memory_bytes), requests(env, users, 1), answers(env, users, 1), traffic(env.metrics) {}
        MessageRoom room;
        RecentUsers users;
        UserTurns requests;
        UserTurns answers;
        Traffic traffic;
    };
    struct Leaving {
        std::unique_ptr<QueueService> service;  // null for group 0
        std::unique_ptr<GroupReplica> replica;  // null while its erasure is being written
    };
    void start_group(GroupReplica::Options options, storage::RecoveredGroup recovered,
                     Callback<void(Result<void>)> ready);
    void write_erasure(GroupId group);
    QueueService& add_data(GroupId group);
    GroupReplica::Options group_options(GroupId group, const Uuid& incarnation);

    GroupHost& host_;
    ClusterClock& clock_;
    const HostOptions& options_;
    Common common_;
    CatalogueService metadata_;
    std::map<GroupId, std::unique_ptr<QueueService>> data_;
    Replicas replicas_;
    std::map<GroupId, storage::RecoveredGroup> unplaced_;  // found on disk without a log
    std::map<GroupId, Leaving> leaving_;
    CatalogueVersion policy_version_;
    size_t loading_ = 0;
    LifeGuard guard_;
};

}  // namespace quern::replica
