// Tests snapshots: canonical bytes, slicing, isolation, damage.
#include "system/base/prng.h"
#include "system/queue/encoding.h"
#include "system/queue/snapshot/group_image.h"
#include "system/queue/stored_reply.h"
#include "tests/golden.h"
#include "tests/unit/queue/group_fixture.h"

namespace quern::queue::test {
namespace {

std::string bytes_of(const std::vector<Buffer>& chunks) {
    std::string all;
    for (const Buffer& c : chunks) all += c.text();
    return all;
}

// A group with a bit of everything: two queues, all three states of messages, sessions, a retired table.
struct Varied : GroupFixture {
    explicit Varied(uint32_t feature_level) : GroupFixture(feature_level) {
        send_many(300);
        apply(orders, Purge{}, {SessionId{4}, 1, 0, ClusterTime{now + 5}});
        send_many(200);
        send(0, 5000);
        ensure(QueueId{9}, {});
        apply(QueueId{9}, Send{{SendEntry{content(5, 3), 2, -1}}}, {SessionId{5}, 1});
        const auto d = receive(50, 1000);
        remove(receipt(d[0]));
        change(receipt(d[1]), 0);
        Receive too_many;
        too_many.messages_max = 5000;
        apply(orders, too_many, {SessionId{5}, 2});
        group.take_dead_bodies();
    }
};

TEST_AT_EACH_LEVEL(Snapshot, restores_an_equal_state) {
    Varied f(level);
    const GroupState restored = GroupState::restore(snapshot(f.group)).value();
    restored.check_invariants();
    EXPECT_EQ(restored.state_hash(), f.group.state_hash());
    EXPECT_EQ(restored.rolling_hash(), f.group.rolling_hash());
    EXPECT_EQ(restored.index(), f.group.index());
    EXPECT_EQ(restored.time(), f.group.time());
    EXPECT_EQ(restored.counters(orders), f.group.counters(orders));
    EXPECT_EQ(restored.next_deadline(), f.group.next_deadline());
    EXPECT_EQ(restored.queues(), f.group.queues());
}

TEST_AT_EACH_LEVEL(Snapshot, bytes_do_not_depend_on_slicing) {
    Varied f(level);
    const std::string whole = bytes_of(snapshot(f.group, 1 << 20));
    for (const size_t slice : {1u, 100u, 5000u}) {
        EXPECT_EQ(bytes_of(snapshot(f.group, slice)), whole);
    }
}

TEST_AT_EACH_LEVEL(Snapshot, restores_from_chunks_cut_anywhere) {
    Varied f(level);
    const std::string whole = bytes_of(snapshot(f.group));
    for (const size_t slice : {1u, 3u, 7u, 1000u}) {
        std::vector<Buffer> chunks;
        for (size_t at = 0; at < whole.size(); at += slice) {
            chunks.push_back(Buffer::copy_of(std::string_view(whole).substr(at, slice)));
        }
        const auto restored = GroupState::restore(chunks);
        ASSERT_TRUE(restored.has_value());
        EXPECT_EQ(restored->state_hash(), f.group.state_hash());
    }
}

TEST_AT_EACH_LEVEL(Snapshot, frozen_state_stays_while_the_group_goes_on) {
    Varied f(level);
    const std::string then = bytes_of(snapshot(f.group));
    auto frozen = f.group.freeze();
    std::string late = std::string(frozen->next_chunk(100).text());
    f.receive(100, 1000);
    f.send_many(500);
    f.apply(orders, Purge{});
    f.version = CatalogueVersion{50};
    f.apply(QueueId{9}, DropQueue{});
    f.now += 5'000'000;
    f.tick();
    f.group = GroupState();  // the frozen state does not need the group
    for (Buffer c = frozen->next_chunk(100); !c.empty(); c = frozen->next_chunk(100)) late += c.text();
    EXPECT_EQ(late, then);
}

TEST_AT_EACH_LEVEL(Snapshot, bodies_are_those_of_live_messages_in_order) {
    Varied f(level);
    auto frozen = f.group.freeze();
    std::vector<BodyRef> bodies;
    for (auto part = frozen->next_bodies(7); !part.empty(); part = frozen->next_bodies(7)) {
        EXPECT_LE(part.size(), 7u);
        bodies.insert(bodies.end(), part.begin(), part.end());
    }
    std::vector<BodyRef> expected;
    for (const QueueId queue : f.group.queues()) {
        for (const auto& p : f.group.peek(queue, MessageSeq{0}, 10'000)) {
            expected.push_back(p.message.content);
        }
    }
    EXPECT_EQ(bodies, expected);
    EXPECT_EQ(bodies.size(), 201u);
}

TEST_AT_EACH_LEVEL(Purge, frees_a_page_in_each_entry_however_little_an_entry_may_do) {
    GroupFixture f(level);
    f.send_many(3);
    f.apply(orders, Purge{});
    f.group = GroupState::restore(snapshot(f.group), {.swept_per_entry_max = 2}).value();
    f.tick();
    EXPECT_EQ(f.group.take_dead_bodies().size(), 3u);
}

TEST_AT_EACH_LEVEL(Snapshot, purged_bodies_that_wait_are_reported_after_a_restore_as_well) {
    GroupFixture f(level);
    f.send_many(2500);
    f.apply(orders, Purge{});
    f.tick();
    const size_t before = f.group.take_dead_bodies().size();
    f.group = GroupState::restore(snapshot(f.group)).value();
    size_t after = 0;
    while (f.group.next_deadline() == f.group.time()) {
        f.tick();
        after += f.group.take_dead_bodies().size();
    }
    EXPECT_EQ(before + after, 2500u);
}

TEST_AT_EACH_LEVEL(Snapshot, cut_off_or_extended_bytes_are_corrupt) {
    Varied f(level);
    const std::string whole = bytes_of(snapshot(f.group));
    for (size_t size = 0; size < whole.size(); size += size < 2000 ? 1 : 97) {
        const auto cut = GroupState::restore({Buffer::copy_of(std::string_view(whole).substr(0, size))});
        ASSERT_FALSE(cut.has_value()) << size;
        ASSERT_EQ(cut.error().code, ErrorCode::corrupt);
    }
    EXPECT_FALSE(GroupState::restore({Buffer::copy_of(whole + "x")}).has_value());
    EXPECT_FALSE(GroupState::restore({Buffer::copy_of(whole + whole)}).has_value());
    EXPECT_FALSE(GroupState::restore({}).has_value());
}

// Checksums of storage protect the bytes. Still, damage must never crash this code or give an invalid state.
TEST_AT_EACH_LEVEL(Snapshot, damaged_bytes_give_an_error_or_a_valid_state) {
    Varied f(level);
    const std::string whole = bytes_of(snapshot(f.group));
    Prng random(1);
    int refused = 0;
    for (int i = 0; i < 1500; ++i) {
        std::string damaged = whole;
        const uint64_t at = random.chance(1, 2) ? random.below(700) : random.below(whole.size());
        damaged[at] = static_cast<char>(damaged[at] ^ (1 << random.below(8)));
        const auto restored = GroupState::restore({Buffer::copy_of(damaged)});
        if (restored.has_value()) {
            restored->check_invariants();
        } else {
            ++refused;
        }
    }
    EXPECT_GT(refused, 100);
}

TEST_AT_EACH_LEVEL(Snapshot, of_version_1_is_read_with_its_replies) {
    GroupFixture f(level);
    f.group = GroupState::restore({Buffer::copy_of(tests::golden("group_state_v1.hex"))}).value();
    f.group.check_invariants();
    EXPECT_EQ(f.counters().sent, 2u);
    const ClusterTime expires{f.now + 60'000};
    EXPECT_EQ(f.send(10, -1, {SessionId{77}, 2, 0, expires}).seq.value, 2u);
    EXPECT_EQ(f.counters().sent, 2u);
    // The remembered reply does not say what was deleted, but how many.
    const Delete two{{{orders, MessageSeq{1}, LeaseEpoch{1}}, {orders, MessageSeq{2}, LeaseEpoch{1}}}};
    EXPECT_EQ(error_of(f.apply(orders, two, {SessionId{78}, 2, 0, expires})), ErrorCode::invalid_argument);
    EXPECT_EQ(GroupState::restore(snapshot(f.group)).value().state_hash(), f.group.state_hash());
}

TEST(Snapshot, of_version_2_is_read_and_its_queues_are_nobodys) {
    const GroupState group = GroupState::restore({Buffer::copy_of(tests::golden("group_state_v2.hex"))}).value();
    group.check_invariants();
    EXPECT_EQ(group.counters(orders).live(), 5u);
    EXPECT_EQ(group.owner(orders), UserId{});
    EXPECT_EQ(group.usage(UserId{}).messages, 5u);
    EXPECT_EQ(GroupState::restore(snapshot(group)).value().state_hash(), group.state_hash());
}

TEST_AT_EACH_LEVEL(Snapshot, of_version_2_has_queues_that_get_an_owner_once_they_are_changed) {
    GroupState group = GroupState::restore({Buffer::copy_of(tests::golden("group_state_v2.hex"))}).value();
    constexpr UserId ann{8};
    Command command;
    command.queue = orders;
    command.record_version = CatalogueVersion{group.record_version(orders).value + 1};
    command.operation = EnsureQueue{{}, group.catalogue_floor(), ann};
    group.begin_entry(group.index().next(), group.time(), level);
    group.apply(command, nullptr);
    group.check_invariants();
    EXPECT_EQ(group.usage(ann).messages, 5u);
    EXPECT_EQ(group.usage(UserId{}), Usage{});
}

// Version 1 did not enforce all bounds. Once no replica could start from such a snapshot.
TEST_AT_EACH_LEVEL(Snapshot, of_version_1_with_too_many_sessions_and_a_floor_far_ahead_is_read) {
    std::string bytes;
    uint64_t items = 0;
    const auto item = [&](ItemKind kind, std::initializer_list<uint64_t> words, bool versioned = false) {
        ByteWriter out(bytes);
        out.u8(static_cast<uint8_t>(kind));
        out.u32(static_cast<uint32_t>(words.size() * 8 + (versioned ? 4 : 0)));
        if (versioned) out.u32(1);
        for (const uint64_t word : words) out.u64(word);
        ++items;
    };
    constexpr uint64_t far = INT64_MAX - 1;
    item(ItemKind::group, {0, 1'000'000, 0, 0, far}, true);
    for (uint64_t i = 1; i <= limits::sessions_max + 100; ++i) {
        item(ItemKind::session, {i, alice.value, 5, 900'000, far});
    }
    item(ItemKind::end, {items + 1});
    Result<GroupState> restored = GroupState::restore({Buffer::copy_of(bytes)});
    ASSERT_TRUE(restored.has_value()) << restored.error().to_string();
    restored->check_invariants();
    EXPECT_EQ(GroupState::restore(snapshot(*restored)).value().state_hash(), restored->state_hash());

    GroupFixture f(level);
    f.group = std::move(*restored);
    f.ensure(orders, {});
    f.now += limits::request_horizon_ms_max;
    EXPECT_EQ(f.send(10, -1, {SessionId{1u << 20}, 1, 0, ClusterTime{f.now + 1000}}).seq.value, 1u);
}

std::string empty_group_as_hex(uint32_t level) {
    GroupState group;
    group.begin_entry(LogIndex{1}, ClusterTime{0x0102}, level);
    std::string hex;
    for (const char c : bytes_of(snapshot(group))) {
        constexpr std::string_view digits = "0123456789abcdef";
        hex += digits[static_cast<uint8_t>(c) >> 4];
        hex += digits[static_cast<uint8_t>(c) & 15];
    }
    return hex;
}

TEST(Snapshot, empty_group_has_golden_bytes) {
    const std::string head =
        "012c000000"         // group, 44 bytes
        "03000000"           // version
        "0100000000000000"   // index
        "0201000000000000"   // time
        "0000000000000000";  // catalogue floor
    const std::string old_rest =
        "08d931bd438f7a71"  // rolling hash
        "0000000000000000"  // forgotten expiry
        "0708000000"
        "0200000000000000";  // the end; 2 items, this one included
    const std::string level_7_rest =
        "498e79f93390b0f3"  // rolling hash
        "0000000000000000"  // forgotten expiry
        "0c04000000"
        "07000000"  // feature level
        "0708000000"
        "0300000000000000";  // the end; 3 items
    const std::string level_8_rest = "ac742e26b5809bb000000000000000000c040000000800000007080000000300000000000000";
    EXPECT_EQ(empty_group_as_hex(old_level), head + old_rest);
    EXPECT_EQ(empty_group_as_hex(7), head + level_7_rest);
    EXPECT_EQ(empty_group_as_hex(8), head + level_8_rest);
}

TEST(StoredReply, comes_back) {
    SendReply mixed;
    mixed.results = {{ErrorCode::ok, MessageSeq{5}, -1, -1}, {ErrorCode::queue_full, {}, 10, 11}};
    Reply reply{mixed};
    auto loaded = load_reply(store_reply(OperationKind::send, orders, reply));
    ASSERT_TRUE(loaded.has_value());
    EXPECT_EQ(loaded->queue, orders);
    const auto& results = std::get<SendReply>(loaded->reply.result).results;
    EXPECT_EQ(results.at(0).seq.value, 5u);
    EXPECT_EQ(results.at(1).error, ErrorCode::queue_full);
    EXPECT_EQ(results.at(1).actual, 11);
    reply.result = DeleteReply{{ErrorCode::ok, ErrorCode::receipt_invalid}};
    loaded = load_reply(store_reply(OperationKind::remove, orders, reply));
    EXPECT_EQ(std::get<DeleteReply>(loaded->reply.result).results.at(1), ErrorCode::receipt_invalid);
}

TEST(StoredReply, of_a_single_send_needs_no_allocation) {
    SendReply one;
    one.results = {{ErrorCode::ok, MessageSeq{(1u << 28) - 1}, -1, -1}};
    EXPECT_LE(store_reply(OperationKind::send, QueueId{(1u << 28) - 1}, {one}).size(), 15u);
}

TEST(StoredReply, foreign_bytes_are_refused) {
    EXPECT_FALSE(load_reply("").has_value());
    EXPECT_FALSE(load_reply(std::string_view("\x09\x01\x01", 3)).has_value());
    const std::string good = store_reply(OperationKind::purge, orders, {PurgeReply{300}});
    EXPECT_TRUE(load_reply(good).has_value());
    EXPECT_FALSE(load_reply(good + "xx").has_value());  // one more number would be the record's version
    EXPECT_FALSE(load_reply(store_reply(OperationKind::redrive, orders, {RedriveReply{1, 2}}) + "x").has_value());
    EXPECT_FALSE(load_reply(good.substr(0, good.size() - 1)).has_value());
}

}  // namespace
}  // namespace quern::queue::test
