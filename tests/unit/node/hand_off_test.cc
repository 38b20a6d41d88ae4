// A send and the receive of a parked poll share one log entry.
#include "system/queue/label.h"
#include "tests/unit/node/leader_fixture.h"
#include "tests/unit/node/quiet_observer.h"

namespace quern::sim {
namespace {

// Records the entries that one node applies: S for a send, R for a receive, and r for a receive that found nothing.
struct EntryLetters : QuietObserver {
    void command_applied(NodeId self, GroupId, LogIndex index, ClusterTime, const queue::Command& command,
                         const queue::Reply& reply) override {
        if (self != NodeId(1)) return;
        if (std::holds_alternative<queue::Send>(command.operation)) letters[index] += 'S';
        if (const auto* received = std::get_if<queue::ReceiveReply>(&reply.result)) {
            letters[index] += received->deliveries.empty() ? 'r' : 'R';
        }
    }
    std::map<LogIndex, std::string> letters;
};
struct WithEntryLetters {
    EntryLetters seen;
};

struct HandOff : WithEntryLetters, LeaderFixture {
    using Strings = std::vector<std::string>;

    HandOff() : LeaderFixture(ClusterShape{.data_groups = 1, .observer = &seen}) {}

    // Creates a queue, to which all later requests go.
    void use_queue(const std::string& name, const QueueAttributes& attributes = {}) {
        wire::CreateQueueRequest creation;
        creation.attributes = attributes;
        ASSERT_EQ(client.call(name, creation).value().error.code, ErrorCode::ok);
        ASSERT_EQ(client.call(name, wire::QueueStatusRequest{}).value().error.code, ErrorCode::ok);
    }
    uint64_t request(wire::Operation operation, const Token& token, Callback<void(const wire::Encoded&)> done) {
        wire::Forward forward = forward_of(std::move(operation), token);
        const queue::GroupState& state = leader().data(group)->state();
        forward.header.queue = state.queues().back();
        forward.header.record_version = state.record_version(forward.header.queue);
        forward.header.level = newest_level;
        return leader().requests().forward(
            forward, [done = std::move(done)](const wire::Encoded& response) mutable { done(response); });
    }
    // Parks a poll with a token of its own. The bodies that it gets appear in `polls`.
    uint64_t park(const wire::ReceiveRequest& receive = {1, 20'000, 600'000}) {
        polls.emplace_back("waits");
        const Token token{SessionId(100 + polls.size()), 1, 0, ClusterTime::never()};
        const uint64_t id = request(receive, token, [this, place = polls.size() - 1](const wire::Encoded& response) {
            take(response);
            polls[place].clear();
            ASSERT_EQ(last_answer.error.code, ErrorCode::ok);
            for (const auto& message : std::get<wire::ReceiveResponse>(last_answer.body).messages) {
                polls[place] += message.content.text().substr(0, message.body_bytes);
            }
        });
        world.run_for(Duration::milliseconds(1));
        return id;
    }
    void post(wire::SendRequest send, const Token& token = {}) {
        request(std::move(send), token, [](const wire::Encoded&) {});
    }
    // The body is also the deduplication id.
    void post_in_group(const std::string& message_group, const std::string& body) {
        std::string content = body;
        const uint32_t label_bytes = queue::append_label({message_group, body}, content);
        post({{{as_bytes(content), static_cast<uint32_t>(body.size()), -1, label_bytes}}});
    }
    // Returns the entries since the last call, once the group is at rest.
    Strings entries() {
        world.run_for(Duration::milliseconds(500));
        Strings all;
        for (const auto& [index, letters] : std::exchange(seen.letters, {})) all.push_back(letters);
        return all;
    }

    Strings polls;
};

TEST_F(HandOff, a_message_reaches_the_first_parked_poll_with_one_entry) {
    use_queue("jobs");
    park();
    park();
    const LogIndex before = leader().data(group)->index();
    post(send_request("a"));
    EXPECT_EQ(entries(), Strings{"SR"});
    EXPECT_EQ(leader().data(group)->index(), before.next());
    EXPECT_EQ(polls, (Strings{"a", "waits"}));
}

TEST_F(HandOff, a_batch_wakes_as_many_polls_as_it_fills) {
    use_queue("jobs");
    for (int i = 0; i < 3; ++i) park({2, 20'000, 600'000});
    post({{{as_bytes("a"), 1}, {as_bytes("b"), 1}, {as_bytes("later"), 5, 60'000}, {as_bytes("c"), 1}}});
    EXPECT_EQ(entries(), Strings{"SRR"});
    EXPECT_EQ(polls, (Strings{"ab", "c", "waits"}));
}

TEST_F(HandOff, a_receive_in_flight_does_not_count_for_a_later_send) {
    use_queue("jobs");
    for (int i = 0; i < 2; ++i) park({10, 20'000, 600'000});
    post(send_request("a"));
    ASSERT_TRUE(world.run_until([&] { return leader().data(group)->polls().parked() == 1; }, Duration::seconds(1)));
    post(send_request("b"));
    EXPECT_EQ(entries(), (Strings{"SR", "SR"}));
    EXPECT_EQ(polls, (Strings{"a", "b"}));
}

TEST_F(HandOff, a_cancelled_poll_gets_nothing) {
    use_queue("jobs");
    const uint64_t first = park();
    park();
    post(send_request("a"));
    leader().requests().cancel(first);
    EXPECT_EQ(entries(), Strings{"SR"});
    EXPECT_EQ(polls, (Strings{"waits", "a"}));
}

TEST_F(HandOff, a_readiness_poll_hears_of_a_message_only_once_it_is_committed) {
    use_queue("jobs");
    park({1, 20'000, -1, true});
    const LogIndex before = leader().data(group)->index();
    post(send_request("a"));
    EXPECT_EQ(entries(), Strings{"S"});
    EXPECT_EQ(last_answer.index, before.next());
    EXPECT_EQ(std::get<wire::ReceiveResponse>(last_answer.body).ready, 1u);
}

TEST_F(HandOff, no_receive_is_logged_for_a_retried_send) {
    use_queue("jobs");
    park();
    park();
    const Token token{SessionId(5), 1, 0, ClusterTime::never()};
    post(send_request("a"), token);
    EXPECT_EQ(entries(), Strings{"SR"});
    post(send_request("a"), token);
    EXPECT_EQ(entries(), Strings{"S"});
}

TEST_F(HandOff, no_receive_is_logged_where_the_queue_would_deliver_nothing) {
    const QueueAttributes kinds[] = {
        {.message_bytes_max = 1024}, {.paused = sends_paused}, {.paused = receives_paused}, {.delay_ms = 60'000}};
    const std::string body(2000, 'x');
    for (const QueueAttributes& attributes : kinds) {
        use_queue("jobs" + std::to_string(polls.size()), attributes);
        park();
        post(send_request(body), {SessionId(5), polls.size(), 0, ClusterTime::never()});
        EXPECT_EQ(entries(), Strings{"S"}) << polls.size();
        EXPECT_EQ(polls.back(), "waits");
    }
}

TEST_F(HandOff, a_fifo_queue_wakes_one_poll_for_each_group_that_opens) {
    use_queue("jobs.fifo");
    for (int i = 0; i < 3; ++i) park();
    post_in_group("g", "a");
    post_in_group("g", "b");
    post_in_group("h", "c");
    EXPECT_EQ(entries(), Strings{"SSSRR"});
    post_in_group("h", "d");  // behind a leased message
    post_in_group("i", "a");  // a duplicate
    EXPECT_EQ(entries(), Strings{"SS"});
    EXPECT_EQ(polls, (Strings{"a", "c", "waits"}));
}

// The leader cannot know that the second send is a duplicate, since the first is not applied yet.
TEST_F(HandOff, a_poll_that_finds_nothing_keeps_its_place_and_its_token) {
    use_queue("jobs.fifo");
    for (int i = 0; i < 3; ++i) park();
    post_in_group("g", "a");
    post_in_group("h", "a");
    EXPECT_EQ(entries(), Strings{"SSRr"});
    EXPECT_EQ(polls, (Strings{"a", "waits", "waits"}));
    post_in_group("h", "b");
    EXPECT_EQ(entries(), Strings{"SR"});
    EXPECT_EQ(polls, (Strings{"a", "b", "waits"}));
    // A retry of the second poll gets the same message.
    last_answer = {};
    request(wire::ReceiveRequest{1, 20'000, 600'000}, {SessionId(102), 1, 0, ClusterTime::never()},
            [this](const wire::Encoded& response) { take(response); });
    EXPECT_EQ(entries(), Strings{"R"});
    EXPECT_EQ(std::get<wire::ReceiveResponse>(last_answer.body).messages.at(0).seq, MessageSeq(2));
}

}  // namespace
}  // namespace quern::sim
