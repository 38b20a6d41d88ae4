#include "tests/unit/queue/group_fixture.h"

namespace quern::queue::test {
namespace {

TEST(RestartedRetention, survives_a_snapshot_and_ends_at_its_time) {
    GroupFixture f(newest_level, {.retention_ms = 1000});
    f.send_many(1, 5);
    f.apply({}, RestartRetention{{f.now + 5000}});
    f.group = GroupState::restore(snapshot(f.group)).value();
    f.now += 5999;
    f.entry();
    EXPECT_EQ(f.counters().ready, 1U);
    ++f.now;
    f.entry();
    EXPECT_EQ(f.counters().expired, 1U);
}

}  // namespace
}  // namespace quern::queue::test
