// Has the replicas make up for files that are lost while the node runs.
#pragma once

#include "system/replica/host/registry/hosted_groups.h"

namespace quern::replica {

class LossRepair final : public storage::NodeStorage::LossHandler {
public:
    LossRepair(GroupHost& host, const HostedGroups& groups) : host_(host), groups_(groups) {}

    void replace_snapshot(GroupId group) override {
        if (GroupReplica* replica = running(group)) replica->replace_snapshot();
    }
    void compact_log(GroupId group) override {
        if (GroupReplica* replica = running(group)) replica->take_snapshot();
    }
    void fetch_missing_bodies(GroupId group) override {
        if (GroupReplica* replica = running(group)) replica->bodies().repair_later();
    }
    void stop(const Error& error) override { host_.storage_failed(error); }

private:
    // A replica that has not started is being repaired already.
    GroupReplica* running(GroupId group) const {
        GroupReplica* replica = groups_.replica(group);
        return replica != nullptr && replica->started() ? replica : nullptr;
    }

    GroupHost& host_;
    const HostedGroups& groups_;
};

}  // namespace quern::replica
