#include "system/base/session/session_table.h"

#include <gtest/gtest.h>

namespace quern {
namespace {

using TokenState = SessionTable::TokenState;

constexpr UserId ann{3};
constexpr UserId bob{4};
constexpr uint64_t asked = 99;
constexpr ClusterTime start{1'000'000};

Token token(uint64_t session, uint64_t seq, int64_t expires_ms = start.ms + 30'000) {
    return {SessionId{session}, seq, 0, ClusterTime{expires_ms}};
}

struct Fixture {
    explicit Fixture(SessionBounds b = {}) : bounds(b), table(b) {}

    TokenState check(UserId user, const Token& t) { return table.check(user, t, asked, now).state; }
    void remember(UserId user, const Token& t, std::string reply = "r") {
        table.remember(user, t, asked, now, std::move(reply));
        EXPECT_TRUE(table.consistent(now));
    }
    void restore() {
        table = SessionTable(table.image(), bounds);
        EXPECT_TRUE(table.consistent(now));
    }

    SessionBounds bounds;
    SessionTable table;
    ClusterTime now = start;
};

SessionBounds few(size_t sessions) { return {.sessions_max = sessions}; }

TEST(SessionTable, a_reply_belongs_to_user_and_command) {
    Fixture f;
    f.remember(ann, token(1, 1), "first");
    EXPECT_EQ(*f.table.check(ann, token(1, 1), asked, f.now).reply, "first");
    EXPECT_EQ(f.table.check(ann, token(1, 1), asked + 1, f.now).state, TokenState::reused);
    EXPECT_EQ(f.check(bob, token(1, 1)), TokenState::fresh);
}

TEST(SessionTable, who_holds_most_loses_the_session_used_least_recently) {
    Fixture f(few(10));
    f.remember(bob, token(1, 1));
    for (uint64_t i = 1; i <= 9; ++i) f.remember(ann, token(i, 1));
    EXPECT_EQ(f.check(ann, token(1, 1)), TokenState::repeated);  // which uses it
    f.remember(bob, token(2, 1));
    EXPECT_EQ(f.table.size(), 10u);
    EXPECT_EQ(f.check(bob, token(1, 1)), TokenState::repeated);
    EXPECT_EQ(f.check(ann, token(1, 1)), TokenState::repeated);
    EXPECT_EQ(f.check(ann, token(2, 1)), TokenState::forgotten);
}

// When all users shared one floor, a crowd of long-lived sessions kept everybody's new sessions out.
TEST(SessionTable, a_floor_is_its_users_alone) {
    Fixture f(few(10));
    for (uint64_t i = 1; i <= 100; ++i) f.remember(ann, token(i, 1, f.now.ms + 119'000));
    EXPECT_EQ(f.check(ann, token(200, 1)), TokenState::forgotten);
    EXPECT_EQ(f.check(bob, token(200, 1)), TokenState::fresh);
    f.restore();
    EXPECT_EQ(f.check(ann, token(200, 1)), TokenState::forgotten);
    EXPECT_EQ(f.check(bob, token(200, 1)), TokenState::fresh);
    // Once the floor has passed, it only shows that a token is late.
    f.now = f.now.plus_ms(119'001);
    f.table.expire(f.now);
    EXPECT_TRUE(f.table.image().floors.empty());
    EXPECT_EQ(f.table.image().floor, start.plus_ms(119'000));
    EXPECT_EQ(f.check(ann, token(200, 1, f.now.ms)), TokenState::fresh);
}

TEST(SessionTable, of_users_with_one_session_each_the_least_recently_used_goes) {
    Fixture f(few(3));
    for (uint64_t user = 1; user <= 4; ++user) f.remember(UserId{user}, token(1, 1));
    EXPECT_EQ(f.check(UserId{1}, token(1, 1)), TokenState::forgotten);
    for (uint64_t user = 2; user <= 4; ++user) EXPECT_EQ(f.check(UserId{user}, token(1, 1)), TokenState::repeated);
}

TEST(SessionTable, no_token_counts_for_longer_than_the_horizon) {
    Fixture f(few(1));
    f.remember(ann, token(1, 1, INT64_MAX - 1));
    f.remember(ann, token(2, 1, INT64_MAX - 1));
    const ClusterTime latest = f.now.plus_ms(limits::request_horizon_ms_max);
    EXPECT_EQ(f.check(ann, token(3, 1, latest.ms)), TokenState::forgotten);
    EXPECT_EQ(f.check(ann, token(3, 1, latest.ms + 1)), TokenState::fresh);
}

TEST(SessionTable, a_token_that_acknowledges_itself_leaves_no_trace) {
    Fixture f;
    EXPECT_EQ(f.check(ann, {SessionId{1}, 1, 2, start}), TokenState::acknowledged);
    EXPECT_EQ(f.check(ann, {SessionId{1}, UINT64_MAX - 1, UINT64_MAX, start}), TokenState::acknowledged);
    EXPECT_EQ(f.table.size(), 0u);
}

TEST(SessionTable, who_holds_most_bytes_loses_them_first) {
    Fixture f({.bytes_max = 1'000'000});
    const std::string large(10'000, 'r');
    f.remember(bob, token(1, 1));
    f.remember(ann, token(1, 1), large);
    for (uint64_t i = 1; i <= 200; ++i) f.remember(ann, token(2, i), large);
    // One of her two sessions was removed, and the other lost its oldest results.
    EXPECT_EQ(f.table.size(), 2u);
    EXPECT_LE(f.table.results_bytes(), 1'000'000u);
    EXPECT_EQ(f.check(bob, token(1, 1)), TokenState::repeated);
    EXPECT_EQ(f.check(ann, token(1, 1)), TokenState::forgotten);
    EXPECT_EQ(f.check(ann, token(2, 1)), TokenState::forgotten);
    EXPECT_EQ(f.check(ann, token(2, 200)), TokenState::repeated);
}

// The client goes on using its session, and an earlier request of it is repeated.
TEST(SessionTable, a_session_that_is_made_anew_does_not_apply_what_it_may_have_applied) {
    Fixture f(few(1));
    f.remember(ann, token(1, 1, start.ms + 1000));
    f.remember(ann, token(2, 1, start.ms + 500));
    ASSERT_EQ(f.check(ann, token(1, 2, start.ms + 1001)), TokenState::fresh);
    f.remember(ann, token(1, 2, start.ms + 1001));
    f.restore();
    EXPECT_EQ(f.check(ann, token(1, 1, start.ms + 1000)), TokenState::forgotten);
    EXPECT_EQ(f.check(ann, token(1, 3, start.ms + 1001)), TokenState::fresh);
}

TEST(SessionTable, idle_sessions_end) {
    Fixture f;
    f.remember(ann, token(1, 1));
    f.now = f.now.plus_ms(limits::session_idle_ms_max - 1);
    f.table.expire(f.now);
    EXPECT_EQ(f.table.size(), 1u);
    f.now = f.now.plus_ms(1);
    f.table.expire(f.now);
    EXPECT_EQ(f.table.size(), 0u);
    EXPECT_EQ(f.table.results_bytes(), 0u);
    EXPECT_EQ(f.check(bob, token(1, 1)), TokenState::forgotten);  // or late; nobody can tell any more
    EXPECT_EQ(f.check(ann, token(1, 1, f.now.ms)), TokenState::fresh);
}

TEST(SessionImage, of_an_earlier_version_is_brought_within_the_bounds) {
    SessionImage image;
    image.floor = ClusterTime{INT64_MAX - 1};
    for (uint64_t i = 1; i <= 5; ++i) {
        auto* session = new SessionData;
        session->id = SessionId{i};
        session->expires_max = ClusterTime{INT64_MAX - 1};
        image.sessions.emplace_back(session);
    }
    EXPECT_FALSE(image.valid(start, few(3)));
    image.keep_bounds(start, few(3));
    EXPECT_TRUE(image.valid(start, few(3)));
    EXPECT_EQ(image.sessions.front()->id, SessionId{3});
    EXPECT_EQ(image.floor, start.plus_ms(limits::request_horizon_ms_max));
}

TEST(SessionTable, the_floor_of_another_group_reaches_the_sessions_of_all_users) {
    Fixture f;
    for (const UserId user : {ann, bob}) f.remember(user, token(1, 1));
    SessionImage there;
    there.floor = token(1, 2).expires;
    f.table.join(there, f.now);
    for (const UserId user : {ann, bob}) EXPECT_EQ(f.check(user, token(1, 2)), TokenState::forgotten);
}

}  // namespace
}  // namespace quern
