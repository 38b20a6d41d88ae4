#include "system/replica/host/host.h"

#include <algorithm>

#include "system/base/open_work.h"
#include "system/base/tuning.h"
#include "system/replica/host/leadership.h"
#include "system/replica/host/loss_repair.h"
#include "system/replica/host/membership/membership.h"
#include "system/replica/host/peer_port.h"
#include "system/replica/host/peer_service.h"
#include "system/replica/host/registry/courier_calls.h"
#include "system/replica/host/registry/hosted_groups.h"
#include "system/replica/host/registry/options.h"
#include "system/replica/host/registry/turn.h"
#include "system/replica/host/scrubber.h"
#include "system/replica/host/space_reclaimer.h"
#include "system/replica/transfer/snapshot_exchange.h"

namespace quern::replica {

namespace {

PeerLinks::Options link_options(const HostOptions& options) {
    PeerLinks::Options links;
    links.self = options.self;
    links.cluster = options.cluster;
    links.keys = options.keys;
    links.nodes = initial_members(options);
    links.certificate = options.own.certificate;
    links.election_timeout = options.election_timeout;
    links.ping_interval = options.ping_interval;
    links.observer = options.observer;
    return links;
}

}  // namespace

class ReplicaHost::Impl final : private GroupHost, private PeerLinksHandler {
public:
    Impl(Env& env, HostOptions options, Callback<void(const Error&)> fatal);
    ~Impl() override;

    void start(Callback<void(Result<void>)> ready);
    const ClusterView& view() const { return membership_.view(); }
    void opened(std::unique_ptr<storage::NodeStorage> storage, Callback<void(Result<void>)> ready);
    void every_ping();
    void nodes_changed();
    void session_began(NodeId peer);
    Room own_room() const;

    // GroupHost
    Env& env() override { return env_; }
    NodeId self() const override { return options_.self; }
    ReplicaObserver* observer() override { return options_.observer; }
    storage::NodeStorage& storage() override { return *storage_; }
    Outbox& outbox() override { return links_.outbox(); }
    void mark_dirty(GroupReplica& group) override { turn_.mark_dirty(group); }
    void call_couriers() override { couriers_.call_soon(); }
    void send_snapshot(GroupReplica& group, NodeId peer) override { snapshots_.send(group, peer); }
    std::vector<NodeId> peer_nodes() const override { return links_.nodes(); }
    std::optional<Duration> round_trip(NodeId node) const override { return links_.round_trip(node); }
    void ask_peer(NodeId peer, const wire::RepairRequest& request,
                  Callback<void(Result<wire::RepairReply>)> done) override;
    void storage_failed(const Error& error) override;
    void status_changed(GroupReplica& group) override;
    void probe_links() override { links_.probe(); }
    uint32_t level() const override { return view().level(); }
    bool disk_full(NodeId node) const override { return room(node).disk_bytes == 0; }
    Room room(NodeId node) const override;
    // PeerLinksHandler
    void on_link_changed(NodeId peer, raft::LinkChange change) override;
    void on_link_made(const std::string& address) override;
    void on_pong() override;
    void on_peer_met(NodeId peer) override { membership_.on_peer_met(peer); }
    void on_stranger(const link::Link& link) override { membership_.on_stranger(link); }
    void on_expelled(const Error& reason) override { storage_failed(was_expelled(options_.self, reason)); }
    bool heard_from(NodeId peer, Instant since) const override { return port_.heard_from(peer, since); }
    MemoryUse own_memory() const override { return groups_.message_room().use(); }
    metadata::Impairments own_impairments() const override { return reporter_.health().impairments(); }

    Env& env_;
    const HostOptions options_;
    Callback<void(const Error&)> fatal_;
    PeerLinks links_;
    std::unique_ptr<storage::NodeStorage> storage_;
    HostedGroups groups_;
    Turn turn_;
    Leadership leadership_;
    SnapshotExchange snapshots_;
    Membership membership_;
    SpaceReclaimer reclaimer_;
    Scrubber scrubber_;
    LossRepair loss_repair_;
    Reporter reporter_;
    CourierCalls couriers_;
    PeerService requests_;
    PeerPort port_;
    OwnedTimer ping_timer_;
    LifeGuard guard_;
};

ReplicaHost::Impl::Impl(Env& env, HostOptions options, Callback<void(const Error&)> fatal)
    : env_(env),
      options_(std::move(options)),
      fatal_(std::move(fatal)),
      links_(env, link_options(options_), *this),
      groups_(*this, links_.clock(), options_, [this] { membership_.catalogue_changed(); }),
      turn_(env, links_.outbox(), [this](const Error& error) { storage_failed(error); }),
      leadership_(*this, options_, groups_, links_),
      snapshots_(env, links_, options_.self, options_.heartbeat_interval * 4 + env.tuning.snapshot_resend_pause),
      membership_(*this, options_, groups_, links_, snapshots_, [this] { nodes_changed(); }),
      reclaimer_(*this, options_, groups_),
      scrubber_(*this, groups_, options_.scrub),
      loss_repair_(*this, groups_),
      reporter_(*this, options_, groups_, links_, membership_, scrubber_, turn_.disk()),
      couriers_(env, options_.self, groups_, membership_.calls()),
      requests_(*this, options_, groups_, turn_, links_, snapshots_, membership_, reporter_, couriers_),
      port_(env, options_, membership_.view(), requests_,
            {.on_began = [this](NodeId node) { session_began(node); },
             .on_ended = [this](NodeId node) { links_.session_ended(node); }}),
      ping_timer_(env.timers) {
    if (options_.hold_expiry) links_.clock().correction().hold_expiry();
}

ReplicaHost::Impl::~Impl() {
    // Sessions cancel their requests in the groups and on the links, so they go first.
    port_.clear();
}

void ReplicaHost::Impl::start(Callback<void(Result<void>)> ready) {
    storage::NodeStorage::open(
        env_, options_.storage,
        guard_.wrap([this, ready = std::move(ready)](Result<std::unique_ptr<storage::NodeStorage>> storage) mutable {
            if (!storage) return ready(fail(std::move(storage.error())));
            opened(std::move(*storage), std::move(ready));
        }));
}

void ReplicaHost::Impl::opened(std::unique_ptr<storage::NodeStorage> storage, Callback<void(Result<void>)> ready) {
    storage_ = std::move(storage);
    turn_.set_log([this](std::vector<storage::GroupChange> changes, Callback<void(Result<void>)> durable) {
        storage_->write(std::move(changes), std::move(durable));
    });
    turn_.disk().set_test_write([this](Callback<void()> done) { storage_->probe(std::move(done)); });
    Result<void> listening = port_.open();
    if (!listening) return ready(std::move(listening));
    std::vector<storage::RecoveredGroup> recovered = storage_->take_recovered();
    const auto has_log = [](const storage::RecoveredGroup& group) {
        return group.snapshot_index || !group.entries.empty();
    };
    if (std::ranges::any_of(recovered, has_log)) requests_.note_stored_data();
    links_.connect(storage_->superblock().node_uuid);
    groups_.start(std::move(recovered), guard_.wrap([this, ready = std::move(ready)](Result<void> started) mutable {
        if (started) {
            membership_.start(port_.process());
            scrubber_.start();
            storage_->watch_files(loss_repair_);
            every_ping();
        }
        ready(std::move(started));
    }));
}

void ReplicaHost::Impl::every_ping() {
    const Instant now = env_.clock.now();
    links_.ping();
    membership_.every_ping();
    leadership_.inject_transfer();
    leadership_.hand_over_if_disk_fails(storage_->holds_writes() || turn_.disk().is_stuck());
    leadership_.move_to_best_connected();
    leadership_.hand_over_if_time_lacks();
    leadership_.adapt_elections();
    for (const auto& [id, replica] : groups_.replicas()) {
        if (QueueService* data = groups_.data(id)) data->ticks().follow_jump();
    }
    reclaimer_.every_ping();
    reclaimer_.free_log_space();
    snapshots_.forget_overtaken();
    reporter_.measure();
    ping_timer_.start(now + options_.ping_interval, [this] { every_ping(); });
    leadership_.expect_answers(now);
}

void ReplicaHost::Impl::nodes_changed() {
    port_.nodes_changed();
    if (options_.nodes_changed) options_.nodes_changed();
}

void ReplicaHost::Impl::session_began(NodeId peer) {
    links_.session_began(peer);
    membership_.session_began(peer);
}

void ReplicaHost::Impl::on_pong() {
    membership_.on_pong();
    leadership_.move_to_best_connected();  // a link that comes and goes may be down again at the next ping
}

void ReplicaHost::Impl::on_link_made(const std::string& address) {
    port_.know(address);
    // The next ping goes out at once, since a starting cluster waits for agreement on the time.
    if (ping_timer_.pending()) ping_timer_.start(env_.clock.now(), [this] { every_ping(); });
}

void ReplicaHost::Impl::on_link_changed(NodeId peer, raft::LinkChange change) {
    for (const auto& [id, group] : groups_.replicas()) group->link_changed(peer, change);
}

void ReplicaHost::Impl::status_changed(GroupReplica& group) {
    port_.status_changed(group.group(), group.status());
    membership_.status_changed(group.group());
}

void ReplicaHost::Impl::ask_peer(NodeId peer, const wire::RepairRequest& request,
                                 Callback<void(Result<wire::RepairReply>)> done) {
    link::Link* link = links_.connected(peer);
    if (link == nullptr) {
        return env_.loop.post(guard_.wrap(
            [done = std::move(done)]() mutable { done(fail(ErrorCode::unavailable, "the peer is not connected")); }));
    }
    link->request(wire::FrameKind::repair, wire::encode(request), env_.clock.now() + env_.tuning.repair_answer_timeout,
                  guard_.wrap([done = std::move(done)](Result<wire::Frame> frame) mutable {
                      if (!frame) return done(fail(std::move(frame.error())));
                      done(wire::decode_repair_reply(*frame));
                  }));
}

void ReplicaHost::Impl::storage_failed(const Error& error) {
    if (turn_.stopped()) return;
    turn_.stop();
    membership_.stop();
    env_.log.write(LogLevel::error, {"host", "stopping"}, "stopping: " + error.to_string());
    env_.loop.post(guard_.wrap([this, error] { fatal_(error); }));
}

Room ReplicaHost::Impl::room(NodeId node) const { return node == options_.self ? own_room() : links_.room(node); }

Room ReplicaHost::Impl::own_room() const {
    Room own{.messages = own_memory().room()};
    const storage::SpaceState space = storage_->space();
    if (space != storage::SpaceState::ok)
        own.disk_bytes = space == storage::SpaceState::hard ? 0 : storage_->room_bytes();
    return own;
}

ReplicaHost::ReplicaHost(Env& env, HostOptions options, Callback<void(const Error&)> fatal)
    : impl_(std::make_unique<Impl>(env, std::move(options), std::move(fatal))) {}
ReplicaHost::~ReplicaHost() = default;

void ReplicaHost::start(Callback<void(Result<void>)> ready) { impl_->start(std::move(ready)); }
PeerRequests& ReplicaHost::requests() { return impl_->requests_; }
void ReplicaHost::watch_leading(Callback<void(const wire::Leading&)> told) {
    impl_->port_.watch_leading(std::move(told));
}
void ReplicaHost::drain() {
    impl_->leadership_.leave_all();
    if (impl_->storage_ != nullptr) impl_->storage_->check_files_now();  // a lost file is still open
}
bool ReplicaHost::failed() const { return impl_->turn_.stopped(); }
const Endpoint& ReplicaHost::peer_endpoint() const { return impl_->port_.local(); }
RecentUsers& ReplicaHost::recent_users() { return impl_->groups_.recent_users(); }
Env& ReplicaHost::env() { return impl_->env_; }
NodeId ReplicaHost::self() const { return impl_->options_.self; }
uint64_t ReplicaHost::messages() const { return impl_->groups_.message_room().held(); }
const HostedGroups::Replicas& ReplicaHost::groups() const { return impl_->groups_.replicas(); }
const metadata::Catalogue& ReplicaHost::catalogue() const { return impl_->groups_.catalogue(); }
const ClusterView& ReplicaHost::view() const { return impl_->membership_.view(); }
const Membership& ReplicaHost::membership() const { return impl_->membership_; }
Reporter& ReplicaHost::reporter() { return impl_->reporter_; }
const Reporter& ReplicaHost::reporter() const { return impl_->reporter_; }
CatalogueCalls& ReplicaHost::catalogue_calls() { return impl_->membership_.calls(); }
const queue::GroupState* ReplicaHost::led_state(GroupId group) const { return impl_->groups_.led_state(group); }
const ConsumerBook& ReplicaHost::consumers() { return impl_->groups_.traffic().consumers; }
bool ReplicaHost::is_connected() const { return impl_->links_.all_up(); }
bool ReplicaHost::is_ready(NodeId peer) const { return impl_->links_.is_ready(peer); }
const QueueService* ReplicaHost::data(GroupId group) const { return impl_->groups_.data(group); }
const storage::NodeStorage* ReplicaHost::node_storage() const { return impl_->storage_.get(); }

void ReplicaHost::ask_status(NodeId node, Callback<void(Result<wire::QueryReply>)> done) {
    if (node == self())
        return requests().query(wire::GroupStatus{},
                                [done = std::move(done)](wire::QueryReply reply) mutable { done(std::move(reply)); });
    // An earlier release shows a disk that hangs only in its report.
    const wire::GroupStatus status{.look = std::make_shared<metadata::Look>()};
    impl_->links_.ask(node, wire::FrameKind::query, wire::encode(wire::Query(status)),
                      env().clock.now() + env().tuning.node_answer_patience,
                      [done = std::move(done)](const Result<wire::Frame>& frame) mutable {
                          done(frame.and_then(wire::decode_query_reply));
                      });
}

void ReplicaHost::keys_changed(bool fewer) {
    impl_->links_.keys_changed(fewer);
    if (!fewer) return;
    impl_->port_.end_sessions(
        Error(ErrorCode::connection_closed, "one of the cluster's secrets was retired: log in again"));
}

bool ReplicaHost::healthy() const {
    if (impl_->storage_ == nullptr || impl_->turn_.stopped() || view().groups().empty()) return false;
    return std::ranges::all_of(view().groups(), [this](const auto& entry) {
        const auto& [id, record] = entry;
        if (!metadata::has(record.replicas, self()) || !metadata::has(record.wanted(), self())) return true;
        const GroupReplica* replica = impl_->groups_.replica(id);
        return replica != nullptr && replica->status().leader;
    });
}

void ReplicaHost::check_invariants() const {
    if (impl_->storage_ != nullptr) impl_->storage_->check_invariants();
    impl_->links_.check_invariants();
    catalogue().check_invariants();
}

void ReplicaHost::list_work(OpenWork& work) const {
    if (impl_->storage_ != nullptr) impl_->storage_->list_work(work);
    impl_->links_.list_work(work);
    impl_->groups_.list_work(work);
    impl_->turn_.list_work(work);
    impl_->snapshots_.list_work(work);
    impl_->requests_.list_work(work);
    impl_->port_.list_work(work);
}

}  // namespace quern::replica
