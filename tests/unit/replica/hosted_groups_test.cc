#include "system/replica/host/registry/hosted_groups.h"

#include "system/replica/host/membership/membership.h"
#include "tests/unit/replica/node_parts.h"

namespace quern::replica {
namespace {

using HostedGroupsTest = NodeParts;

TEST_F(HostedGroupsTest, a_new_node_has_the_metadata_group_alone) {
    build(1);
    EXPECT_TRUE(parts->ready.has_value());
    EXPECT_EQ(parts->groups.replicas().size(), 1u);
    EXPECT_EQ(parts->place_groups(), 0u);
    EXPECT_EQ(parts->groups.data(metadata_group), nullptr);
    EXPECT_EQ(parts->groups.replica(GroupId(1)), nullptr);
}

TEST_F(HostedGroupsTest, groups_start_once_and_where_the_catalogue_places_them) {
    build(2, 2, 1);
    bootstrap();
    GroupId here;
    for (const metadata::GroupRecord& group : parts->groups.catalogue().groups()) {
        if (group.id != metadata_group && group.replicas == std::vector<NodeId>{NodeId(1)}) here = group.id;
    }
    ASSERT_TRUE(here);
    SnapshotExchange snapshots(env, parts->links, NodeId(1), Duration::seconds(1));
    Membership membership(*parts, parts->options, parts->groups, parts->links, snapshots, [] {});
    membership.start(1);
    for (int i = 0; i < 4; ++i) {  // the node has to register its disk first
        ping();
        membership.every_ping();
    }
    const QueueService* started = parts->groups.data(here);
    EXPECT_NE(started, nullptr);
    membership.every_ping();
    EXPECT_EQ(parts->groups.data(here), started);
    EXPECT_EQ(parts->groups.replicas().size(), 2u);
}

TEST_F(HostedGroupsTest, what_is_on_the_disk_runs_again_whatever_the_catalogue_says) {
    build(1, 3);
    bootstrap();
    ASSERT_EQ(parts->place_groups(), 3u);
    lead(3);
    const Uuid incarnation = parts->groups.replica(GroupId(3))->incarnation();
    parts.reset();
    open();
    ASSERT_TRUE(world.run_until([&] { return parts->ready.has_value(); }, Duration::seconds(5)));
    EXPECT_FALSE(parts->groups.catalogue().bootstrapped()) << "it has yet to apply its log";
    EXPECT_EQ(parts->groups.replicas().size(), 4u);
    EXPECT_EQ(parts->groups.replica(GroupId(3))->incarnation(), incarnation);
    EXPECT_EQ(parts->place_groups(), 0u);
}

TEST_F(HostedGroupsTest, a_group_with_a_snapshot_and_no_entries_does_not_wait_for_the_catalogue) {
    build(1);
    bootstrap();
    parts->place_groups();
    lead(1);
    parts->groups.replica(GroupId(1))->take_snapshot();
    world.run_for(Duration::seconds(1));
    parts.reset();
    open();
    EXPECT_NE(parts->groups.replica(GroupId(1)), nullptr);
}

// Otherwise the node could vote twice in the first term.
TEST_F(HostedGroupsTest, the_metadata_group_remembers_a_vote_from_before_its_first_entry) {
    build(3);
    raft::Message request;
    request.kind = raft::MessageKind::vote_request;
    request.from = NodeId(2);
    request.to = NodeId(1);
    request.term = Term(1);
    followers.clear();  // nobody is elected
    world.run_for(with.election_timeout * 2);
    parts->groups.replica(metadata_group)->receive(request);
    world.run_for(Duration::milliseconds(100));
    parts.reset();
    open();
    const raft::Status status = parts->groups.replica(metadata_group)->status();
    EXPECT_FALSE(status.last);
    EXPECT_EQ(status.term, Term(1));
}

TEST_F(HostedGroupsTest, all_follow_once_each_group_has_a_leader) {
    build(1);
    bootstrap();
    EXPECT_TRUE(parts->groups.all_follow());
    parts->place_groups();
    EXPECT_FALSE(parts->groups.all_follow());
    lead(1);
    EXPECT_TRUE(parts->groups.all_follow());
    const wire::GroupStatusAnswer status = parts->groups.status();
    ASSERT_EQ(status.groups.size(), 2u);
    EXPECT_TRUE(status.groups[1].is_leader);
    EXPECT_EQ(status.users, 1u);
}

}  // namespace
}  // namespace quern::replica
