// A founder with an empty disk finds out whether its cluster has yet to begin.
#include "tests/unit/node/site.h"

namespace quern::sim::site {
namespace {

TEST(Founder, that_comes_late_takes_its_own_id_and_votes) {
    Site site;
    site.machine(3).kill();
    site.world.run_for(Duration::seconds(10));
    site.send_messages();
    site.machine(3).start();
    ASSERT_EQ(site.started(3), NodeId(3));
    ASSERT_TRUE(site.settle());
    EXPECT_EQ(site.catalogue().nodes().size(), 3u);
    site.machine(2).kill();
    site.world.run_for(Duration::seconds(3));
    site.expect_messages();
}

// Two such nodes are a majority of their list, and would found a second cluster under the same id.
TEST(Founder, that_the_running_cluster_does_not_list_is_told_to_join) {
    Site site({.storage_nodes = 3, .founders = 1, .balancers = 0, .replication = 1});
    ASSERT_TRUE(site.settle());
    std::vector<metadata::NodeRecord> list(3, site.cluster.config_of(site.machine(1)).nodes.at(0));
    for (const uint32_t number : {2u, 3u}) {
        list[number - 1].id = NodeId(number);
        list[number - 1].host = site.machine(number).name();
    }
    for (const uint32_t number : {2u, 3u}) {
        node::Config& config = site.cluster.config_of(site.machine(number));
        config.nodes = list;
        config.self = NodeId(number);
        config.join.clear();
        site.cluster.put_into_service(site.machine(number));
    }
    ASSERT_TRUE(site.until([&] { return site.cluster.start_failures().size() == 2; }));
    const std::string& said = site.cluster.start_failures().back().error.detail;
    EXPECT_NE(said.find("replace `node` and `[[nodes]]` with `join`"), std::string::npos) << said;
}

// The one that is down may be the only one that knows of an earlier disk under this id.
TEST(Founder, that_comes_late_does_not_count_itself) {
    Site site;
    site.machine(3).kill();
    site.world.run_for(Duration::seconds(10));
    site.machine(2).kill();
    site.machine(3).start();
    site.world.run_for(Duration::seconds(10));
    EXPECT_EQ(site.cluster.node_on(site.machine(3)), nullptr);
    site.machine(2).start();
    EXPECT_EQ(site.started(3), NodeId(3));
}

TEST(Founder, is_not_healthy_before_there_is_a_catalogue) {
    Site site;
    const auto leader = [&] { return site.cluster.leader_of(metadata_group); };
    ASSERT_TRUE(site.world.run_until([&] { return leader() != nullptr; }, patience));
    ASSERT_FALSE(leader()->catalogue().bootstrapped());
    EXPECT_FALSE(leader()->healthy());
}

// As without --new-cluster.
ClusterShape whole_list(uint32_t founders) {
    return {.storage_nodes = founders, .founding_ordered = false, .balancers = 0};
}

TEST(Founder, begins_a_cluster_only_when_the_whole_list_has_answered) {
    Site site(whole_list(3));
    site.machine(3).kill();
    site.world.run_for(Duration::seconds(20));
    EXPECT_EQ(site.cluster.node_on(site.machine(1)), nullptr);
    site.machine(3).start();
    EXPECT_TRUE(site.settle());
}

// Any majority loses its disks, and all nodes then come and go in a random order.
TEST(Founder, never_begins_a_second_cluster_while_one_disk_is_left) {
    for (uint64_t seed = 1; seed <= 12; ++seed) {
        const uint32_t count = seed % 2 == 0 ? 3 : 5;
        Site site(whole_list(count), seed);
        ASSERT_TRUE(site.settle());
        const auto survivor = static_cast<uint32_t>(seed % count + 1);
        for (uint32_t number = 1; number <= count; ++number) {
            site.machine(number).power_loss();
            if (number != survivor) site.machine(number).disk().platter().wipe();
        }
        if (seed % 3 == 0) site.machine(survivor).start();
        for (uint64_t turn = 0; turn < 20; ++turn) {
            const uint64_t random = mix64(seed * 100 + turn);
            Machine& machine = site.machine(static_cast<uint32_t>(random % count + 1));
            if (machine.running() && turn % 3 == 0) machine.kill();
            if (!machine.running() && turn % 3 != 0) machine.start();
            site.world.run_for(Duration::milliseconds(static_cast<int64_t>((random >> 32) % 2000)));
            for (uint32_t number = 1; number <= count; ++number) {
                ASSERT_TRUE(number == survivor || site.cluster.node_on(site.machine(number)) == nullptr)
                    << "seed " << seed << ": node " << number << " runs";
            }
        }
        EXPECT_TRUE(site.cluster.fatal_stops().empty());
    }
}

TEST(Founder, that_has_been_a_member_follows_those_that_are_ordered_to_begin_again) {
    Site site(whole_list(3));
    ASSERT_TRUE(site.settle());
    for (const uint32_t number : {1u, 2u, 3u}) {
        site.machine(number).power_loss();
        site.machine(number).disk().platter().wipe();
        site.cluster.config_of(site.machine(number)).founding = node::Founding::never;
    }
    for (const uint32_t number : {1u, 2u, 3u}) site.machine(number).start();
    site.world.run_for(Duration::seconds(20));
    EXPECT_EQ(site.cluster.node_on(site.machine(1)), nullptr);
    for (const uint32_t number : {1u, 2u})
        site.cluster.config_of(site.machine(number)).founding = node::Founding::ordered;
    site.restart({1, 2});
    EXPECT_EQ(site.started(3), NodeId(3));
    EXPECT_TRUE(site.settle());
}

// A cluster that one node has founded, and that has grown to three replicas.
struct GrownFromOne : testing::Test, Site {
    static ClusterShape shape() {
        return {.storage_nodes = 3,
                .founders = 1,
                .founding_pause = node::Config{}.founding_pause,
                .balancers = 0,
                .replication = 1};
    }
    GrownFromOne() : Site(shape()) {}
    void SetUp() override {
        ASSERT_TRUE(settle());
        send_messages();
        for (const uint32_t number : {2u, 3u}) ASSERT_EQ(join(number), NodeId(number));
        ASSERT_EQ(ask("", wire::SetClusterRequest{{metadata::Setting::replication, 3}}).error.code, ErrorCode::ok);
        world.run_for(Duration::seconds(20));
        machine(1).power_loss();
        machine(1).disk().platter().wipe();
        cluster.config_of(machine(1)).join.clear();
    }
    void pause_members(bool on) {
        for (const uint32_t number : {2u, 3u}) on ? machine(number).pause() : machine(number).resume();
    }
};

TEST_F(GrownFromOne, its_wiped_founder_is_called_by_the_members_and_joins) {
    world.run_for(Duration::seconds(5));
    machine(1).start();
    ASSERT_EQ(started(1), NodeId(4));
    ASSERT_TRUE(settle());
    expect_messages();
}

TEST_F(GrownFromOne, its_wiped_founder_waits_for_a_node_that_is_named_in_join) {
    cluster.config_of(machine(1)).join = {{"s2", peer_port}};
    pause_members(true);
    machine(1).start();
    world.run_for(Duration::seconds(20));
    EXPECT_EQ(cluster.node_on(machine(1)), nullptr);
    pause_members(false);
    EXPECT_EQ(started(1), NodeId(4));
}

TEST_F(GrownFromOne, its_wiped_founder_does_not_believe_another_empty_node) {
    cluster.config_of(machine(1)).join = {{"s2", peer_port}, {"s3", peer_port}};
    machine(3).pause();
    machine(2).power_loss();
    machine(2).disk().platter().wipe();
    for (const uint32_t number : {1u, 2u}) machine(number).start();
    world.run_for(Duration::seconds(20));
    EXPECT_EQ(cluster.node_on(machine(1)), nullptr);
}

// Its records would stop the members, and theirs would stay in its file.
TEST_F(GrownFromOne, a_second_cluster_that_its_founder_began_alone_stops_when_they_meet) {
    pause_members(true);
    machine(1).start();
    ASSERT_EQ(started(1), NodeId(1));
    world.run_for(Duration::seconds(5));
    pause_members(false);
    ASSERT_TRUE(until([this] { return !cluster.fatal_stops().empty(); }));
    world.run_for(Duration::seconds(10));
    for (const auto& stop : cluster.fatal_stops()) {
        EXPECT_NE(stop.error.detail.find("a peer knows node 1 with another disk"), std::string::npos)
            << stop.error.detail;
    }
    entrance = 2;
    expect_messages();
}

}  // namespace
}  // namespace quern::sim::site
