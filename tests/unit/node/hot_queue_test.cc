// The client library uses a queue with parts in whole nodes as if it were one.
#include "system/client/client.h"
#include "system/metadata/validate.h"
#include "tests/unit/node/site.h"

namespace quern::sim::site {
namespace {

struct HotQueue : testing::Test, Site {
    static ClusterShape shape() {
        ClusterShape shape{.storage_nodes = 3, .balancers = 0, .data_groups = 3};
        shape.balance = metadata::Balance::on;
        shape.tuning.part_work_max = 40;
        shape.tuning.part_closing_time = shape.tuning.load_period = Duration::seconds(2);
        shape.tuning.group_count_patience = Duration::seconds(2);
        return shape;
    }
    HotQueue() : Site(shape()) {}
    void SetUp() override {
        ASSERT_TRUE(settle());
        wire::CreateQueueRequest creation;
        creation.attributes.partitions = 2;
        id = ask("hot", creation).queue;
        for (; parts() < 2 && sent < 5000; world.run_for(Duration::milliseconds(10))) send();
        ASSERT_EQ(parts(), 2u);
        world.run_for(Duration::seconds(1));
        for (int i = 0; i < 20; ++i) send();
    }
    client::Client& new_client() {
        MachineOptions options;
        options.name = fmt::format("library{}", libraries.size());
        client::Options own;
        own.endpoints = cluster.client_endpoints();
        own.key_id = admin_key_id;
        own.secret = admin_secret;
        return libraries.emplace_back(world.add_machine(std::move(options)).env(), std::move(own));
    }
    using Answer = std::shared_ptr<std::optional<wire::Response>>;
    static Answer begin(client::Client& client, wire::Operation operation) {
        wire::Request request;
        request.queue_name = "hot";
        request.operation = std::move(operation);
        const Answer answer = std::make_shared<std::optional<wire::Response>>();
        client.call(std::move(request), [answer](Result<wire::Response> response) { *answer = response.value(); });
        return answer;
    }
    template <typename Body>
    Body call(client::Client& client, wire::Operation operation) {
        const Answer answer = begin(client, std::move(operation));
        world.run_until([&] { return answer->has_value(); }, patience);
        EXPECT_EQ(answer->value().error.code, ErrorCode::ok) << answer->value().error.to_string();
        return std::get<Body>(answer->value().body);
    }
    void send() { sent += call<wire::SendResponse>(sender, send_request("x")).results.size(); }
    size_t parts() { return catalogue().find_queue(id)->parts.all.size(); }
    wire::QueueStatusResponse status() {
        return call<wire::QueueStatusResponse>(new_client(), wire::QueueStatusRequest{});
    }
    // Receives until an answer is empty, and then deletes all with one call of another client.
    size_t take_all() {
        client::Client& receiver = new_client();
        wire::DeleteRequest all;
        for (size_t before = SIZE_MAX; std::exchange(before, all.receipts.size()) != all.receipts.size();) {
            for (const auto& message : call<wire::ReceiveResponse>(receiver, wire::ReceiveRequest{100, 0}).messages) {
                all.receipts.push_back(message.receipt);
            }
        }
        return static_cast<size_t>(
            std::ranges::count(call<wire::DeleteResponse>(new_client(), all).results, ErrorCode::ok));
    }

    std::deque<client::Client> libraries;
    client::Client& sender = new_client();
    QueueId id;
    size_t sent = 0;
};

TEST_F(HotQueue, counts_receives_and_deletes_reach_all_parts) {
    const wire::QueueStatusResponse before = status();
    EXPECT_EQ(before.counters.ready, sent);
    EXPECT_GE(before.parts.at(1).counters.ready, 9u);
    EXPECT_EQ(take_all(), sent);
    EXPECT_EQ(status().counters.live(), 0u);
}

TEST_F(HotQueue, a_waiting_receive_gets_the_next_message_of_any_part_at_once) {
    EXPECT_EQ(call<wire::PurgeResponse>(new_client(), wire::PurgeRequest{}).purged, sent);
    client::Client& receiver = new_client();
    for (int i = 0; i < 4; ++i) {
        const Answer poll = begin(receiver, wire::ReceiveRequest{1, 20'000});
        world.run_for(Duration::seconds(3));
        ASSERT_FALSE(poll->has_value());
        send();
        ASSERT_TRUE(world.run_until([&] { return poll->has_value(); }, Duration::milliseconds(50)));
        EXPECT_EQ(std::get<wire::ReceiveResponse>(poll->value().body).messages.size(), 1u);
    }
}

TEST_F(HotQueue, a_part_that_closes_takes_no_sends_and_ends_only_when_it_is_empty) {
    call<wire::QueueResponse>(sender, wire::SetAttributesRequest{{}, metadata::partitions_mask()});
    world.run_for(Duration::seconds(5));
    const uint64_t held = status().parts.at(1).counters.ready;
    for (int i = 0; i < 10; ++i) send();
    world.run_for(Duration::seconds(60));
    EXPECT_EQ(status().parts.at(1).counters.ready, held);
    EXPECT_EQ(take_all(), sent);
    ASSERT_TRUE(until([this] { return parts() == 0; }));
    world.run_for(Duration::seconds(1));  // the balancers hear of it
    send();
    EXPECT_EQ(ask("hot", send_request("of an older client")).error.code, ErrorCode::ok);
    EXPECT_EQ(take_all(), 2u);
}

TEST_F(HotQueue, a_message_that_keeps_coming_back_to_a_closing_part_starves_no_other) {
    call<wire::QueueResponse>(sender, wire::SetAttributesRequest{{}, metadata::partitions_mask()});
    world.run_for(Duration::seconds(5));
    for (const int64_t wait_ms : {0, 1000}) {
        client::Client& receiver = new_client();
        size_t of_the_first = 0;
        for (int i = 0; i < 20; ++i) {
            const auto got = call<wire::ReceiveResponse>(receiver, wire::ReceiveRequest{1, wait_ms, 0});
            of_the_first += queue::queue_of_receipt(got.messages.at(0).receipt) == id ? 1 : 0;
        }
        EXPECT_GE(of_the_first, 4u);
        EXPECT_LE(of_the_first, 10u);
    }
}

TEST_F(HotQueue, the_only_queue_gets_more_parts_than_there_were_groups) {
    wire::SetAttributesRequest change{{}, metadata::partitions_mask()};
    change.attributes.partitions = 5;
    call<wire::QueueResponse>(sender, change);
    for (; parts() < 5 && sent < 30'000; world.run_for(Duration::milliseconds(1))) send();
    EXPECT_EQ(parts(), 5u);
}

TEST_F(HotQueue, the_parts_share_the_limit_of_leases) {
    wire::SetAttributesRequest change{{}, metadata::attribute_mask_all()};
    change.attributes.partitions = 2;
    change.attributes.leased_messages_max = 6;
    call<wire::QueueResponse>(sender, change);
    for (int i = 0; i < 2; ++i)
        EXPECT_EQ(call<wire::ReceiveResponse>(sender, wire::ReceiveRequest{10, 0}).messages.size(), 3u);
}

TEST_F(HotQueue, a_client_that_knows_no_parts_is_refused) {
    const Error error = ask("hot", wire::PurgeRequest{}).error;
    EXPECT_EQ(error.code, ErrorCode::parts_changed);
    EXPECT_EQ(error.outcome, Outcome::not_applied);
}

TEST_F(HotQueue, a_new_queue_of_the_same_name_gets_nothing_of_the_old_parts) {
    call<wire::QueueResponse>(new_client(), wire::DeleteQueueRequest{});
    EXPECT_TRUE(catalogue().queues_after({}, 10).empty());
    call<wire::QueueResponse>(new_client(), wire::CreateQueueRequest{});
    for (int i = 0; i < 3; ++i) send();
    EXPECT_EQ(take_all(), 3u);
}

}  // namespace
}  // namespace quern::sim::site
