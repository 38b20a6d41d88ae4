#include "system/replica/service/space_check.h"

#include "tests/unit/replica/node_parts.h"

namespace quern::replica {
namespace {

constexpr QueueId orders{7};
constexpr QueueId others{8};
constexpr UserId alice{1};
constexpr UserId bob{2};

// A group of three nodes that this one leads.
struct SpaceCheckTest : NodeParts {
    void SetUp() override {
        NodeParts::SetUp();
        build(3);
        ASSERT_TRUE(parts->ready.has_value());
        check.emplace(*parts, state, room);
        check->set_replica(parts->metadata_replica());
        ensure(orders, alice);
        ensure(others, bob);
    }
    void ensure(QueueId queue, UserId owner) { apply(queue, queue::EnsureQueue{{}, CatalogueVersion(1), owner}); }
    void send(QueueId queue, size_t count) { apply(queue, queue::Send{std::vector<queue::SendEntry>(count)}); }
    void apply(QueueId queue, decltype(queue::Command::operation) operation) {
        queue::Command command;
        command.queue = queue;
        command.record_version = CatalogueVersion(1);
        command.operation = std::move(operation);
        state.begin_entry(state.index().next(), ClusterTime{1'000'000}, newest_level);
        state.apply(command, nullptr);
        check->count_messages();
    }
    void fill_disks(const std::vector<uint32_t>& nodes) {
        parts->rooms.clear();
        for (const uint32_t node : nodes) parts->rooms[NodeId(node)].disk_bytes = 0;
    }
    bool takes(QueueId queue) const {
        const std::optional<Error> refusal = check->refusal(queue);
        EXPECT_TRUE(!refusal || refusal->code == ErrorCode::insufficient_storage);
        return !refusal;
    }

    queue::GroupState state;
    MessageRoom room{1 << 20};
    std::optional<SpaceCheck> check;
};

TEST_F(SpaceCheckTest, messages_need_room_at_the_leader_and_at_a_majority) {
    EXPECT_TRUE(takes(orders));
    fill_disks({1});
    ASSERT_FALSE(takes(orders));
    EXPECT_EQ(check->refusal(orders)->limit, -1) << "this is not about shares";
    fill_disks({2});
    EXPECT_TRUE(takes(orders)) << "one of the others is left behind";
    fill_disks({2, 3});
    ASSERT_FALSE(takes(orders));
    EXPECT_EQ(check->refusal(orders)->limit, 1);
    EXPECT_EQ(check->refusal(orders)->actual, 2);
}

// Sends would commit through the full follower meanwhile, and use up the reserve that deletes need.
TEST_F(SpaceCheckTest, a_new_leader_does_not_presume_that_the_follower_with_room_responds) {
    followers.erase(3);
    fill_disks({2});
    ASSERT_TRUE(
        world.run_until([this] { return parts->metadata_replica().status().leader_ready; }, Duration::seconds(20)));
    EXPECT_EQ(check->refusal(orders).value_or(Error()).code, ErrorCode::unavailable);
    EXPECT_EQ(check->shortage(orders), metadata::Shortage::none);
    world.run_for(with.election_timeout);
    EXPECT_FALSE(takes(orders));
    EXPECT_EQ(check->shortage(orders), metadata::Shortage::disk_full);
    fill_disks({3});
    EXPECT_TRUE(takes(orders)) << "the follower that responds has room";
}

TEST_F(SpaceCheckTest, where_memory_runs_short_whoever_holds_much_is_refused_first) {
    parts->rooms[NodeId(3)].messages = 10;
    send(orders, 39);
    EXPECT_TRUE(takes(orders));
    send(orders, 1);
    EXPECT_FALSE(takes(orders)) << "half of what its user may hold, and he may add no more than that";
    EXPECT_TRUE(takes(others));
    parts->rooms.clear();
    EXPECT_TRUE(takes(orders));
}

TEST_F(SpaceCheckTest, a_users_queues_share_what_he_may_hold) {
    parts->rooms[NodeId(3)].messages = 1;
    ensure(QueueId(9), alice);
    send(orders, 7);
    EXPECT_TRUE(takes(QueueId(9)));
    send(orders, 1);
    EXPECT_FALSE(takes(QueueId(9)));
    EXPECT_TRUE(takes(others));
}

TEST_F(SpaceCheckTest, a_group_that_ends_gives_its_part_of_the_memory_back) {
    send(orders, 3);
    send(others, 2);
    EXPECT_EQ(room.held(), 5u);
    check.reset();
    EXPECT_EQ(room.held(), 0u);
}

}  // namespace
}  // namespace quern::replica
