#include "system/topic/router.h"

#include <gtest/gtest.h>

#include "system/metadata/topics.h"
#include "system/metadata/validate.h"
#include "system/topic/delivery.h"
#include "system/topic/filter.h"
#include "tests/unit/topic/published.h"

namespace quern::topic {
namespace {

class Routing : public testing::Test {
protected:
    using Recipients = std::vector<queue::Recipient>;
    using Refusal = std::tuple<ErrorCode, int64_t, int64_t>;

    Routing() {
        record_.name = {"000000000000", "~orders"};
        record_.attributes = metadata::default_topic_attributes();
    }

    metadata::Subscription& subscribe(bool raw, std::string filter = {}) {
        metadata::Subscription& one = policies_.subscriptions.emplace_back();
        one.id = SubscriptionId{policies_.subscriptions.size()};
        one.raw = raw;
        one.filter = std::move(filter);
        return one;
    }
    std::vector<queue::Route> routes(const std::vector<queue::SendEntry>& entries) {
        record_.policies = policies_;
        return Router(record_, default_signing_cert_url).route(entries);
    }
    Recipients recipients(const Published& published) { return routes({published.entry()}).at(0).recipients; }
    Refusal refusal(const queue::SendEntry& entry) {
        const queue::Route route = routes({entry}).at(0);
        EXPECT_TRUE(route.refusal.error == ErrorCode::ok || route.recipients.empty());
        return {route.refusal.error, route.refusal.limit, route.refusal.actual};
    }
    Refusal refusal(const Published& published) { return refusal(published.entry()); }

    static wire::Publication with_color(const std::string& color) { return {"", {{{"color", "String", color}}, {}}}; }
    static queue::Recipient to(uint64_t id, bool raw) { return {SubscriptionId{id}, raw}; }

    static constexpr Refusal accepted{ErrorCode::ok, -1, -1};
    static constexpr Refusal malformed{ErrorCode::invalid_argument, -1, -1};
    static constexpr int64_t mebibyte = limits::message_bytes_max;
    metadata::QueueRecord record_;
    metadata::QueuePolicies policies_;
};

TEST_F(Routing, finds_the_open_subscriptions_that_match) {
    EXPECT_EQ(refusal(Published("m")), accepted);
    subscribe(true);
    subscribe(true).closed_at = CatalogueVersion{5};
    subscribe(false, "{}");
    EXPECT_EQ(recipients(Published("m")), (Recipients{to(1, true), to(3, false)}));
    subscribe(true, R"({"color": ["red"]})");
    subscribe(false, R"({"color": ["red"]})").filter_scope = metadata::FilterScope::body;
    EXPECT_EQ(recipients(Published("m", with_color("red"))), (Recipients{to(1, true), to(3, false), to(4, true)}));
    EXPECT_EQ(recipients(Published(R"({"color": "red"})", with_color("blue"), {"g"})),
              (Recipients{to(1, true), to(3, false), to(5, false)}));
}

TEST_F(Routing, refuses_what_a_topic_does_not_have) {
    subscribe(true);
    EXPECT_EQ(refusal(Published("m", {}, {.priority = 1})), malformed);
    EXPECT_EQ(refusal(Published("m", {}, {.origin = queue::Origin{"q"}})), malformed);
    const ByteSpan content = as_bytes("body");
    EXPECT_EQ(refusal({content, 4, 0}), accepted);
    for (const queue::SendEntry& entry : std::vector<queue::SendEntry>{{content, 4, 1},
                                                                       {content, 4, -2},
                                                                       {content, 3},
                                                                       {content, 5},
                                                                       {content, 3, -1, 1},
                                                                       {content, 4, -1, UINT32_MAX}}) {
        EXPECT_EQ(refusal(entry), malformed);
    }
}

TEST_F(Routing, refuses_all_while_a_filter_cannot_be_read) {
    subscribe(true, "{");
    EXPECT_EQ(refusal(Published("m")), malformed);
    policies_.subscriptions[0].closed_at = CatalogueVersion{5};
    EXPECT_EQ(refusal(Published("m")), accepted);
}

TEST_F(Routing, counts_the_body_and_the_users_attributes) {
    record_.attributes.message_bytes_max = 1024;
    wire::Publication publication = with_color("red");
    publication.subject = "free";
    publication.attributes.system = {{"AWSTraceHeader", "String", "free"}};
    EXPECT_EQ(refusal(Published(std::string(1010, 'a'), publication, {"g"})), accepted);
    EXPECT_EQ(refusal(Published(std::string(1011, 'a'), publication)),
              Refusal(ErrorCode::message_too_large, 1024, 1025));
    record_.attributes.message_bytes_max = mebibyte;
    EXPECT_EQ(refusal(Published(std::string(mebibyte, 'a'), {}, {"g"})), accepted);
    EXPECT_EQ(refusal(Published(std::string(mebibyte, 'a'), {"s"})),
              Refusal(ErrorCode::message_too_large, mebibyte, mebibyte + 4));
}

TEST_F(Routing, judges_a_copy_only_for_those_who_get_it) {
    subscribe(true, R"({"color": ["raw"]})");
    subscribe(false, R"({"color": ["envelope"]})");
    EXPECT_EQ(refusal(Published("\xff", with_color("raw"))), accepted);
    EXPECT_EQ(refusal(Published("\xff", with_color("envelope"))), malformed);
    const auto with_attributes = [](const std::string& color, int count) {
        wire::Publication publication = with_color(color);
        for (int i = 1; i < count; ++i) publication.attributes.user.push_back({std::to_string(i), "Number", "1"});
        return Published("m", publication);
    };
    EXPECT_EQ(refusal(with_attributes("raw", 10)), accepted);
    EXPECT_EQ(refusal(with_attributes("raw", 11)), Refusal(ErrorCode::invalid_argument, 10, 11));
    EXPECT_EQ(refusal(with_attributes("envelope", 11)), accepted);
}

TEST_F(Routing, accepts_the_largest_envelope_that_fits_and_no_larger_one) {
    subscribe(false);
    subscribe(false).service_url = "https://" + std::string(100, 'a');
    subscribe(false);
    const wire::Publication publication{"s", {{{"b", "Binary", "b"}}, {{"AWSTraceHeader", "String", "t"}}}};
    std::string body(170'000, '\1');
    const Sender sender{record_.name, QueueId{7}, policies_.subscriptions[1], {1, 2}};
    const Copy copy = copy_for(sender, Published(body, publication).message(), false, false);
    constexpr int64_t largest = mebibyte - int64_t{8} * 1024;
    body.append(largest - copy.content.size(), 'a');
    EXPECT_EQ(refusal(Published(body, publication)), accepted);
    EXPECT_EQ(refusal(Published(body + 'a', publication)), Refusal(ErrorCode::message_too_large, largest, largest + 1));
    // A subscription that is opened again may have the longest URL, in which each byte is escaped.
    policies_.subscriptions[1].service_url = std::string(metadata::subscription_text_bytes_max, '\1');
    EXPECT_LE(copy_for(sender, Published(body, publication).message(), false, false).content.size(),
              limits::message_bytes_max);
    EXPECT_EQ(std::get<0>(refusal(Published(std::string(mebibyte / 6 - 20, '\1')))), ErrorCode::message_too_large);
}

TEST_F(Routing, bounds_the_work_of_filters_on_a_request) {
    for (int i = 0; i < 15; ++i) subscribe(true, R"({"color": [{"wildcard": "*ab*"}]})");
    const Published slow("m", with_color(std::string(200'000, 'a')));
    const std::vector<queue::Route> found = routes({slow.entry(), slow.entry()});
    EXPECT_EQ(found.at(0).refusal.error, ErrorCode::ok);
    EXPECT_EQ(found.at(1).refusal.error, ErrorCode::overloaded);
    EXPECT_EQ(found.at(1).refusal.limit, filter_steps_max);
    for (int i = 0; i < 15; ++i) subscribe(true, R"({"color": [{"wildcard": "*ab*"}]})");
    EXPECT_EQ(refusal(slow), Refusal(ErrorCode::invalid_argument, filter_steps_max, -1));
}

}  // namespace
}  // namespace quern::topic
