#include "system/replica/service/catch_up.h"

#include <map>

#include "system/base/tuning.h"
#include "tests/unit/replica/serving.h"

namespace quern::replica {
namespace {

constexpr QueueId orders{7};
constexpr UserId alice{1};

// A log in which only receives that do not wait ask for the time.
struct CatchUpTest : CommandLog, LongPollsHost {
    void SetUp() override {
        CommandLog::SetUp();
        agree_on_time();
        lease_a_message(orders, 2'000);
    }
    uint64_t receive() {
        auto poll = std::make_unique<Poll>();
        poll->request = askers.add(alice, {});
        poll->command = command_of(orders, alice, queue::Receive{});
        poll->deadline = env.clock.now();
        const uint64_t request = poll->request;
        catch_up.receive(std::move(poll));
        return request;
    }
    // Counts the messages that all receives got.
    size_t received() const {
        size_t sum = 0;
        for (const auto& [request, count] : deliveries) sum += count;
        return sum;
    }

    const queue::GroupState& state() const override { return group.state; }
    bool awaited(uint64_t request) const override { return askers.has(request); }
    void propose_receive(queue::Command command, bool, Applied applied) override {
        group.proposals.submit_reserved(std::move(command), std::move(applied));
    }
    void read_barrier(Callback<void(Result<void>)> done) override { life->group->read_barrier(std::move(done)); }
    void deliver(PollPtr poll, std::vector<queue::Delivery> found) override {
        EXPECT_TRUE(deliveries.emplace(poll->request, found.size()).second) << "answered twice";
    }
    void respond_error(uint64_t request, QueueId, Error error) override { errors.emplace(request, error.code); }
    void respond_refusal(uint64_t request, QueueId, Error error) override { errors.emplace(request, error.code); }
    void polls_parked(bool) override {}

    std::map<uint64_t, size_t> deliveries;
    std::map<uint64_t, ErrorCode> errors;
    RecentUsers users;
    UserTurns turns{env, users, 1};
    Askers askers{usual_tuning.waiting_request_bytes_max};
    LongPolls polls{env, *this};
    CatchUp catch_up{env, clock, group.state, group.proposals, askers, turns, polls};
};

TEST_F(CatchUpTest, while_nothing_is_due_no_tick_is_needed) {
    world.run_for(Duration::milliseconds(1'900));
    receive();
    world.run_for(Duration::milliseconds(50));
    EXPECT_EQ(deliveries.size(), 1u);
    EXPECT_EQ(received(), 0u);
    EXPECT_EQ(group.ticks, 0u);
}

// The first receive does not wait for the others, which share the next tick.
TEST_F(CatchUpTest, whoever_asks_after_the_end_of_a_lease_finds_its_message) {
    world.run_for(Duration::milliseconds(2'100));
    ASSERT_FALSE(group.state.has_ready(orders));
    for (int i = 0; i < 50; ++i) receive();
    world.run_for(Duration::milliseconds(50));
    EXPECT_EQ(deliveries.size(), 50u);
    EXPECT_EQ(received(), 1u);
    EXPECT_EQ(group.ticks, 2u);
}

TEST_F(CatchUpTest, whoever_comes_while_a_tick_is_under_way_waits_for_the_next) {
    world.run_for(Duration::milliseconds(2'100));
    receive();
    run_turn(world, env);
    ASSERT_FALSE(group.proposals.any_waits());
    receive();
    world.run_for(Duration::milliseconds(50));
    EXPECT_EQ(deliveries.size(), 2u);
    EXPECT_EQ(received(), 1u);
    EXPECT_EQ(group.ticks, 2u);
}

TEST_F(CatchUpTest, whoever_waits_for_a_tick_is_sent_on_when_leadership_is_lost) {
    world.run_for(Duration::milliseconds(2'100));
    const uint64_t request = receive();
    life->group->step_down();
    world.run_for(Duration::milliseconds(50));
    EXPECT_EQ(errors, (std::map<uint64_t, ErrorCode>{{request, ErrorCode::not_leader}}));
    EXPECT_TRUE(deliveries.empty());
}

TEST_F(CatchUpTest, nothing_is_taken_for_whoever_left_during_the_tick) {
    world.run_for(Duration::milliseconds(2'100));
    askers.cancel(receive());
    world.run_for(Duration::milliseconds(50));
    EXPECT_TRUE(deliveries.empty() && errors.empty());
    EXPECT_TRUE(group.state.has_ready(orders));
}

}  // namespace
}  // namespace quern::replica
