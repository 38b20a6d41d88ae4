#include "system/metadata/problems.h"

#include <gtest/gtest.h>

namespace quern::metadata {
namespace {

constexpr int64_t day_ms = 86'400'000;

struct Problems : testing::Test {
    Problems() {
        for (const NodeId node : all) survey.reports.push_back({node, "1.0"});
        for (const uint32_t group : {0u, 7u}) survey.groups.push_back({GroupId(group), all, {}, true});
    }
    std::string said() const { return health_sentence(survey, find_problems(survey)); }
    HealthReport& second() { return survey.reports[1]; }
    void fill_disk(uint32_t node) {
        survey.reports[node - 1].disk_state = 2;
        survey.groups[1].impaired[NodeId(node)] = impairment::disk_full;
    }

    const Nodes all = {NodeId(1), NodeId(2), NodeId(3)};
    const std::string healthy = "Healthy. Any one of the 3 nodes may fail.";
    Survey survey{ClusterTime{100 * day_ms}};
};

TEST_F(Problems, kinds_stand_in_the_order_of_their_codes) {
    for (size_t i = 0; i < problem_kinds().size(); ++i) EXPECT_EQ(static_cast<size_t>(problem_kinds()[i].code), i);
    EXPECT_EQ(problem_kinds().back().code, ProblemCode::late_deletes);
}

TEST_F(Problems, each_threshold_has_two_sides_and_the_worst_problem_speaks) {
    second().certificate_ends_ms = 114 * day_ms;
    second().clock_allowed_us = 50'000;
    second().clock_offset_us = -25'000;
    second().full_in_ms = day_ms / 4;
    second().sync_p99_us = 100'000;
    EXPECT_EQ(said(), healthy);
    --second().certificate_ends_ms;
    EXPECT_EQ(said(), "Node 2's certificate expires in 13 d.");
    --second().clock_offset_us;
    EXPECT_EQ(said(), "Node 2's clock is 25 ms behind.");
    --second().full_in_ms;
    EXPECT_EQ(said(), "Node 2 will be full in about 5 h.");
    ++second().sync_p99_us;
    EXPECT_EQ(said(), "Node 2 takes about 100 ms for a sync.");
    EXPECT_EQ(find_problems(survey).size(), 4u);
}

TEST_F(Problems, a_disk_that_fills_up_is_shown_with_the_share_of_the_node) {
    second().full_in_ms = day_ms / 8;
    second().disk_size_bytes = 100'000;
    second().log_bytes = 999;
    EXPECT_EQ(said(), "Node 2 will be full in about 3 h; its Quern data takes under 1% of the disk.");
    second().full_in_ms = 0;
    second().disk_state = 1;
    second().free_bytes = 500;
    second().message_bytes = second().spare_bytes = second().snapshot_bytes = 20'000;
    EXPECT_EQ(said(), "Node 2 has only 500 bytes free; its Quern data takes 60% of the disk.");
}

TEST_F(Problems, a_group_without_a_majority_has_stopped_though_it_names_a_leader) {
    survey.reports.resize(1);
    survey.reports[0].replicas = {{GroupId(7), 3}};
    survey.groups[1].impaired = {{NodeId(2), impairment::silent}, {NodeId(3), impairment::disk_stuck}};
    EXPECT_EQ(said(), "3 queues are unavailable: group 7 has no majority without nodes 2, 3.");
    EXPECT_TRUE(find_problems(survey).front().urgent);
}

TEST_F(Problems, a_cluster_is_not_healthy_unless_it_can_spare_each_node) {
    survey.groups[1].impaired = {{NodeId(3), impairment::no_leader}};
    EXPECT_EQ(said(), "A replica of group 7 has no contact with its leader.");
    survey.groups[1].target = all;
    EXPECT_EQ(
        said(),
        "Working, but queues would stop without any of nodes 1, 2, because node 3 has no contact with the leader.");
    survey.groups[1] = {GroupId(7), {NodeId(2)}, {}, true};
    EXPECT_EQ(said(), "Working, but queues would stop without node 2.");
}

TEST_F(Problems, a_queue_waits_only_while_none_of_its_parts_is_served) {
    QueueReport part{
        .id = QueueId(9), .name = {default_account, "jobs"}, .ready = 2, .unserved_ms = 11, .alert_after_ms = 10};
    survey.reports[0].queues = second().queues = {part};
    EXPECT_EQ(find_problems(survey).at(0).text, "jobs has 4 messages and no consumer.");
    EXPECT_EQ(said(), healthy);
    second().queues[0].unserved_ms = 10;
    EXPECT_TRUE(find_problems(survey).empty());
}

TEST_F(Problems, the_nodes_that_are_behind_are_named_though_they_are_most) {
    for (HealthReport& report : survey.reports) report.version = "1.9";
    second().version = "1.10";
    EXPECT_EQ(said(), "Nodes 1, 3 run an earlier version than 1.10.");
}

TEST_F(Problems, a_node_that_says_it_is_needed_is_believed) {
    second().needed = 1;
    EXPECT_EQ(said(), "Working, but queues would stop without node 2.");
}

TEST_F(Problems, sends_are_refused_if_the_leader_or_a_majority_is_full) {
    const auto service = [this] { return service_of(survey, find_problems(survey)); };
    survey.groups[1].leader = NodeId(1);
    EXPECT_EQ(service(), Service::normal);
    fill_disk(2);
    EXPECT_EQ(service(), Service::degraded);
    survey.groups[1].leader = NodeId(2);
    EXPECT_EQ(service(), Service::refusing_sends);
    survey.groups[1].leader = NodeId(1);
    fill_disk(3);
    survey.groups.push_back({GroupId(8), {NodeId(1)}, {}, true});
    EXPECT_EQ(service(), Service::refusing_sends);
    EXPECT_TRUE(said().starts_with("Sends to the queues of group 7 are refused: the disks of nodes 2, 3 are full."));
}

TEST_F(Problems, sends_are_refused_if_one_replica_is_full_and_another_absent) {
    survey.groups[1].leader = NodeId(1);
    survey.groups[1].impaired = {{NodeId(3), impairment::no_leader}};
    EXPECT_NE(service_of(survey, find_problems(survey)), Service::refusing_sends);
    fill_disk(2);
    EXPECT_EQ(service_of(survey, find_problems(survey)), Service::refusing_sends);
}

TEST_F(Problems, deleting_messages_is_advised_only_if_they_take_a_useful_share) {
    survey.groups[1].leader = NodeId(2);
    survey.reports[0].message_bytes = 1'000'000;  // its disk is not full
    fill_disk(2);
    second().log_bytes = 500;
    second().free_bytes = 400;
    second().message_bytes = 100;
    EXPECT_NE(said().find("is full. Other files take the space"), std::string::npos) << said();
    ++second().message_bytes;
    EXPECT_TRUE(said().ends_with("is full. Deleting messages frees space.")) << said();
}

TEST_F(Problems, a_queue_is_called_full_only_at_its_own_limits) {
    const auto text_for = [this](Shortage shortage) {
        second().queues = {{.id = QueueId(9),
                            .name = {default_account, "jobs"},
                            .refused = 2,
                            .shortage = static_cast<int64_t>(shortage)}};
        return find_problems(survey).back().text;
    };
    EXPECT_EQ(text_for(Shortage::not_reported), "jobs is full: 2 send attempts refused in 5 min.");
    EXPECT_EQ(said(), healthy);
    fill_disk(2);
    EXPECT_EQ(text_for(Shortage::none), "jobs is full: 2 send attempts refused in 5 min.");
    for (const Shortage shortage : {Shortage::disk_full, Shortage::not_reported})
        EXPECT_EQ(text_for(shortage),
                  "jobs refuses sends because disk space has run out: 2 send attempts refused in 5 min.");
}

TEST_F(Problems, groups_that_wait_for_other_moves_are_not_called_neglected) {
    survey.groups[1].lacks_replicas = true;
    EXPECT_TRUE(said().starts_with("Group 7 has too few replicas; no move has started yet"));
    survey.groups[0].target = all;
    EXPECT_TRUE(said().starts_with("Group 7 has too few replicas; 1 move is in flight"));
    survey.moves_in_flight = 2;
    EXPECT_TRUE(said().starts_with("Group 7 has too few replicas; 2 moves are in flight"));
}

TEST_F(Problems, a_stuck_subscription_is_named_with_its_cause_and_leaves_the_cluster_healthy) {
    TopicReport& topic = second().topics.emplace_back(TopicReport{.name = {default_account, "~orders"},
                                                                  .stuck = 1,
                                                                  .queue = {default_account, "billing"},
                                                                  .backlog = 1200,
                                                                  .oldest_ms = 45'000});
    const auto text_for = [&](int64_t obstacle) {
        topic.obstacle = obstacle;
        return find_problems(survey).at(0).text;
    };
    const std::string start = "Topic orders has 1,200 messages waiting for billing, the oldest for 45 s";
    EXPECT_EQ(text_for(int64_t(ErrorCode::queue_paused)), start + ": the queue is paused. Resume it.");
    for (const int64_t unknown : {int64_t{0}, int64_t{-1}, observed_number_max})
        EXPECT_EQ(text_for(unknown), start + ". Check that the queue's group has a leader and keeps up.");
    topic.stuck = 3;
    topic.may_divert = 1;
    EXPECT_EQ(
        text_for(int64_t(ErrorCode::queue_does_not_exist)),
        start +
            ": the queue or its dead-letter queue does not exist. Create it. 2 other subscriptions are stuck, too.");

    survey.reports[2].topics = {topic};  // its leader is changing
    const std::vector<Problem> problems = find_problems(survey);
    ASSERT_EQ(problems.size(), 1u);
    EXPECT_EQ(problems[0].code, "subscription_stuck");
    EXPECT_EQ(problems[0].topic, (QueueName{default_account, "orders"}));
    EXPECT_EQ(problems[0].queue, QueueName{});
    EXPECT_EQ(said(), healthy);
    EXPECT_EQ(service_of(survey, problems), Service::normal);
}

TEST_F(Problems, a_topic_is_reported_before_it_is_full_and_called_full_only_at_its_own_limits) {
    TopicReport& topic = second().topics.emplace_back(TopicReport{
        .name = {"123456789012", "~orders"}, .messages = 80, .percent_full = 79, .queue = {default_account, "audit"}});
    const auto found = [this] {
        std::string all;
        for (const Problem& problem : find_problems(survey)) all += problem.code + ": " + problem.text;
        return all;
    };
    EXPECT_EQ(found(), "");
    topic.percent_full = 80;
    const std::string start = "topic_filling: Topic 123456789012:orders is ";
    EXPECT_EQ(found(), start + "at 80% of its backlog limit, with 80 messages; the slowest subscriber is audit.");
    topic.percent_full = 10;  // a large message did not fit
    topic.refused = 2;
    topic.paused = 1;
    EXPECT_EQ(found(), start + "full: 2 publish attempts refused in 5 min; its deliveries are paused.");
    EXPECT_EQ(said(), healthy);
    topic.shortage = int64_t(Shortage::memory);
    EXPECT_EQ(found(), "sends_refused: " + said());
    EXPECT_EQ(said(),
              "Topic 123456789012:orders refuses publishes because a node's message memory is nearly full: 2 publish "
              "attempts refused in 5 min.");
    EXPECT_EQ(service_of(survey, find_problems(survey)), Service::refusing_sends);
}

TEST(AlertAfter, a_tag_that_is_no_time_changes_nothing) {
    QueueRecord queue;
    for (const auto& [tag, ms] : {std::pair<const char*, int64_t>{"2h", 7'200'000},
                                  {"never", observed_number_max},
                                  {"86400s", day_ms},
                                  {"2", 600'000},
                                  {"h", 600'000},
                                  {"-1s", 600'000},
                                  {"99999999999999999d", 600'000}}) {
        queue.tags["alert-after"] = tag;
        EXPECT_EQ(alert_after_ms(queue), ms) << tag;
    }
}

}  // namespace
}  // namespace quern::metadata
