#include "system/replica/service/parked_polls.h"

#include <gtest/gtest.h>

namespace quern::replica {
namespace {

constexpr QueueId orders{7};
constexpr QueueId others{8};
constexpr UserId alice{1};
constexpr UserId bob{2};

struct Asked {
    uint64_t request = 0;
    QueueId queue = orders;
    UserId user = alice;
    Instant deadline{100};
    Token token{};
};

PollPtr poll(const Asked& asked) {
    auto poll = std::make_unique<Poll>();
    poll->request = asked.request;
    poll->deadline = asked.deadline;
    poll->command.queue = asked.queue;
    poll->command.principal = asked.user;
    poll->command.token = asked.token;
    poll->command.operation = queue::Receive{};
    return poll;
}

uint64_t number_of(const PollPtr& poll) { return poll == nullptr ? 0 : poll->request; }

TEST(ParkedPolls, those_of_a_queue_stand_in_the_order_they_came) {
    ParkedPolls polls(10);
    for (const uint64_t request : {5, 3, 9}) polls.add(poll({.request = request}));
    polls.add(poll({.request = 1, .queue = others}));
    EXPECT_EQ(polls.first_of(orders), 3u);
    EXPECT_EQ(number_of(polls.take(3)), 3u);
    EXPECT_EQ(polls.first_of(orders), 5u);
    EXPECT_EQ(polls.first_of(QueueId(6)), 0u);
    EXPECT_EQ(polls.next_after(5)->request, 9u);
    EXPECT_EQ(polls.next_after(9), nullptr);
}

TEST(ParkedPolls, one_that_was_taken_is_found_by_nothing_any_more) {
    ParkedPolls polls(10);
    const Token token{SessionId(5), 1, 0, ClusterTime::never()};
    polls.add(poll({.request = 1, .token = token}));
    EXPECT_EQ(polls.first_with(alice, SessionId(5), 1), 1u);
    EXPECT_EQ(number_of(polls.take(1)), 1u);
    EXPECT_EQ(polls.take(1), nullptr);
    EXPECT_EQ(polls.first_of(orders), 0u);
    EXPECT_EQ(polls.first_with(alice, SessionId(5), 1), 0u);
    EXPECT_EQ(polls.first_due(Instant::never()), 0u);
    EXPECT_EQ(polls.earliest_deadline(), Instant::never());
    EXPECT_EQ(polls.next_queue(QueueId{}), QueueId{});
}

// A token only counts within its user's session.
TEST(ParkedPolls, a_token_is_found_for_its_user_session_and_number) {
    ParkedPolls polls(10);
    polls.add(poll({.request = 2, .token = {SessionId(5), 1, 0, ClusterTime::never()}}));
    polls.add(poll({.request = 1, .token = {SessionId(5), 1, 0, ClusterTime::never()}}));
    EXPECT_EQ(polls.first_with(alice, SessionId(5), 1), 1u);
    for (const UserId another : {UserId(0), bob}) EXPECT_EQ(polls.first_with(another, SessionId(5), 1), 0u);
    EXPECT_EQ(polls.first_with(alice, SessionId(4), 1), 0u);
    EXPECT_EQ(polls.first_with(alice, SessionId(5), 0), 0u);
}

TEST(ParkedPolls, whose_wait_ends_first_is_due_first) {
    ParkedPolls polls(10);
    polls.add(poll({.request = 1, .deadline = Instant{300}}));
    polls.add(poll({.request = 2, .deadline = Instant{200}}));
    EXPECT_EQ(polls.earliest_deadline(), Instant{200});
    EXPECT_EQ(polls.first_due(Instant{199}), 0u);
    EXPECT_EQ(polls.first_due(Instant{200}), 2u);
}

TEST(ParkedPolls, queues_with_polls_are_gone_through_one_by_one) {
    ParkedPolls polls(10);
    for (const uint64_t request : {1, 2}) polls.add(poll({.request = request}));
    polls.add(poll({.request = 3, .queue = others}));
    EXPECT_EQ(polls.next_queue(QueueId{}), orders);
    EXPECT_EQ(polls.next_queue(orders), others);
    EXPECT_EQ(polls.next_queue(others), QueueId{});
}

TEST(ParkedPolls, when_all_places_are_taken_whoever_has_most_gives_the_oldest_back) {
    ParkedPolls polls(3);
    for (const uint64_t request : {2, 3, 4}) EXPECT_EQ(polls.add(poll({.request = request})), nullptr);
    EXPECT_EQ(number_of(polls.add(poll({.request = 5, .user = bob}))), 2u);
    EXPECT_EQ(number_of(polls.add(poll({.request = 6}))), 3u) << "his own";
    EXPECT_EQ(polls.size(), 3u);
    ParkedPolls none(0);
    EXPECT_EQ(number_of(none.add(poll({.request = 7}))), 7u);
}

}  // namespace
}  // namespace quern::replica
