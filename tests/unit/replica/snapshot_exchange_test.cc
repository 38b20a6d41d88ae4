#include "system/replica/transfer/snapshot_exchange.h"

#include "tests/unit/replica/linked_node.h"
#include "tests/unit/replica/mailbox.h"

namespace quern::replica {
namespace {

struct SnapshotExchangeTest : MailboxTest {
    static constexpr BodyRef theirs{LogIndex(8), 0, 3000};

    void SetUp() override {
        MailboxTest::SetUp();
        ASSERT_NO_FATAL_FAILURE(follow());
        node.links.connect({3, 4});
        run();
    }
    bool make_offer(const wire::SnapshotOffer& offer) {
        std::optional<bool> accepted;
        exchange.offer(storage(), life->group.get(), offer,
                       [&](const wire::SnapshotReply& reply) { accepted = reply.accepted; });
        run();
        return accepted.value();
    }
    bool send_chunk(wire::SnapshotChunk chunk) {
        std::optional<bool> accepted;
        exchange.chunk(life->group.get(), std::move(chunk),
                       [&](const wire::SnapshotReply& reply) { accepted = reply.accepted; });
        run();
        return accepted.value();
    }
    bool send_body() {
        wire::SnapshotChunk bodies = chunk(9, 0, content('x'));
        bodies.bodies = {theirs};
        return send_chunk(bodies);
    }

    LinkedNode node{world};
    SnapshotExchange exchange{LinkedNode::of(world, "n1"), node.links, NodeId(1), Duration::seconds(1)};
};

TEST_F(SnapshotExchangeTest, only_what_the_group_can_use_is_accepted) {
    wire::SnapshotOffer other_life = offer(9);
    other_life.incarnation = {5, 7};
    EXPECT_FALSE(make_offer(other_life));
    EXPECT_FALSE(send_body());
    EXPECT_TRUE(make_offer(offer(3)));
    std::optional<bool> accepted;
    exchange.offer(storage(), nullptr, offer(9), [&](const wire::SnapshotReply& reply) { accepted = reply.accepted; });
    EXPECT_EQ(accepted, false);
}

// Its leader has missed the acknowledgements, and no longer has the entries with which it could ask.
TEST_F(SnapshotExchangeTest, a_leader_learns_that_all_of_its_snapshot_is_here_already) {
    std::optional<wire::SnapshotReply> answer;
    exchange.offer(storage(), life->group.get(), offer(2), [&](const wire::SnapshotReply& reply) { answer = reply; });
    ASSERT_TRUE(answer.has_value());
    EXPECT_TRUE(answer->done);
    EXPECT_FALSE(send_body()) << "nothing is expected of the sender";
}

TEST_F(SnapshotExchangeTest, a_new_offer_replaces_one_that_waits_for_its_sender_and_drops_what_it_does_not_need) {
    ASSERT_TRUE(make_offer(offer(9)));
    ASSERT_TRUE(send_body());
    EXPECT_EQ(read(theirs), content('x'));
    EXPECT_TRUE(make_offer(offer(9)));
    EXPECT_TRUE(send_chunk(chunk(9, 0, "9")));
    EXPECT_TRUE(send_chunk(chunk(9, 1, "")));
    EXPECT_EQ(state.applied, LogIndex(9));
    EXPECT_FALSE(send_chunk(chunk(9, 2, "")));  // the transfer has ended
    exchange.forget_overtaken();
    EXPECT_EQ(read(theirs), "not_found");
}

TEST_F(SnapshotExchangeTest, after_one_was_broken_off_the_next_wants_only_the_bodies_that_are_missing) {
    constexpr BodyRef later{LogIndex(10), 0, 3000};
    ASSERT_TRUE(make_offer(offer(9)));
    ASSERT_TRUE(send_body());
    ASSERT_FALSE(send_chunk(chunk(9, 5, "out of order")));
    exchange.forget_overtaken();
    ASSERT_TRUE(make_offer(offer(11)));
    ASSERT_TRUE(send_chunk(chunk(11, 0, "11 8 3000 10 3000")));
    wire::SnapshotChunk names = chunk(11, 1, "");
    names.last = false;
    names.named = {theirs, later};
    wire::SnapshotReply answer;
    exchange.chunk(life->group.get(), names, [&](const wire::SnapshotReply& reply) { answer = reply; });
    run();
    EXPECT_TRUE(answer.has_bodies);
    EXPECT_EQ(answer.wanted, std::vector<BodyRef>{later});
    wire::SnapshotChunk bodies = chunk(11, 2, content('y'));
    bodies.bodies = {later};
    ASSERT_TRUE(send_chunk(bodies));
    ASSERT_TRUE(send_chunk(chunk(11, 3, "")));
    exchange.forget_overtaken();
    EXPECT_EQ(state.applied, LogIndex(11));
    EXPECT_EQ(read(theirs), content('x'));
    EXPECT_EQ(read(later), content('y'));
}

// Both snapshots would be written to the same file.
TEST_F(SnapshotExchangeTest, an_offer_is_refused_while_the_disk_works_for_another) {
    std::vector<bool> accepted;
    for (int i = 0; i < 2; ++i) {
        exchange.offer(storage(), life->group.get(), offer(9),
                       [&](const wire::SnapshotReply& reply) { accepted.push_back(reply.accepted); });
    }
    EXPECT_EQ(accepted, std::vector{false});
    run();
    EXPECT_EQ(accepted, (std::vector{false, true}));
}

TEST_F(SnapshotExchangeTest, only_what_is_overtaken_is_forgotten) {
    ASSERT_TRUE(make_offer(offer(3)));
    wire::SnapshotChunk bodies = chunk(3, 0, content('x'));
    bodies.bodies = {theirs};
    ASSERT_TRUE(send_chunk(bodies));
    exchange.forget_overtaken();
    EXPECT_EQ(read(theirs), content('x'));
    hear({}, LogIndex(3), LogIndex(3));
    exchange.forget_overtaken();
    EXPECT_EQ(read(theirs), "not_found");
    EXPECT_FALSE(send_chunk(chunk(3, 1, "3")));
}

TEST_F(SnapshotExchangeTest, a_peer_gets_one_snapshot_of_a_group_at_a_time) {
    exchange.send(*life->group, NodeId(2));
    exchange.send(*life->group, NodeId(2));
    exchange.send(*life->group, NodeId(3));
    run();
    EXPECT_EQ(node.second->count(wire::FrameKind::snapshot_offer), 1);
    EXPECT_EQ(node.third->count(wire::FrameKind::snapshot_offer), 1);
    const wire::Frame& asked = node.second->frames.front();
    node.second->reply(asked, wire::FrameKind::snapshot_reply, wire::encode(wire::SnapshotReply{}));  // refused
    run();
    exchange.send(*life->group, NodeId(2));
    run();
    EXPECT_EQ(node.second->count(wire::FrameKind::snapshot_offer), 2);
}

}  // namespace
}  // namespace quern::replica
