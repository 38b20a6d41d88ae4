#include "system/replica/service/space_check.h"

#include <fmt/format.h>

#include <algorithm>

#include "system/base/planted/planted_bug.h"
#include "system/metadata/majority.h"

namespace quern::replica {

namespace {

// Voters that have room, but that the leader cannot count on. If it needs a full one in their place, sends would use up
// the reserve of that one, and then no delete could be committed either.
struct Missing {
    size_t absent = 0;
    size_t unconfirmed = 0;  // presumed active by a new leader, but they have acknowledged nothing yet
};

// A voter without a link may keep up through a relay, but nothing is known of its room.
Missing count_missing(const GroupReplica& replica, const GroupHost& host, const std::vector<NodeId>& voters) {
    const raft::Status status = replica.status();
    Missing missing;
    if (!status.leader_ready || PLANTED(absent_voter_has_room)) return missing;
    for (const raft::PeerStatus& peer : replica.peers()) {
        if (host.disk_full(peer.id) || !metadata::has(voters, peer.id)) continue;
        if (peer.snapshotting || (!peer.active && (peer.match < status.commit || !host.round_trip(peer.id)))) {
            ++missing.absent;
        } else if (!peer.match) {
            ++missing.unconfirmed;
        }
    }
    return missing;
}

}  // namespace

SpaceCheck::SpaceCheck(const GroupHost& host, const queue::GroupState& state, MessageRoom& room)
    : host_(host), state_(state), room_(room) {
    room_.join(state_);
}

SpaceCheck::~SpaceCheck() {
    room_.leave(state_);
    room_.change(counted_, 0);
}

void SpaceCheck::count_messages() {
    const uint64_t now = state_.messages();
    room_.change(std::exchange(counted_, now), now);
}

std::optional<Error> SpaceCheck::refusal(QueueId queue) const {
    std::optional<Error> full = check_disks();
    const Room room = least_room();
    if (full || room == Room{}) return full;
    return check_shares(room, state_.owner(queue), state_.usage(queue));
}

std::optional<Error> SpaceCheck::refusal_of_image(UserId owner, uint64_t bytes) const {
    std::optional<Error> full = check_disks();
    return full ? full : check_shares(least_room(), owner, {0, bytes});
}

std::optional<Error> SpaceCheck::check_disks() const {
    if (host_.disk_full(host_.self())) {
        return Error(ErrorCode::insufficient_storage, "the leader's disk is full; deletes and purges are still served");
    }
    return check_majority();
}

bool SpaceCheck::disks_are_full() const {
    const NodeId leader = replica_->status().leader;
    if (leader && host_.disk_full(leader)) return true;
    const std::optional<Error> refusal = check_majority();
    return refusal && refusal->code == ErrorCode::insufficient_storage;
}

metadata::Shortage SpaceCheck::shortage(QueueId queue) const {
    using metadata::Shortage;
    if (disks_are_full()) return Shortage::disk_full;
    const Room room = least_room();
    if (room == Room{} || !state_.has_queue(queue)) return Shortage::none;
    const UserId owner = state_.owner(queue);
    if (check_shares({.messages = room.messages}, owner, state_.usage(queue))) return Shortage::memory;
    return check_shares(room, owner, state_.usage(queue)) ? Shortage::disk_share : Shortage::none;
}

metadata::Shortage SpaceCheck::worst_shortage(size_t queues_max) const {
    metadata::Shortage worst = shortage(QueueId{});
    if (worst != metadata::Shortage::none || least_room() == Room{}) return worst;
    state_.survey(QueueId{}, queues_max,
                  [&](const queue::GroupState::Summary& one) { worst = std::max(worst, shortage(one.queue)); });
    return worst;
}

std::optional<Error> SpaceCheck::check_majority() const {
    const raft::Configuration& members = replica_->configuration();
    for (const std::vector<NodeId>* voters : {&members.voters, &members.voters_old}) {
        const auto full = static_cast<size_t>(
            std::count_if(voters->begin(), voters->end(), [this](NodeId voter) { return host_.disk_full(voter); }));
        if (full == 0) continue;
        const bool full_suffice = metadata::blocks_majority(full, voters->size());
        const Missing missing = full_suffice ? Missing{} : count_missing(*replica_, host_, *voters);
        const size_t unusable = full + missing.absent;
        if (!metadata::blocks_majority(unusable + missing.unconfirmed, voters->size())) continue;
        if (!metadata::blocks_majority(unusable, voters->size()))
            return Error(ErrorCode::unavailable, "the new leader has not yet heard from a majority with disk space");
        return Error(ErrorCode::insufficient_storage,
                     fmt::format("too many replicas {}have full disks to form a majority; deletes and purges are still "
                                 "served",
                                 full_suffice ? "" : "are unreachable or "),
                     static_cast<int64_t>((voters->size() - 1) / 2), static_cast<int64_t>(unusable));
    }
    return std::nullopt;
}

// Returns the least room that a replica of the group has. Full disks are left out: their replicas fall behind as long
// as others have room.
Room SpaceCheck::least_room() const {
    Room room = host_.room(host_.self());
    if (host_.disk_full(host_.self())) room.disk_bytes = Room::plenty;
    const raft::Configuration& members = replica_->configuration();
    for (const std::vector<NodeId>* voters : {&members.voters, &members.voters_old}) {
        for (NodeId voter : *voters) {
            Room theirs = host_.room(voter);
            if (host_.disk_full(voter)) theirs.disk_bytes = Room::plenty;
            room = least(room, theirs);
        }
    }
    return room;
}

// Refuses those who hold most first, when memory or disk run out.
std::optional<Error> SpaceCheck::check_shares(const Room& room, UserId owner, queue::Usage held) const {
    const queue::Usage user = PLANTED(room_shared_by_queue) ? held : room_.usage(owner);
    const char* what = "memory";
    std::optional<ShareTaken> taken;
    if (room.messages != Room::plenty)
        taken = share_taken(room.messages, user_share_of_memory, user.messages, held.messages);
    if (!taken && room.disk_bytes != Room::plenty) {
        what = "disk";
        taken = share_taken(room.disk_bytes, user_share_of_disk, user.bytes, held.bytes);
    }
    if (!taken) return std::nullopt;
    const char* who = taken->by_user ? "the queues of the same owner use" : "this queue uses";
    return Error(
        ErrorCode::insufficient_storage,
        fmt::format("the {} of a node that stores this queue is nearly full, and {} more than a fair share of it", what,
                    who),
        static_cast<int64_t>(std::min<uint64_t>(taken->limit, INT64_MAX)), static_cast<int64_t>(taken->held));
}

}  // namespace quern::replica
