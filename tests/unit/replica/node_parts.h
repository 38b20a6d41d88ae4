// The parts of a node's storage role without the node: its groups, its turn and its links, with peers that the test
// controls. A test calls what a node would call.
#pragma once

#include <map>
#include <set>
#include <vector>

#include "system/link/acceptor.h"
#include "system/replica/host/membership/registration.h"
#include "system/replica/host/registry/hosted_groups.h"
#include "system/replica/host/registry/turn.h"
#include "system/replica/peers/peer_links.h"
#include "tests/unit/replica/serving.h"

namespace quern::replica {

class Parts final : public GroupHost, private PeerLinksHandler {
public:
    Parts(Env& env, const HostOptions& with, std::unique_ptr<storage::NodeStorage> opened)
        : options(with),
          env_(env),
          storage_(std::move(opened)),
          links(env, links_of(options), *this),
          groups(*this, links.clock(), options, [this] { ++catalogue_changes; }),
          turn(env, links.outbox(), [this](const Error& error) { storage_failed(error); }) {
        turn.set_log([this](std::vector<storage::GroupChange> changes, Callback<void(Result<void>)> durable) {
            storage_->write(std::move(changes), std::move(durable));
        });
    }
    void start() {
        links.connect(storage_->superblock().node_uuid);
        groups.start(storage_->take_recovered(), [this](Result<void> done) { ready = std::move(done); });
    }
    GroupReplica& metadata_replica() { return *groups.replica(metadata_group); }
    // Starts the groups that the catalogue has on this node, unless they run. Returns how many those were.
    size_t place_groups() {
        size_t started = 0;
        for (const metadata::GroupRecord& record : groups.catalogue().groups()) {
            if (groups.holds(record.id) || !metadata::has(record.replicas, options.self)) continue;
            groups.place(record, [](GroupReplica&) {});
            ++started;
        }
        return started;
    }

    Env& env() override { return env_; }
    storage::NodeStorage& storage() override { return *storage_; }
    Outbox& outbox() override { return links.outbox(); }
    void mark_dirty(GroupReplica& group) override { turn.mark_dirty(group); }
    void send_snapshot(GroupReplica&, NodeId) override {}
    std::vector<NodeId> peer_nodes() const override { return links.nodes(); }
    void ask_peer(NodeId, const wire::RepairRequest&, Callback<void(Result<wire::RepairReply>)>) override {}
    void storage_failed(const Error& error) override { failures.push_back(error.code); }
    void status_changed(GroupReplica&) override {}
    void call_couriers() override {}
    uint32_t level() const override { return newest_level; }
    void probe_links() override {}
    NodeId self() const override { return options.self; }
    bool disk_full(NodeId node) const override { return room(node).disk_bytes == 0; }
    Room room(NodeId node) const override {
        const auto found = rooms.find(node);
        return found == rooms.end() ? Room{} : found->second;
    }
    ReplicaObserver* observer() override { return nullptr; }

    HostOptions options;
    std::map<NodeId, Room> rooms;  // nodes that are not here have plenty
    std::vector<ErrorCode> failures;
    Result<void> ready = fail(ErrorCode::cancelled);
    size_t catalogue_changes = 0;

private:
    static PeerLinks::Options links_of(const HostOptions& options) {
        PeerLinks::Options links;
        links.self = options.self;
        links.cluster = options.cluster;
        links.keys = options.keys;
        links.nodes = options.nodes;
        links.election_timeout = options.election_timeout;
        links.ping_interval = options.ping_interval;
        return links;
    }
    void on_link_changed(NodeId peer, raft::LinkChange change) override {
        for (const auto& [id, group] : groups.replicas()) group->link_changed(peer, change);
    }
    void on_link_made(const std::string&) override {}
    void on_pong() override {}
    bool heard_from(NodeId, Instant) const override { return true; }

    Env& env_;
    std::unique_ptr<storage::NodeStorage> storage_;

public:
    PeerLinks links;  // last, since they refer to the others
    HostedGroups groups;
    Turn turn;
    CatalogueCalls calls{*this, groups, links};
};

// Votes for every candidate and stores everything it gets. Requests of clients wait until the test answers them.
class Follower final : link::AcceptorHandler, link::FrameHandler {
public:
    // `reply` is called with its Raft messages.
    Follower(Env& env, NodeId id, const ClusterKeys& keys, Callback<void(raft::Message)> reply)
        : env_(env),
          keys_(keys),
          reply_(std::move(reply)),
          acceptor_(env, {.at = {"n" + std::to_string(id.value), 9}, .port = wire::Port::peer}, *this) {
        QUERN_ASSERT(acceptor_.start());
    }
    void answer(uint64_t request, wire::FrameKind kind, wire::Encoded message) {
        session_->send(wire::encode_frame(kind, request, std::move(message.head), std::move(message.attachments)));
    }

    bool is_recovering = false;
    std::vector<NodeId> slow_peers;
    std::vector<NodeId> reaches;
    Duration clock_error;
    bool lacks_time = false;
    std::set<GroupId> asked_to_lead;
    std::set<GroupId> first_successor;    // of the present leader
    std::vector<uint64_t> forwards;       // forwarded requests that came
    std::vector<uint64_t> taken_back;     // requests that were cancelled
    std::vector<metadata::Command> told;  // commands that were to change the catalogue

private:
    wire::HelloReply greeting() override { return {}; }
    void find_secret(const std::string&, const std::string&, Callback<void(Result<link::Secrets>)> done) override {
        done(link::Secrets{keys_.current().peer});
    }
    void on_session(std::unique_ptr<link::FrameConnection> accepted, const std::string&) override {
        session_ = std::move(accepted);
        session_->set_handler(*this);
        session_->set_body_bytes_max(limits::frame_bytes_max_peer);
    }
    void on_closed(link::FrameConnection&, const Error&) override {}
    void on_frame(link::FrameConnection&, wire::Frame frame) override {
        if (frame.kind == wire::FrameKind::forward) forwards.push_back(frame.request_id);
        if (frame.kind == wire::FrameKind::cancel) taken_back.push_back(frame.request_id);
        if (frame.kind == wire::FrameKind::query) {
            const Result<wire::Query> query = wire::decode_query(frame);
            if (const auto* change = std::get_if<wire::Change>(&*query)) told.push_back(change->command);
        }
        if (frame.kind == wire::FrameKind::ping) {
            const WallReading wall = env_.clock.wall();
            const WallReading shown{{wall.earliest.ns + clock_error.ns}, {wall.latest.ns + clock_error.ns}};
            wire::Pong pong{wire::decode_ping(frame)->sent, shown, reaches, {}, lacks_time};
            pong.slow_peers = slow_peers;
            answer(frame.request_id, wire::FrameKind::pong, wire::encode(pong));
        }
        if (frame.kind != wire::FrameKind::raft) return;
        const Result<std::vector<wire::RaftMessage>> messages = wire::decode_raft(frame);
        for (const wire::RaftMessage& message : *messages) hear(message.message);
    }
    void hear(const raft::Message& message) {
        using raft::MessageKind;
        raft::Message reply;
        reply.group = message.group;
        reply.from = message.to;
        reply.to = message.from;
        reply.term = message.term;
        reply.context = message.context;
        reply.recovering = is_recovering;
        switch (message.kind) {
            case MessageKind::pre_vote_request: reply.kind = MessageKind::pre_vote_response; break;
            case MessageKind::vote_request: reply.kind = MessageKind::vote_response; break;
            case MessageKind::append_request:
                reply.kind = MessageKind::append_response;
                reply.index = LogIndex(message.index.value + message.entries.size());
                break;
            case MessageKind::heartbeat_request:
                reply.kind = MessageKind::heartbeat_response;
                message.successor ? (void)first_successor.insert(message.group)
                                  : (void)first_successor.erase(message.group);
                break;
            case MessageKind::timeout_now: asked_to_lead.insert(message.group); return;
            default: return;
        }
        reply_(std::move(reply));
    }

    Env& env_;
    const ClusterKeys& keys_;
    Callback<void(raft::Message)> reply_;
    link::Acceptor acceptor_;
    std::unique_ptr<link::FrameConnection> session_;
};

struct NodeParts : OneVoter {
    // Builds node 1 of a cluster with so many nodes. All of them keep the metadata group; `replication` is for the
    // other groups.
    void build(uint32_t nodes, uint32_t data_groups = 1, uint32_t replication = 3) {
        with.cluster = {1, 2};
        with.self = NodeId(1);
        with.keys = &keys;
        with.data_groups = data_groups;
        with.replication = replication;
        with.first_user.name = "root";
        with.first_user.account = metadata::default_account;
        with.first_user.keys = {{"QKROOT", Buffer::copy_of("sealed")}};
        with.storage = options;
        for (uint32_t id = 1; id <= nodes; ++id) {
            metadata::NodeRecord node;
            node.id = NodeId(id);
            node.host = "n" + std::to_string(id);
            node.peer_port = 9;
            with.nodes.push_back(node);
            if (id > 1) add_follower(id);
        }
        with.own = with.nodes.front();
        open();
    }
    // Opens the node. After parts.reset() it finds again what is on the disk.
    void open() {
        storage::NodeStorage::open(env, options, [this](Result<std::unique_ptr<storage::NodeStorage>> opened) {
            ASSERT_TRUE(opened.has_value()) << opened.error().to_string();
            parts = std::make_unique<Parts>(env, with, std::move(*opened));
        });
        ASSERT_TRUE(world.run_until([&] { return parts != nullptr; }, Duration::seconds(5)));
        parts->start();
    }
    void add_follower(uint32_t id) {
        Env& its = world.add_machine({.name = "n" + std::to_string(id)}).env();
        followers[id] = std::make_unique<Follower>(its, NodeId(id), keys, [this](raft::Message reply) {
            env.loop.post([this, reply = std::move(reply)]() mutable {
                GroupReplica* group = parts == nullptr ? nullptr : parts->groups.replica(reply.group);
                if (group != nullptr && group->started()) group->receive(std::move(reply));
            });
        });
        for (uint32_t other = 1; other <= 3; ++other) {
            if (other != id) followers[id]->reaches.push_back(NodeId(other));
        }
    }
    // Makes one round of pings, and waits until the next is due.
    void ping() {
        parts->links.ping();
        world.run_for(with.ping_interval);
    }
    bool leads(uint32_t group) const {
        const GroupReplica* replica = parts->groups.replica(GroupId(group));
        return replica != nullptr && replica->status().leader_ready;
    }
    void lead(uint32_t group) {
        for (int i = 0; i < 20 && !leads(group); ++i) ping();
        ASSERT_TRUE(leads(group));
    }
    // Leads the metadata group and creates the catalogue.
    void bootstrap() {
        lead(0);
        ping();  // the nodes agree on the time
        Registration registration(*parts, parts->options, parts->groups, parts->links, parts->calls);
        registration.bootstrap_if_needed();
        world.run_for(Duration::milliseconds(100));
        ASSERT_TRUE(parts->groups.catalogue().bootstrapped());
    }

    Env& env = machine.env();
    ClusterKeys keys{{std::vector<uint8_t>(32, 0x42)}};
    HostOptions with;
    std::map<uint32_t, std::unique_ptr<Follower>> followers;
    std::unique_ptr<Parts> parts;
};

}  // namespace quern::replica
