#include "system/base/session/token_check.h"

#include <gtest/gtest.h>

#include "system/base/limits.h"
#include "system/base/session/session_table.h"

namespace quern {
namespace {

constexpr ClusterTime now{5'000'000};

Token expiring(int64_t ms) { return {SessionId(1), 7, 7, ClusterTime{ms}}; }

TEST(CheckToken, takes_what_clients_stamp) {
    EXPECT_FALSE(check_token({}, now));
    EXPECT_FALSE(check_token(expiring(now.ms - 1), now));  // late, but the first answer may be remembered
    EXPECT_FALSE(check_token(expiring(now.ms + limits::request_horizon_ms_max), now));
    EXPECT_FALSE(check_token(expiring(ClusterTime::never().ms), now));
}

TEST(CheckToken, refuses_expiry_beyond_the_horizon) {
    const std::optional<Error> error = check_token(expiring(now.ms + limits::request_horizon_ms_max + 1), now);
    ASSERT_TRUE(error.has_value());
    EXPECT_EQ(error->code, ErrorCode::invalid_argument);
    EXPECT_EQ(error->limit, limits::request_horizon_ms_max);
    EXPECT_EQ(error->actual, limits::request_horizon_ms_max + 1);
    EXPECT_TRUE(check_token(expiring(INT64_MAX - 1), now));
}

// Leaders once took tokens up to two seconds beyond the horizon. The copy of such a token was applied again after its
// session had been pushed out of the table.
TEST(CheckToken, takes_no_token_whose_copy_the_table_would_not_know) {
    constexpr UserId user{3};
    for (const int64_t beyond : {-1, 0, 1, 2'000}) {
        const Token token = expiring(now.ms + limits::request_horizon_ms_max + beyond);
        if (check_token(token, now)) continue;
        SessionTable table({.sessions_max = 1});
        table.remember(user, token, 1, now, "reply");
        table.remember(user, {SessionId(2), 1, 0, now}, 1, now, "reply");
        EXPECT_EQ(table.check(user, token, 1, now).state, SessionTable::TokenState::forgotten) << beyond;
    }
}

TEST(CheckToken, refuses_one_that_acknowledges_itself) {
    const std::optional<Error> error = check_token({SessionId(1), 7, 8, now}, now);
    ASSERT_TRUE(error.has_value());
    EXPECT_EQ(error->outcome, Outcome::unknown);
}

}  // namespace
}  // namespace quern
