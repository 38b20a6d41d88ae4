// Tests a program's client on its real loop, with callers in several threads.
#include "system/sdk/client.h"

#include <gtest/gtest.h>

#include <set>

#include "tests/unit/sdk/real_balancer.h"

namespace quern::sdk {
namespace {

using client::FakeBalancer;
using Seen = FakeBalancer::Seen;

api::Options options_for(const RealBalancer& balancer) {
    api::Options options;
    options.endpoints = {balancer.endpoint()};
    options.key = "key";
    options.secret = "secret";
    options.client_file = "";
    return options;
}

void take_all(FakeBalancer& balancer, const Seen& seen) { balancer.answer_send(seen); }
void keep_silent(FakeBalancer&, const Seen&) {}

// Waits until the balancer has so many requests.
void wait_for_requests(RealBalancer& balancer, size_t count) {
    for (bool there = false; !there;) balancer.run([&] { there = balancer.balancer().seen.size() >= count; });
}

template <typename T>
using Answer = std::shared_ptr<os::Awaited<api::Result<T>>>;
template <typename T>
Answer<T> new_answer() {
    return std::make_shared<os::Awaited<api::Result<T>>>();
}

TEST(Client, a_call_waits_for_its_answer) {
    RealBalancer balancer(take_all);
    api::Client client(options_for(balancer));
    const api::Result<std::string> sent = client.send("jobs", "hello");
    ASSERT_TRUE(sent) << sent.error().text;
    EXPECT_EQ(*sent, "0000000000000005-0000000000000001");
    balancer.run([&] { EXPECT_EQ(balancer.balancer().seen.front().contents, std::vector<std::string>{"hello"}); });
}

TEST(Client, a_received_message_is_finished_by_its_lease) {
    RealBalancer balancer([](FakeBalancer& b, const Seen& seen) {
        if (const auto* deletion = std::get_if<wire::DeleteRequest>(&seen.request.operation)) {
            EXPECT_EQ(deletion->receipts.at(0)[0], 7);
            return b.answer_body(seen, wire::DeleteResponse{{ErrorCode::ok}});
        }
        const auto& receive = std::get<wire::ReceiveRequest>(seen.request.operation);
        EXPECT_EQ(receive.messages_max, 3u);
        EXPECT_EQ(receive.wait_ms, 1500);
        wire::ReceivedMessage message;
        message.seq = MessageSeq(2);
        message.receipt[0] = 7;
        message.receive_count = 4;
        message.sent = ClusterTime{999};
        message.leased_until = ClusterTime{2'000'000};
        message.content = Buffer::copy_of("bodyATTRIBUTES");
        message.body_bytes = 4;
        b.answer_body(seen, wire::ReceiveResponse{{message}});
    });
    api::Client client(options_for(balancer));
    const auto received = client.receive("jobs", 3, std::chrono::milliseconds(1500));
    ASSERT_TRUE(received) << received.error().text;
    ASSERT_EQ(received->size(), 1u);
    const api::Message& message = received->front();
    EXPECT_EQ(message.id, "0000000000000005-0000000000000002");
    EXPECT_EQ(message.body, "body");
    EXPECT_EQ(message.receive_count, 4u);
    EXPECT_EQ(message.sent.count(), 999);
    EXPECT_TRUE(client.done(message));
    EXPECT_EQ(client.done(api::Message{}).error().code, "receipt_invalid");
}

TEST(Client, an_error_says_whether_the_call_took_effect) {
    RealBalancer balancer([](FakeBalancer& b, const Seen& seen) {
        b.answer_error(seen, Error(ErrorCode::queue_does_not_exist, "there is no such queue"));
    });
    api::Client client(options_for(balancer));
    const api::Error error = client.send("jobs", "x").error();
    EXPECT_EQ(error.code, "queue_does_not_exist");
    EXPECT_EQ(error.outcome, api::Outcome::not_applied);
    EXPECT_NE(error.text.find("there is no such queue"), std::string::npos) << error.text;
}

TEST(Client, what_nobody_answers_may_have_taken_effect) {
    RealBalancer balancer([](FakeBalancer& b, const Seen& seen) {
        if (b.seen.size() == 1) b.answer_send(seen);
    });
    api::Options options = options_for(balancer);
    options.timeout = std::chrono::seconds(1);
    api::Client client(options);
    while (!client.send("jobs", "x")) continue;  // until the client is connected
    const api::Error error = client.send("jobs", "x").error();
    EXPECT_EQ(error.code, "timed_out");
    EXPECT_EQ(error.outcome, api::Outcome::unknown);
    const auto sent = client.send_all("jobs", std::vector<std::string>(limits::batch_entries_max + 1, "x"));
    EXPECT_EQ(sent.front().error().outcome, api::Outcome::unknown);
    EXPECT_EQ(sent.back().error().outcome, api::Outcome::not_applied) << "it was never sent";
}

TEST(Client, wrong_options_are_told_by_every_call) {
    api::Options options;
    options.endpoints = {"127.0.0.1:1"};
    options.secret_file = "/no/such/file";
    options.client_file = "";
    api::Client client(options);
    for (int i = 0; i < 2; ++i) {
        const api::Error error = client.create_queue("jobs").error();
        EXPECT_EQ(error.code, "not_found");
        EXPECT_NE(error.text.find("/no/such/file"), std::string::npos) << error.text;
        EXPECT_EQ(error.outcome, api::Outcome::not_applied);
    }
}

TEST(Client, threads_share_it) {
    RealBalancer balancer(take_all);
    api::Client client(options_for(balancer));
    constexpr int threads = 6;
    constexpr int calls = 200;
    std::vector<std::unique_ptr<os::BackgroundLoop>> callers;
    std::vector<std::vector<std::string>> ids(threads);
    for (int i = 0; i < threads; ++i) {
        callers.push_back(other_thread());
        callers.back()->post([&client, &mine = ids[static_cast<size_t>(i)]] {
            for (int call = 0; call < calls; ++call) {
                const auto sent = client.send("jobs", "x");
                if (sent) mine.push_back(*sent);
            }
        });
    }
    for (const auto& caller : callers) caller->end({});
    std::set<std::string> all;
    for (const auto& mine : ids) all.insert(mine.begin(), mine.end());
    EXPECT_EQ(all.size(), size_t{threads * calls});
}

TEST(Client, ends_with_calls_under_way) {
    RealBalancer balancer(keep_silent);
    auto client = std::make_unique<api::Client>(options_for(balancer));
    const auto waiter = other_thread();
    const auto waited = new_answer<std::string>();
    const auto called = new_answer<std::vector<api::Message>>();
    waiter->post([client = client.get(), waited] { waited->bring(client->send("jobs", "x")); });
    client->receive("jobs", 1, std::chrono::hours(1), [called](auto result) { called->bring(std::move(result)); });
    wait_for_requests(balancer, 2);
    client.reset();
    const api::Error error = waited->wait().error();
    EXPECT_EQ(error.code, "cancelled");
    EXPECT_EQ(error.outcome, api::Outcome::unknown);
    EXPECT_EQ(called->wait().error().code, "cancelled");
}

TEST(Client, a_callback_may_ask_again_while_the_client_ends) {
    RealBalancer balancer(keep_silent);
    auto client = std::make_unique<api::Client>(options_for(balancer));
    const auto second = new_answer<std::string>();
    client->send("jobs", "x", [ending = client.get(), second](const auto& first) {
        EXPECT_EQ(first.error().outcome, api::Outcome::unknown);
        ending->send("jobs", "x", [second](auto result) { second->bring(std::move(result)); });
    });
    wait_for_requests(balancer, 1);
    client.reset();
    const api::Error error = second->wait().error();
    EXPECT_EQ(error.code, "cancelled");
    EXPECT_EQ(error.outcome, api::Outcome::not_applied);
}

TEST(Client, a_callback_may_not_wait_for_its_client_but_may_end_it) {
    RealBalancer balancer(take_all);
    auto client = std::make_unique<api::Client>(options_for(balancer));
    const auto inner = new_answer<std::string>();
    api::Client& still = *client;
    still.send("jobs", "x",
               [client = std::make_shared<std::unique_ptr<api::Client>>(std::move(client)), inner](const auto&) {
                   api::Result<std::string> result = (*client)->send("jobs", "y");
                   client->reset();
                   inner->bring(std::move(result));
               });
    const api::Error error = inner->wait().error();
    EXPECT_EQ(error.code, "invalid_argument");
    EXPECT_EQ(error.outcome, api::Outcome::not_applied);
}

TEST(Client, many_messages_go_out_in_order_and_the_rest_stays_after_a_failure) {
    size_t requests = 0;
    RealBalancer balancer([&requests](FakeBalancer& b, const Seen& seen) {
        if (++requests == 3) return b.answer_error(seen, Error(ErrorCode::access_denied));
        b.answer_send(seen);
    });
    api::Client client(options_for(balancer));
    std::vector<std::string> bodies(3500, "x");
    bodies[1500] = std::string(limits::message_bytes_max + 1, 'x');
    const auto sent = client.send_all("jobs", bodies);
    ASSERT_EQ(sent.size(), bodies.size());
    EXPECT_EQ(*sent[0], "0000000000000005-0000000000000001");
    EXPECT_EQ(*sent[1499], "0000000000000005-00000000000005dc");
    EXPECT_EQ(sent[1500].error().code, "message_too_large");
    for (const size_t refused : {1501, 2500, 2501, 3499}) {
        EXPECT_EQ(sent[refused].error().code, "access_denied");
        EXPECT_EQ(sent[refused].error().outcome, api::Outcome::not_applied);
    }
    EXPECT_TRUE(client.send_all("jobs", {}).empty());
}

TEST(Client, many_messages_do_not_overtake_one_of_their_group_that_found_the_queue_full) {
    RealBalancer balancer([](FakeBalancer& b, const Seen& seen) {
        wire::SendResponse body;
        for (const std::string& content : seen.contents)
            body.results.push_back({content.starts_with("full") ? ErrorCode::queue_full : ErrorCode::ok, {}, -1, -1});
        b.answer_body(seen, std::move(body));
    });
    api::Client client(options_for(balancer));
    std::vector<api::Outgoing> all(1003, {"x", {"a"}});
    all[999].body = "full";
    all[1001].options.group = "b";
    const auto sent = client.send_each("jobs.fifo", all);
    EXPECT_TRUE(sent[998] && sent[1001]);
    for (const size_t refused : {999, 1000, 1002}) {
        ASSERT_FALSE(sent[refused]) << refused;
        EXPECT_EQ(sent[refused].error().code, "queue_full");
    }
    balancer.run([&] { EXPECT_EQ(balancer.balancer().seen.back().contents.size(), 1u); });
    EXPECT_TRUE(client.send_each("jobs", all)[1000]) << "a standard queue has no order to keep";
}

}  // namespace
}  // namespace quern::sdk
