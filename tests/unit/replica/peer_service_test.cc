#include "system/replica/host/peer_service.h"

#include "tests/unit/replica/node_parts.h"

namespace quern::replica {
namespace {

// Node 1 of two.
struct PeerServiceTest : NodeParts {
    void SetUp() override {
        NodeParts::SetUp();
        with.message_memory_bytes = 6400 * MessageRoom::message_bytes;
        build(2);
        parts->options.storage.soft_free_bytes = 6400;
        ASSERT_TRUE(parts->ready.has_value());
        snapshots.emplace(env, parts->links, NodeId(1), Duration::seconds(1));
        membership.emplace(*parts, parts->options, parts->groups, parts->links, *snapshots, [] {});
        scrubber.emplace(*parts, parts->groups, parts->options.scrub);
        reporter.emplace(*parts, parts->options, parts->groups, parts->links, *membership, *scrubber,
                         parts->turn.disk());
        parts->turn.disk().set_test_write([this](Callback<void()> done) { parts->storage().probe(std::move(done)); });
        couriers.emplace(env, parts->options.self, parts->groups, membership->calls());
        service.emplace(*parts, parts->options, parts->groups, parts->turn, parts->links, *snapshots, *membership,
                        *reporter, *couriers);
    }
    Room told(const Room& own) {
        parts->rooms[NodeId(1)] = own;
        return service->answer_ping({}).room;
    }
    wire::QueryReply ask(wire::Query query) {
        std::optional<wire::QueryReply> reply;
        service->query(std::move(query), [&](wire::QueryReply said) { reply = std::move(said); });
        EXPECT_FALSE(reply) << "answered within the call";
        world.run_for(Duration::milliseconds(100));
        return reply.value_or(wire::QueryReply{});
    }

    std::optional<SnapshotExchange> snapshots;
    std::optional<Membership> membership;
    std::optional<Scrubber> scrubber;
    std::optional<Reporter> reporter;
    std::optional<CourierCalls> couriers;
    std::optional<PeerService> service;
};

// Users who hold little must find room elsewhere although this node has none.
TEST_F(PeerServiceTest, peers_are_told_of_some_room_unless_the_disk_is_full) {
    EXPECT_EQ(told({}), Room{});
    EXPECT_EQ(told({500, 700}), (Room{500, 700}));
    EXPECT_EQ(told({0, 1}), (Room{100, 100}));
    EXPECT_EQ(told({0, 0}), (Room{100, 0}));
}

TEST_F(PeerServiceTest, peers_are_told_when_this_node_has_had_no_time_for_a_while) {
    followers[2]->clock_error = Duration::seconds(3600);
    ping();
    EXPECT_FALSE(service->answer_ping({}).lacks_time);
    for (int i = 0; i < 4; ++i) ping();
    EXPECT_TRUE(service->answer_ping({}).lacks_time);
    followers[2]->clock_error = {};
    ping();
    EXPECT_FALSE(service->answer_ping({}).lacks_time);
}

TEST_F(PeerServiceTest, a_message_for_another_life_of_the_group_is_dropped) {
    const GroupReplica& group = parts->metadata_replica();
    wire::RaftMessage heartbeat;
    heartbeat.message.kind = raft::MessageKind::heartbeat_request;
    heartbeat.message.from = NodeId(2);
    heartbeat.message.to = NodeId(1);
    heartbeat.message.term = Term(100);
    heartbeat.incarnation = {7, 7};
    service->receive_raft({heartbeat});
    EXPECT_LT(group.status().term, Term(100));
    heartbeat.incarnation = group.incarnation();
    service->receive_raft({heartbeat});
    EXPECT_EQ(group.status().term, Term(100));
}

// Group 0 has the same incarnation in each founding.
TEST_F(PeerServiceTest, a_message_from_an_unknown_node_is_dropped) {
    const GroupReplica& group = parts->metadata_replica();
    wire::RaftMessage heartbeat;
    heartbeat.incarnation = group.incarnation();
    heartbeat.message.kind = raft::MessageKind::heartbeat_request;
    heartbeat.message.from = NodeId(7);
    heartbeat.message.to = NodeId(1);
    heartbeat.message.term = Term(100);
    service->receive_raft({heartbeat});
    EXPECT_LT(group.status().term, Term(100));
}

TEST_F(PeerServiceTest, groups_are_reported_before_there_is_a_catalogue) {
    const wire::QueryReply status = ask(wire::GroupStatus{});
    EXPECT_EQ(status.cluster, with.cluster);
    ASSERT_TRUE(std::holds_alternative<wire::GroupStatusAnswer>(status.answer));
    EXPECT_EQ(std::get<wire::GroupStatusAnswer>(status.answer).groups.size(), 1u);
    EXPECT_EQ(ask(wire::TransferLeader{GroupId(9), NodeId(2)}).error.code, ErrorCode::group_does_not_exist);
}

}  // namespace
}  // namespace quern::replica
