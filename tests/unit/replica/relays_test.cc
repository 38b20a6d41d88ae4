#include "system/replica/host/relays.h"

#include "tests/unit/replica/node_parts.h"

namespace quern::replica {
namespace {

constexpr UserId greedy{7};
constexpr UserId modest{8};

struct RelaysTest : NodeParts {
    void SetUp() override {
        NodeParts::SetUp();
        build(2);
        ping();
        ASSERT_NE(parts->links.connected(NodeId(2)), nullptr);
        relays.emplace(env, parts->links, 2 * limits::relay_bytes_min);
    }
    static wire::Relay relay(UserId user, uint32_t to = 2) {
        wire::Relay relay;
        relay.to = NodeId(to);
        relay.user = user;
        relay.deadline_ms = 10'000;
        relay.body = Buffer::copy_of("headrest");
        relay.head_bytes = 4;
        return relay;
    }
    Relays::Done done(uint64_t id) {
        return [this, id](const Result<wire::Frame>& frame) {
            const Error error = frame ? Error() : frame.error();
            EXPECT_TRUE(answers.emplace(id, std::pair(error.code, error.outcome)).second) << "answered twice";
        };
    }
    void begin(uint64_t id, UserId user, uint32_t to = 2) { relays->begin(id, relay(user, to), done(id)); }
    void wait() { world.run_for(Duration::milliseconds(100)); }
    Follower& other() { return *followers[2]; }

    std::optional<Relays> relays;
    using Answers = std::map<uint64_t, std::pair<ErrorCode, Outcome>>;
    Answers answers;
};

TEST_F(RelaysTest, an_answer_comes_back_and_its_place_is_free_again) {
    for (uint64_t id = 1; id <= 5; ++id) {
        begin(id, greedy);
        wait();
        ASSERT_EQ(other().forwards.size(), id);
        other().answer(other().forwards.back(), wire::FrameKind::forward_reply, {});
        wait();
        EXPECT_EQ(answers.at(id).first, ErrorCode::ok);
    }
}

TEST_F(RelaysTest, what_cannot_be_passed_on_is_surely_not_applied) {
    begin(1, greedy, 3);
    EXPECT_TRUE(answers.empty());
    wait();
    EXPECT_EQ(answers, (Answers{{1, {ErrorCode::connection_refused, Outcome::not_applied}}}));
}

TEST_F(RelaysTest, whoever_holds_most_gives_the_newest_back) {
    for (const uint64_t id : {1, 2, 3}) begin(id, greedy);
    wait();
    EXPECT_EQ(answers, (Answers{{3, {ErrorCode::overloaded, Outcome::not_applied}}}));
    begin(4, modest);
    wait();
    ASSERT_EQ(answers.size(), 2u);
    EXPECT_EQ(answers.at(2), std::pair(ErrorCode::overloaded, Outcome::unknown));
    ASSERT_EQ(other().forwards.size(), 3u);
    EXPECT_EQ(other().taken_back, (std::vector<uint64_t>{other().forwards[1]}));
}

TEST_F(RelaysTest, large_requests_count_as_their_bytes) {
    wire::Relay large = relay(greedy);
    large.body = Buffer::copy_of(std::string(limits::relay_bytes_min + 1, 'x'));
    relays->begin(1, std::move(large), done(1));
    begin(2, greedy);
    wait();
    EXPECT_EQ(answers, (Answers{{2, {ErrorCode::overloaded, Outcome::not_applied}}}));
}

TEST_F(RelaysTest, one_that_was_cancelled_is_taken_back_and_not_answered) {
    for (const uint64_t id : {1, 2}) begin(id, greedy);
    wait();
    relays->cancel(1);
    relays->cancel(1);
    begin(3, greedy);
    wait();
    EXPECT_EQ(other().taken_back, (std::vector<uint64_t>{other().forwards[0]}));
    other().answer(other().forwards[0], wire::FrameKind::forward_reply, {});
    wait();
    EXPECT_TRUE(answers.empty());
}

TEST_F(RelaysTest, one_that_timed_out_is_cancelled_at_the_other_node) {
    wire::Relay brief = relay(greedy);
    brief.deadline_ms = 50;
    relays->begin(1, std::move(brief), done(1));
    begin(2, greedy);
    wait();
    EXPECT_EQ(answers, (Answers{{1, {ErrorCode::timed_out, Outcome::unknown}}}));
    EXPECT_EQ(other().taken_back, (std::vector<uint64_t>{other().forwards.at(0)}));
}

// The link has lost the request, and is about to say so, when another user's request needs the room.
TEST_F(NodeParts, what_is_displaced_while_its_link_reports_a_loss_is_in_doubt) {
    build(3);
    ping();
    Relays relays(env, parts->links, 2 * limits::relay_bytes_min);
    relays.begin(9, RelaysTest::relay(greedy, 3), [](const Result<wire::Frame>&) {});
    std::optional<Error> told;
    relays.begin(10, RelaysTest::relay(greedy, 2), [&](const Result<wire::Frame>& frame) { told = frame.error(); });
    world.run_for(Duration::milliseconds(20));
    ASSERT_EQ(followers[2]->forwards.size(), 1u);  // it may apply the request
    parts->links.link(NodeId(2)).set_secret(keys.current().peer, true);
    relays.begin(11, RelaysTest::relay(modest, 3), [](const Result<wire::Frame>&) {});
    world.run_for(Duration::milliseconds(20));
    ASSERT_TRUE(told.has_value());
    EXPECT_EQ(told->outcome, Outcome::unknown) << told->to_string();
}

}  // namespace
}  // namespace quern::replica
