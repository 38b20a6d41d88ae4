// What people see of a whole cluster.
#include <regex>

#include "system/metadata/authorise.h"
#include "system/replica/host/monitor/reporter.h"
#include "tests/unit/node/http_visitor.h"
#include "tests/unit/node/site.h"

namespace quern::sim::site {
namespace {

using metadata::Look;
using metadata::Observation;

struct Watched : Site {
    explicit Watched(const ClusterShape& shape = {.balancers = 0, .names_askers = true, .admin_port = 9200},
                     uint64_t seed = 7)
        : Site(shape, seed) {
        EXPECT_TRUE(settle());
        EXPECT_TRUE(client.connect());
    }

    wire::Response call(const std::string& queue, wire::Operation operation) {
        return client.call(queue, std::move(operation)).value();
    }
    Observation observe(const Look& look = {}) {
        const wire::Response response = call("", wire::ClusterStatusRequest{std::make_shared<Look>(look)});
        return response.error.code == ErrorCode::ok ? *std::get<wire::ClusterStatusResponse>(response.body).observation
                                                    : Observation{};
    }
    std::string problems() {
        std::string all;
        for (const metadata::Problem& problem : observe().problems) all += problem.text + "\n";
        return all;
    }
    void make(const std::string& queue, size_t messages, wire::CreateQueueRequest create = {}) {
        ASSERT_EQ(call(queue, std::move(create)).error.code, ErrorCode::ok);
        for (size_t i = 0; i < messages; ++i) call(queue, send_request("body"));
    }
    std::vector<wire::ReceivedMessage> receive(const std::string& queue, uint32_t count, int64_t lease_ms) {
        return std::get<wire::ReceiveResponse>(call(queue, wire::ReceiveRequest{count, 0, lease_ms}).body).messages;
    }
    // Adds up a series over all nodes that run.
    int64_t metric(const std::string& name, const std::string& path = "/metrics") {
        int64_t sum = 0;
        for (Machine* node : cluster.storage_machines()) {
            const std::string text = node->running() ? fetch(*node, path) : "";
            const size_t found = text.find("\nquern_" + name + " ");
            if (found != std::string::npos) sum += std::stoll(text.substr(found + name.size() + 8));
        }
        return sum;
    }
    std::string fetch(Machine& node, const std::string& path) {
        return node::Visitor(world, client.machine(), {node.name(), 9200}).ask("GET " + path + " HTTP/1.0\r\n\r\n");
    }
    void wait(int64_t seconds) { world.run_for(Duration::seconds(seconds)); }

    DirectClient client{world, "watcher", {machine(1).name(), client_port}};
};

TEST(Observing, only_leaders_count_so_a_change_of_leader_counts_nothing_twice) {
    Watched site;
    site.make("jobs", 7);
    const auto held = site.receive("jobs", 3, 2000);
    site.call("jobs", wire::DeleteRequest{{held[0].receipt}});
    EXPECT_EQ(site.metric("messages{state=\"leased\"}"), 2);
    site.wait(3);
    const GroupId group = site.catalogue().find_queue({metadata::default_account, "jobs"})->group;
    const NodeId next(site.cluster.leader_of(group)->self().value % 3 + 1);
    site.call("", wire::TransferLeaderRequest{group, next});
    site.wait(2);
    ASSERT_EQ(site.cluster.leader_of(group)->self(), next);
    site.call("jobs", send_request("after"));
    for (const auto& [event, count] :
         {std::pair{"sent", 8}, {"received", 3}, {"deleted", 1}, {"lease_ended", 2}, {"purged", 0}})
        EXPECT_EQ(site.metric(fmt::format("messages_total{{event=\"{}\"}}", event)), count) << event;
    EXPECT_EQ(site.metric("messages{state=\"ready\"}"), 7);
    EXPECT_EQ(site.metric("queue_messages{queue=\"jobs\",state=\"ready\"}", "/metrics/queues?prefix=jo"), 7);
    EXPECT_EQ(site.metric("queue_messages{queue=\"jobs\",state=\"ready\"}", "/metrics/queues?prefix=x"), 0);
    EXPECT_EQ(site.metric("message_wait_seconds_count"), 3);
    EXPECT_EQ(site.metric("requests_total{operation=\"send\",result=\"ok\"}"), 8);
}

TEST(Observing, writes_nothing) {
    Watched site;
    site.make("jobs", 3);
    site.wait(5);
    const int64_t written = site.metric("wal_batches_total");
    for (int i = 0; i < 5; ++i) {
        EXPECT_EQ(site.observe({metadata::Span::hour, "jobs", "", true, 10}).queues.at(0).ready, 3);
        site.metric("queue_bytes", "/metrics/queues");
    }
    EXPECT_EQ(site.metric("wal_batches_total"), written);
}

TEST(Observing, a_consumer_shows_with_the_leases_that_still_stand_until_it_has_left) {
    Watched site;
    site.make("jobs", 5);
    const auto first = site.receive("jobs", 2, 100'000);
    site.wait(10);
    site.receive("jobs", 2, 1000);
    site.call("jobs", wire::DeleteRequest{{first[0].receipt}});
    site.wait(70);
    const Look look{.prefix = "jobs", .one_queue = true};
    const metadata::ConsumerReport consumer = site.observe(look).queues.at(0).consumer_list.at(0);
    EXPECT_EQ(consumer.name, fmt::format("admin {} watcher", admin_key_id));
    EXPECT_EQ(consumer.leases, 1);
    EXPECT_NEAR(static_cast<double>(consumer.oldest_lease_ms), 80'000, 1000);
    site.wait(25);
    EXPECT_EQ(site.observe(look).queues.at(0).consumer_list.size(), 0u);
}

TEST(Observing, a_queue_waits_once_nothing_was_handed_out_for_its_time) {
    Watched site;
    site.make("jobs", 3, {{}, {{"alert-after", "20s"}}});
    site.make("patient", 1);
    site.wait(15);
    site.receive("jobs", 1, 600'000);
    site.wait(15);
    EXPECT_EQ(site.problems(), "");
    site.wait(10);
    EXPECT_TRUE(site.problems().starts_with("jobs has 2 messages, and has delivered none for 2")) << site.problems();
    EXPECT_EQ(site.metric("problem{code=\"queue_waits\"}"), 1);
    EXPECT_EQ(site.observe().sentence, "Healthy. Any one of the 3 nodes may fail.");
}

TEST(Observing, the_oldest_of_many_queues_is_found_and_the_pages_do_not_grow) {
    Watched site;
    for (int i = 0; i < 700; ++i) site.make(fmt::format("q{}", i), 0);
    for (int i = 699; i >= 0; --i) {
        site.call(fmt::format("q{}", i), send_request("body"));
        site.world.run_for(Duration::milliseconds(20));
    }
    site.wait(10);
    const Observation seen = site.observe({metadata::Span::five_minutes});
    ASSERT_EQ(seen.queues.size(), metadata::observed_queues_max);
    for (size_t i = 0; i < seen.queues.size(); ++i) EXPECT_EQ(seen.queues[i].name.name, fmt::format("q{}", 699 - i));
    EXPECT_EQ(seen.series.live.back(), 700);
    EXPECT_EQ(site.observe({.prefix = "q0"}).queues.at(0).ready, 1);
    for (Machine* node : site.cluster.storage_machines()) {
        EXPECT_LE(site.cluster.host_on(*node)->reporter().report({}).queues.size(),
                  replica::QueueWatch::watched_max + 1);
        for (const ErrorCode code : all_error_codes())
            node->env().metrics.counter(labelled("errors_total", "code", error_name(code)));
        const std::string text = site.fetch(*node, "/metrics");
        const std::regex series("\nquern_");
        EXPECT_LE(std::distance(std::sregex_iterator(text.begin(), text.end(), series), {}), 400);
        EXPECT_LE(text.size(), 48u * 1024);
    }
}

TEST(Observing, many_queues_that_are_old_or_full_hide_no_other_problem) {
    Watched site({.balancers = 0, .data_groups = 1});
    wire::CreateQueueRequest parked{{}, {{"alert-after", "never"}}};
    parked.attributes.queue_messages_max = 1;
    for (int i = 0; i < 200; ++i) site.make(fmt::format("q{}", i), 2, parked);
    site.make("jobs", 1, {{}, {{"alert-after", "2s"}}});
    site.wait(5);
    EXPECT_GT(site.observe().problems_left_out, 0);
    EXPECT_TRUE(site.problems().ends_with("jobs has 1 message and no consumer.\n")) << site.problems();
}

TEST(Observing, many_queues_with_old_messages_that_are_served_hide_no_stuck_one) {
    Watched site({.balancers = 0, .data_groups = 1});
    const wire::CreateQueueRequest impatient{{}, {{"alert-after", "5s"}}};
    for (int i = 0; i < 300; ++i) site.make(fmt::format("q{}", i), 1, impatient);
    const auto serve = [&site](int rounds) {
        for (int round = 0; round < rounds; ++round, site.wait(1)) {
            for (int i = 0; i < 300; ++i) site.receive(fmt::format("q{}", i), 1, 0);
        }
    };
    serve(4);
    site.make("jobs", 1, impatient);
    serve(20);
    EXPECT_EQ(site.problems(), "jobs has 1 message and no consumer.\n");
}

TEST(Observing, a_queue_that_was_never_served_still_waits_under_a_new_leader) {
    Watched site;
    site.make("jobs", 1, {{}, {{"alert-after", "20s"}}});
    site.wait(25);
    const GroupId group = site.catalogue().find_queue({metadata::default_account, "jobs"})->group;
    site.call("", wire::TransferLeaderRequest{group, NodeId(site.cluster.leader_of(group)->self().value % 3 + 1)});
    site.wait(4);
    EXPECT_EQ(site.problems(), "jobs has 1 message and no consumer.\n");
    // Now somebody looks at the queue before its new leader has measured it.
    site.call("", wire::TransferLeaderRequest{group, NodeId(site.cluster.leader_of(group)->self().value % 3 + 1)});
    for (int i = 0; i < 200; ++i) {
        site.observe({.prefix = "jobs"});
        site.world.run_for(Duration::milliseconds(20));
    }
    EXPECT_EQ(site.problems(), "jobs has 1 message and no consumer.\n");
}

TEST(Observing, a_consumer_is_there_while_its_poll_waits) {
    Watched site;
    site.make("jobs", 0);
    site.client.begin("jobs", wire::ReceiveRequest{1, 200'000}, Duration::seconds(300));
    site.wait(100);
    EXPECT_EQ(site.observe({.prefix = "jobs"}).queues.at(0).consumers, 1);
}

TEST(Observing, a_queue_whose_group_has_stopped_is_not_shown_as_empty) {
    Watched site({.balancers = 0, .data_groups = 3, .replication = 1});
    for (const char* queue : {"q1", "q2", "q3"}) site.make(queue, 1);
    site.machine(2).power_loss();
    site.wait(5);
    const Observation seen = site.observe({.prefix = "q"});
    EXPECT_EQ(std::ranges::count(seen.queues, 1, &metadata::QueueReport::unknown), 1);
    EXPECT_EQ(std::ranges::count(seen.queues, 1, &metadata::QueueReport::ready), 2);
}

TEST(Observing, a_denial_also_holds_for_an_administrator) {
    metadata::UserRecord user;
    user.grants = {{metadata::Effect::allow, metadata::all_actions, ""}};
    EXPECT_TRUE(metadata::allowed(user, metadata::Action::observe, ""));
    user.grants.push_back({metadata::Effect::deny, metadata::action_bit(metadata::Action::observe), ""});
    EXPECT_FALSE(metadata::allowed(user, metadata::Action::observe, ""));
}

TEST(Observing, a_node_without_the_catalogue_asks_for_the_names) {
    Watched site({.storage_nodes = 4, .founders = 3, .balancers = 0, .data_groups = 1, .admin_port = 9200});
    site.make("jobs", 2);
    ASSERT_EQ(site.call("", wire::SetClusterRequest{{metadata::Setting::metadata_replicas, 3}}).error.code,
              ErrorCode::ok);
    ASSERT_EQ(site.join(4), NodeId(4));
    const metadata::GroupRecord record = site.catalogue().groups().at(1);
    site.cluster.leader_of(metadata_group)
        ->catalogue_calls()
        .change(metadata::SetTarget{record.id, {NodeId(1), NodeId(2), NodeId(4)}, record.version}, [](Result<void>) {});
    ASSERT_TRUE(site.until([&] { return metadata::has(site.catalogue().groups().at(1).replicas, NodeId(4)); }));
    site.wait(1);  // for the change of members to end
    ASSERT_EQ(site.call("", wire::TransferLeaderRequest{record.id, NodeId(4)}).error.code, ErrorCode::ok);
    site.wait(3);
    ASSERT_EQ(site.cluster.leader_of(record.id)->self(), NodeId(4));
    ASSERT_FALSE(site.cluster.leader_of(record.id)->catalogue().bootstrapped());
    EXPECT_TRUE(site.until([&] { return !site.observe().queues.empty(); }));
    EXPECT_EQ(site.observe().queues.at(0).name.name, "jobs");
    EXPECT_EQ(site.metric("queue_bytes{queue=\"jobs\"}", "/metrics/queues"), 8);
}

TEST(Observing, each_event_comes_once_and_in_order) {
    Watched site;
    const ClusterTime begun = site.call("", wire::ClusterStatusRequest{}).time;
    site.wait(1);
    site.make("jobs", 2);
    site.make("jobs", 0);
    site.call("jobs", wire::PurgeRequest{});
    site.wait(2);
    site.call("jobs", wire::DeleteQueueRequest{});
    std::string all;
    for (const metadata::Event& event : site.observe({.events_max = 10, .events_after = begun}).events)
        all += event.text + " by " + event.by + "\n";
    EXPECT_EQ(all,
              "Queue jobs was created by admin\nQueue jobs was purged of 2 messages by admin\nQueue jobs was deleted "
              "by admin\n");
    EXPECT_EQ(site.observe({.events_max = 1}).events.at(0).kind, "queue_deleted");
    EXPECT_EQ(site.observe({.events_max = 1, .events_after = begun}).events.at(0).kind, "queue_created");
}

TEST(Observing, is_granted_by_itself_from_its_level_on) {
    Watched site({.first_level = ordered_level, .balancers = 0});
    const auto made = std::get<wire::CreateUserResponse>(site.call("", wire::CreateUserRequest{"ann", ""}).body);
    DirectClient ann(site.world, "ann", {site.machine(1).name(), client_port}, made.key_id, made.secret);
    ASSERT_TRUE(ann.connect());
    wire::GrantRequest grant{"ann", {metadata::Effect::allow, metadata::action_bit(metadata::Action::observe), ""}};
    EXPECT_EQ(site.call("", grant).error.code, ErrorCode::unsupported_operation);
    EXPECT_EQ(ann.call("", wire::ClusterStatusRequest{})->error.code, ErrorCode::access_denied);
    ASSERT_EQ(site.call("", wire::SetClusterRequest{{metadata::Setting::level, operated_level}}).error.code,
              ErrorCode::ok);
    EXPECT_EQ(site.call("", grant).error.code, ErrorCode::ok);
    EXPECT_EQ(ann.call("", wire::ClusterStatusRequest{})->error.code, ErrorCode::ok);
    EXPECT_EQ(ann.call("", wire::ListUsersRequest{})->error.code, ErrorCode::access_denied);
    const auto own =
        std::get<wire::ListUsersResponse>(ann.call("", wire::ListUsersRequest{.after = "", .own = true})->body);
    ASSERT_EQ(own.users.size(), 1u);
    EXPECT_EQ(own.users[0].name, "ann");
    grant.grant.queue_prefix = "a";
    EXPECT_EQ(site.call("", grant).error.code, ErrorCode::invalid_argument);
}

// Nodes stop and start at random. Whenever the sentence says "Healthy", a further node is taken away at once.
TEST(Observing, a_cluster_that_is_called_healthy_can_lose_any_node) {
    size_t healthy = 0;
    size_t other = 0;
    for (uint64_t seed = 1; seed <= 12; ++seed) {
        Prng prng(seed);
        const auto nodes = static_cast<uint32_t>(3 + seed % 3);
        Watched site({.storage_nodes = nodes, .balancers = 0, .replication = seed % 4 == 0 ? 2u : 3u}, seed);
        const auto some_node = [&]() -> Machine& {
            return site.machine(static_cast<uint32_t>(2 + prng.below(nodes - 1)));
        };
        for (int round = 0; round < 12; ++round) {
            for (uint32_t number = 2; number <= nodes; ++number) {
                if (!site.machine(number).running() && prng.chance(3, 4)) site.machine(number).start();
            }
            if (Machine& node = some_node(); node.running() && prng.chance(1, 4)) node.power_loss();
            site.world.run_for(Duration::milliseconds(static_cast<int64_t>(prng.below(3000))));
            if (!site.observe().sentence.starts_with("Healthy")) {
                ++other;
                continue;
            }
            ++healthy;
            some_node().power_loss();
            site.wait(10);
            for (const GroupId group : site.cluster.groups())
                ASSERT_NE(site.cluster.leader_of(group), nullptr) << seed << " " << round;
        }
    }
    EXPECT_GT(healthy, 15u);
    EXPECT_GT(other, 15u);
}

}  // namespace
}  // namespace quern::sim::site
