// What makes two requests attempts of one call.
#include <gtest/gtest.h>

#include "system/base/feature_level.h"
#include "system/sqs/exchange.h"

namespace quern::sqs {
namespace {

using HeaderList = decltype(http::Request::headers);

Invocation invocation_with(HeaderList headers, std::string_view query = "", uint32_t level = lossless_level) {
    http::Request request;
    request.headers = std::move(headers);
    request.query = query;
    return invocation_of(request, level);
}

TEST(Invocation, a_trace_header_counts_only_where_a_group_would_compare_the_contents) {
    const HeaderList first{{"amz-sdk-invocation-id", "a"}, {"x-amzn-trace-id", "Root=1"}};
    const HeaderList second{{"amz-sdk-invocation-id", "a"}, {"x-amzn-trace-id", "Self=2;Root=1"}};
    EXPECT_EQ(invocation_with(first).session, invocation_with(second).session);
    EXPECT_NE(invocation_with(first, "", upkeep_level).session, invocation_with(second, "", upkeep_level).session);
    EXPECT_FALSE(invocation_with(first, "", upkeep_level).is_kept_apart);
}

TEST(Invocation, a_signature_in_the_url_does_not_count) {
    const auto session = [](const char* query) {
        return invocation_with({{"amz-sdk-invocation-id", "a"}}, query).session;
    };
    EXPECT_EQ(session("Action=A&X-Amz-Date=1&X-Amz-Signature=x"), session("X-Amz-Date=2&Action=A&X-Amz-Signature=y"));
    EXPECT_NE(session("Action=A&X-Amz-Date=1"), session("Action=B&X-Amz-Date=1"));
}

TEST(Invocation, only_a_request_that_says_so_is_a_first_attempt) {
    const auto repeats = [](std::string_view name, std::string_view value) {
        return invocation_with({{"aws-sdk-invocation-id", "a"}, {name, value}}).repeats;
    };
    EXPECT_FALSE(repeats("amz-sdk-request", "attempt=1; max=3"));
    EXPECT_FALSE(repeats("amz-sdk-request", "Attempt=1 ,max=3"));
    EXPECT_TRUE(repeats("amz-sdk-request", "ttl=20260101T000000Z; attempt=11; max=20"));
    EXPECT_FALSE(repeats("aws-sdk-retry", "0/0"));
    EXPECT_TRUE(repeats("aws-sdk-retry", "1/100"));
    EXPECT_FALSE(repeats("amz-sdk-retry", "0/0/500"));
    EXPECT_TRUE(repeats("user-agent", "curl"));
}

}  // namespace
}  // namespace quern::sqs
