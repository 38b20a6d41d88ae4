// Answers peers whose disks have lost something of a group (group/peer_repair.h). It sends what this node still has.
#pragma once

#include "system/replica/transfer/snapshot_exchange.h"
#include "system/wire/repair_messages.h"

namespace quern::replica {

class RepairServer {
public:
    using Answer = Callback<void(wire::RepairReply)>;
    RepairServer(SnapshotExchange& snapshots, size_t loaded_bytes_max)
        : snapshots_(snapshots), loaded_bytes_max_(loaded_bytes_max) {}

    // Answers one request. `group` is the one that it names, and is started.
    void answer(storage::NodeStorage& storage, GroupReplica& group, const wire::RepairRequest& request, Answer done);

private:
    void send_entries(storage::NodeStorage& storage, const wire::RepairRequest& request, Answer done);
    void send_bodies(GroupReplica& group, const wire::RepairRequest& request, Answer done);

    SnapshotExchange& snapshots_;
    size_t loaded_bytes_max_;
    LifeGuard guard_;
};

}  // namespace quern::replica
