// Explain, redrive, totals, limits and attribute changes cover all partitions of a queue.
#include "tests/unit/door/library_calls.h"

namespace quern::sim {
namespace {

struct WholeQueue : testing::Test, DoorSite {
    WholeQueue() : DoorSite(with_quick_partitions()) {}
    void SetUp() override {
        for (const char* name : {"q", "target"}) library.get<wire::QueueResponse>(name, wire::CreateQueueRequest{});
        library.set_partitions("q", 3);
        send(12);
        for (const auto& partition : library.status("q").parts) ASSERT_GE(partition.counters.ready, 3U);
    }
    void send(int count) {
        for (int i = 0; i < count; ++i) library.get<wire::SendResponse>("q", send_request("x"));
    }
    size_t receive_all() {
        size_t count = 0;
        for (int i = 0; i < 20; ++i) {
            const wire::Response response = library.call("q", wire::ReceiveRequest{10, 0, 3'600'000});
            if (const auto* got = std::get_if<wire::ReceiveResponse>(&response.body)) count += got->messages.size();
        }
        return count;
    }
    std::string explanation() {
        std::string text;
        for (const queue::Finding& one : library.get<wire::ExplainResponse>("q", wire::ExplainRequest{}).findings)
            text += one.reason + ": " + one.text + "\n";
        return text;
    }
    void set(const QueueAttributes& attributes, const char* name, const char* queue = "q") {
        library.get<wire::QueueResponse>(queue, wire::SetAttributesRequest{attributes, metadata::attribute_bit(name)});
    }
    ErrorCode start(uint32_t rate = 0, const char* destination = "target") {
        return library.call("q", wire::StartRedriveRequest{{destination, rate}}).error.code;
    }
    uint64_t live(const char* queue) { return library.status(queue).counters.live(); }
    // Returns once the redrive has moved a message of the second partition.
    void await_second_share() {
        ASSERT_TRUE(until([this] { return library.status("q").parts.at(1).counters.deleted > 0; }));
    }
    void cut(const std::set<GroupId>& groups) {
        for (Machine* one : cluster.storage_machines()) one->fault_points().set_cut_groups(groups);
    }

    LibraryCalls library{*this, "library"};
};

TEST_F(WholeQueue, explain_counts_all_partitions_and_names_one_without_a_leader) {
    EXPECT_EQ(receive_all(), 12U);
    EXPECT_EQ(explanation(), "leased: messages leased by consumers: 12\n");
    library.call("q", wire::PurgeRequest{});
    const wire::QueueStatusResponse::Part first = library.status("q").parts.at(0);
    cut({first.group});
    const std::string said = explanation();
    EXPECT_TRUE(said.starts_with(fmt::format("partition_unavailable: partition {} has no leader", first.id.value)))
        << said;
}

TEST_F(WholeQueue, the_partitions_lease_as_many_as_the_limit_allows) {
    set({.leased_messages_max = 8}, "leased_messages_max");
    EXPECT_EQ(receive_all(), 8U);
    EXPECT_TRUE(explanation().starts_with("lease_limit: 8 messages are leased"));
    EXPECT_EQ(library.call("q", wire::ReceiveRequest{10, 0, 1000}).error.detail,
              "too many leased messages in a partition, which has an equal share of the queue's limit");
}

TEST_F(WholeQueue, the_report_of_a_queue_is_unknown_while_one_of_its_partitions_has_no_leader) {
    const auto report = [this] {
        const auto look = std::make_shared<metadata::Look>(metadata::Look{.prefix = "q", .one_queue = true});
        return library.get<wire::ClusterStatusResponse>("", wire::ClusterStatusRequest{look}).observation->queues.at(0);
    };
    ASSERT_TRUE(until([&] { return report().ready == 12 && report().unknown == 0; }));
    cut({library.status("q").parts.at(1).group});
    ASSERT_TRUE(until([&] { return report().ready < 12; }));
    EXPECT_EQ(report().unknown, 1);
}

TEST_F(WholeQueue, a_change_of_attributes_keeps_the_list_but_a_new_receive_wait_applies_at_once) {
    library.call("q", wire::PurgeRequest{});
    const CatalogueVersion version = library.status("q").record.parts.version;
    set({.delay_ms = 5}, "delay_ms");
    library.get<wire::QueueResponse>("q", wire::TagQueueRequest{{{"team", "a"}}, {}});
    EXPECT_EQ(library.status("q").record.parts.version, version);
    LibraryCalls consumer(*this, "consumer");
    for (const int64_t wait_ms : {0, 9000, 3000, 0}) {
        set({.receive_wait_ms = wait_ms}, "receive_wait_ms");
        const SimTime begun = world.now();
        consumer.get<wire::ReceiveResponse>("q", wire::ReceiveRequest{});
        EXPECT_EQ((world.now() - begun).to_milliseconds() / 1000, wait_ms / 1000);
    }
}

TEST_F(WholeQueue, totals_outlast_their_partitions_and_a_restart) {
    EXPECT_EQ(receive_all(), 12U);
    library.call("q", wire::PurgeRequest{});
    const queue::Counters before = library.status("q").counters;
    library.set_partitions("q", 1);
    library.await_removals("q");
    EXPECT_EQ(library.status("q").counters, before);
    restart({1, 2, 3});
    ASSERT_TRUE(settle());
    EXPECT_EQ(counters(), before) << "a client that knows nothing of partitions";
}

TEST_F(WholeQueue, totals_include_a_partition_that_is_removed_while_they_are_added_up) {
    library.call("q", wire::PurgeRequest{});
    const wire::QueueStatusResponse before = library.status("q");
    Machine& host = world.add_machine({.name = "slow"});
    client::Client slow(host.env(), client::Options{cluster.client_endpoints(), admin_key_id, admin_secret});
    wire::Request request;
    request.queue_name = "q";
    request.operation = wire::QueueStatusRequest{};
    std::optional<Result<wire::Response>> result;
    // The call has the first partition's response, and waits for the second.
    cut({before.parts.at(1).group});
    slow.call(std::move(request), [&result](Result<wire::Response> response) { result = std::move(response); },
              {.timeout = Duration::seconds(600)});
    world.run_for(Duration::seconds(1));
    ASSERT_FALSE(result.has_value());
    host.pause();
    cut({});
    library.set_partitions("q", 1);
    library.await_removals("q");
    host.resume();
    ASSERT_TRUE(until([&result] { return result.has_value(); }));
    EXPECT_EQ(std::get<wire::QueueStatusResponse>(result->value().body).counters, before.counters);
}

TEST_F(WholeQueue, a_redrive_moves_what_all_partitions_held_at_its_start_and_keeps_its_rate) {
    const SimTime begun = world.now();
    ASSERT_EQ(start(1), ErrorCode::ok);
    EXPECT_EQ(library.last_redrive("q").to_move, 12U);
    send(3);
    await_second_share();
    EXPECT_EQ(start(), ErrorCode::already_exists);
    const queue::Redrive done = library.await_redrive("q");
    EXPECT_EQ(done.state, queue::RedriveState::completed);
    EXPECT_EQ(done.moved, 12U);
    EXPECT_EQ(live("target"), 12U);
    EXPECT_EQ(live("q"), 3U);
    EXPECT_GE(world.now() - begun, Duration::seconds(11));
    EXPECT_LE(world.now() - begun, Duration::seconds(16));
}

TEST_F(WholeQueue, a_cancelled_redrive_stops_in_every_partition_and_the_next_takes_the_rest) {
    ASSERT_EQ(start(1), ErrorCode::ok);
    await_second_share();
    library.get<wire::RedriveResponse>("q", wire::CancelRedriveRequest{1});
    const queue::Redrive cancelled = library.await_redrive("q");
    world.run_for(Duration::seconds(10));
    EXPECT_EQ(cancelled.state, queue::RedriveState::cancelled);
    EXPECT_EQ(cancelled.moved, live("target"));
    EXPECT_LT(cancelled.moved, 8U);
    ASSERT_EQ(start(), ErrorCode::ok);
    EXPECT_EQ(library.await_redrive("q").moved, 12 - cancelled.moved);
    EXPECT_EQ(live("q"), 0U);
}

TEST_F(WholeQueue, a_redrive_waits_for_a_partition_and_for_its_destination_and_survives_a_restart) {
    const GroupId last = library.status("q").parts.at(2).group;
    ASSERT_EQ(start(2), ErrorCode::ok);
    await_second_share();
    set({.paused = sends_paused}, "paused", "target");
    EXPECT_TRUE(until([this] { return library.last_redrive("q").obstacle == ErrorCode::queue_paused; }));
    set({}, "paused", "target");
    cut({last});
    world.run_for(Duration::seconds(20));
    cut({});
    restart({1, 2, 3});
    ASSERT_TRUE(settle());
    EXPECT_EQ(library.await_redrive("q").moved, 12U);
    EXPECT_EQ(live("target"), 12U);
}

TEST_F(WholeQueue, a_move_task_is_listed_and_cancelled_without_a_further_partition_but_not_without_the_first) {
    const auto partitions = library.status("q").parts;
    ASSERT_EQ(start(1), ErrorCode::ok);
    cut({partitions.at(2).group});
    const std::string source = R"("SourceArn":")" + queue_arn("q") + '"';
    QueueCalls sqs(*this);
    const std::string handle = sqs.call("ListMessageMoveTasks", source).field("TaskHandle");
    EXPECT_SAYS(sqs.call("CancelMessageMoveTask", R"("TaskHandle":")" + handle + '"'), "MessagesMoved");
    cut({partitions.at(0).group});
    EXPECT_GE(sqs.call("ListMessageMoveTasks", source).status, 500);
}

TEST_F(WholeQueue, dead_letters_move_while_a_redrive_waits_for_a_partition) {
    const auto partitions = library.status("q").parts;
    const GroupId target = library.status("target").record.group;
    const GroupId waited_for = partitions.at(partitions.at(1).group == target ? 2 : 1).group;
    library.get<wire::QueueResponse>(
        "q", wire::SetAttributesRequest{{.receives_max = 1},
                                        metadata::attribute_bit("receives_max") | metadata::dead_letter_queue_bit,
                                        metadata::QueuePolicies{.dead_letter_queue = "target"}});
    ASSERT_EQ(start(5), ErrorCode::ok);
    cut({waited_for});
    world.run_for(Duration::seconds(10));
    LibraryCalls(*this, "producer").call("q", send_request("poison"));  // a new client begins at the first partition
    for (int i = 0; i < 20; ++i) library.call("q", wire::ReceiveRequest{1, 0, 0}, partitions.at(0).id);
    EXPECT_TRUE(until([this] { return std::ranges::count(library.peek_all("target"), "poison/0") == 1; }));
}

TEST_F(WholeQueue, a_redrive_fails_if_it_fails_in_any_partition) {
    ASSERT_EQ(start(1), ErrorCode::ok);
    await_second_share();
    library.call("target", wire::DeleteQueueRequest{});
    const queue::Redrive failed = library.await_redrive("q");
    EXPECT_EQ(failed.state, queue::RedriveState::failed);
    EXPECT_EQ(failed.obstacle, ErrorCode::queue_does_not_exist);
}

TEST_F(WholeQueue, a_redrive_takes_nothing_from_other_queues_nor_from_one_partition_alone) {
    const QueueId second = library.status("q").parts.at(1).id;
    const QueueId other = library.get<wire::QueueResponse>("other", wire::CreateQueueRequest{}).record.id;
    const queue::StartRedrive forged{"target", 0, {}, {{second, MessageSeq(100), 4}}};
    library.call("other", wire::StartRedriveRequest{forged}, other);
    EXPECT_EQ(library.await_redrive("other").moved, 0U);
    const wire::StartRedriveRequest alone{{"target"}, true};
    EXPECT_EQ(library.call("q", alone, second).error.code, ErrorCode::invalid_argument);
    EXPECT_TRUE(ask("q", wire::StartRedriveRequest{{"target"}}).error.detail.starts_with("upgrade this client"));
    EXPECT_EQ(live("q"), 12U);
}

TEST_F(WholeQueue, a_move_task_needs_no_get_attributes_to_start_or_to_cancel) {
    using metadata::Action;
    QueueCalls mover(
        *this, 2,
        add_user("mover", action_bit(Action::receive) | action_bit(Action::delete_message) | action_bit(Action::send)));
    const SqsAnswer started =
        mover.call("StartMessageMoveTask",
                   fmt::format(R"("SourceArn":"{}","DestinationArn":"{}","MaxNumberOfMessagesPerSecond":1)",
                               queue_arn("q"), queue_arn("target")));
    const std::string handle = R"("TaskHandle":")" + started.field("TaskHandle") + '"';
    EXPECT_EQ(QueueCalls(*this, 2, add_user("reader", action_bit(Action::receive)))
                  .call("CancelMessageMoveTask", handle)
                  .status,
              403);
    EXPECT_SAYS(mover.call("CancelMessageMoveTask", handle), "ApproximateNumberOfMessagesMoved");
    EXPECT_EQ(library.await_redrive("q").state, queue::RedriveState::cancelled);
}

}  // namespace
}  // namespace quern::sim
