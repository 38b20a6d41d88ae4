#include "harness/lambda/response.h"

#include <gtest/gtest.h>

namespace quern::harness::lambda {
namespace {

using Kind = Finding::Kind;

const Messages standard{{"id-a", "receipt-a"}, {"id-b", "receipt-b"}, {"id-c", "receipt-c"}};
const Messages fifo{{"id-a", "receipt-a", "x"}, {"id-b", "receipt-b", "y"}, {"id-c", "receipt-c", "x"}};

std::string listing(const std::string& entries) { return R"({"batchItemFailures":[)" + entries + "]}"; }
std::string entry(const std::string& id) { return R"({"itemIdentifier":")" + id + R"("})"; }

void expect(const Decision& decision, const std::string& deleted, std::optional<Kind> kind) {
    EXPECT_EQ(list_ids(decision.to_delete), deleted);
    EXPECT_EQ(decision.finding ? std::optional(decision.finding->kind) : std::nullopt, kind);
}

TEST(Response, without_failures_is_a_complete_success) {
    for (const char* text : {"", "null", "{}", R"({"batchItemFailures":[]})", R"({"batchItemFailures":null})",
                             R"("done")", R"({"statusCode":200,"processed":["id-a"]})"}) {
        SCOPED_TRACE(text);
        expect(decide(text, standard, false), "id-a, id-b, id-c", std::nullopt);
    }
}

TEST(Response, keeps_only_the_listed_messages) {
    expect(decide(listing(entry("id-b") + "," + entry("id-b")), standard, false), "id-a, id-c", Kind::failure);
}

TEST(Response, with_a_bad_identifier_is_a_complete_failure) {
    for (const std::string& bad :
         std::vector<std::string>{entry("id-z"), entry("receipt-a"), R"({"itemIdentifier":null})",
                                  R"({"itemIdentifier":1})", R"({"ItemIdentifier":"id-a"})", "{}", R"("id-a")"}) {
        SCOPED_TRACE(bad);
        expect(decide(listing(entry("id-b") + "," + bad), standard, false), "", Kind::mistake);
    }
    expect(decide(listing(entry("")), standard, false), "", Kind::warning);
    expect(decide(R"({"batchItemFailures":"id-a"})", standard, false), "", Kind::mistake);
    expect(decide("OK", standard, false), "", Kind::mistake);
}

TEST(Response, whose_failures_lambda_overlooks_is_reported) {
    const std::string all = "id-a, id-b, id-c";
    expect(decide("[" + entry("id-a") + "]", standard, false), all, Kind::mistake);
    expect(decide(R"({"batch_item_failures":["id-a"]})", standard, false), all, Kind::mistake);
    expect(decide(R"({"statusCode":500})", standard, false), all, Kind::warning);
    expect(decide(listing(entry("id-a")), standard, true), all, Kind::mistake);
    expect(decide("OK", standard, true), all, std::nullopt);
}

TEST(Response, must_list_the_rest_of_a_fifo_group_but_no_other_group) {
    expect(decide(listing(entry("id-a")), fifo, false), "id-b, id-c", Kind::mistake);
    expect(decide(listing(entry("id-a") + "," + entry("id-c")), fifo, false), "id-b", Kind::failure);
    expect(decide(listing(entry("id-c")), fifo, false), "id-a, id-b", Kind::failure);
}

TEST(Response, may_be_nested_deeply) {
    const std::string nested = std::string(200'000, '[') + std::string(200'000, ']');
    expect(decide(listing(R"({"itemIdentifier":)" + nested + "}"), standard, false), "", Kind::mistake);
}

}  // namespace
}  // namespace quern::harness::lambda
