// One user sends far more than a leader can process, and others hardly notice.
#include "system/base/tuning.h"
#include "tests/turn_meter.h"
#include "tests/unit/node/leader_fixture.h"

namespace quern::sim {
namespace {

struct Flood : LeaderFixture {
    using LeaderFixture::LeaderFixture;
    // Returns how long one send of this user takes.
    Duration time_of_send(UserId user) {
        bool done = false;
        const SimTime before = world.now();
        leader().requests().forward(forward_of(send_request("x"), {}, user),
                                    [&done](const wire::Encoded&) { done = true; });
        EXPECT_TRUE(world.run_until([&done] { return done; }, Duration::seconds(10)));
        return world.now() - before;
    }
};

TEST_F(Flood, of_one_user_delays_the_others_by_little) {
    Duration alone;
    for (int i = 0; i < 20; ++i) alone = std::max(alone, time_of_send(UserId(2)));
    ask(40'000, forward_of(send_request("x")));
    world.run_for(Duration::microseconds(1));
    const Duration beside = time_of_send(UserId(2));
    // The send waits for the write under way, and is part of the next one.
    EXPECT_LE(beside, alone * 2);
    EXPECT_LT(answers[ErrorCode::ok], 10'000u);  // most of the flood is still waiting
    world.run_for(Duration::seconds(5));
    EXPECT_GT(answers[ErrorCode::overloaded], 0u) << "more than the leader takes";
}

struct FloodOfSlowDisks : Flood {
    FloodOfSlowDisks() : Flood({.bytes_per_second = 50'000'000}) {}
};

// The next user waits for all writes under way. The disks need 20 ms for a MiB.
TEST_F(FloodOfSlowDisks, by_large_messages_delays_others_by_few_of_them) {
    ask(800, forward_of(send_request(std::string(64 * 1024, 'x'))));
    world.run_for(Duration::milliseconds(100));
    EXPECT_LE(time_of_send(UserId(2)), Duration::milliseconds(50));
    EXPECT_LT(answered(), 400u);
}

TEST_F(Flood, is_answered_a_part_at_a_time) {
    TurnMeter meter(leader().env());
    const wire::Forward one = forward_of(send_request("x"));
    size_t answered = 0;
    for (int i = 0; i < 1'000; ++i) {
        leader().requests().forward(one, [&](const wire::Encoded&) {
            meter.count();
            ++answered;
        });
    }
    world.run_for(Duration::seconds(5));
    EXPECT_EQ(answered, 1'000u);
    // The first part is answered when the entry is applied, the next one in the turn that begins then.
    EXPECT_LE(meter.most(), 2 * usual_tuning.turn_steps_of_one_user);
}

// One round of heartbeats confirms all reads at once.
TEST_F(Flood, of_reads_is_answered_a_part_at_a_time) {
    replica::GroupReplica& replica = *leader().groups().at(group);
    TurnMeter meter(leader().env());
    size_t answered = 0;
    for (int i = 0; i < 1'000; ++i) {
        replica.read_barrier([&](const Result<void>& read) {
            EXPECT_TRUE(read.has_value());
            meter.count();
            ++answered;
        });
    }
    world.run_for(Duration::seconds(5));
    EXPECT_EQ(answered, 1'000u);
    EXPECT_LE(meter.most(), 256u);
}

// Each page of a listing costs the catalogue's leader as much as hundreds of look-ups.
TEST_F(Flood, of_listings_delays_the_others_by_few_of_them) {
    replica::ReplicaHost& of_catalogue = *cluster.leader_of(metadata_group);
    size_t listed = 0;
    size_t before_other = 0;
    // The turns of a user are short while several users wait.
    of_catalogue.requests().query(wire::ListUsers{"", 500, UserId(2)}, [](const wire::QueryReply&) {});
    world.run_for(Duration::milliseconds(100));
    // One round of heartbeats confirms all of them, so all can go on in the same turn.
    for (int i = 0; i < 127; ++i) {
        of_catalogue.requests().query(wire::ListUsers{"", 500, UserId(1)}, [&](const wire::QueryReply&) { ++listed; });
    }
    of_catalogue.requests().query(wire::ListUsers{"", 500, UserId(2)},
                                  [&](const wire::QueryReply&) { before_other = listed; });
    world.run_for(Duration::seconds(5));
    EXPECT_EQ(listed, 127u);
    EXPECT_LE(before_other, 2 * usual_tuning.turn_steps_of_several);
}

TEST_F(Flood, that_is_withdrawn_leaves_nothing_behind) {
    const wire::Forward one = forward_of(send_request("x"));
    for (int round = 0; round < 10; ++round) {
        std::vector<uint64_t> asked;
        for (int i = 0; i < 1'000; ++i) asked.push_back(leader().requests().forward(one, [](const wire::Encoded&) {}));
        for (int i = 0; i < 1'000; ++i) world.scheduler().step();
        for (const uint64_t each : asked) leader().requests().cancel(each);
        world.run_for(Duration::seconds(1));
    }
    EXPECT_LT(time_of_send(UserId(2)), Duration::seconds(1));  // forward() asserts that nothing is left over
}

// Each of these takes long to check, and fails before it reaches the log's waiting line, where most of a flood is
// refused.
TEST_F(Flood, of_useless_deletions_is_refused_to_whom_it_is) {
    wire::DeleteRequest useless;
    useless.receipts.resize(1'000);
    const wire::Forward one = forward_of(useless);
    EXPECT_GT(one.request.size(), 40'000u);
    ask(3'000, one);
    ask(1, forward_of(send_request("x"), {}, UserId(2)));
    ask(2'000, one);
    world.run_for(Duration::seconds(5));
    EXPECT_EQ(answered(), 5'001u);
    EXPECT_GT(answers[ErrorCode::overloaded], 2'000u);
    EXPECT_GT(answers[ErrorCode::ok], 1'000u);
    EXPECT_EQ(answers.size(), 2u);
}

TEST_F(Flood, of_listings_has_a_bound) {
    replica::ReplicaHost& of_catalogue = *cluster.leader_of(metadata_group);
    std::map<ErrorCode, size_t> listed;
    const auto list = [&](UserId user) {
        of_catalogue.requests().query(wire::ListUsers{"", 500, user},
                                      [&](const wire::QueryReply& reply) { ++listed[reply.error.code]; });
    };
    list(UserId(2));
    world.run_for(Duration::milliseconds(100));
    for (int i = 0; i < 5'000; ++i) list(UserId(1));
    list(UserId(2));
    world.run_for(Duration::seconds(5));
    EXPECT_EQ(listed[ErrorCode::ok] + listed[ErrorCode::overloaded], 5'002u);
    EXPECT_GT(listed[ErrorCode::overloaded], 0u);
}

}  // namespace
}  // namespace quern::sim
