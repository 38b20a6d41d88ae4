#include "system/replica/transfer/repair_server.h"

#include "tests/unit/replica/linked_node.h"
#include "tests/unit/replica/mailbox.h"

namespace quern::replica {
namespace {

struct RepairServerTest : MailboxTest {
    void SetUp() override {
        MailboxTest::SetUp();
        ASSERT_NO_FATAL_FAILURE(follow());
        node.links.connect({3, 4});
        run();
        request.group = group;
    }
    wire::RepairReply repair() {
        std::optional<wire::RepairReply> reply;
        server.answer(storage(), *life->group, request, [&](wire::RepairReply said) { reply = std::move(said); });
        run();
        return reply.value();
    }

    LinkedNode node{world};
    SnapshotExchange exchange{LinkedNode::of(world, "n1"), node.links, NodeId(1), Duration::seconds(1)};
    RepairServer server{exchange, limits::append_bytes_max};
    wire::RepairRequest request;
};

// The peer takes them for committed.
TEST_F(RepairServerTest, a_peer_that_lost_messages_gets_committed_ones_alone) {
    for (uint64_t i = 1; i <= 3; ++i) request.bodies.push_back({LogIndex(i), 0, 3000});
    take_away(request.bodies[0]);
    const wire::RepairReply reply = repair();
    ASSERT_FALSE(reply.bodies.empty());
    EXPECT_EQ(reply.bodies.back(), request.bodies[1]);
    EXPECT_EQ(text_of(reply.contents.back()), content('c'));
}

TEST_F(RepairServerTest, damage_that_a_peers_question_brings_to_light_is_repaired_too) {
    life->group->take_snapshot();
    run();
    ASSERT_TRUE(spoil("bodies/", 'b'));
    life->peers = {NodeId(3)};
    request.bodies = {{LogIndex(1), 0, 3000}};
    EXPECT_TRUE(repair().bodies.empty());
    run();
    ASSERT_FALSE(life->questions.empty());
    EXPECT_EQ(life->questions.front().request.bodies, request.bodies);
}

TEST_F(RepairServerTest, a_peer_that_lost_entries_gets_those_that_are_here) {
    request.from = LogIndex(2);
    request.to = LogIndex(5);
    const wire::RepairReply reply = repair();
    ASSERT_EQ(reply.entries.size(), 2u);
    EXPECT_EQ(reply.entries[0].index, LogIndex(2));
    EXPECT_EQ(text_of(reply.entries[1].payload), content('d'));
    request.from = LogIndex(4);
    EXPECT_TRUE(repair().entries.empty());
}

// There may be no leader that could tell the peer.
TEST_F(RepairServerTest, a_peer_that_lost_its_snapshot_tells_how_far_the_log_is_committed_and_gets_another) {
    request.snapshot_for = NodeId(3);
    request.lost_index = LogIndex(3);
    request.lost_term = Term(2);  // the term of an entry that this node does not have
    repair();
    EXPECT_EQ(state.applied, LogIndex(2));
    request.lost_term = Term(1);
    repair();
    EXPECT_EQ(state.applied, LogIndex(3));
    EXPECT_EQ(node.third->count(wire::FrameKind::snapshot_offer), 1);
}

}  // namespace
}  // namespace quern::replica
