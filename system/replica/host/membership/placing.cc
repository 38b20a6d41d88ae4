#include "system/replica/host/membership/placing.h"

#include "system/base/planted/planted_bug.h"

namespace quern::replica {

bool Placing::act() {
    if (!watch_.confirmed(started_) && !PLANTED(erased_by_an_old_record)) return false;
    has_acted_ = true;
    // Until the catalogue knows this disk, another one could take its place and break the promises made with it.
    const NodeId self = host_.self();
    const metadata::NodeRecord* own = view_.node(self);
    const bool registered = own != nullptr && own->uuid == host_.storage().superblock().node_uuid;
    bool leaving = false;
    for (const auto& [id, record] : view_.groups()) {
        const bool unlisted = PLANTED(erased_when_not_listed) && !metadata::has(record.wanted(), self);
        if (metadata::has(record.leaving, self) || (unlisted && groups_.holds(id))) {
            leaving = true;
            leave(record);
        } else if (registered && !groups_.holds(id) &&
                   (metadata::has(record.replicas, self) || metadata::has(record.target, self))) {
            place(record);
        }
    }
    return leaving;
}

// For a new replica, all links that are up are reported as made now.
void Placing::place(const metadata::GroupRecord& record) {
    groups_.place(record, [this](GroupReplica& group) {
        for (const NodeId peer : links_.nodes()) {
            if (links_.connected(peer) != nullptr) group.link_changed(peer, raft::LinkChange::made);
        }
    });
}

// Takes the next step of erasing a replica. Each may have to wait for the disk.
void Placing::leave(const metadata::GroupRecord& record) {
    groups_.detach(record.id);
    if (!snapshots_.forget(record.id) || (record.id == metadata_group && !has_ceased_to_found())) return;
    if (!groups_.erase(record.id) || !forgetting_.insert(record.id).second) return;
    calls_.change(metadata::ForgetReplica{record.id, host_.self(), record.version},
                  guard_.wrap([this, group = record.id](const Result<void>&) {
                      forgetting_.erase(group);
                      watch_.mark();
                  }));
}

// A founder starts group 0 without asking anybody. Once it has erased that group, it must never do so again.
bool Placing::has_ceased_to_found() {
    if (!host_.storage().superblock().founder || founder_ == Founder::no_more) return true;
    if (std::exchange(founder_, Founder::ceasing) == Founder::ceasing) return false;
    host_.storage().clear_founder(guard_.wrap([this](Result<void> written) {
        if (written) founder_ = Founder::no_more;
        if (written) return;
        if (written.error().code != ErrorCode::no_space) return host_.storage_failed(written.error());
        founder_ = Founder::as_on_disk;
    }));
    return false;
}

}  // namespace quern::replica
