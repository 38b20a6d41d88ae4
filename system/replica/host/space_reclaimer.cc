#include "system/replica/host/space_reclaimer.h"

#include "system/base/planted/planted_bug.h"
#include "system/base/tuning.h"
#include "system/replica/host/snapshot_choice.h"

namespace quern::replica {

namespace {

// About what a message takes in a snapshot, and also what a body segment adds to each body.
constexpr uint64_t message_overhead_bytes = 64;

}  // namespace

void SpaceReclaimer::every_ping() {
    if (PLANTED(short_disk_keeps_log)) return;
    help_full_followers();
    storage::NodeStorage& storage = host_.storage();
    const bool is_low = storage.space() != storage::SpaceState::ok;
    if (!is_low) replace_large_snapshots(8);
    if (!std::exchange(was_low_, is_low) && !is_low) return;
    storage.drop_unused_segments();
    storage.compact_bodies(is_low && may_refuse_sends());
    block_snapshots_that_do_not_fit();
    if (!is_low) return;
    truncate_log();
    replace_large_snapshots(2);
}

void SpaceReclaimer::free_log_space() {
    storage::NodeStorage& storage = host_.storage();
    if (storage.wal_bytes() <= host_.env().tuning.wal_segments_kept * segment_bytes_) return;
    for (const GroupId group : storage.groups_pinning_oldest_segment()) {
        GroupReplica* found = groups_.replica(group);
        if (found == nullptr || !found->started()) continue;
        // After a restart, bodies count as missing until their deletes are replayed, and would fail the snapshot.
        const bool replays = found->status().applied < found->status().commit;
        if (!replays || storage.missing_bodies(group).empty()) found->take_snapshot();
    }
}

uint64_t SpaceReclaimer::copied_bytes(GroupId group) const {
    const storage::NodeStorage::BodyTotals bodies = groups_.bodies_in_log(group);
    return bodies.bytes + bodies.count * message_overhead_bytes;
}

// A snapshot would abandon a running backup, which only a full disk justifies.
bool SpaceReclaimer::may_snapshot(GroupReplica& replica) const {
    return replica.started() && (!replica.body_hold().holds() || host_.storage().space() == storage::SpaceState::hard);
}

// No queue can have used up its share of the disk unless all queues together hold that much.
bool SpaceReclaimer::may_refuse_sends() const {
    if (host_.storage().space() == storage::SpaceState::hard) return true;
    uint64_t live_bytes = 0;
    for (const auto& [id, replica] : groups_.replicas()) {
        if (const QueueService* data = groups_.data(id)) live_bytes += data->state().live_bytes();
    }
    return live_bytes / queue_share >= host_.storage().room_bytes();
}

// Such snapshots would fill the disk to the last byte and free nothing. Small ones are always tried, since a file
// system may take more than it reports as free.
void SpaceReclaimer::block_snapshots_that_do_not_fit() {
    uint64_t all_bytes = 0;
    for (const auto& [id, replica] : groups_.replicas()) all_bytes += copied_bytes(id);
    const bool all_fit = !was_low_ || all_bytes <= host_.storage().free_bytes();
    for (const auto& [id, replica] : groups_.replicas())
        replica->set_snapshot_fits(all_fit || copied_bytes(id) <= segment_bytes_ / 8);
}

void SpaceReclaimer::truncate_log() {
    storage::NodeStorage& storage = host_.storage();
    std::vector<SnapshotCandidate> candidates;
    for (const auto& [id, replica] : groups_.replicas()) {
        const LogIndex snapshot = may_snapshot(*replica) ? replica->applied_meta().index : LogIndex{};
        const QueueService* data = groups_.data(id);
        const uint64_t state_bytes =
            data == nullptr ? storage.snapshot_file_bytes(id) : data->state().messages() * message_overhead_bytes;
        candidates.push_back({.group = id,
                              .unneeded_bytes = storage.wal_bytes_unneeded_by(id, LogIndex{}),
                              .unneeded_after_bytes = storage.wal_bytes_unneeded_by(id, snapshot),
                              .written_bytes = copied_bytes(id) + state_bytes});
    }
    const auto choose = [&](uint64_t free_bytes) {
        if (free_bytes == 0) return std::vector<GroupId>();
        return choose_snapshots(candidates, {.free_bytes = free_bytes, .gain_bytes_min = segment_bytes_ / 4});
    };
    // A later round finds the space free.
    if (const uint64_t more = storage.releasable_bytes(); more > 0 && !choose(storage.free_bytes() + more).empty())
        storage.release_reserve();
    for (const GroupId id : choose(storage.free_bytes())) {
        groups_.replica(id)->set_snapshot_fits(true);
        groups_.replica(id)->take_snapshot();
    }
}

// The last snapshot of millions of small messages is large, and would stay after they are gone. A restart would load it,
// only to replay their deletes.
void SpaceReclaimer::replace_large_snapshots(uint64_t shrink_factor) {
    for (const auto& [id, replica] : groups_.replicas()) {
        const QueueService* data = groups_.data(id);
        const uint64_t file_bytes = host_.storage().snapshot_file_bytes(id);
        if (data == nullptr || file_bytes < segment_bytes_ / 16 || !may_snapshot(*replica)) continue;
        const uint64_t copied = copied_bytes(id);
        const uint64_t bytes_max = file_bytes / shrink_factor;
        // The first test is cheap, and the second one also covers what the state holds besides messages and queues.
        const uint64_t items = data->state().messages() + data->state().queue_count();
        if (copied + items * message_overhead_bytes > bytes_max) continue;
        const uint64_t written = copied + data->state().memory_bytes();
        if (written > bytes_max || written > host_.storage().free_bytes()) continue;
        replica->take_snapshot();
        truncate_log();  // quiet groups would keep the backlog's part of the log
    }
}

// A follower without room for the next entries never gets to the deletes behind them. Once this leader's log is
// truncated, the follower is sent a snapshot instead, which has only the live messages.
void SpaceReclaimer::help_full_followers() {
    const Instant now = host_.env().clock.now();
    const auto before = std::exchange(stalls_, {});
    for (const auto& [id, replica] : groups_.replicas()) {
        if (!replica->started() || !replica->status().leader_ready || replica->body_hold().holds()) continue;
        for (const raft::PeerStatus& peer : replica->peers()) {
            if (!host_.disk_full(peer.id) || !peer.active || peer.learner) continue;
            if (peer.match >= replica->status().applied || peer.match < host_.storage().ends_of(id).snapshot) continue;
            const auto known = before.find({id, peer.id});
            const bool is_same = known != before.end() && known->second.match == peer.match;
            const Stall stall = stalls_[{id, peer.id}] = is_same ? known->second : Stall{peer.match, now};
            const bool is_stalled = now - stall.since >= host_.env().tuning.stuck_disk_patience;
            if (is_stalled && copied_bytes(id) <= segment_bytes_ / 2) replica->take_snapshot();
        }
    }
}

}  // namespace quern::replica
