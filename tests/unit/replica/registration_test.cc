#include "system/replica/host/membership/registration.h"

#include "tests/unit/replica/node_parts.h"

namespace quern::replica {
namespace {

struct RegistrationTest : NodeParts {
    void begin(uint32_t nodes) {
        build(nodes);
        registration.emplace(*parts, parts->options, parts->groups, parts->links, parts->calls);
    }
    // Lets the node hear that node 2 leads the metadata group in a later term.
    void depose() {
        raft::Message heartbeat;
        heartbeat.kind = raft::MessageKind::heartbeat_request;
        heartbeat.from = NodeId(2);
        heartbeat.to = NodeId(1);
        heartbeat.term = parts->metadata_replica().status().term.next();
        parts->metadata_replica().receive(heartbeat);
    }
    void register_node() {
        ClusterView view;
        view.take(catalogue());
        registration->register_node(view, true, [](bool) {});
    }
    const metadata::Catalogue& catalogue() const { return parts->groups.catalogue(); }
    NodeUuid known_disk() const { return catalogue().find_node(NodeId(1))->uuid; }
    NodeUuid own_disk() const { return parts->storage().superblock().node_uuid; }
    std::optional<Registration> registration;
};

TEST_F(RegistrationTest, a_cluster_is_told_once_what_it_consists_of) {
    begin(1);
    lead(0);
    const LogIndex before = catalogue().index();
    registration->bootstrap_if_needed();
    run_turn(world, env);
    registration->bootstrap_if_needed();  // the first command is on its way
    world.run_for(Duration::milliseconds(100));
    EXPECT_EQ(catalogue().index(), before.next());
    EXPECT_EQ(catalogue().cluster(), with.cluster);
    EXPECT_EQ(catalogue().groups().size(), 2u);
    registration->bootstrap_if_needed();
    world.run_for(Duration::milliseconds(100));
    EXPECT_EQ(catalogue().index(), before.next());
}

TEST_F(RegistrationTest, the_first_command_is_tried_again_once_there_is_a_time) {
    begin(1);
    ASSERT_TRUE(world.run_until([&] { return leads(0); }, Duration::seconds(10)));
    registration->bootstrap_if_needed();
    world.run_for(Duration::milliseconds(100));
    EXPECT_FALSE(catalogue().bootstrapped());
    ping();
    registration->bootstrap_if_needed();
    world.run_for(Duration::milliseconds(100));
    EXPECT_TRUE(catalogue().bootstrapped());
}

// A starting cluster would have to wait for the next ping.
TEST_F(RegistrationTest, the_first_command_leaves_with_the_pong_that_brings_the_time) {
    begin(1);
    ASSERT_TRUE(world.run_until([&] { return leads(0); }, Duration::seconds(10)));
    registration->bootstrap_if_needed();
    env.loop.post([this] {  // before a refusal would be heard
        parts->links.ping();
        registration->bootstrap_if_needed();
    });
    world.run_for(Duration::milliseconds(100));
    EXPECT_TRUE(catalogue().bootstrapped());
}

// Otherwise the cluster would have no catalogue until this node starts again or another one leads.
TEST_F(RegistrationTest, the_first_command_is_tried_again_after_leadership_was_lost) {
    begin(3);
    lead(0);
    ping();  // the nodes agree on the time
    registration->bootstrap_if_needed();
    depose();
    world.run_for(Duration::milliseconds(50));
    EXPECT_FALSE(leads(0));
    lead(0);
    EXPECT_FALSE(catalogue().bootstrapped());
    registration->bootstrap_if_needed();
    world.run_for(Duration::milliseconds(100));
    EXPECT_TRUE(catalogue().bootstrapped());
}

TEST_F(RegistrationTest, a_disk_is_registered_once) {
    begin(1);
    register_node();  // there is no catalogue yet
    bootstrap();
    EXPECT_FALSE(known_disk());
    register_node();
    world.run_for(Duration::milliseconds(100));
    EXPECT_EQ(known_disk(), own_disk());
    const LogIndex before = catalogue().index();
    register_node();
    world.run_for(Duration::milliseconds(100));
    EXPECT_EQ(catalogue().index(), before);
    EXPECT_TRUE(parts->failures.empty());
}

TEST_F(RegistrationTest, a_node_with_another_disk_than_the_cluster_knows_stops) {
    begin(1);
    parts->options.nodes[0].uuid = {8, 9};
    bootstrap();
    register_node();
    EXPECT_EQ(parts->failures, (std::vector<ErrorCode>{ErrorCode::data_foreign}));
    EXPECT_EQ(known_disk(), (NodeUuid{8, 9}));
}

TEST_F(RegistrationTest, who_does_not_lead_tells_the_leader_of_its_disk) {
    begin(3);
    bootstrap();
    depose();
    register_node();
    world.run_for(Duration::milliseconds(100));
    ASSERT_EQ(followers[2]->told.size(), 1u);
    EXPECT_EQ(std::get<metadata::UpdateNode>(followers[2]->told[0].operation).node.uuid, own_disk());
    EXPECT_TRUE(followers[3]->told.empty());
    EXPECT_FALSE(known_disk());
}

}  // namespace
}  // namespace quern::replica
