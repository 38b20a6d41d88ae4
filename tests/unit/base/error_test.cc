#include "system/base/error.h"

#include <gtest/gtest.h>

namespace quern {
namespace {

TEST(Error, a_detail_that_says_what_to_do_gets_no_second_advice) {
    EXPECT_EQ(Error(ErrorCode::no_space, "full").to_string(), "no_space: full; free disk space on the node");
    EXPECT_EQ(Error(ErrorCode::no_space, "full; use --data").with_advice().to_string(), "no_space: full; use --data");
    EXPECT_EQ(Error(ErrorCode::invalid_argument, "leave --port out").to_string(), "invalid_argument: leave --port out");
}

TEST(Error, the_advice_follows_the_outcome) {
    for (const ErrorCode code : all_error_codes()) {
        const std::string refused = Error(code).with_outcome(Outcome::not_applied).to_string();
        const std::string unknown = Error(code).with_outcome(Outcome::unknown).to_string();
        EXPECT_EQ(unknown.find("try again"), std::string::npos) << unknown;
        if (!error_info(code).retryable) continue;
        EXPECT_NE(unknown.find("may have been applied"), std::string::npos) << unknown;
        EXPECT_EQ(refused.find("may have been applied"), std::string::npos) << refused;
    }
}

}  // namespace
}  // namespace quern
