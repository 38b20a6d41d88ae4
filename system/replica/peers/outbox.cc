#include "system/replica/peers/outbox.h"

#include <iterator>

#include "system/base/limits.h"
#include "system/base/tuning.h"

namespace quern::replica {

namespace {

// What an entry takes on the wire beside its payload.
constexpr size_t entry_overhead_bytes = 32;

// True for messages that may go through a relay. Votes may not: who leads must reach a majority directly, since clients
// must reach it, too.
bool carries_the_log(raft::MessageKind kind) {
    using raft::MessageKind;
    return kind == MessageKind::append_request || kind == MessageKind::append_response ||
           kind == MessageKind::heartbeat_request || kind == MessageKind::heartbeat_response;
}

std::vector<wire::RaftMessage> select_appends(std::span<const wire::RaftMessage> messages, bool appends) {
    std::vector<wire::RaftMessage> some;
    for (const wire::RaftMessage& message : messages) {
        if ((message.message.kind == raft::MessageKind::append_request) == appends) some.push_back(message);
    }
    return some;
}

BufferChain raft_frame(wire::Encoded messages) {
    return wire::encode_frame(wire::FrameKind::raft, 0, std::move(messages.head), std::move(messages.attachments));
}

}  // namespace

size_t messages_of_a_frame(std::span<const wire::RaftMessage> messages, size_t bytes_target) {
    size_t count = 0;
    for (size_t bytes = 0; count < messages.size(); ++count) {
        for (const raft::Entry& entry : messages[count].message.entries) {
            bytes += entry.payload.size() + entry_overhead_bytes;
        }
        if (count > 0 && bytes > bytes_target) break;
    }
    return count;
}

void Outbox::set_link(NodeId peer, link::Link* link) {
    if (link == nullptr) {
        peers_.erase(peer);
    } else {
        peers_[peer].link = link;
    }
}

// Returns the peer if its link is up, else null.
Outbox::Peer* Outbox::up(NodeId peer) {
    const auto found = peers_.find(peer);
    return found != peers_.end() && found->second.link->up() ? &found->second : nullptr;
}

void Outbox::add(const Uuid& incarnation, raft::Message message) {
    Peer* way = up(message.to);
    if (way == nullptr && carries_the_log(message.kind)) {
        way = up(choose_relay_(message.to));
        message.relayed = true;
    }
    if (way == nullptr || env_.faults.cut_off_from(message.group)) return;
    if (observer_ != nullptr) observer_->message_leaves(self_, message);
    way->messages.push_back({incarnation, std::move(message)});
}

void Outbox::relay(wire::RaftMessage message) {
    if (Peer* way = up(message.message.to)) way->messages.push_back(std::move(message));
}

void Outbox::flush() {
    for (auto& [id, peer] : peers_) {
        if (peer.messages.empty()) continue;
        leaving_.swap(peer.messages);
        if (!env_.faults.fire(FaultPoint::frame_dropped)) {
            send(*peer.link, leaving_);
            if (env_.faults.fire(FaultPoint::frame_duplicated)) send(*peer.link, leaving_);
        }
        repeat_earlier(peer);
        leaving_.clear();
    }
}

// Sends a turn's messages a second time, after later ones, as a network may delay or repeat them. They are at most as
// late as a machine in between may stand still. That needs a bound, since a follower may have nothing to send to a peer
// for hours.
void Outbox::repeat_earlier(Peer& peer) {
    QUERN_ASSERT(peer.earlier.empty() || peer.turns_until > 0);
    constexpr Duration late_max = Duration::seconds(2);
    if (peer.earlier.empty()) {
        if (!env_.faults.fire(FaultPoint::frame_repeated)) return;
        constexpr uint32_t turns_between[] = {1, 2, 1, 8};
        peer.turns_until = turns_between[repeated_++ % std::size(turns_between)];
        peer.earlier = leaving_;
        peer.earlier_left = env_.clock.now();
    } else if (env_.clock.now() > peer.earlier_left + late_max) {
        peer.earlier.clear();
    } else if (--peer.turns_until == 0) {
        send(*peer.link, peer.earlier);
        peer.earlier.clear();
    }
}

void Outbox::send(link::Link& link, std::span<const wire::RaftMessage> messages) {
    while (!messages.empty()) {
        const auto frame = messages.first(messages_of_a_frame(messages, env_.tuning.raft_frame_bytes_target));
        messages = messages.subspan(frame.size());
        if (link.queued_bytes() > env_.tuning.write_bytes_target) {
            send_on_full(link, frame);
        } else {
            link.send(raft_frame(wire::encode_raft(frame)));
        }
    }
}

// Sends on a link whose queue is long. Votes and heartbeats go before what clients have sent. Appends keep their
// order, also empty ones, which the follower would otherwise reject. They are dropped if there is too much, as on a
// network that cannot keep up: raft sends them again, while a full queue would end the link.
void Outbox::send_on_full(link::Link& link, std::span<const wire::RaftMessage> messages) {
    const std::vector<wire::RaftMessage> small = select_appends(messages, false);
    if (!small.empty()) link.send_first(raft_frame(wire::encode_raft(small)));
    const std::vector<wire::RaftMessage> large = select_appends(messages, true);
    if (large.empty()) return;
    wire::Encoded encoded = wire::encode_raft(large);
    if (link.queued_bytes() + encoded.attachments.size() > env_.tuning.raft_queued_bytes_max) return;
    link.send(raft_frame(std::move(encoded)));
}

}  // namespace quern::replica
