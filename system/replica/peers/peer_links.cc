#include "system/replica/peers/peer_links.h"

#include <algorithm>

#include "system/base/planted/planted_bug.h"
#include "system/base/secret_fingerprints.h"
#include "system/base/tuning.h"
#include "system/link/node_name.h"
#include "system/wire/relay_messages.h"

namespace quern::replica {

namespace {

std::vector<NodeId> ids_of(const std::vector<metadata::NodeRecord>& nodes) {
    std::vector<NodeId> ids;
    for (const metadata::NodeRecord& node : nodes) ids.push_back(node.id);
    return ids;
}

}  // namespace

PeerLinks::PeerLinks(Env& env, Options options, PeerLinksHandler& handler)
    : env_(env),
      options_(std::move(options)),
      handler_(handler),
      clock_({.sample_age_max = env.tuning.clock_sample_age_max, .holdover_max = env.tuning.clock_holdover_max},
             options_.self, ids_of(options_.nodes)),
      outbox_(env, options_.self, options_.observer,
              [this](NodeId to) { return reachability_.relay_to(to, env_.clock.now()); }),
      reachability_(options_.self, ping_patience()) {}

// How long a link that elections need may take: long enough for a slow disk or network, short enough for the next
// election.
Duration PeerLinks::link_patience() const {
    return std::max(options_.election_timeout * 2, env_.tuning.peer_link_patience_min);
}

void PeerLinks::connect(const NodeUuid& uuid) {
    uuid_ = uuid;
    for (const metadata::NodeRecord& node : options_.nodes) set_node(node);
}

void PeerLinks::set_node(const metadata::NodeRecord& node, bool needed) {
    if (node.id == options_.self || !node.storage) return;
    const bool wanted = needed && node.state != metadata::NodeStateKind::removed;
    if (const auto old = peers_.find(node.id); old != peers_.end()) {
        const Endpoint& at = old->second.link->options().endpoint;
        if (wanted && at.host == node.host && at.port == node.peer_port) return;
        link::destroy_when_answered(env_.loop, std::move(old->second.link));
        peers_.erase(old);
        outbox_.set_link(node.id, nullptr);
        reachability_.forget(node.id);
        clock_.forget(node.id);
        if (options_.observer != nullptr) options_.observer->peer_forgotten(options_.self, node.id);
        handler_.on_link_changed(node.id, raft::LinkChange::lost);
    }
    if (wanted) add_peer(node);
}

void PeerLinks::add_peer(const metadata::NodeRecord& node) {
    link::Link::Options options;
    options.endpoint = {node.host, node.peer_port};
    options.port = wire::Port::peer;
    options.name = link::to_string({options_.self, uuid_, options_.certificate});
    options.certificate = link::certificate_name(options_.cluster, node.certificate_number());
    options.node = node.id;
    options.secret = options_.keys->current().peer;
    options.software = "quernd";
    options.frame_bytes_max = limits::frame_bytes_max_peer;
    options.backoff_max = options.refusal_pause = env_.tuning.peer_redial_max;
    options.redial_at_once = true;
    options.backoff_min = env_.tuning.peer_redial_min;
    // If a ping gets no answer, and nothing else comes either, the stream may be half-open.
    options.silence_max = ping_patience();
    // An attempt to connect may begin while nothing comes through. It must not last for several elections after
    // that.
    options.handshake_timeout = link_patience();
    const AnswerTimes answers(options_.ping_interval, options_.election_timeout);
    Peer& peer = peers_.emplace(node.id, Peer{answers}).first->second;
    peer.link = std::make_unique<link::Link>(env_, std::move(options), *this);
    outbox_.set_link(node.id, peer.link.get());
    peer.link->start();
}

void PeerLinks::keys_changed(bool anew) {
    for (auto& [id, peer] : peers_) peer.link->set_secret(options_.keys->current().peer, anew);
}

// Pings all connected peers. Each answer is also a sample of the peer's clock.
void PeerLinks::ping() {
    const Instant now = env_.clock.now();
    clock_.own(now, env_.clock.wall());
    without_time_since_ = clock_.time(now) ? std::nullopt : std::optional(without_time_since_.value_or(now));
    for (auto& [id, peer] : peers_) {
        if (!peer.link->up()) continue;
        const uint64_t delivered = peer.link->delivered_bytes();
        peer.link->request(wire::FrameKind::ping, wire::encode(wire::Ping{now}), now + ping_patience(),
                           guard_.wrap([this, node = id, now, delivered](Result<wire::Frame> frame) {
                               if (!frame) return handler_.on_link_changed(node, raft::LinkChange::lost);
                               Result<wire::Pong> pong = wire::decode_pong(*frame);
                               if (pong && has(node)) on_pong(node, now, delivered, std::move(*pong));
                           }));
    }
}

// `sent` is our own note of when the ping left. The time that the peer echoes could be anything.
void PeerLinks::on_pong(NodeId node, Instant sent, uint64_t delivered_before, wire::Pong pong) {
    const Instant now = env_.clock.now();
    Peer& peer = peers_.at(node);
    peer.room = pong.room;
    peer.memory.on_report({pong.messages_max, pong.messages_held}, handler_.own_memory());
    // Earlier releases report only these two.
    peer.impairments = pong.impairments | (pong.lacks_time ? metadata::impairment::no_time : 0) |
                       (pong.room.disk_bytes == 0 ? metadata::impairment::disk_full : 0);
    peer.ready = pong.ready;
    peer.alive_at = sent;
    peer.answers.add(now - sent, now);
    reachability_.on_pong(node, std::move(pong.reaches), now);
    reachability_.on_round_trip(node, now - sent, peer.link->delivered_bytes() - delivered_before,
                                std::move(pong.slow_peers));
    clock_.sample(node, sent, now, pong.wall, pong.time);
    if (std::exchange(peer.level, std::max(pong.level, fixed_level)) == 0) handler_.on_peer_met(node);
    handler_.on_pong();
}

void PeerLinks::probe() {
    const Instant now = env_.clock.now();
    if (now < probed_until_) return;
    probed_until_ = now + link_patience();
    for (auto& [id, peer] : peers_) peer.link->probe(probed_until_);
}

std::vector<NodeId> PeerLinks::silent_since(Instant since) const {
    std::vector<NodeId> silent;
    for (const auto& [id, peer] : peers_) {
        if (peer.link->up() && peer.link->heard() < since) silent.push_back(id);
    }
    return silent;
}

Duration PeerLinks::slowest_answer() const {
    Duration slowest{};
    for (const auto& [id, peer] : peers_) {
        if (peer.link->up()) slowest = std::max(slowest, peer.answers.usual_worst());
    }
    return slowest;
}

void PeerLinks::ask(NodeId to, wire::FrameKind kind, wire::Encoded message, Instant deadline,
                    Callback<void(Result<wire::Frame>)> done) {
    const Instant now = env_.clock.now();
    if (!has(to)) {
        return env_.loop.post(guard_.wrap([done = std::move(done)]() mutable {
            done(fail(ErrorCode::connection_refused, "the node is not known here"));
        }));
    }
    link::Link& direct = link(to);
    const NodeId relay = direct.up() ? NodeId{} : reachability_.relay_to(to, now);
    if (!relay) {
        direct.request(kind, std::move(message), deadline, std::move(done));
        return;
    }
    const int64_t left_ms = std::max<int64_t>(1, (deadline - now).to_milliseconds());
    link(relay).request(wire::FrameKind::relay, wire::encode_relay({to, kind, left_ms}, std::move(message)), deadline,
                        [done = std::move(done)](Result<wire::Frame> frame) mutable {
                            if (frame && frame->kind == wire::FrameKind::relay_failed) {
                                const Result<wire::RelayFailed> failed = wire::decode_relay_failed(*frame);
                                const bool sent = !failed || failed->sent;
                                return done(fail(sent ? ErrorCode::connection_reset : ErrorCode::connection_refused,
                                                 "the request could not be forwarded"));
                            }
                            done(std::move(frame));
                        });
}

link::Link* PeerLinks::connected(NodeId peer) {
    const auto found = peers_.find(peer);
    return found != peers_.end() && found->second.link->up() ? found->second.link.get() : nullptr;
}

std::optional<Duration> PeerLinks::round_trip(NodeId node) const {
    const auto found = peers_.find(node);
    if (found == peers_.end() || !found->second.link->up()) return std::nullopt;
    return found->second.answers.shortest();
}

std::vector<NodeId> PeerLinks::nodes() const {
    std::vector<NodeId> nodes;
    for (const auto& [id, peer] : peers_) nodes.push_back(id);
    return nodes;
}

Room PeerLinks::room(NodeId node) const {
    const auto peer = peers_.find(node);
    if (peer == peers_.end()) return {};
    if (peer->second.level > 0) return peer->second.room;
    return {.messages = peer->second.memory.room_while_down(handler_.own_memory())};
}

std::pair<uint32_t, Instant> PeerLinks::level(NodeId node) const {
    const auto peer = peers_.find(node);
    return peer == peers_.end() ? std::pair(0u, Instant{}) : std::pair(peer->second.level, peer->second.up_since);
}

bool PeerLinks::lacks_time(NodeId node) const {
    if (node != options_.self) return (impairments(node) & metadata::impairment::no_time) != 0;
    const Instant now = env_.clock.now();
    return without_time_since_ && now - *without_time_since_ > ping_patience() && !clock_.knows_time(now);
}

void PeerLinks::session_began(NodeId node) {
    const auto found = peers_.find(node);
    if (found == peers_.end()) return;
    Peer& peer = found->second;
    peer.met = true;
    peer.refused = false;  // the next attempt shows whether that still holds
    peer.link->dial_now();
}

// Reports a peer's process as dead if its connections have ended, ours to it and its own to us, and nobody listens
// at its port. One of these signs alone could also be a cut link or a full backlog.
void PeerLinks::look_for_death(NodeId id) {
    const auto found = peers_.find(id);
    if (found == peers_.end()) return;
    Peer& peer = found->second;
    // A connection may have been cut without notice. Then nothing comes on it any more, not even a ping.
    if (!peer.met || !peer.refused || handler_.heard_from(id, env_.clock.now() - ping_patience())) return;
    peer.met = PLANTED(death_reported_again);
    peer.process = 0;
    report_death(id);
}

void PeerLinks::report_death(NodeId peer) {
    if (options_.observer != nullptr) options_.observer->peer_died(options_.self, peer);
    handler_.on_link_changed(peer, raft::LinkChange::gone);
}

void PeerLinks::on_link_up(link::Link& link, const wire::HelloReply& server) {
    for (auto& [id, peer] : peers_) {
        if (peer.link.get() != &link) continue;
        const bool another = peer.process != 0 && peer.process != server.process;
        if (peer.process != server.process) peer.answers.clear();
        peer.process = server.process;
        peer.met = true;
        peer.refused = false;
        peer.up_since = env_.clock.now();
        reachability_.link_up(id);
        if (another) report_death(id);  // of the process that we knew
        if (options_.observer != nullptr) options_.observer->peer_met(options_.self, id, server.process);
        handler_.on_link_changed(id, raft::LinkChange::made);
    }
    handler_.on_link_made(link.address());
}

void PeerLinks::on_link_down(link::Link& link, const Error& reason) {
    for (auto& [id, peer] : peers_) {
        if (peer.link.get() != &link) continue;
        peer.room = {};
        peer.impairments = 0;
        peer.level = 0;
        peer.refused = reason.code == ErrorCode::connection_refused;
        reachability_.link_down(id);
        handler_.on_link_changed(id, raft::LinkChange::lost);
        look_for_death(id);
    }
    log_refusal(link, reason);
    if (reason.code == ErrorCode::data_foreign) handler_.on_expelled(reason);
    if (reason.code == ErrorCode::unavailable) handler_.on_stranger(link);
}

// Logs only errors that an operator has to fix. Links come and go without that.
void PeerLinks::log_refusal(const link::Link& link, const Error& reason) {
    const bool wrong_setup = reason.code == ErrorCode::unauthenticated || reason.code == ErrorCode::protocol_version ||
                             reason.code == ErrorCode::certificate_refused || reason.code == ErrorCode::tls_mismatch;
    if (!wrong_setup) return;
    const std::string address = link.options().endpoint.to_string();
    std::string text = "peer " + address + ": " + reason.to_string();
    if (reason.code == ErrorCode::unauthenticated) {
        text += "; this node logs in with the cluster's secret " +
                fingerprint_text(secret_fingerprints(*options_.keys).front()) + ", the first one in its secret_file";
    }
    refusals_.try_emplace(address, env_.log)
        .first->second.write(env_.clock.now(), LogLevel::warning, {"host", "peer_link"}, std::move(text));
}

}  // namespace quern::replica
