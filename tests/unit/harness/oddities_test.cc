// Tests what a plan that was written by hand is warned of.
#include "harness/plan/oddities.h"

#include <gtest/gtest.h>

namespace quern::harness {
namespace {

size_t count_in(const std::string& text) { return oddities(*RunPlan::parse(text)).size(); }

TEST(Oddities, are_faults_that_strike_nobody_and_limits_that_cannot_work) {
    for (const char* odd :
         {"fault 1 kill at=1 for=1 a=leader group=1", "fault 1 kill at=1 for=1 a=s4",
          "fault 1 kill at=1 for=1 a=@leader group=3", "fault 1 kill at=1 for=1 a=@leader gruop=1",
          "fault 1 partition at=1 for=1 a=s1", "fault 1 kill at=25 for=1 a=s1", "limit_users_max 5"}) {
        EXPECT_EQ(count_in(odd), 1u) << odd;
    }
    EXPECT_EQ(count_in("fault 1 partition at=20 for=1 a=@leader b=s3,b2,c1 group=2\nlimit_users_max 6"), 0u);
}

TEST(Oddities, a_drill_that_does_not_exist_is_an_error) {
    EXPECT_TRUE(RunPlan::parse("drill 25").has_value());
    EXPECT_FALSE(RunPlan::parse("drill 26").has_value());
}

}  // namespace
}  // namespace quern::harness
