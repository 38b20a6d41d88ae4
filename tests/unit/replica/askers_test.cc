#include "system/replica/service/askers.h"

#include <gtest/gtest.h>

#include "sim/world/world.h"
#include "system/base/tuning.h"

namespace quern::replica {
namespace {

struct Asking : testing::Test {
    static constexpr UserId greedy{1};
    static constexpr UserId modest{2};

    // Uses up the time that this turn has.
    void fill_turn() {
        while (turns.step(greedy)) {}
    }
    uint64_t add(UserId user) {
        return askers.add(user, [this](const wire::Encoded&) { ++answered; });
    }
    sim::World world{{.seed = 3}};
    Env& env = world.add_machine({.name = "n1"}).env();
    RecentUsers users;
    UserTurns turns{env, users, 1};
    Askers askers{usual_tuning.waiting_request_bytes_max};
    size_t answered = 0;
    size_t worked = 0;
};

TEST_F(Asking, work_waits_for_a_turn_and_is_done_once) {
    const uint64_t id = add(modest);
    fill_turn();
    askers.in_turn(turns, id, [this] { ++worked; });
    EXPECT_EQ(worked, 0u);
    world.run_for(Duration::seconds(1));
    EXPECT_EQ(worked, 1u);
    askers.answer(id, {});
    askers.answer(id, {});
    EXPECT_EQ(answered, 1u);
    EXPECT_FALSE(askers.has(id));
}

TEST_F(Asking, nothing_is_done_for_whoever_has_left) {
    const uint64_t id = add(modest);
    fill_turn();
    askers.in_turn(turns, id, [this] { ++worked; });
    askers.cancel(id);
    askers.answer(id, {});
    world.run_for(Duration::seconds(1));
    EXPECT_EQ(worked + answered, 0u);
}

TEST_F(Asking, whoever_has_most_waiting_is_refused) {
    constexpr size_t large = 8u << 20;
    fill_turn();
    size_t refused = 0;
    for (int i = 0; i < 20; ++i) {
        const auto full = askers.in_turn(turns, add(greedy), large, [this] { ++worked; });
        refused += full && full->code == ErrorCode::overloaded ? 1 : 0;
    }
    EXPECT_EQ(refused, 13u);
    EXPECT_FALSE(askers.in_turn(turns, add(modest), large, [this] { ++worked; }).has_value());
    world.run_for(Duration::seconds(1));
    EXPECT_EQ(worked, 8u);
}

// Many reads are asked while nobody can say who leads.
TEST_F(Asking, what_waits_for_a_read_counts_until_it_is_answered) {
    constexpr size_t large = 40u << 20;
    const uint64_t first = add(greedy);
    EXPECT_FALSE(askers.hold(first, large, [] {}).has_value());
    EXPECT_FALSE(askers.hold(add(modest), large / 4, [] {}).has_value());
    const auto full = askers.hold(add(greedy), large, [] {});
    ASSERT_TRUE(full.has_value());
    EXPECT_EQ(full->code, ErrorCode::overloaded);
    askers.answer(first, {});
    EXPECT_FALSE(askers.hold(add(greedy), large, [] {}).has_value());
}

TEST_F(Asking, what_waits_for_a_read_is_freed_when_it_is_cancelled) {
    const auto body = std::make_shared<int>(0);
    const uint64_t id = add(greedy);
    EXPECT_FALSE(askers.hold(id, 1, [body] { ++*body; }).has_value());
    askers.cancel(id);
    EXPECT_EQ(body.use_count(), 1);
    askers.go_on(id);
    EXPECT_EQ(*body, 0);
}

}  // namespace
}  // namespace quern::replica
