// Answers peers whose disks have lost something of a group (group/peer_repair.h). It sends what this node still has.
#pragma once

#include "system/replica/transfer/snapshot_exchange.h"
#include "system/wire/repair_messages.h"

namespace quern::replica {

class RepairServer {
public:
    using Answer = Callback<void(wire::RepairReply)>;
    explicit RepairServer(SnapshotExchange& snapshots) : snapshots_(snapshots) {}

    // Answers one request. `group` is the one that it names, and is started.
    void answer(storage::NodeStorage& storage, GroupReplica& group, const wire::RepairRequest& request, Answer done);

private:
    void send_entries(storage::NodeStorage& storage, const wire::RepairRequest& request, Answer done);
    void send_bodies(storage::NodeStorage& storage, GroupReplica& group, const wire::RepairRequest& request,
                     Answer done);

    SnapshotExchange& snapshots_;
    LifeGuard guard_;
};

}  // namespace quern::replica
