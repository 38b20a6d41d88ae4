#include "system/replica/transfer/repair_server.h"

#include "system/replica/group/wal_entry.h"

namespace quern::replica {

void RepairServer::answer(storage::NodeStorage& storage, GroupReplica& group, const wire::RepairRequest& request,
                          Answer done) {
    if (request.snapshot_for) {
        group.known_committed(request.lost_index, request.lost_term);
        snapshots_.send(group, request.snapshot_for);
        return done({});
    }
    if (request.from) return send_entries(storage, request, std::move(done));
    send_bodies(group, request, std::move(done));
}

void RepairServer::send_entries(storage::NodeStorage& storage, const wire::RepairRequest& request, Answer done) {
    storage.load_entries(request.group, request.from, request.to, loaded_bytes_max_,
                         guard_.wrap([done = std::move(done)](Result<std::vector<storage::WalEntry>> loaded) mutable {
                             wire::RepairReply reply;
                             if (loaded) {
                                 for (storage::WalEntry& entry : *loaded)
                                     reply.entries.push_back(from_wal(std::move(entry)));
                             }
                             done(std::move(reply));
                         }));
}

// Sends the bodies that this node has. It leaves out those of entries not committed here: they may differ from the
// asker's.
void RepairServer::send_bodies(GroupReplica& group, const wire::RepairRequest& request, Answer done) {
    std::vector<BodyRef> committed = request.bodies;
    std::erase_if(committed, [commit = group.status().commit](const BodyRef& body) { return body.index > commit; });
    group.bodies().read_for_peer(
        committed, guard_.wrap([bodies = committed, done = std::move(done)](std::vector<Result<Buffer>> read) mutable {
            wire::RepairReply reply;
            for (size_t i = 0; i < bodies.size(); ++i) {
                if (!read[i]) continue;
                reply.bodies.push_back(bodies[i]);
                reply.contents.push_back(std::move(*read[i]));
            }
            done(std::move(reply));
        }));
}

}  // namespace quern::replica
