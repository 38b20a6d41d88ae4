// Partitions that are created ahead of load, and what clients do while one of them has no majority.
#include <set>

#include "system/client/client.h"
#include "system/metadata/validate.h"
#include "tests/unit/node/site.h"

namespace quern::sim::site {
namespace {

struct PartitionsAhead : testing::Test, Site {
    using Answer = std::shared_ptr<std::optional<wire::Response>>;

    explicit PartitionsAhead(const ClusterShape& shape = three_nodes()) : Site(shape) {}
    static ClusterShape three_nodes() {
        ClusterShape shape{.storage_nodes = 3, .balancers = 0, .data_groups = 2};
        shape.balance = metadata::Balance::on;
        shape.tuning.part_closing_time = shape.tuning.moved_group_rest = Duration::seconds(2);
        return shape;
    }
    void SetUp() override { ASSERT_TRUE(settle()); }

    client::Client& new_client() {
        Machine& host = world.add_machine({.name = fmt::format("library{}", libraries.size())});
        return libraries.emplace_back(host.env(),
                                      client::Options{cluster.client_endpoints(), admin_key_id, admin_secret});
    }
    static Answer begin(client::Client& client, wire::Operation operation, const client::CallOptions& options = {}) {
        wire::Request request;
        request.queue_name = "q";
        request.operation = std::move(operation);
        Answer answer = std::make_shared<std::optional<wire::Response>>();
        client.call(
            std::move(request),
            [answer](Result<wire::Response> response) {
                *answer = response.value_or(wire::Response{});
                if (!response) (*answer)->error = response.error();
            },
            options);
        return answer;
    }
    wire::Response await(const Answer& answer) {
        EXPECT_TRUE(world.run_until([&] { return answer->has_value(); }, patience));
        return answer->value_or(wire::Response{});
    }
    wire::Response call(client::Client& client, wire::Operation operation) {
        return await(begin(client, std::move(operation)));
    }
    // Returns how long the partitions took to appear.
    Duration create(uint8_t count) {
        const SimTime start = world.now();
        const metadata::QueuePolicies policies{.min_partitions = count};
        id = call(sender, wire::CreateQueueRequest{{.partitions = count}, {}, policies}).queue;
        EXPECT_TRUE(until([&] { return partitions().size() == count; }));
        return world.now() - start;
    }
    void set_minimum(uint8_t count) {
        const metadata::QueuePolicies policies{.min_partitions = count};
        const wire::SetAttributesRequest change{{}, metadata::min_partitions_bit, policies};
        ASSERT_EQ(call(sender, change).error.code, ErrorCode::ok);
    }
    std::vector<metadata::Parts::Part> partitions() { return catalogue().find_queue(id)->parts.all; }
    GroupId group_of(QueueId partition) { return catalogue().find_queue(partition)->group; }
    size_t groups_used() {
        std::set<GroupId> groups;
        for (const metadata::Parts::Part& part : partitions()) groups.insert(group_of(part.id));
        return groups.size();
    }

    std::deque<client::Client> libraries;
    client::Client& sender = new_client();
    QueueId id;
};

TEST_F(PartitionsAhead, appear_at_once_in_the_groups_that_exist) {
    EXPECT_LT(create(2), Duration::milliseconds(1500));
    EXPECT_EQ(groups_used(), 2u);
}

TEST_F(PartitionsAhead, get_new_groups_and_share_them_only_beyond_two_for_each_node) {
    EXPECT_LT(create(8), Duration::seconds(10));
    EXPECT_EQ(groups_used(), 6u);
}

TEST_F(PartitionsAhead, a_receive_does_not_use_up_its_timeout_while_dead_letters_move) {
    const QueueId dead = ask("dead", wire::CreateQueueRequest{}).queue;
    const metadata::QueuePolicies policies{.dead_letter_queue = "dead"};
    id = call(sender, wire::CreateQueueRequest{{.receives_max = 1, .visibility_ms = 100}, {}, policies}).queue;
    ASSERT_NE(group_of(id), group_of(dead));
    for (Machine* one : cluster.storage_machines()) one->fault_points().set_cut_groups({group_of(dead)});
    const wire::SendRequest send{{queue::SendEntry{as_bytes(std::string_view("x")), 1}}};
    ASSERT_EQ(call(sender, send).error.code, ErrorCode::ok);
    ASSERT_EQ(std::get<wire::ReceiveResponse>(call(sender, wire::ReceiveRequest{1, 0}).body).messages.size(), 1U);
    world.run_for(Duration::milliseconds(200));
    const SimTime start = world.now();
    const Answer empty = begin(sender, wire::ReceiveRequest{1, 0}, {.timeout = Duration::milliseconds(200)});
    EXPECT_EQ(await(empty).error.code, ErrorCode::ok);
    EXPECT_GT(world.now() - start, Duration::milliseconds(20)) << "it did not wait for the dead letter";
    EXPECT_LT(world.now() - start, Duration::milliseconds(100));
}

TEST_F(PartitionsAhead, need_no_automatic_balancing) {
    ASSERT_EQ(ask("", wire::SetClusterRequest{{metadata::Setting::balance, 0}}).error.code, ErrorCode::ok);
    create(3);
    EXPECT_EQ(groups_used(), 2u);
}

TEST_F(PartitionsAhead, stay_while_idle_and_merge_when_the_minimum_is_lowered) {
    create(4);
    const std::vector<metadata::Parts::Part> before = partitions();
    const CatalogueVersion version = catalogue().find_queue(id)->version;
    world.run_for(Duration::seconds(40));
    EXPECT_EQ(catalogue().find_queue(id)->version, version);
    set_minimum(2);
    ASSERT_TRUE(until([this] { return partitions().size() == 2; }));
    world.run_for(Duration::seconds(30));
    EXPECT_EQ(partitions(), std::vector(before.begin(), before.begin() + 2));
    set_minimum(1);
    EXPECT_TRUE(until([this] { return partitions().size() == 1; }));
}

// Only the storage nodes are cut off from the group, so the balancers have to find out for themselves.
struct PartitionOutage : PartitionsAhead {
    PartitionOutage() : PartitionsAhead({.storage_nodes = 3, .balancers = 2, .data_groups = 3}) {}
    void SetUp() override {
        PartitionsAhead::SetUp();
        create(3);
        world.run_for(Duration::seconds(1));
        ASSERT_EQ(send_many(sender, 7).size(), 3u);
    }
    void cut(const std::set<GroupId>& groups) {
        for (Machine* one : cluster.storage_machines()) one->fault_points().set_cut_groups(groups);
    }
    void lose_majority(const std::set<GroupId>& groups) {
        cut(groups);
        for (const GroupId group : groups) ASSERT_TRUE(until([&] { return cluster.leader_of(group) == nullptr; }));
    }
    // Returns the partitions that were used.
    std::set<QueueId> send_many(client::Client& client, int count) {
        std::set<QueueId> used;
        for (int i = 0; i < count; ++i) {
            const wire::Response response = call(client, send_request("x"));
            EXPECT_EQ(response.error.code, ErrorCode::ok) << response.error.to_string();
            used.insert(response.queue);
            ++sent;
        }
        return used;
    }
    wire::QueueStatusResponse status() {
        return std::get<wire::QueueStatusResponse>(call(sender, wire::QueueStatusRequest{}).body);
    }

    uint64_t sent = 0;
};

TEST_F(PartitionOutage, short_lived_consumers_receive_from_all_partitions) {
    send_many(sender, 180);
    for (const int64_t wait_ms : {0, 1000}) {
        std::map<QueueId, int> served;
        for (int i = 0; i < 30; ++i) ++served[call(new_client(), wire::ReceiveRequest{1, wait_ms}).queue];
        for (const metadata::Parts::Part& part : partitions()) EXPECT_GE(served[part.id], 3) << wait_ms;
    }
}

TEST_F(PartitionOutage, sends_pause_once_go_elsewhere_and_return) {
    const QueueId failed = partitions().at(1).id;
    lose_majority({group_of(failed)});
    const SimTime start = world.now();
    for (int round = 0; round < 10; ++round) {
        EXPECT_FALSE(send_many(sender, 6).contains(failed));
        world.run_for(Duration::seconds(1));
    }
    EXPECT_LT(world.now() - start, Duration::seconds(10 + 3)) << "each of the two balancers waits for a second";
    cut({});
    EXPECT_TRUE(until([&] { return send_many(sender, 1).contains(failed); }));
    EXPECT_EQ(status().counters.sent, sent);
}

TEST_F(PartitionOutage, a_new_client_does_not_need_the_first_partition) {
    lose_majority({group_of(id)});
    const SimTime start = world.now();
    for (int i = 0; i < 10; ++i) EXPECT_EQ(send_many(new_client(), 4).size(), 2u);
    EXPECT_GT(world.now() - start, usual_tuning.cache_lease) << "another balancer might not know the partitions yet";
    EXPECT_LT(world.now() - start, Duration::seconds(7));
}

TEST_F(PartitionOutage, a_partition_that_is_added_meanwhile_gets_no_send_before_all_balancers_know_it) {
    lose_majority({group_of(id)});
    for (int i = 0; i < 10; ++i) send_many(new_client(), 1);
    const wire::SetAttributesRequest change{{.partitions = 4},
                                            metadata::partitions_mask() | metadata::min_partitions_bit,
                                            metadata::QueuePolicies{.min_partitions = 4}};
    begin(sender, change);  // its response waits for the group
    ASSERT_TRUE(world.run_until([this] { return partitions().size() == 4; }, patience));
    const SimTime added = world.now();
    world.run_for(Duration::milliseconds(200));
    const QueueId newest = partitions().back().id;
    client::Client& late = new_client();
    ASSERT_TRUE(send_many(late, 3).contains(newest));
    EXPECT_GT(world.now() - added, usual_tuning.cache_lease);
}

TEST_F(PartitionOutage, a_send_in_doubt_stays_with_its_partition_and_holds_up_no_other) {
    const QueueId failed = partitions().at(2).id;
    cut({group_of(failed)});  // its leader still accepts sends, and cannot commit them
    std::vector<Answer> answers;
    for (int i = 0; i < 100; ++i) {
        answers.push_back(begin(sender, send_request("x")));
        world.run_for(Duration::milliseconds(100));
    }
    std::erase_if(answers, [](const Answer& answer) { return answer->has_value() && (*answer)->queue; });
    ASSERT_EQ(answers.size(), 1u);
    cut({});
    const wire::Response late = await(answers[0]);
    EXPECT_EQ(late.error.code, ErrorCode::ok);
    EXPECT_EQ(late.queue, failed);
    EXPECT_EQ(status().counters.sent, sent + 100);
}

TEST_F(PartitionOutage, a_send_in_doubt_that_times_out_says_so) {
    cut({group_of(partitions().at(2).id)});
    std::vector<Outcome> failures;
    for (int i = 0; i < 9; ++i) {
        const Error error = call(sender, send_request("x")).error;
        if (error.code != ErrorCode::ok) failures.push_back(error.outcome);
    }
    EXPECT_EQ(failures, std::vector{Outcome::unknown});
}

TEST_F(PartitionOutage, without_any_leader_a_send_takes_the_first_that_returns) {
    const std::vector<metadata::Parts::Part> all = partitions();
    lose_majority({group_of(all[0].id), group_of(all[1].id), group_of(all[2].id)});
    const Error error = call(sender, send_request("x")).error;
    EXPECT_EQ(error.outcome, Outcome::not_applied) << error.to_string();
    std::vector<Answer> waiting(3);
    for (Answer& one : waiting) one = begin(sender, send_request("x"));
    world.run_for(Duration::seconds(10));
    cut({group_of(all[0].id), group_of(all[1].id)});
    for (const Answer& one : waiting) EXPECT_EQ(await(one).queue, all[2].id);
}

TEST_F(PartitionOutage, receives_use_the_other_partitions_and_never_claim_that_the_queue_is_empty) {
    const wire::QueueStatusResponse::Part failed = status().parts.at(1);
    send_many(sender, 3);
    lose_majority({failed.group});
    client::Client& receiver = new_client();
    const auto count = [this](const Answer& answer) {
        const wire::Response response = await(answer);
        const auto* got = std::get_if<wire::ReceiveResponse>(&response.body);
        return got == nullptr ? 0 : got->messages.size();
    };
    const wire::ReceiveRequest one{1, 0, 3'600'000};
    for (uint64_t i = failed.counters.ready + 1; i < sent; ++i) ASSERT_EQ(count(begin(receiver, one)), 1u);

    const Answer waiting = begin(receiver, one);
    world.run_for(Duration::seconds(5));
    EXPECT_FALSE(waiting->has_value());
    send_many(sender, 1);
    EXPECT_EQ(count(waiting), 1u);

    const Error error = call(receiver, one).error;
    EXPECT_NE(error.code, ErrorCode::ok);
    EXPECT_EQ(error.outcome, Outcome::not_applied) << error.to_string();
    const Answer last = begin(receiver, wire::ReceiveRequest{10, 0});
    cut({});
    EXPECT_EQ(count(last), failed.counters.ready + 1);
}

}  // namespace
}  // namespace quern::sim::site
