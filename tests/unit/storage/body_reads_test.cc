// Tests what it costs to read bodies that are only on disk: how many bytes are read, and how many are held in memory
// meanwhile.
#include <gtest/gtest.h>

#include "system/io/user_turns.h"
#include "tests/unit/storage/mem_world.h"

namespace quern::test {
namespace {

using namespace storage;

constexpr uint32_t body_bytes = 1000;
constexpr uint64_t bodies_max = 200;  // in one entry
constexpr uint64_t entry_bytes = bodies_max * body_bytes;

struct BodyReads : ::testing::Test {
    MemWorld world;
    std::unique_ptr<NodeStorage> node;
    std::vector<std::vector<Result<Buffer>>> answers;

    void SetUp() override {
        world.options.segment_bytes = 1 << 20;
        world.options.payload_cache_bytes = 0;
        ASSERT_TRUE(world.format().has_value());
        open();
        ASSERT_TRUE(world.commit(*node, {create_group(1)}).has_value());
    }
    void open() {
        node.reset();
        world.forget();
        auto opened = world.open();
        ASSERT_TRUE(opened.has_value()) << opened.error().to_string();
        node = std::move(*opened);
        world.disk.reads = std::make_shared<ReadCount>();  // recovery reads everything
    }
    static BodyRef ref(uint64_t index, uint64_t ordinal) {
        return {LogIndex(index), static_cast<uint32_t>(ordinal * body_bytes), body_bytes};
    }
    static std::string content(uint64_t index, uint64_t ordinal) {
        return std::string(body_bytes, static_cast<char>('a' + (index * 7 + ordinal) % 26));
    }
    static std::vector<BodyRef> refs(uint64_t index, uint64_t count) {
        std::vector<BodyRef> bodies;
        for (uint64_t i = 0; i < count; ++i) bodies.push_back(ref(index, i));
        return bodies;
    }
    // Sends entries from 1 on, with `bodies_max` bodies each.
    void send(uint64_t count) {
        for (uint64_t index = 1; index <= count; ++index) {
            std::string payload;
            for (uint64_t i = 0; i < bodies_max; ++i) payload += content(index, i);
            ASSERT_TRUE(world.commit(*node, {entries(1, index, 1, {payload})}).has_value());
        }
    }
    void ask(std::vector<BodyRef> bodies, uint64_t reader = 1) {
        node->read_bodies(GroupId(1), std::move(bodies), UserId(reader),
                          [this](std::vector<Result<Buffer>> read) { answers.push_back(std::move(read)); });
    }
    void expect_answer(size_t answer, uint64_t index, uint64_t count) {
        ASSERT_LT(answer, answers.size());
        ASSERT_EQ(answers[answer].size(), count);
        for (uint64_t i = 0; i < count; ++i) {
            ASSERT_TRUE(answers[answer][i].has_value());
            EXPECT_EQ(answers[answer][i]->text(), content(index, i));
        }
    }
    ReadCount& reads() { return *world.disk.reads; }
};

TEST_F(BodyReads, an_entry_is_read_once_for_all_its_bodies) {
    send(1);
    ask(refs(1, bodies_max));
    world.run();
    expect_answer(0, 1, bodies_max);
    EXPECT_EQ(reads().total, entry_bytes);
    EXPECT_EQ(reads().held_peak, entry_bytes);
}

TEST_F(BodyReads, bodies_keep_their_order_and_errors_their_place) {
    send(2);
    const BodyRef outside{LogIndex(1), entry_bytes - 10, 20};
    ask({ref(2, 3), outside, ref(1, 5), {LogIndex(1), 0, 0}, ref(99, 0), ref(2, 1)});
    world.run();
    ASSERT_EQ(answers.size(), 1u);
    const std::vector<Result<Buffer>>& read = answers[0];
    ASSERT_EQ(read.size(), 6u);
    EXPECT_EQ(read[0]->text(), content(2, 3));
    EXPECT_EQ(read[1].error().code, ErrorCode::corrupt);
    EXPECT_EQ(read[2]->text(), content(1, 5));
    EXPECT_EQ(read[3]->size(), 0u);
    EXPECT_EQ(read[4].error().code, ErrorCode::not_found);
    EXPECT_EQ(read[5]->text(), content(2, 1));
}

TEST_F(BodyReads, that_fail_leave_their_room_to_others) {
    world.options.body_read_bytes = 1000;
    open();
    send(1);
    const BodyRef outside{LogIndex(1), entry_bytes - 10, 20};
    for (int i = 0; i < 3; ++i) ask({outside});
    ask(refs(1, bodies_max), 2);
    world.run();
    EXPECT_EQ(answers.size(), 4u);
}

// Otherwise a client that does not read its answers would hold a thousand times their size.
TEST_F(BodyReads, a_few_small_bodies_do_not_keep_their_entry_in_memory) {
    send(3);
    for (uint64_t index = 1; index <= 3; ++index) ask(refs(index, 2));
    world.run();
    expect_answer(2, 3, 2);
    EXPECT_EQ(reads().held, 0u);
}

TEST_F(BodyReads, those_of_a_cached_entry_do_not_keep_it_either) {
    world.options.payload_cache_bytes = entry_bytes + 1000;
    open();
    auto memory = std::make_shared<std::string>(entry_bytes, 'a');
    const std::weak_ptr<std::string> entry = memory;
    GroupChange change = entries(1, 1, 1, {""});
    const ByteSpan bytes = as_bytes(*memory);
    change.entries[0].payload = Buffer::adopt(std::move(memory), bytes);
    ASSERT_TRUE(world.commit(*node, {std::move(change)}).has_value());
    ask(refs(1, 2));
    world.run();
    ASSERT_EQ(answers.size(), 1u);
    EXPECT_EQ(reads().total, 0u);
    EXPECT_FALSE(entry.expired());
    ASSERT_TRUE(world.commit(*node, {entries(1, 2, 1, {std::string(entry_bytes, 'x')})}).has_value());
    EXPECT_TRUE(entry.expired());
    EXPECT_EQ(answers[0][1]->text(), std::string(body_bytes, 'a'));
}

TEST_F(BodyReads, many_at_once_stay_within_the_bound_and_all_are_answered) {
    constexpr uint64_t count = 30;
    world.options.body_read_bytes = 4 * entry_bytes;
    open();
    send(count);
    for (uint64_t index = 1; index <= count; ++index) ask(refs(index, 10), index % 3);
    world.run();
    ASSERT_EQ(answers.size(), count);
    EXPECT_EQ(reads().total, count * entry_bytes);
    EXPECT_LE(reads().held_peak, world.options.body_read_bytes);
    EXPECT_GT(reads().held_peak, entry_bytes);
    EXPECT_EQ(world.metrics.gauge("body_read_bytes").value, 0);
    EXPECT_LE(world.metrics.gauge("body_read_bytes_peak").value, 4 * int64_t{entry_bytes});
}

TEST_F(BodyReads, a_request_for_many_entries_reads_a_few_at_a_time) {
    constexpr uint64_t count = 30;
    send(count);
    std::vector<BodyRef> bodies;
    for (uint64_t index = 1; index <= count; ++index) bodies.push_back(ref(index, 0));
    ask(bodies);
    world.run();
    ASSERT_EQ(answers.size(), 1u);
    for (uint64_t i = 0; i < count; ++i) EXPECT_EQ(answers[0][i]->text(), content(i + 1, 0));
    EXPECT_EQ(reads().total, count * entry_bytes);
    EXPECT_LE(reads().held_peak, uint64_t{1024 * 1024});
}

// Each read costs the loop some time, while others wait.
TEST_F(BodyReads, a_request_has_few_reads_under_way) {
    std::vector<BodyRef> bodies;
    for (uint64_t index = 1; index <= 100; ++index) {
        ASSERT_TRUE(world.commit(*node, {entries(1, index, 1, {content(index, 0)})}).has_value());
        bodies.push_back(ref(index, 0));
    }
    ask(bodies);
    world.run();
    ASSERT_EQ(answers.size(), 1u);
    EXPECT_LE(reads().under_way_peak, 8u);
}

TEST_F(BodyReads, nothing_is_read_for_who_has_gone) {
    send(1);
    bool handed_out = false;
    node->read_bodies(GroupId(1), refs(1, 10), BodyReader(UserId(1), nullptr, [] { return true; }),
                      [&](const std::vector<Result<Buffer>>&) { handed_out = true; });
    world.run();
    EXPECT_TRUE(handed_out);
    EXPECT_EQ(reads().total, 0u);
}

// Otherwise the answers that wait to be made would have no bound.
TEST_F(BodyReads, what_waits_for_its_users_turn_keeps_its_room) {
    send(1);
    RecentUsers users;
    UserTurns turns(world.env, users, 8);
    while (turns.step(UserId(1))) {}
    int64_t held = 0;
    node->read_bodies(GroupId(1), refs(1, 10), BodyReader(UserId(1), &turns, {}),
                      [&](const std::vector<Result<Buffer>>&) { held = world.metrics.gauge("body_read_bytes").value; });
    world.run();
    EXPECT_GT(held, 0);
    EXPECT_EQ(world.metrics.gauge("body_read_bytes").value, 0);
}

TEST_F(BodyReads, what_exceeds_the_bound_alone_is_read_all_the_same) {
    world.options.body_read_bytes = 1000;
    open();
    send(2);
    ask(refs(1, bodies_max));
    ask(refs(2, bodies_max), 2);
    world.run();
    expect_answer(0, 1, bodies_max);
    expect_answer(1, 2, bodies_max);
}

TEST_F(BodyReads, those_who_want_the_same_entry_share_its_read) {
    send(1);
    for (uint64_t reader = 0; reader < 8; ++reader) ask(refs(1, 10), reader);
    world.run();
    ASSERT_EQ(answers.size(), 8u);
    for (size_t i = 0; i < 8; ++i) expect_answer(i, 1, 10);
    EXPECT_EQ(reads().total, entry_bytes);
}

TEST_F(BodyReads, who_comes_back_for_the_rest_of_an_entry_finds_it) {
    world.options.payload_cache_bytes = 4 * entry_bytes;
    open();
    send(1);
    // Newer entries replace it in the cache.
    for (uint64_t index = 2; index <= 8; ++index) {
        ASSERT_TRUE(world.commit(*node, {entries(1, index, 1, {std::string(entry_bytes, 'x')})}).has_value());
    }
    for (uint64_t i = 0; i < bodies_max; i += 10) {
        ask({ref(1, i)});
        world.run();
        EXPECT_EQ(answers.back().at(0)->text(), content(1, i));
    }
    EXPECT_EQ(reads().total, entry_bytes);
}

// While a request waits for its turn, a snapshot may move its bodies and cut the log.
TEST_F(BodyReads, bodies_that_move_while_their_reader_waits_are_found) {
    world.options.body_read_bytes = entry_bytes;
    open();
    send(2);
    ASSERT_TRUE(world.commit(*node, {entries(1, 3, 1, {"more"})}).has_value());
    node->carry_over(GroupId(1), refs(2, 2), [](const Result<void>&) {});
    world.run();
    ask(refs(1, bodies_max));
    ask(refs(2, 2));
    GroupChange cut;
    cut.group = GroupId(1);
    cut.snapshot_index = LogIndex(2);
    cut.snapshot_term = Term(1);
    ASSERT_TRUE(world.commit(*node, {cut}).has_value());
    ASSERT_EQ(answers.size(), 2u);
    expect_answer(1, 2, 2);
}

// A snapshot has few live bodies, and they are far apart.
TEST_F(BodyReads, carrying_over_holds_a_few_entries_at_a_time) {
    constexpr uint64_t count = 30;
    send(count);
    std::vector<BodyRef> live;
    for (uint64_t index = 1; index <= count; ++index) live.push_back(ref(index, 0));
    node->carry_over(GroupId(1), live, [](const Result<void>& done) { EXPECT_TRUE(done.has_value()); });
    world.run();
    EXPECT_EQ(reads().total, count * entry_bytes);
    EXPECT_LE(reads().held_peak, uint64_t{2 * 1024 * 1024});
}

}  // namespace
}  // namespace quern::test
