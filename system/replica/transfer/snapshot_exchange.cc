#include "system/replica/transfer/snapshot_exchange.h"

#include <algorithm>

#include "system/base/tuning.h"

namespace quern::replica {

bool SnapshotExchange::has_its_turn(const GroupReplica& group, NodeId peer) {
    const Instant now = env_.clock.now();
    const bool newcomer = raft::contains(group.configuration().learners, peer);
    std::set<GroupId> sent;
    for (const auto& copy : to_newcomers_) sent.insert(copy.first);
    if (newcomer && !sent.contains(group.group()) &&
        !newcomer_turns_.admit(NodeId{}, group.group(), sent.size(), now)) {
        return false;
    }
    const auto to_peer = std::count_if(senders_.begin(), senders_.end(),
                                       [peer](const auto& sender) { return sender.first.second == peer; });
    if (!turns_.admit(peer, group.group(), static_cast<size_t>(to_peer), now)) return false;
    if (newcomer) to_newcomers_.emplace(group.group(), peer);
    return true;
}

CopyState SnapshotExchange::copy_state(GroupId group, NodeId peer) const {
    if (const auto sender = senders_.find({group, peer}); sender != senders_.end()) return sender->second->taken();
    const Instant now = env_.clock.now();
    return {.waits_for_turn = newcomer_turns_.waits(NodeId{}, group, now) || turns_.waits(peer, group, now)};
}

void SnapshotExchange::send(GroupReplica& group, NodeId peer) {
    const auto key = std::make_pair(group.group(), peer);
    if (!links_.has(peer) || senders_.contains(key) || !has_its_turn(group, peer)) return group.snapshot_put_off(peer);
    auto sender = std::make_unique<SnapshotSender>(
        env_, group, self_, peer,
        [this, peer](wire::FrameKind kind, wire::Encoded message, Instant deadline,
                     Callback<void(Result<wire::Frame>)> answered) {
            links_.ask(peer, kind, std::move(message), deadline, std::move(answered));
        },
        [this, &group, peer](LogIndex index, bool ok) { sent(group, peer, index, ok); });
    SnapshotSender& started = *sender;
    senders_.emplace(key, std::move(sender));
    group.set_activity(Activity::sending_snapshot, true);
    started.start();
}

// Reports the end of a snapshot to its group, and destroys the sender, which calls this.
void SnapshotExchange::sent(GroupReplica& group, NodeId peer, LogIndex index, bool ok) {
    const GroupId id = group.group();
    group.snapshot_sent(peer, index, ok);
    const size_t ended = senders_.erase({id, peer});
    QUERN_ASSERT(ended == 1);
    to_newcomers_.erase({id, peer});
    const auto other = senders_.lower_bound({id, NodeId{}});
    group.set_activity(Activity::sending_snapshot, other != senders_.end() && other->first.first == id);
}

void SnapshotExchange::offer(storage::NodeStorage& storage, GroupReplica* group, const wire::SnapshotOffer& offer,
                             Answer answer) {
    wire::SnapshotReply reply;
    reply.group = offer.group;
    reply.snapshot_index = offer.meta.index;
    if (group == nullptr || group->incarnation() != offer.incarnation) return answer(reply);
    if (group->has_applied(offer.meta.index)) {
        // The leader has missed our acknowledgements, and cut its log since. Unless it learns that we have all of the
        // snapshot, it goes on offering it, and never sends the entries after it.
        reply.accepted = reply.done = true;
        return answer(reply);
    }
    if (!group->wants_snapshot(offer.meta, offer.from, offer.term)) return answer(reply);
    std::unique_ptr<SnapshotReceiver>& receiver = receivers_[offer.group];
    if (receiver != nullptr) {
        if (receiver->busy()) return answer(reply);
        keep_bodies(*receiver);
    }
    // Each attempt would fill the disk again, and throw away what it has received.
    const auto pause = paused_until_.find(offer.group);
    if (pause != paused_until_.end() && env_.clock.now() < pause->second &&
        storage.space() == storage::SpaceState::hard) {
        receivers_.erase(offer.group);
        return answer(reply);
    }
    paused_until_.erase(offer.group);
    receiver = std::make_unique<SnapshotReceiver>(env_, storage, *group, offer);
    group->snapshot_arrives();
    receiver->start(std::move(answer));
}

void SnapshotExchange::chunk(GroupReplica* group, wire::SnapshotChunk chunk, Answer answer) {
    const GroupId id = chunk.group;
    const auto found = receivers_.find(id);
    if (found == receivers_.end() || group == nullptr) {
        wire::SnapshotReply refusal;
        refusal.group = id;
        refusal.snapshot_index = chunk.snapshot_index;
        return answer(refusal);
    }
    group->snapshot_arrives();
    found->second->chunk(std::move(chunk),
                         [this, answer = std::move(answer), id](const wire::SnapshotReply& reply) mutable {
                             answer(reply);
                             // The receiver is still running, so it is removed from the loop.
                             env_.loop.post(guard_.wrap([this, id] {
                                 const auto ended = receivers_.find(id);
                                 if (ended == receivers_.end() || !ended->second->ended()) return;
                                 keep_bodies(*ended->second);
                                 receivers_.erase(ended);
                             }));
                         });
}

void SnapshotExchange::keep_bodies(SnapshotReceiver& receiver) {
    if (receiver.met_full_disk())
        paused_until_[receiver.group().group()] = env_.clock.now() + env_.tuning.snapshot_resend_pause * 10;
    // Earlier attempts may be what fills the disk.
    if (const auto earlier = leftovers_.find(receiver.group().group());
        receiver.met_full_disk() && earlier != leftovers_.end()) {
        receiver.group().drop_unless_live(earlier->second.bodies);
        leftovers_.erase(earlier);
    }
    const std::vector<BodyRef> stored = receiver.take_stored();
    if (stored.empty()) return;
    Leftover& leftover = leftovers_[receiver.group().group()];
    leftover.group = &receiver.group();
    leftover.index = std::max(leftover.index, receiver.index());
    leftover.bodies.insert(leftover.bodies.end(), stored.begin(), stored.end());
}

void SnapshotExchange::forget_overtaken() {
    std::erase_if(receivers_, [this](const auto& entry) {
        if (!entry.second->overtaken()) return false;
        keep_bodies(*entry.second);
        return true;
    });
    // A snapshot that is under way counts on the bodies that are here.
    std::erase_if(leftovers_, [this](const auto& entry) {
        const Leftover& leftover = entry.second;
        if (receivers_.contains(entry.first) || !leftover.group->has_applied(leftover.index)) return false;
        leftover.group->drop_unless_live(leftover.bodies);
        return true;
    });
}

bool SnapshotExchange::forget(GroupId group) {
    std::erase_if(senders_, [group](const auto& sender) { return sender.first.first == group; });
    std::erase_if(to_newcomers_, [group](const auto& copy) { return copy.first == group; });
    const auto receiver = receivers_.find(group);
    if (receiver != receivers_.end() && receiver->second->busy()) return false;
    receivers_.erase(group);
    leftovers_.erase(group);
    paused_until_.erase(group);
    return true;
}

}  // namespace quern::replica
