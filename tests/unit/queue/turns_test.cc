// The queues of a group share the work that time makes due.
#include "tests/unit/queue/group_fixture.h"

namespace quern::queue::test {
namespace {

constexpr QueueId crowded{5};
constexpr QueueId quiet{9};

struct Turns : testing::TestWithParam<uint32_t>, GroupFixture {
    Turns() : GroupFixture(GetParam()) {
        for (const QueueId queue : {crowded, quiet}) ensure(queue, {});
    }
    void send_delayed(QueueId queue, size_t count, int64_t delay_ms) {
        for (; count > 0; count -= std::min<size_t>(count, 1000)) {
            Send send;
            send.entries.assign(std::min<size_t>(count, 1000), SendEntry{content(1), 1, delay_ms});
            apply(queue, std::move(send));
        }
    }
};
INSTANTIATE_AT_EACH_LEVEL(Turns);

TEST_P(Turns, of_a_queue_do_not_wait_until_millions_of_another_are_ready) {
    send_delayed(crowded, 20'000, 1000);
    send_delayed(quiet, 1, 1001);
    now += 1002;
    tick();
    EXPECT_EQ(group.counters(quiet).ready, 1u);
    EXPECT_EQ(group.counters(crowded).ready, limits::sweep_messages_per_entry_max - 1);
    // Messages that are due later do not wait for the rest of the others.
    send_delayed(quiet, 1, 1);
    now += 2;
    tick();
    EXPECT_EQ(group.counters(quiet).ready, 2u);
}

TEST_P(Turns, are_the_same_after_a_restore) {
    for (const QueueId queue : {crowded, quiet}) send_delayed(queue, 3000, 1000);
    now += 1000;
    tick();
    std::vector<Buffer> chunks;
    const auto frozen = group.freeze();
    for (Buffer c = frozen->next_chunk(1000); !c.empty(); c = frozen->next_chunk(1000)) chunks.push_back(c);
    GroupState restored = GroupState::restore(chunks).value();
    while (group.counters(quiet).ready + group.counters(crowded).ready < 6000) {
        now += 1;
        tick();
        restored.begin_entry(group.index(), ClusterTime{now}, level);
        ASSERT_EQ(restored.counters(quiet), group.counters(quiet));
        ASSERT_EQ(restored.state_hash(), group.state_hash());
    }
}

TEST_AT_EACH_LEVEL(Purged, messages_count_for_their_user_until_they_are_freed) {
    GroupFixture f(level);
    constexpr UserId ann{8};
    f.apply(crowded, EnsureQueue{{}, {}, ann});
    Send send;
    send.entries.assign(1000, SendEntry{f.content(1), 1, -1});
    for (int i = 0; i < 5; ++i) f.apply(crowded, send);
    f.apply(crowded, Purge{});
    EXPECT_EQ(f.group.counters(crowded).live(), 0u);
    EXPECT_EQ(f.group.usage(ann).messages, f.group.messages());
    EXPECT_GT(f.group.usage(ann).messages, 3000u);
    f.group = GroupState::restore(snapshot(f.group)).value();
    EXPECT_EQ(f.group.usage(ann).messages, f.group.messages());
    for (int i = 0; i < 6; ++i) f.tick();
    EXPECT_EQ(f.group.usage(ann), Usage{});
}

}  // namespace
}  // namespace quern::queue::test
