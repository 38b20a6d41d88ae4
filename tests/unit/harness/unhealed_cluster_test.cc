// Leaves one thing broken in a cluster that counts as healed. The checks that follow the heal must report it.
#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "harness/drills/drill_ground.h"
#include "harness/scenarios/calm_watch.h"
#include "harness/scenarios/library_run.h"
#include "harness/scenarios/rising_level.h"
#include "harness/scenarios/scripts.h"
#include "harness/settle/rest.h"
#include "harness/settle/settling.h"
#include "tests/unit/harness/story.h"

namespace quern::harness {
namespace {

// A cluster with the queue q0 and one idle client. All its machines are in the core.
struct UnhealedCluster {
    explicit UnhealedCluster(const std::string& lines = "")
        : plan(RunPlan::parse("queues 1\nclients 1\ndata_groups 1\nweight_send 1\n" + lines).value()) {
        EXPECT_TRUE(bed.cluster().wait_healthy(Duration::seconds(10)) && crew.create_queues());
        faults.start({});
        supervisor.keep_up(bed.cluster().machines());
        wait(1);
    }

    void wait(int64_t seconds) { supervisor.wait(Duration::seconds(seconds)); }
    sim::Machine& machine(const std::string& name) { return *bed.world().find(name); }
    void cut(const sim::Machine& one, const sim::Machine& other) {
        bed.world().fabric().block(one.index(), other.index());
        bed.world().fabric().block(other.index(), one.index());
    }
    void cut_from_balancers(const sim::Machine& client) {
        for (const sim::Machine* balancer : bed.cluster().balancer_machines()) cut(client, *balancer);
    }
    void ask(const std::string& queue, wire::Operation operation) {
        EXPECT_TRUE(administrator.ask(request_by_name(queue, std::move(operation))));
    }
    void send(const std::string& queue) { ask(queue, wire::SendRequest{{{as_bytes(std::string_view("x")), 1}}}); }
    // Succeeds if a violation has these words and the cluster is `broken`, or if there is none and it is not.
    testing::AssertionResult reports(bool broken, const std::string& invariant, const std::string& words) {
        bool found = false;
        std::string all;
        for (const Violation& one : bed.verdict().violations()) {
            found = found || (one.invariant == invariant && one.text.find(words) != std::string::npos);
            all += one.invariant + ": " + one.text + "\n";
        }
        return testing::AssertionResult(broken ? found : all.empty()) << "broken: " << broken << "\n" << all;
    }

    RunPlan plan;
    RunOptions options;
    TestBed bed{plan, options};
    FaultInjector faults{bed, options};
    Supervisor supervisor{bed, faults};
    ClientCrew crew{
        bed.host(), plan, bed.recorder(), {bed.cluster().client_endpoints(), sim::admin_key_id, sim::admin_secret, {}}};
    Administrator administrator{bed, supervisor, crew};
    Script script{bed, faults, supervisor, crew};
    Settling settling{bed, faults, supervisor, crew};
    FeatureSettling features{bed, supervisor, crew};
};

TEST(Unhealed, leaders_must_stay) {
    for (const int64_t outages : {1, 25}) {
        UnhealedCluster cluster;
        cluster.settling.leaders().await_leaders();
        cluster.wait(15);
        const auto after = [&cluster](int64_t seconds, void (sim::Machine::*step)()) {
            for (sim::Machine* node : cluster.bed.cluster().storage_machines()) {
                cluster.bed.world().scheduler().after(Duration::seconds(seconds), sim::world_owner,
                                                      sim::EventKind::user, 0, [node, step] { (node->*step)(); });
            }
        };
        for (int64_t i = 0; i < outages; ++i) {
            after(10 * i, &sim::Machine::kill);
            after(10 * i + 1, &sim::Machine::start);
        }
        cluster.wait(5);
        cluster.settling.leaders().check_stability();
        EXPECT_TRUE(cluster.reports(outages > 1, "L1", "leaders do not stay"));
    }
}

// The harness makes room only in the workload's queues, so a full queue beside them stays an obstacle.
TEST(Unhealed, dead_letters_must_move) {
    for (const bool broken : {false, true}) {
        UnhealedCluster cluster;
        cluster.ask("beside", wire::CreateQueueRequest{{.queue_messages_max = broken ? 1U : 2U}, {}});
        cluster.send("beside");
        cluster.ask("q0", wire::DeleteQueueRequest{});
        cluster.ask("q0", wire::CreateQueueRequest{{.receives_max = 1}, {}, metadata::QueuePolicies{"beside"}});
        cluster.send("q0");
        for (int round = 0; round < 2; ++round) cluster.ask("q0", wire::ReceiveRequest{1, 0, 0});
        cluster.features.await_transfers();
        EXPECT_TRUE(cluster.reports(broken, "L11", "1 messages have not left queue q0"));
    }
}

TEST(Unhealed, a_redrive_must_end) {
    for (const bool broken : {false, true}) {
        UnhealedCluster cluster;
        cluster.ask("beside", wire::CreateQueueRequest{{.queue_messages_max = broken ? 1U : 2U}, {}});
        cluster.send("beside");
        cluster.send("q0");
        cluster.ask("q0", wire::StartRedriveRequest{{"beside"}});
        cluster.features.await_transfers();
        EXPECT_TRUE(cluster.reports(broken, "L11", "the redrive of queue q0 has not ended"));
    }
}

TEST(Unhealed, a_send_must_pass_each_balancer) {
    for (const bool broken : {false, true}) {
        UnhealedCluster cluster;
        if (broken) cluster.machine("b2").kill();
        cluster.settling.probe();
        EXPECT_TRUE(cluster.reports(broken, "L15", "a call fails"));
    }
}

TEST(Unhealed, each_sqs_protocol_must_work) {
    for (const char* protocol : {"sqs_json on\n", "sqs_query on\n"}) {
        for (const bool broken : {false, true}) {
            UnhealedCluster cluster(protocol);
            if (broken) cluster.machine("b2").kill();
            cluster.features.probe_sqs({0, 1});
            EXPECT_TRUE(cluster.reports(broken, "L15", "a probe fails"));
        }
    }
}

TEST(Unhealed, clients_must_pass_the_barrier) {
    for (const bool broken : {false, true}) {
        UnhealedCluster cluster;
        if (broken) cluster.machine("b2").kill();
        cluster.features.pass_barrier({0, 1});
        EXPECT_TRUE(cluster.reports(broken, "L15", "a call fails"));
    }
}

TEST(Unhealed, the_feature_level_must_rise) {
    for (const bool broken : {false, true}) {
        UnhealedCluster cluster("rising_level on\n");
        if (broken) cluster.machine("s3").kill();
        cluster.wait(10);
        RisingLevel(cluster.script).check(Stage::serving);
        EXPECT_TRUE(cluster.reports(broken, "L15", "the feature level cannot be raised"));
    }
}

TEST(Unhealed, calls_under_a_policy_must_be_decided) {
    for (const bool broken : {false, true}) {
        UnhealedCluster cluster;
        if (broken) cluster.cut_from_balancers(cluster.bed.host().machine(client_numbers::first_of_policies));
        try_policies(cluster.script);
        EXPECT_TRUE(cluster.reports(broken, "L15", "fails on a queue with a policy"));
    }
}

TEST(Unhealed, an_idle_cluster_must_not_write) {
    for (const bool broken : {false, true}) {
        UnhealedCluster cluster;
        DrillGround ground(cluster.bed, cluster.supervisor, cluster.crew);
        if (broken) ground.load(0, Duration::seconds(2)).start();
        check_rest(cluster.bed, cluster.supervisor, cluster.bed.cluster().machines(), false);
        EXPECT_TRUE(cluster.reports(broken, "L20", "writes batches"));
    }
}

TEST(Unhealed, each_balancer_must_reach_each_node) {
    for (const bool broken : {false, true}) {
        UnhealedCluster cluster;
        if (broken) cluster.cut(cluster.machine("b2"), cluster.machine("s3"));
        cluster.wait(10);
        check_reach(cluster.bed, cluster.crew.first().library(), cluster.bed.cluster().machines());
        EXPECT_TRUE(cluster.reports(broken, "L20", "b2 has no link to s3"));
        EXPECT_TRUE(cluster.reports(broken, "L20", "b2 does not hear s3"));
    }
}

TEST(Unhealed, the_library_must_make_its_callbacks) {
    for (const bool broken : {false, true}) {
        UnhealedCluster cluster("library_clients 1\nsettle_ms 20000\n");
        LibraryRun library(cluster.script);
        ASSERT_TRUE(library.prepare());
        library.start({});
        library.stop();
        if (broken) library.machines().front()->pause();
        library.check(Stage::stable);
        EXPECT_TRUE(cluster.reports(broken, "C4", "a producer has not said what became of"));
    }
}

TEST(Unhealed, consumers_must_empty_their_queue) {
    for (const bool broken : {false, true}) {
        UnhealedCluster cluster("library_clients 1\nsettle_ms 20000\n");
        LibraryRun library(cluster.script);
        ASSERT_TRUE(library.prepare());
        cluster.send(LibraryClient::queue);
        library.stop();
        if (!broken) library.start({});
        library.check(Stage::stable);
        EXPECT_TRUE(cluster.reports(broken, "C4", "the consumers leave 1 messages"));
    }
}

// The plan has no faults, so nothing excuses the pauses.
TEST(Unexcused, a_producer_must_not_hold_messages_back) {
    for (const bool broken : {false, true}) {
        UnhealedCluster cluster("library_clients 1\n");
        LibraryRun library(cluster.script);
        ASSERT_TRUE(library.prepare());
        library.start({});
        if (broken) library.machines().front()->pause();
        cluster.wait(2);
        if (broken) library.machines().front()->resume();
        cluster.wait(2);
        EXPECT_TRUE(cluster.reports(broken, "C4", "a producer held a message back"));
    }
}

TEST(Unexcused, a_consumer_that_extends_leases_must_lose_none) {
    for (const bool broken : {false, true}) {
        UnhealedCluster cluster("library_clients 3\n");
        LibraryRun library(cluster.script);
        ASSERT_TRUE(library.prepare());
        library.start({});
        cluster.wait(10);
        for (const sim::Machine* client : library.machines()) {
            if (broken) cluster.cut_from_balancers(*client);
        }
        cluster.wait(6);
        EXPECT_TRUE(cluster.reports(broken, "C4", "a consumer let the lease of message"));
    }
}

// Shows these messages to the auditor, as if they had passed between two replicas of a calm cluster.
testing::AssertionResult calm_watch_reports(const std::vector<raft::Message>& messages, const std::string& words) {
    UnhealedCluster cluster;
    CalmWatch calm(cluster.bed);
    for (const raft::Message& message : messages) {
        cluster.bed.auditor().messages().leaves(message);
        cluster.bed.auditor().messages().arrives(message.to, message);
    }
    calm.judge();
    return cluster.reports(!words.empty(), "L19", words);
}

raft::Message calm_watch_message(raft::MessageKind kind, uint32_t from, uint32_t to) {
    raft::Message message;
    message.kind = kind;
    message.group = GroupId(1);
    message.from = NodeId(from);
    message.to = NodeId(to);
    return message;
}

TEST(Unexcused, an_election_is_trouble) {
    raft::Message request = calm_watch_message(raft::MessageKind::pre_vote_request, 2, 1);
    EXPECT_TRUE(calm_watch_reports({request}, ""));  // of a replica that has just been placed
    request.index = LogIndex(5);
    EXPECT_TRUE(calm_watch_reports({request}, "missed its leader"));
}

TEST(Unexcused, a_leadership_transfer_is_trouble) {
    EXPECT_TRUE(calm_watch_reports({calm_watch_message(raft::MessageKind::heartbeat_request, 1, 2)}, ""));
    EXPECT_TRUE(
        calm_watch_reports({calm_watch_message(raft::MessageKind::timeout_now, 1, 2)}, "handed its leadership"));
}

TEST(Unexcused, a_rejected_entry_is_trouble) {
    raft::Message response = calm_watch_message(raft::MessageKind::append_response, 2, 1);
    EXPECT_TRUE(calm_watch_reports({response}, ""));
    response.reject = true;
    EXPECT_TRUE(calm_watch_reports({response}, "refused entries"));
}

TEST(Unexcused, a_resent_entry_is_trouble) {
    const raft::Message response = calm_watch_message(raft::MessageKind::append_response, 2, 1);
    raft::Message append = calm_watch_message(raft::MessageKind::append_request, 1, 2);
    append.entries.emplace_back().index = LogIndex(5);
    EXPECT_TRUE(calm_watch_reports({append, response, append}, ""));  // the first one was a probe
    EXPECT_TRUE(calm_watch_reports({response, append, append}, "sent entries a second time"));
}

// Followers never wait longer than the election timeout, which is only two of the longer heartbeat intervals.
TEST(Unexcused, followers_must_outlast_a_short_pause_of_their_leader) {
    const auto violations = [](const std::string& heartbeat_ms) {
        const std::string plan = "chaos_ms 100\nweight_send 1\ndrill 12\nelection_ms 500\nheartbeat_ms " + heartbeat_ms;
        return story_of(RunPlan::parse(plan).value()).result.violations;
    };
    EXPECT_TRUE(violations("100").empty());
    const std::vector<Violation> found = violations("250");
    ASSERT_FALSE(found.empty());
    EXPECT_EQ(found[0].invariant + " " + found[0].text, "L22 a follower gives up its leader after a short pause");
}

}  // namespace
}  // namespace quern::harness
