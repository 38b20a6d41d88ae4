#include "system/replica/service/refusals.h"

#include <gtest/gtest.h>

#include <optional>
#include <vector>

#include "sim/world/world.h"
#include "tests/turn_meter.h"

namespace quern::replica {
namespace {

struct RefusalsTest : testing::Test {
    void refuse(size_t count) {
        for (size_t i = 0; i < count; ++i) {
            refusals->add<int>(
                [this, number = ++last](const Result<int>& reply) {
                    EXPECT_EQ(reply.error().code, ErrorCode::overloaded);
                    meter.count();
                    told.push_back(number);
                    if (then) then();
                },
                Error(ErrorCode::overloaded));
        }
    }
    void wait() { world.run_for(Duration::seconds(1)); }

    sim::World world{{.seed = 3}};
    Env& env = world.add_machine({.name = "n1"}).env();
    TurnMeter meter{env};
    std::optional<Refusals> refusals{std::in_place, env};
    uint64_t last = 0;
    std::vector<uint64_t> told;  // the numbers of answered requests
    Callback<void()> then;       // what each of them does next
};

TEST_F(RefusalsTest, are_answered_after_the_call_in_their_order) {
    refuse(3);
    EXPECT_TRUE(told.empty());
    wait();
    EXPECT_EQ(told, (std::vector<uint64_t>{1, 2, 3}));
}

TEST_F(RefusalsTest, many_are_answered_in_slices_which_grow_with_the_line) {
    refuse(600);
    wait();
    EXPECT_EQ(told.size(), 600u);
    EXPECT_EQ(meter.most(), 256u);
    refuse(16'000);
    wait();
    EXPECT_EQ(told.size(), 16'600u);
    EXPECT_EQ(meter.most(), 1'000u);
}

TEST_F(RefusalsTest, whoever_asks_again_at_once_does_not_prolong_the_turn) {
    then = [this] {
        if (told.size() < 1'000) refuse(1);
    };
    refuse(1);
    wait();
    EXPECT_EQ(told.size(), 1'000u);
    EXPECT_LE(meter.most(), 256u);
}

TEST_F(RefusalsTest, nobody_is_answered_once_their_owner_has_gone) {
    refuse(3);
    refusals.reset();
    wait();
    EXPECT_TRUE(told.empty());
}

}  // namespace
}  // namespace quern::replica
