// A group of which one simulated node is the only voter: what drives a state machine, without the rest of a node.
#pragma once

#include <gtest/gtest.h>

#include <algorithm>
#include <functional>
#include <memory>

#include "sim/world/world.h"
#include "system/replica/group/group_replica.h"

namespace quern::replica {

// Counts the entries that it is given.
struct NoState : StateMachine {
    struct Nothing final : SnapshotSource {
        Buffer next_chunk(size_t) override { return {}; }
        std::vector<BodyRef> next_bodies(size_t) override { return {}; }
    };
    void apply(const raft::Entry& entry) override {
        applied = entry.index;
        ++entries;
        if (busy) busy();
    }
    std::unique_ptr<SnapshotSource> freeze() override { return std::make_unique<Nothing>(); }
    Result<void> restore(const std::vector<Buffer>&) override { return {}; }
    LogIndex index() const override { return applied; }
    uint64_t rolling_hash() const override { return 0; }
    LogIndex applied;
    size_t entries = 0;
    Callback<void()> busy;  // called by apply
};

// One node with one group of which it is the only voter.
class Life final : public GroupHost {
public:
    Life(Env& env, std::unique_ptr<storage::NodeStorage> storage)
        : env_(env), storage_(std::move(storage)), outbox_(env, NodeId(1), nullptr, [](NodeId) { return NodeId{}; }) {}

    // `machine` and `service` outlive it. With other voters than itself it hears only what the test lets it receive.
    void start(StateMachine& machine, GroupService* service = nullptr, std::vector<NodeId> voters = {NodeId(1)}) {
        machine_ = &machine;
        GroupReplica::Options options;
        options.raft.group = GroupId(1);
        options.raft.self = NodeId(1);
        options.incarnation = {5, 6};
        options.initial.voters = std::move(voters);
        options.service = service;
        group = std::make_unique<GroupReplica>(*this, options, machine);
        std::vector<storage::RecoveredGroup> recovered = storage_->take_recovered();
        if (recovered.empty()) recovered.emplace_back();
        group->start(std::move(recovered.front()), [this](Result<void> done) { ready = std::move(done); });
    }

    Env& env() override { return env_; }
    storage::NodeStorage& storage() override { return *storage_; }
    Outbox& outbox() override { return outbox_; }
    void mark_dirty(GroupReplica&) override {
        env_.loop.post([this] { flush(); });
    }
    void send_snapshot(GroupReplica&, NodeId) override {}
    bool disk_full(NodeId node) const override { return room(node).disk_bytes == 0; }
    Room room(NodeId) const override { return room_left; }
    std::vector<NodeId> peer_nodes() const override { return peers; }
    void ask_peer(NodeId peer, const wire::RepairRequest& request,
                  Callback<void(Result<wire::RepairReply>)> done) override {
        questions.push_back({peer, request, env_.clock.now()});
        Result<wire::RepairReply> said = fail(ErrorCode::unavailable);
        if (answer) said = answer(questions.back());
        env_.loop.post([said = std::move(said), done = std::move(done)]() mutable { done(std::move(said)); });
    }
    void storage_failed(const Error& error) override { ready = fail(error); }
    void status_changed(GroupReplica&) override {}
    void call_couriers() override {}
    uint32_t level() const override { return newest_level; }
    void probe_links() override {}
    NodeId self() const override { return NodeId(1); }
    ReplicaObserver* observer() override { return nullptr; }

    Room room_left;
    Result<void> ready = fail(ErrorCode::cancelled);
    uint64_t most_applied = 0;  // entries in one turn

    struct Question {
        NodeId peer;
        wire::RepairRequest request;
        Instant asked;
    };
    std::vector<NodeId> peers;
    std::vector<Question> questions;                                     // that were put to them
    std::function<Result<wire::RepairReply>(const Question&)> answer{};  // theirs; empty: nobody can be reached

private:
    void flush() {
        group->clear_dirty();
        std::vector<storage::GroupChange> changes;
        std::vector<Completion> completions;
        group->collect(changes, completions);
        if (!changes.empty()) {
            storage_->write(std::move(changes), [completions = std::move(completions)](Result<void> written) mutable {
                if (!written) return;
                for (Completion& completion : completions) completion.group->persisted(completion);
            });
        }
        const LogIndex before = machine_->index();
        group->apply_some(env_.clock.now() + Duration::milliseconds(10));
        most_applied = std::max(most_applied, machine_->index().value - before.value);
    }

    Env& env_;
    std::unique_ptr<storage::NodeStorage> storage_;
    StateMachine* machine_ = nullptr;
    Outbox outbox_;

public:
    std::unique_ptr<GroupReplica> group;  // before what it refers to
};

struct OneVoter : testing::Test {
    sim::World world{{.seed = 5}};
    sim::Machine& machine = world.add_machine({.name = "n1"});
    storage::Options options;

    void SetUp() override {
        options.segment_bytes = 1 << 20;
        bool formatted = false;
        storage::NodeStorage::format(machine.env(), {0, {1, 2}, {3, 4}, NodeId(1)},
                                     [&](const Result<void>& done) { formatted = done.has_value(); });
        world.run_for(Duration::seconds(1));
        ASSERT_TRUE(formatted);
    }
    // Not started yet.
    std::unique_ptr<Life> live(Env& env) {
        std::unique_ptr<Life> life;
        storage::NodeStorage::open(machine.env(), options, [&](Result<std::unique_ptr<storage::NodeStorage>> opened) {
            ASSERT_TRUE(opened.has_value()) << opened.error().to_string();
            life = std::make_unique<Life>(env, std::move(*opened));
        });
        world.run_for(Duration::seconds(1));
        return life;
    }
};

}  // namespace quern::replica
