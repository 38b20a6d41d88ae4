// Tests a desk with very many polls. If something happens to all of them at once, each turn handles a slice. And no
// user's poll ends because of another user's.
#include <gtest/gtest.h>

#include <algorithm>
#include <map>
#include <numeric>
#include <set>

#include "sim/world/world.h"
#include "system/base/prng.h"
#include "system/base/tuning.h"
#include "system/replica/service/long_polls.h"

namespace quern::replica {
namespace {

constexpr QueueId orders{7};
constexpr QueueId others{8};
constexpr UserId alice{1};
constexpr UserId bob{2};
constexpr size_t many = 100'000;

// A group that applies every command in an entry of its own, one per turn.
class Group final : public LongPollsHost {
public:
    explicit Group(Env& env) : env_(env) {
        for (const QueueId queue : {orders, others}) {
            queue::Command ensure;
            ensure.queue = queue;
            ensure.record_version = CatalogueVersion(1);
            ensure.operation = queue::EnsureQueue{};
            apply(ensure);
        }
    }

    queue::Reply apply(const queue::Command& command) {
        state_.begin_entry(state_.index().next(), time, newest_level);
        return state_.apply(command, nullptr);
    }
    void send(QueueId queue, size_t count) {
        queue::Command command;
        command.queue = queue;
        command.record_version = CatalogueVersion(1);
        command.operation = queue::Send{std::vector<queue::SendEntry>(count)};
        apply(command);
    }

    const queue::GroupState& state() const override { return state_; }
    bool awaited(uint64_t request) const override { return !left.contains(request); }
    void propose_receive(queue::Command command, bool, Applied applied) override {
        ++proposed;
        if (held) {
            kept.push_back([this, command = std::move(command), applied = std::move(applied)]() mutable {
                applied(apply(command));
            });
            return;
        }
        env_.loop.post([this, command = std::move(command), applied = std::move(applied)]() mutable {
            if (refusal != ErrorCode::ok) return applied(fail(refusal));
            applied(apply(command));
        });
    }
    void read_barrier(Callback<void(Result<void>)> done) override {
        ++barriers;
        env_.loop.post([done = std::move(done)]() mutable { done({}); });
    }
    void deliver(PollPtr poll, std::vector<queue::Delivery> deliveries) override {
        if (!deliveries.empty()) ++served;
        ended(poll->request, ErrorCode::ok);
    }
    void respond_error(uint64_t request, QueueId, Error error) override { ended(request, error.code); }
    void respond_refusal(uint64_t request, QueueId, Error error) override {
        refused_for_all_attempts.insert(request);
        ended(request, error.code);
    }
    void polls_parked(bool any) override { parked = any; }

    void ended(uint64_t request, ErrorCode code) {
        EXPECT_TRUE(answers.emplace(request, code).second) << "answered twice";
        ++ended_this_turn;
    }

    std::map<uint64_t, ErrorCode> answers;
    std::set<uint64_t> left;
    std::set<uint64_t> refused_for_all_attempts;
    ClusterTime time{1'000'000};
    ErrorCode refusal = ErrorCode::ok;
    size_t ended_this_turn = 0;
    size_t proposed = 0;
    size_t barriers = 0;
    bool held = false;  // commands wait until the test releases them
    std::vector<Callback<void()>> kept;
    size_t served = 0;
    bool parked = false;

private:
    Env& env_;
    queue::GroupState state_;
};

struct Desk : testing::Test {
    sim::World world{{.seed = 3}};
    Env& env = world.add_machine({.name = "n1"}).env();
    Group group{env};
    LongPolls desk{env, group, 2 * many};
    uint64_t last = 0;

    uint64_t poll(QueueId queue, UserId user, Duration wait, const Token& token = {},
                  CatalogueVersion authorised_at = CatalogueVersion(10)) {
        auto poll = std::make_unique<Poll>();
        poll->request = ++last;
        poll->command.queue = queue;
        poll->command.record_version = CatalogueVersion(1);
        poll->command.principal = user;
        poll->command.token = token;
        poll->command.operation = queue::Receive{1, 60'000};
        poll->authorised_at = authorised_at;
        poll->deadline = env.clock.now() + wait;
        desk.receive(std::move(poll));
        return last;
    }
    void park(size_t count, Duration wait = Duration::seconds(600)) {
        for (size_t i = 0; i < count; ++i) poll(orders, alice, wait);
        EXPECT_EQ(desk.parked(), count);
    }
    // Runs turn by turn, and returns the most polls that one turn has ended.
    size_t most_in_a_turn(Duration within) {
        size_t most = 0;
        const sim::SimTime until = world.now() + within;
        group.ended_this_turn = 0;
        while (world.scheduler().step_until(until)) {
            most = std::max(most, std::exchange(group.ended_this_turn, 0));
            const char* wrong = desk.violated();
            EXPECT_EQ(wrong, nullptr) << wrong;
            if (wrong != nullptr) break;
        }
        return most;
    }
    size_t answered(ErrorCode code) const {
        return static_cast<size_t>(std::count_if(group.answers.begin(), group.answers.end(),
                                                 [code](const auto& a) { return a.second == code; }));
    }
};

// --- very many end at once

TEST_F(Desk, sends_everyone_on_in_slices_when_leadership_is_lost) {
    park(many);
    desk.leadership_lost();
    EXPECT_EQ(group.answers.size(), 0u);
    EXPECT_LE(most_in_a_turn(Duration::seconds(1)), Tuning{}.polls_per_turn);
    EXPECT_EQ(answered(ErrorCode::not_leader), many);
    EXPECT_FALSE(group.parked);
}

TEST_F(Desk, ends_the_polls_of_a_dropped_queue_in_slices_and_no_others) {
    park(many);
    poll(others, bob, Duration::seconds(600));
    queue::Command drop;
    drop.queue = orders;
    drop.record_version = CatalogueVersion(2);
    drop.operation = queue::DropQueue{};
    group.apply(drop);
    desk.queue_dropped(orders);
    EXPECT_LE(most_in_a_turn(Duration::seconds(1)), Tuning{}.polls_per_turn);
    EXPECT_EQ(answered(ErrorCode::queue_does_not_exist), many);
    EXPECT_EQ(desk.parked(), 1u);
}

TEST_F(Desk, has_polls_judged_anew_in_slices_when_a_permission_was_taken_away) {
    park(many);
    poll(others, bob, Duration::seconds(600), {}, CatalogueVersion(11));
    desk.permissions_changed(CatalogueVersion(11));
    EXPECT_LE(most_in_a_turn(Duration::seconds(1)), Tuning{}.polls_per_turn);
    EXPECT_EQ(answered(ErrorCode::stale_catalogue), many);
    EXPECT_EQ(desk.parked(), 1u);  // this one was checked after the change
}

TEST_F(Desk, ends_polls_in_slices_whose_time_is_up_together) {
    park(many, Duration::seconds(2));
    EXPECT_LE(most_in_a_turn(Duration::seconds(5)), Tuning{}.polls_per_turn);
    EXPECT_EQ(answered(ErrorCode::ok), many);
    EXPECT_LT(group.barriers, many / 10);  // one barrier serves many polls
}

TEST_F(Desk, forgets_polls_in_any_order) {
    park(many);
    std::vector<uint64_t> order(many);
    std::iota(order.begin(), order.end(), 1);
    Prng prng(5);
    for (size_t i = many - 1; i > 0; --i) std::swap(order[i], order[prng.below(i + 1)]);
    for (const uint64_t request : order) desk.cancel(request);
    EXPECT_EQ(desk.parked(), 0u);
    EXPECT_FALSE(group.parked);
    group.send(orders, 1);
    desk.wake(orders);
    world.run_for(Duration::seconds(1));
    EXPECT_EQ(group.proposed, 0u);
}

TEST_F(Desk, wakes_as_many_as_there_are_messages_in_slices) {
    park(many);
    for (int i = 0; i < 50; ++i) group.send(orders, 1000);
    desk.wake(orders);
    EXPECT_LE(most_in_a_turn(Duration::seconds(1)), Tuning{}.polls_per_turn);
    EXPECT_EQ(group.served, 50'000u);
    EXPECT_EQ(group.proposed, 50'000u);
    EXPECT_EQ(desk.parked(), many - 50'000);
}

TEST_F(Desk, answers_all_repetitions_of_a_receive_with_its_first_answer) {
    const Token token{SessionId(5), 1, 0, ClusterTime::never()};
    for (size_t i = 0; i < many; ++i) poll(orders, alice, Duration::seconds(600), token);
    group.send(orders, 1);
    desk.wake(orders);
    EXPECT_LE(most_in_a_turn(Duration::seconds(1)), Tuning{}.polls_per_turn);
    EXPECT_EQ(group.served, many);
}

// --- refusals

TEST_F(Desk, does_not_refuse_all_attempts_of_a_receive_that_had_a_lease) {
    queue::EnsureQueue ensure;
    ensure.attributes.leased_messages_max = 1;
    group.apply({orders, CatalogueVersion(2), alice, {}, ensure});
    const auto receive = [this](uint64_t session) {
        auto poll = std::make_unique<Poll>();
        poll->request = ++last;
        const Token token{SessionId(session), 1, 0, ClusterTime::never()};
        poll->command = {orders, CatalogueVersion(2), alice, token, queue::Receive{1, 1'000}};
        poll->authorised_at = CatalogueVersion(10);
        desk.receive(std::move(poll));
        world.run_for(Duration::seconds(1));
        return group.answers.at(last);
    };
    group.apply({orders, CatalogueVersion(2), alice, {}, queue::Send{std::vector<queue::SendEntry>(2)}});
    EXPECT_EQ(receive(5), ErrorCode::ok);
    group.time = group.time.plus_ms(2'000);
    EXPECT_EQ(receive(6), ErrorCode::ok);
    EXPECT_EQ(receive(7), ErrorCode::over_limit);
    EXPECT_EQ(receive(5), ErrorCode::over_limit);
    EXPECT_EQ(group.refused_for_all_attempts, std::set<uint64_t>{3});
}

TEST_F(Desk, keeps_polls_while_the_group_takes_no_commands) {
    park(many);
    group.send(orders, 1000);
    group.refusal = ErrorCode::overloaded;
    desk.wake(orders);
    world.run_for(Duration::seconds(1));
    EXPECT_EQ(group.answers.size(), 0u);
    // It tries now and then with a few polls.
    EXPECT_LT(group.proposed, 60 * 2 * Tuning{}.polls_per_turn);
    group.refusal = ErrorCode::ok;
    world.run_for(Duration::seconds(1));
    EXPECT_EQ(group.served, 1000u);
    EXPECT_EQ(group.answers.begin()->first, 1u);  // in the order in which they came
    EXPECT_EQ(group.answers.rbegin()->first, 1000u);
}

TEST_F(Desk, does_not_keep_a_poll_whose_command_may_have_been_applied) {
    park(10);
    group.send(orders, 1);
    group.refusal = ErrorCode::outcome_unknown;
    desk.wake(orders);
    world.run_for(Duration::milliseconds(10));
    EXPECT_EQ(answered(ErrorCode::outcome_unknown), 1u);
    EXPECT_EQ(desk.parked(), 9u);
}

TEST_F(Desk, forgets_a_poll_whose_client_leaves_before_its_command_is_refused) {
    park(1);
    group.send(orders, 1);
    group.refusal = ErrorCode::overloaded;
    desk.wake(orders);
    const sim::SimTime until = world.now() + Duration::milliseconds(1);
    while (group.proposed == 0) ASSERT_TRUE(world.scheduler().step_until(until));
    group.left.insert(last);
    desk.cancel(last);
    world.run_for(Duration::milliseconds(10));
    EXPECT_EQ(desk.parked(), 0u);
    EXPECT_FALSE(group.parked);
}

// The poll may be cancelled before the leader has looked at it.
TEST_F(Desk, does_not_park_a_poll_whose_client_has_left) {
    group.left.insert(last + 1);
    poll(orders, alice, Duration::seconds(600));
    EXPECT_EQ(desk.parked(), 0u);
    EXPECT_FALSE(group.parked);
}

TEST_F(Desk, ends_a_poll_whose_command_is_refused_after_its_queue_was_dropped) {
    park(1);
    group.send(orders, 1);
    group.refusal = ErrorCode::overloaded;
    desk.wake(orders);
    const sim::SimTime until = world.now() + Duration::milliseconds(1);
    while (group.proposed == 0) ASSERT_TRUE(world.scheduler().step_until(until));
    queue::Command drop;
    drop.queue = orders;
    drop.record_version = CatalogueVersion(2);
    drop.operation = queue::DropQueue{};
    group.apply(drop);
    desk.queue_dropped(orders);
    world.run_for(Duration::seconds(5));
    EXPECT_EQ(desk.violated(), nullptr) << desk.violated();
    EXPECT_EQ(answered(ErrorCode::queue_does_not_exist), 1u);
    EXPECT_EQ(desk.parked(), 0u);
}

TEST_F(Desk, begins_anew_when_another_permission_is_taken_away_meanwhile) {
    for (size_t i = 0; i < 4 * Tuning{}.polls_per_turn; ++i) {
        poll(orders, i % 2 == 0 ? alice : bob, Duration::seconds(600), {}, CatalogueVersion(i % 2 == 0 ? 10 : 11));
    }
    desk.permissions_changed(CatalogueVersion(11));
    const sim::SimTime until = world.now() + Duration::seconds(1);
    while (group.answers.empty()) ASSERT_TRUE(world.scheduler().step_until(until));
    desk.permissions_changed(CatalogueVersion(12));
    world.run_for(Duration::seconds(1));
    EXPECT_EQ(desk.parked(), 0u);
}

TEST_F(Desk, goes_on_with_other_queues_when_as_many_commands_as_may_were_under_way) {
    park(Tuning{}.woken_polls_max);
    const uint64_t waits = poll(others, bob, Duration::seconds(600));
    for (size_t i = 0; i < Tuning{}.woken_polls_max / 512; ++i) group.send(orders, 512);
    group.held = true;
    desk.wake(orders);
    world.run_for(Duration::milliseconds(100));
    ASSERT_EQ(group.proposed, Tuning{}.woken_polls_max);
    group.send(others, 1);
    desk.wake(others);
    world.run_for(Duration::milliseconds(100));
    group.held = false;
    for (auto& each : group.kept) each();
    world.run_for(Duration::seconds(1));
    EXPECT_TRUE(group.answers.contains(waits));
}

TEST_F(Desk, hands_off_to_no_more_polls_than_may_be_under_way) {
    const size_t count = Tuning{}.woken_polls_max + 1;
    park(count);
    group.held = true;
    queue::Command send;
    send.queue = orders;
    send.operation = queue::Send{std::vector<queue::SendEntry>(1)};
    for (size_t i = 0; i < count; ++i) desk.hand_off({send});
    EXPECT_EQ(group.proposed, count - 1);
    for (size_t i = 0; i < count; ++i) group.send(orders, 1);
    group.held = false;
    for (auto& each : group.kept) each();
    world.run_for(Duration::seconds(1));
    EXPECT_EQ(group.served, count);
}

// --- permissions

TEST_F(Desk, hands_nothing_to_a_poll_that_was_authorised_before_the_change) {
    park(2 * Tuning{}.polls_per_turn);
    const uint64_t newer = poll(orders, bob, Duration::seconds(600), {}, CatalogueVersion(11));
    group.send(orders, 1);
    desk.permissions_changed(CatalogueVersion(11));
    desk.wake(orders);
    world.run_for(Duration::seconds(1));
    EXPECT_EQ(group.served, 1u);
    EXPECT_EQ(group.answers.at(newer), ErrorCode::ok);
    // A poll that was on its way during the change is not parked either.
    const uint64_t late = poll(orders, alice, Duration::seconds(600), {}, CatalogueVersion(10));
    EXPECT_EQ(group.answers.at(late), ErrorCode::stale_catalogue);
}

// --- shares

TEST_F(Desk, that_is_full_answers_the_oldest_poll_of_whoever_has_most) {
    LongPolls small(env, group, 10);
    const auto add = [&](UserId user) {
        auto poll = std::make_unique<Poll>();
        poll->request = ++last;
        poll->command.queue = orders;
        poll->command.record_version = CatalogueVersion(1);
        poll->command.principal = user;
        poll->command.operation = queue::Receive{1, 60'000};
        poll->deadline = env.clock.now() + Duration::seconds(600);
        small.receive(std::move(poll));
        world.run_for(Duration::milliseconds(1));
    };
    add(bob);
    for (int i = 0; i < 9; ++i) add(alice);
    EXPECT_TRUE(group.answers.empty());
    add(bob);
    EXPECT_EQ(group.answers, (std::map<uint64_t, ErrorCode>{{2, ErrorCode::ok}}));
    add(alice);
    EXPECT_EQ(group.answers.size(), 2u);
    EXPECT_TRUE(group.answers.contains(3));
    EXPECT_EQ(small.parked(), 10u);
}

}  // namespace
}  // namespace quern::replica
