#include "system/replica/host/leadership.h"

#include "tests/unit/replica/node_parts.h"

namespace quern::replica {
namespace {

constexpr GroupId data_group{1};

// A node that leads the metadata group and a data group.
struct LeadershipTest : NodeParts {
    void begin(uint32_t nodes) {
        build(nodes);
        bootstrap();
        parts->place_groups();
        lead(1);
        leadership.emplace(*parts, parts->options, parts->groups, parts->links);
    }
    // Returns the nodes that were offered leadership of the data group.
    std::vector<uint32_t> offered() {
        world.run_for(Duration::milliseconds(50));
        std::vector<uint32_t> nodes;
        for (const auto& [id, follower] : followers) {
            if (follower->asked_to_lead.contains(data_group)) nodes.push_back(id);
        }
        return nodes;
    }
    void cut(uint32_t node) {
        const uint32_t other = world.find("n" + std::to_string(node))->index();
        world.fabric().block(machine.index(), other);
        world.fabric().block(other, machine.index());
    }
    void fill_disks(const std::vector<uint32_t>& nodes) {
        for (const uint32_t node : nodes) parts->rooms[NodeId(node)].disk_bytes = 0;
    }
    // Sets the peers' clocks so that no two agree, and waits until the last agreed time has run out.
    void lose_time() {
        for (const auto& [id, follower] : followers) follower->clock_error = Duration::seconds(3600) * int64_t{id};
        for (int i = 0; i < 1000 && parts->links.clock().knows_time(env.clock.now()); ++i) ping();
    }
    // Makes so many rounds of pings, or fewer if the data group is offered to somebody. Returns how many it made.
    int rounds_until_offer(int rounds_max) {
        int rounds = 0;
        for (; rounds < rounds_max && offered().empty(); ++rounds) {
            ping();
            leadership->hand_over_if_time_lacks();
        }
        return rounds;
    }
    void delay_links_of_leader(Duration one_way) {
        for (const auto& [id, follower] : followers) {
            const uint32_t other = world.find("n" + std::to_string(id))->index();
            const sim::LinkOptions link{.latency = {one_way, {}, 0, {}}};
            world.fabric().set_link(machine.index(), other, link);
            world.fabric().set_link(other, machine.index(), link);
        }
    }
    // Makes up to 30 rounds of pings, and stops once `done` holds.
    void seek_better_leader(const std::function<bool()>& done) {
        for (int i = 0; i < 30 && !done(); ++i) {
            ping();
            leadership->move_to_best_connected();
        }
    }
    std::optional<Leadership> leadership;
};

TEST_F(LeadershipTest, whoever_has_a_bad_disk_hands_all_its_groups_over) {
    begin(3);
    leadership->hand_over_if_disk_fails(false);
    EXPECT_TRUE(offered().empty());
    leadership->hand_over_if_disk_fails(true);
    EXPECT_EQ(offered(), (std::vector<uint32_t>{2}));
    EXPECT_EQ(followers[2]->asked_to_lead, (std::set<GroupId>{metadata_group, data_group}));
}

TEST_F(LeadershipTest, whoever_has_a_full_disk_keeps_the_catalogue) {
    begin(3);
    fill_disks({1});
    leadership->hand_over_if_disk_fails(false);
    EXPECT_EQ(offered(), (std::vector<uint32_t>{2}));
    EXPECT_EQ(followers[2]->asked_to_lead, (std::set<GroupId>{data_group}));
}

TEST_F(LeadershipTest, a_group_stays_where_it_is_when_no_majority_has_room) {
    begin(3);
    fill_disks({1, 2});
    leadership->hand_over_if_disk_fails(false);
    EXPECT_TRUE(offered().empty());
}

TEST_F(LeadershipTest, a_better_connected_node_leads_once_it_has_been_so_for_a_while) {
    begin(3);
    cut(3);
    int rounds = 0;
    for (; rounds < 20 && offered().empty(); ++rounds) {
        ping();
        leadership->move_to_best_connected();
    }
    EXPECT_EQ(offered(), (std::vector<uint32_t>{2}));
    EXPECT_GT(rounds, 4);
    EXPECT_LT(rounds, 12);
}

TEST_F(LeadershipTest, a_node_that_reaches_no_more_is_no_better_leader) {
    begin(3);
    cut(3);
    followers[2]->reaches = {NodeId(1)};
    for (int i = 0; i < 20; ++i) {
        ping();
        leadership->move_to_best_connected();
    }
    EXPECT_TRUE(offered().empty());
}

TEST_F(LeadershipTest, a_leader_with_slow_links_hands_over_and_steps_down_if_that_fails) {
    begin(3);
    delay_links_of_leader(Duration::milliseconds(110));
    seek_better_leader([this] { return !offered().empty(); });
    EXPECT_EQ(followers[2]->asked_to_lead, (std::set<GroupId>{metadata_group, data_group}));
    EXPECT_TRUE(leads(1));
    seek_better_leader([this] { return !leads(1); });
    EXPECT_FALSE(leads(1));
}

TEST_F(LeadershipTest, a_leader_with_slow_links_does_not_step_down_if_the_others_cannot_elect) {
    begin(3);
    delay_links_of_leader(Duration::milliseconds(110));
    followers[3]->is_recovering = true;
    seek_better_leader([this] { return !leads(1); });
    EXPECT_EQ(offered(), (std::vector<uint32_t>{2}));
    EXPECT_TRUE(leads(1));
}

TEST_F(LeadershipTest, a_leader_stays_if_all_links_are_slow) {
    begin(3);
    delay_links_of_leader(Duration::milliseconds(110));
    followers[2]->slow_peers = {NodeId(3)};
    seek_better_leader([this] { return !leads(1); });
    EXPECT_TRUE(offered().empty());
    EXPECT_TRUE(leads(1));
}

TEST_F(LeadershipTest, a_peer_with_slow_links_is_not_the_first_to_succeed) {
    begin(3);
    followers[3]->slow_peers = {NodeId(1), NodeId(2)};
    ping();
    leadership->adapt_elections();
    ping();
    EXPECT_TRUE(followers[2]->first_successor.contains(data_group));
    EXPECT_FALSE(followers[3]->first_successor.contains(data_group));
}

TEST_F(LeadershipTest, whoever_has_had_no_time_for_a_while_hands_over_to_one_who_has) {
    begin(3);
    EXPECT_EQ(rounds_until_offer(10), 10);
    followers[2]->lacks_time = true;
    lose_time();
    EXPECT_EQ(rounds_until_offer(10), 3);
    EXPECT_EQ(followers[3]->asked_to_lead, (std::set<GroupId>{metadata_group, data_group}));
    EXPECT_TRUE(followers[2]->asked_to_lead.empty());
}

TEST_F(LeadershipTest, a_group_stays_where_it_is_when_nobody_has_a_time) {
    begin(3);
    followers[2]->lacks_time = followers[3]->lacks_time = true;
    lose_time();
    EXPECT_EQ(rounds_until_offer(10), 10);
    followers[3]->clock_error = {};
    ping();
    EXPECT_FALSE(parts->links.lacks_time(NodeId(1))) << "two clocks agree again";
}

TEST_F(LeadershipTest, a_node_with_a_full_disk_is_better_than_a_leader_without_a_time) {
    begin(3);
    fill_disks({2, 3});
    lose_time();
    rounds_until_offer(10);
    EXPECT_EQ(offered(), (std::vector<uint32_t>{2}));
}

TEST_F(LeadershipTest, a_node_that_did_not_take_over_is_not_the_only_one_asked) {
    begin(3);
    lose_time();
    rounds_until_offer(10);
    leadership->hand_over_if_time_lacks();
    EXPECT_EQ(offered(), (std::vector<uint32_t>{2})) << "one offer at a time";
    for (int i = 0; i < 3; ++i) {
        ping();
        leadership->hand_over_if_time_lacks();
    }
    EXPECT_EQ(offered(), (std::vector<uint32_t>{2, 3}));
    EXPECT_FALSE(followers[3]->asked_to_lead.contains(metadata_group)) << "the catalogue rests between two offers";
}

TEST_F(LeadershipTest, the_catalogue_is_offered_as_often_after_many_offers_as_after_one) {
    begin(3);
    lose_time();
    rounds_until_offer(10);
    for (int offer = 0; offer < 6; ++offer) {
        for (const auto& [id, follower] : followers) follower->asked_to_lead.clear();
        for (int i = 0; i < 4; ++i) {
            ping();
            leadership->hand_over_if_time_lacks();
        }
        offered();
        EXPECT_TRUE(followers[offer % 2 == 0 ? 3 : 2]->asked_to_lead.contains(metadata_group)) << "offer " << offer;
    }
}

TEST_F(LeadershipTest, offers_for_want_of_a_time_do_not_keep_a_group_on_a_full_disk) {
    begin(3);
    lose_time();
    rounds_until_offer(10);
    for (const auto& [id, follower] : followers) follower->clock_error = {};
    for (int i = 0; i < 3; ++i) ping();
    for (const auto& [id, follower] : followers) follower->asked_to_lead.clear();
    fill_disks({1});
    leadership->hand_over_if_disk_fails(false);
    EXPECT_EQ(offered(), (std::vector<uint32_t>{2}));
}

TEST_F(LeadershipTest, a_peer_without_a_time_is_the_last_to_succeed) {
    begin(3);
    followers[2]->lacks_time = true;
    ping();
    leadership->adapt_elections();
    ping();
    EXPECT_TRUE(followers[3]->first_successor.contains(data_group));
    followers[2]->lacks_time = false;
    followers[3]->lacks_time = true;
    ping();
    leadership->adapt_elections();
    ping();
    EXPECT_FALSE(followers[3]->first_successor.contains(data_group));
    followers[2]->lacks_time = true;
    followers[3]->lacks_time = false;
    ping();
    leadership->leave_all();
    EXPECT_EQ(offered(), (std::vector<uint32_t>{3}));
}

TEST_F(LeadershipTest, a_node_without_a_time_is_no_better_leader) {
    begin(3);
    cut(3);
    followers[2]->lacks_time = true;
    for (int i = 0; i < 20; ++i) {
        ping();
        leadership->move_to_best_connected();
    }
    EXPECT_TRUE(offered().empty());
}

TEST_F(LeadershipTest, a_peer_without_room_is_not_the_first_to_succeed) {
    begin(3);
    leadership->adapt_elections();
    ping();
    ASSERT_TRUE(followers[3]->first_successor.contains(data_group));
    fill_disks({3});
    leadership->adapt_elections();
    ping();
    EXPECT_FALSE(followers[3]->first_successor.contains(data_group));
    EXPECT_TRUE(followers[2]->first_successor.contains(data_group));
}

TEST_F(LeadershipTest, a_peer_that_reaches_no_majority_is_not_the_first_to_succeed) {
    begin(3);
    leadership->adapt_elections();
    ping();
    ASSERT_TRUE(followers[3]->first_successor.contains(data_group));
    followers[3]->reaches = {};
    ping();
    leadership->adapt_elections();
    ping();
    EXPECT_FALSE(followers[3]->first_successor.contains(data_group));
}

TEST_F(LeadershipTest, whoever_leaves_stops_leading_what_nobody_can_take) {
    begin(1);
    leadership->hand_over_if_disk_fails(true);
    world.run_for(Duration::milliseconds(50));
    EXPECT_TRUE(leads(0) && leads(1)) << "there is no other";
    leadership->leave_all();
    world.run_for(Duration::milliseconds(50));
    EXPECT_FALSE(leads(0) || leads(1));
}

}  // namespace
}  // namespace quern::replica
