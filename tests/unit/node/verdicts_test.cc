// What a cluster of whole nodes says of its health is true.
#include "system/replica/host/monitor/reporter.h"
#include "tests/unit/node/site.h"

namespace quern::sim::site {
namespace {

struct Verdicts : testing::Test, Site {
    explicit Verdicts(const ClusterShape& shape = {.balancers = 0}) : Site(shape) {}
    void SetUp() override {
        ASSERT_TRUE(settle());
        world.run_for(Duration::seconds(10));
    }
    wire::ClusterStatusResponse status() {
        const auto look = std::make_shared<metadata::Look>(metadata::Look{.events_max = 100});
        return std::get<wire::ClusterStatusResponse>(ask("", wire::ClusterStatusRequest{look}).body);
    }
    std::string problem(const std::string& code) {
        const auto seen = status().observation;
        const auto found = std::ranges::find(seen->problems, code, &metadata::Problem::code);
        return found == seen->problems.end() ? "" : found->text;
    }
    auto events(const std::string& kind) {
        return std::ranges::count(status().observation->events, kind, &metadata::Event::kind);
    }
    void expect_only_third_may_stop(const std::string& cause) {
        for (const char* path : {"/safe-to-stop", "/host/safe-to-stop"}) {
            EXPECT_EQ(page(1, path), "503 group 0 would have only 1 of its 3 voters: " + cause + "\n");
            EXPECT_EQ(page(3, path), "200 safe to stop\n");
        }
        EXPECT_EQ(status().observation->needed, metadata::Nodes({NodeId(1), NodeId(2)}));
    }
};

TEST_F(Verdicts, a_disk_that_hangs_is_found_in_an_idle_cluster) {
    machine(3).disk().set_stuck(true);
    EXPECT_FALSE(status().healthy);
    world.run_for(Duration::seconds(30));
    expect_only_third_may_stop("the disk of node 3 hangs");
    EXPECT_TRUE(problem("disk_stuck").starts_with("Node 3's disk has hung for 30 s")) << problem("disk_stuck");
    EXPECT_EQ(page(3, "/ready"), "503 storage: the disk completes no writes\n");
    machine(3).disk().set_stuck(false);
    world.run_for(Duration::seconds(3));
    EXPECT_TRUE(status().healthy);
    EXPECT_EQ(page(1, "/safe-to-stop"), "200 safe to stop\n");
}

TEST_F(Verdicts, a_node_whose_log_was_deleted_does_not_count_in_an_idle_cluster) {
    for (const auto& [path, file] : machine(3).disk().platter().files()) {
        if (path.starts_with("wal/")) file->lose();
    }
    EXPECT_TRUE(page(1, "/safe-to-stop").starts_with("503"));
}

TEST_F(Verdicts, a_full_node_does_not_count) {
    machine(3).disk().set_full(true);
    world.run_for(Duration::seconds(15));
    expect_only_third_may_stop("the disk of node 3 is full");
}

TEST_F(Verdicts, a_node_with_a_wrong_clock_does_not_count) {
    machine(3).clock().jump_wall(Duration::seconds(5));
    world.run_for(Duration::seconds(3));
    expect_only_third_may_stop("the clock of node 3 agrees with no majority");
}

TEST_F(Verdicts, messages_that_expire_unreceived_are_reported_unless_that_is_meant) {
    ask("lost", wire::CreateQueueRequest{{.retention_ms = 60'000}, {}});
    ask("meant", wire::CreateQueueRequest{{.retention_ms = 60'000}, {{"alert-after", "never"}}});
    for (const char* queue : {"meant", "lost", "lost", "lost"}) ask(queue, send_request("x"));
    const wire::Response received = ask("lost", wire::ReceiveRequest{1});
    world.run_for(Duration::seconds(65));
    ask("",
        wire::TransferLeaderRequest{received.group, NodeId(cluster.leader_of(received.group)->self().value % 3 + 1)});
    world.run_for(Duration::seconds(5));
    EXPECT_EQ(problem("messages_expired"), "lost had 2 messages expire unreceived in the last hour.");
    EXPECT_EQ(status().observation->problems.size(), 1U);
    EXPECT_EQ(events("queue_messages_expired"), 1);
}

TEST_F(Verdicts, dead_letters_that_cannot_leave_are_reported_until_they_can) {
    ask("dead", wire::CreateQueueRequest{});
    ask("jobs",
        wire::CreateQueueRequest{{.receives_max = 1}, {}, metadata::QueuePolicies{.dead_letter_queue = "dead"}});
    ask("dead", wire::DeleteQueueRequest{});
    ask("jobs", send_request("x"));
    for (int i = 0; i < 2; ++i) ask("jobs", wire::ReceiveRequest{.visibility_ms = 0});
    world.run_for(Duration::seconds(40));
    EXPECT_TRUE(problem("messages_stuck").starts_with("jobs has 1 message stuck")) << problem("messages_stuck");
    EXPECT_EQ(events("queue_messages_stuck"), 1);
    ask("dead", wire::CreateQueueRequest{});
    world.run_for(Duration::seconds(40));
    EXPECT_EQ(problem("messages_stuck"), "");
}

TEST_F(Verdicts, a_restarted_node_at_once_demands_of_others_what_it_knows_to_be_committed) {
    ask("jobs", wire::CreateQueueRequest{});
    const wire::Response sent = ask("jobs", send_request("x"));
    world.run_for(Duration::seconds(3));
    machine(1).kill();
    machine(1).start();
    const auto replicas = [this] { return *cluster.host_on(machine(1))->reporter().health().evidence().replicas; };
    const auto has_started = [&] {
        const replica::ReplicaHost* host = cluster.host_on(machine(1));
        return host != nullptr && host->groups().contains(sent.group) && replicas().contains(sent.group);
    };
    ASSERT_TRUE(world.run_until(has_started, Duration::seconds(5)));
    EXPECT_GE(replicas().at(sent.group).committed_earlier, sent.index);
}

struct SlowRepair : Verdicts {
    static ClusterShape slow_shape() {
        ClusterShape shape{.balancers = 0, .data_groups = 1, .snapshot_entries = 10};
        shape.tuning.body_repair_pause = Duration::seconds(30);
        return shape;
    }
    SlowRepair() : Verdicts(slow_shape()) {}

    // Stores some messages, and restarts these nodes without the bodies.
    void lose_bodies(std::initializer_list<uint32_t> nodes) {
        ask("jobs", wire::CreateQueueRequest{});
        for (int i = 0; i < 25; ++i) ask("jobs", send_request("a body"));
        world.run_for(Duration::seconds(3));
        for (const uint32_t node : nodes) {
            machine(node).kill();
            for (const std::string& path : machine(node).disk().platter().paths()) {
                if (!path.starts_with("bodies/")) continue;
                ASSERT_TRUE(machine(node).disk().platter().remove(path).has_value());
            }
            machine(node).start();
        }
        world.run_for(Duration::seconds(10));
    }
};

TEST_F(SlowRepair, a_node_that_lacks_bodies_does_not_count_until_it_has_fetched_them) {
    lose_bodies({3});
    EXPECT_FALSE(status().healthy);
    EXPECT_EQ(page(1, "/safe-to-stop"),
              "503 group 1 would have only 1 of its 3 voters: node 3 is still building or repairing its replica\n");
    EXPECT_EQ(page(3, "/ready").substr(0, 3), "200");
    world.run_for(Duration::seconds(30));
    EXPECT_TRUE(status().healthy);
    EXPECT_EQ(page(1, "/safe-to-stop"), "200 safe to stop\n");
}

TEST_F(SlowRepair, bodies_that_no_node_has_do_not_prevent_a_restart) {
    lose_bodies({1, 2, 3});
    EXPECT_EQ(page(1, "/safe-to-stop").substr(0, 3), "503");
    world.run_for(Duration::seconds(30));
    EXPECT_GT(machine(1).env().metrics.counter("damage_found_total").value, 0U);
    EXPECT_EQ(page(1, "/safe-to-stop"), "200 safe to stop\n");
}

struct SingleReplicas : Verdicts {
    SingleReplicas() : Verdicts({.balancers = 0, .data_groups = 3, .replication = 1}) {}
};

TEST_F(SingleReplicas, new_queues_avoid_a_group_that_has_stopped) {
    machine(3).kill();
    world.run_for(Duration::seconds(5));
    ASSERT_NE(problem("group_stopped"), "");
    send_messages();
}

}  // namespace
}  // namespace quern::sim::site
