// What a leader's service stands on: the state of a data group, and the way of commands through the log of a lone voter.
#pragma once

#include <vector>

#include "system/queue/group_state.h"
#include "system/replica/service/proposals.h"
#include "system/wire/command_codec.h"
#include "tests/unit/replica/one_voter.h"

namespace quern::replica {

// A command of the catalogue's first version, whose asker shows in CommandMachine::entries.
inline queue::Command command_of(QueueId queue, UserId user, decltype(queue::Command::operation) operation) {
    queue::Command command;
    command.queue = queue;
    command.record_version = CatalogueVersion(1);
    command.principal = user;
    command.operation = std::move(operation);
    return command;
}

// Applies commands, and serves nobody.
struct CommandMachine final : StateMachine, GroupService {
    CommandMachine(Env& env, ClusterClock& clock) : proposals(env, clock) {}

    void apply(const raft::Entry& entry) override {
        wire::CommandBatch batch;
        if (entry.kind == raft::EntryKind::command) {
            ASSERT_TRUE(wire::decode_commands(entry.payload, batch).has_value());
            entries.emplace_back();
        }
        state.begin_entry(entry.index, batch.time, batch.level);
        std::vector<queue::Reply> replies;
        bool ticked = false;
        for (const queue::Command& command : batch.commands) {
            ticked |= std::holds_alternative<queue::Tick>(command.operation);
            entries.back().push_back(command.principal);
            replies.push_back(state.apply(command, entry.payload.data()));
        }
        ticks += ticked ? 1 : 0;
        proposals.resolve(entry.index, entry.term, replies);
        if (applied && !batch.commands.empty()) applied(ticked);
    }
    std::unique_ptr<SnapshotSource> freeze() override { return std::make_unique<NoState::Nothing>(); }
    Result<void> restore(const std::vector<Buffer>&) override { return {}; }
    LogIndex index() const override { return state.index(); }
    uint64_t rolling_hash() const override { return state.rolling_hash(); }

    void flush() override {
        proposals.announce_level(state.level() < newest_level ? newest_level : same_level);
        proposals.flush();
    }
    void status_changed(const raft::Status& status) override {
        if (!hears_of_leaders) return;
        const bool lost = proposals.leading() && !status.leader_ready;
        proposals.set_leading(status.leader_ready);
        if (lost) proposals.give_up();
    }

    queue::GroupState state;
    Proposals proposals;
    std::vector<std::vector<UserId>> entries;  // who asked for their commands
    size_t ticks = 0;                          // entries with one
    Callback<void(bool ticked)> applied;       // after an entry with commands
    bool hears_of_leaders = true;
};

// One turn of the loop, in which time stands still.
inline void run_turn(sim::World& world, Env& env) {
    bool over = false;
    env.loop.post([&] { over = true; });
    ASSERT_TRUE(world.run_until([&] { return over; }, Duration::seconds(1)));
}

struct CommandLog : OneVoter {
    void SetUp() override {
        OneVoter::SetUp();
        life = live(env);
        ASSERT_NE(life, nullptr);
        life->start(group, &group);
        group.proposals.set_replica(*life->group);
        ASSERT_TRUE(world.run_until([&] { return group.proposals.leading(); }, Duration::seconds(10)));
    }
    void agree_on_time() { clock.own(env.clock.now(), env.clock.wall()); }
    // Once it was applied.
    queue::Reply run(queue::Command command) {
        std::optional<Result<queue::Reply>> reply;
        group.proposals.submit_reserved(std::move(command), [&](Result<queue::Reply> r) { reply = std::move(r); });
        world.run_until([&] { return reply.has_value(); }, Duration::seconds(10));
        if (reply && *reply) return std::move(**reply);
        return {reply ? reply->error() : Error(ErrorCode::timed_out), false};
    }
    // In a queue of its own, leased for so long.
    void lease_a_message(QueueId queue, int64_t visibility_ms) {
        run(command_of(queue, UserId(1), queue::EnsureQueue{}));
        run(command_of(queue, UserId(1), queue::Send{{queue::SendEntry{}}}));
        const queue::Reply reply = run(command_of(queue, UserId(1), queue::Receive{1, visibility_ms}));
        ASSERT_EQ(std::get<queue::ReceiveReply>(reply.result).deliveries.size(), 1u);
    }

    Env& env = machine.env();
    ClusterClock clock{ClusterClock::Options{}, NodeId(1), {NodeId(1)}};
    CommandMachine group{env, clock};
    std::unique_ptr<Life> life;
};

}  // namespace quern::replica
