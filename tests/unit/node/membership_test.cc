// Whole nodes join, drain, leave and are replaced.
#include "system/replica/group/group_replica.h"
#include "tests/unit/node/site.h"

namespace quern::sim::site {
namespace {

struct Members : testing::Test, Site {
    void SetUp() override { ASSERT_TRUE(settle()); }
    void TearDown() override { EXPECT_TRUE(cluster.fatal_stops().empty()); }

    void expect_third_replaced() {
        ASSERT_EQ(started(3), NodeId(4));
        ASSERT_TRUE(until([this] { return catalogue().find_node(NodeId(3))->state == State::removed; }));
        machine(2).kill();  // the new node is needed for each majority
        world.run_for(Duration::seconds(3));
        expect_messages();
    }
    void expect_refusal(ErrorCode code, const std::string& words) {
        const std::vector<metadata::NodeRecord> before = catalogue().nodes();
        const Error error = failed_join(4);
        EXPECT_EQ(error.code, code);
        EXPECT_NE(error.detail.find(words), std::string::npos) << error.detail;
        EXPECT_TRUE(error.to_string().ends_with(error.detail)) << "no general advice follows";
        EXPECT_EQ(error.detail.find(":9000"), error.detail.rfind(":9000")) << error.detail;
        EXPECT_EQ(cluster.start_failures().size(), 1u);
        EXPECT_EQ(catalogue().nodes(), before);
    }
};

TEST_F(Members, messages_outlive_all_founders_and_a_restart_of_the_rest) {
    send_messages();
    ASSERT_NO_FATAL_FAILURE(move_off_the_founders());
    for (const uint32_t number : {1u, 2u, 3u}) {
        ASSERT_EQ(set_state(number, State::removed), ErrorCode::ok);
        EXPECT_TRUE(until([&] { return !cluster.in_service(machine(number)); })) << number;
    }
    restart({4, 5, 6});
    ASSERT_TRUE(cluster.wait_healthy(patience));
    expect_messages();
}

// They would be a majority of the first configuration, and begin a second catalogue.
TEST_F(Members, founders_that_left_group_0_do_not_found_it_again) {
    ASSERT_NO_FATAL_FAILURE(move_off_the_founders());
    for (const uint32_t number : {4u, 5u, 6u}) machine(number).kill();
    restart({1, 2, 3});
    world.run_for(Duration::seconds(10));
    for (const uint32_t number : {1u, 2u, 3u}) {
        ASSERT_EQ(started(number), NodeId(number));
        EXPECT_TRUE(cluster.host_on(machine(number))->groups().empty());
    }
}

TEST_F(Members, a_wiped_founder_joins_under_a_new_id) {
    send_messages();
    machine(3).power_loss();
    machine(3).disk().platter().wipe();
    machine(3).start();
    expect_third_replaced();
}

// The others have not applied their logs yet when it asks them.
TEST_F(Members, a_wiped_founder_joins_under_a_new_id_right_after_a_restart_of_the_others) {
    send_messages();
    machine(3).power_loss();
    machine(3).disk().platter().wipe();
    restart({1, 2});
    machine(3).start();
    expect_third_replaced();
}

TEST_F(Members, a_node_with_a_wrong_secret_does_not_join) {
    cluster.config_of(machine(4)).cluster_secrets = {std::vector<uint8_t>(32, 1)};
    expect_refusal(ErrorCode::unauthenticated, "give this node the secret_file of the other nodes");
}

TEST_F(Members, a_node_of_another_cluster_does_not_join) {
    cluster.config_of(machine(4)).cluster = {5, 5};
    expect_refusal(ErrorCode::certificate_refused, "correct `cluster` or `join`");
    cluster.config_of(machine(4)).cluster = cluster.config_of(machine(1)).cluster;
    restart({4});
    EXPECT_EQ(started(4), NodeId(4));
}

TEST_F(Members, a_node_with_the_address_of_a_running_one_does_not_join) {
    const uint32_t follower = cluster.leader_of(metadata_group)->self().value % 3 + 1;
    cluster.config_of(machine(4)).advertised_host = machine(follower).name();
    expect_refusal(ErrorCode::already_exists, fmt::format("node {0} is running at s{0}:9000", follower));
}

TEST_F(Members, a_node_with_the_address_of_the_leader_does_not_join) {
    const uint32_t leader = cluster.leader_of(metadata_group)->self().value;
    cluster.config_of(machine(4)).advertised_host = machine(leader).name();
    expect_refusal(ErrorCode::already_exists, fmt::format("node {0} is running at s{0}:9000", leader));
}

// The cluster takes a machine out of service only for the very sentence of was_removed().
TEST_F(Members, a_removed_node_that_returns_stops) {
    ASSERT_EQ(join(4), NodeId(4));
    ASSERT_TRUE(settle());
    machine(3).kill();
    ASSERT_EQ(set_state(3, State::lost), ErrorCode::ok);
    ASSERT_TRUE(until([this] { return set_state(3, State::removed, true) == ErrorCode::ok; }));
    machine(3).start();
    EXPECT_TRUE(until([this] { return !cluster.in_service(machine(3)); }));
    EXPECT_EQ(catalogue().nodes().size(), 4u);
}

// A planner once missed one node of a zone that was cut off ten seconds before the other, and replaced both (L30).
TEST_F(Members, no_node_is_lost_before_others_that_failed_with_it_can_be_missed) {
    ASSERT_EQ(ask("", wire::SetClusterRequest{{metadata::Setting::replace_after_ms, 1000}}).error.code, ErrorCode::ok);
    ASSERT_NE(cluster.leader_of(metadata_group)->self(), NodeId(3));
    machine(3).kill();
    world.run_for(cluster.shape().ping_interval * 5);
    EXPECT_EQ(catalogue().find_node(NodeId(3))->state, State::active);
    world.run_for(cluster.shape().ping_interval * 5);
    EXPECT_EQ(catalogue().find_node(NodeId(3))->state, State::lost);
}

TEST_F(Members, a_node_says_when_it_is_drained) {
    EXPECT_EQ(page(2, "/drained"), "503 the node is active; `quern cluster drain 2` empties it\n");
    ASSERT_EQ(join(4), NodeId(4));
    machine(4).pause();
    ASSERT_EQ(set_state(2, State::draining), ErrorCode::ok);
    world.run_for(Duration::seconds(3));
    EXPECT_TRUE(page(2, "/drained").starts_with("503 the node still holds")) << page(2, "/drained");
    machine(4).resume();
    ASSERT_TRUE(drained(2));
    EXPECT_TRUE(cluster.host_on(machine(2))->groups().empty());
}

TEST_F(Members, a_node_is_safe_to_stop_while_the_others_are_a_majority) {
    EXPECT_EQ(page(1, "/safe-to-stop"), "200 safe to stop\n");
    machine(2).kill();
    world.run_for(Duration::seconds(5));
    EXPECT_EQ(page(1, "/safe-to-stop"), "503 group 0 would have only 1 of its 3 voters: node 2 is down or behind\n");
    machine(2).start();
    EXPECT_TRUE(until([this] { return page(1, "/safe-to-stop").starts_with("200"); }));
}

TEST(Joiner, gets_one_id_whenever_it_is_killed) {
    size_t ids_not_known = 0;  // the cluster had given one, and the node had not started
    bool had_started = false;
    for (int64_t moment = 0; !had_started; ++moment) {
        ASSERT_LT(moment, 1000);
        Site site;
        ASSERT_TRUE(site.cluster.wait_healthy(patience));
        Machine& joiner = site.machine(4);
        site.cluster.put_into_service(joiner);
        site.world.run_for(Duration::microseconds(moment * 250));
        had_started = site.cluster.node_on(joiner) != nullptr;
        ids_not_known += !had_started && site.catalogue().nodes().size() == 4;
        moment % 2 == 0 ? joiner.kill() : joiner.power_loss();
        joiner.start();
        ASSERT_EQ(site.started(4), NodeId(4)) << moment;
        ASSERT_EQ(site.catalogue().nodes().size(), 4u) << moment;
    }
    EXPECT_GT(ids_not_known, 1u);
}

ClusterShape at_first_level() {
    ClusterShape shape = with_spares();
    shape.first_level = fixed_level;
    return shape;
}

TEST(Level, keeps_the_nodes_fixed_until_it_is_raised_while_all_answer) {
    Site site(at_first_level());
    ASSERT_TRUE(site.settle());
    EXPECT_NE(site.failed_join(4).detail.find("`quern cluster set level=2`"), std::string::npos);
    EXPECT_EQ(site.set_state(3, State::draining), ErrorCode::unsupported_operation);
    const wire::SetClusterRequest raise{{metadata::Setting::level, elastic_level}};
    site.machine(2).kill();
    site.world.run_for(Duration::seconds(5));
    EXPECT_TRUE(site.ask("", raise).error.detail.starts_with("node 2 does not answer"));
    site.machine(2).start();
    site.world.run_for(Duration::seconds(3));
    ASSERT_EQ(site.ask("", raise).error.code, ErrorCode::ok);
    site.restart({4});
    ASSERT_EQ(site.started(4), NodeId(4));
    EXPECT_EQ(site.set_state(3, State::draining), ErrorCode::ok);
}

TEST(Level, queues_neither_move_nor_get_parts_below_the_third) {
    ClusterShape shape = with_spares();
    shape.first_level = elastic_level;
    Site site(shape);
    ASSERT_TRUE(site.settle());
    wire::CreateQueueRequest parted;
    parted.attributes.partitions = 2;
    const wire::MoveQueueRequest move{GroupId(2)};
    ASSERT_EQ(site.ask("orders", wire::CreateQueueRequest{}).error.code, ErrorCode::ok);
    EXPECT_TRUE(site.ask("orders", move).error.detail.ends_with("`quern cluster set level=3`"));
    EXPECT_EQ(site.ask("hot", parted).error.code, ErrorCode::unsupported_operation);
    const wire::SetClusterRequest raise{{metadata::Setting::level, mobile_level}};
    ASSERT_EQ(site.ask("", raise).error.code, ErrorCode::ok);
    EXPECT_EQ(site.ask("orders", move).error.code, ErrorCode::ok);
    EXPECT_EQ(site.ask("hot", parted).error.code, ErrorCode::ok);
}

TEST(Level, waits_for_an_older_node_and_then_refuses_it) {
    ClusterShape shape = with_spares();
    shape.first_level = elastic_level;
    shape.tuning.level_rest = Duration::seconds(10);
    Site site(shape);
    const auto run_version = [&](uint32_t number, uint32_t level_max) {
        site.cluster.config_of(site.machine(number)).level_max = level_max;
        site.restart({number});
    };
    ASSERT_TRUE(site.settle());
    // Each node in turn goes back. One of them plans at that time, or soon.
    for (const uint32_t number : {1u, 2u, 3u}) {
        run_version(number, elastic_level);
        if (number > 1) run_version(number - 1, newest_level);
        site.world.run_for(Duration::seconds(30));
        EXPECT_EQ(site.catalogue().settings().level, elastic_level) << number;
    }
    site.send_messages();
    run_version(3, newest_level);
    ASSERT_TRUE(site.until([&] { return site.catalogue().settings().level == newest_level; }));
    run_version(3, elastic_level);
    const auto& failures = site.cluster.start_failures();
    const auto& stops = site.cluster.fatal_stops();
    ASSERT_TRUE(site.until([&] { return failures.size() + stops.size() > 0; }));
    EXPECT_EQ((failures.empty() ? stops : failures).front().error.code, ErrorCode::data_version_unknown);
    site.expect_messages();
}

TEST(Level, a_node_that_dies_before_it_has_risen_is_replaced) {
    ClusterShape shape = with_spares();
    shape.first_level = newest_level - 1;
    Site site(shape);
    ASSERT_TRUE(site.settle());
    ASSERT_EQ(site.join(4), NodeId(4));
    ASSERT_EQ(site.ask("", wire::SetClusterRequest{{metadata::Setting::replace_after_ms, 1000}}).error.code,
              ErrorCode::ok);
    site.machine(3).kill();
    const auto needs_it = [](const metadata::GroupRecord& group) { return metadata::has(group.replicas, NodeId(3)); };
    EXPECT_TRUE(site.until([&] { return std::ranges::none_of(site.catalogue().groups(), needs_it); }));
    EXPECT_EQ(site.catalogue().settings().level, newest_level - 1);
}

TEST(Level, rises_by_itself_when_no_node_has_restarted_for_a_while) {
    ClusterShape shape = at_first_level();
    shape.tuning.level_rest = Duration::seconds(30);
    Site site(shape);
    site.world.run_for(Duration::seconds(20));
    site.restart({2});
    site.world.run_for(Duration::seconds(29));
    EXPECT_EQ(site.catalogue().settings().level, fixed_level);
    site.world.run_for(Duration::seconds(6));
    EXPECT_EQ(site.catalogue().settings().level, newest_level);
}

}  // namespace
}  // namespace quern::sim::site
