// Tests that the simulated SDK notices when an invalid request does not get its documented error (Q31).
#include <gtest/gtest.h>

#include "harness/workload/sqs/bad_requests.h"
#include "harness/workload/sqs/session.h"
#include "sim/cluster.h"

namespace quern::harness {
namespace {

TEST(SqsBadRequest, another_error_than_the_documented_one_is_a_violation) {
    sim::World world({.seed = 1});
    const aws::Session session(
        world.add_machine({.name = "sdk"}).env(),
        {.endpoints = {{"gateway", 1}}, .key_id = "", .secret = "", .cluster = [] { return ClusterId{}; }});
    const aws::BadRequest bad{"SendMessage", R"("MessageBody":"x","DelaySeconds":-1)", "InvalidParameterValue"};
    aws::Style style;
    Prng random(1);
    const auto call = aws::make_bad_request(bad, session, style, random);
    const auto violation = [&call](const char* code) {
        SqsResult result{wire::Response{}, {}, {}};
        call->on_error({400, code}, result);
        return result.details.violation;
    };
    EXPECT_EQ(violation("InvalidParameterValue"), "");
    EXPECT_TRUE(violation("MissingParameter").ends_with("instead of InvalidParameterValue"));
}

}  // namespace
}  // namespace quern::harness
