// Gives forms of SNS to an Exchange, and plays the cluster by hand.
#pragma once

#include <fmt/format.h>
#include <gtest/gtest.h>

#include "system/sns/api.h"
#include "system/topic/delivery.h"
#include "tests/unit/sqs/asking.h"

namespace quern::sns {

using sqs::says;

inline sqs::Caller team() { return {UserId(7), "team", "111122223333", "eu", "sns", "http://h"}; }

// The forms need no percent-encoding as long as their values have no '&', '+' or '%'.
inline sqs::Asking call(const std::string& action, const std::string& fields, sqs::Caller caller = team()) {
    http::Request request;
    request.path = "/";
    request.body = "Action=" + action + "&Version=2010-03-31&" + fields;
    return {request, std::move(caller), &api};
}

inline std::string on_topic(const std::string& name = "t") { return "TopicArn=arn:aws:sns:eu:111122223333:" + name; }

inline std::string attribute(int number, const std::string& key, const std::string& value) {
    const std::string entry = "&Attributes.entry." + std::to_string(number);
    return entry + ".key=" + key + entry + ".value=" + value;
}

// Returns "STATUS CODE: MESSAGE" of an error, and else the whole outcome.
inline std::string error_of(const sqs::Asking& asking) {
    std::string text = asking.outcome();
    const auto element = [&text](const std::string& name) {
        const size_t begin = text.find('<' + name + '>') + name.size() + 2;
        return text.substr(begin, text.find("</" + name + '>') - begin);
    };
    if (text.find("<Error>") == std::string::npos) return text;
    return text.substr(0, 4) + element("Code") + ": " + element("Message");
}

inline std::string invalid_parameter(const std::string& what) {
    return "400 InvalidParameter: Invalid parameter: " + what;
}

inline std::string entry_text(const std::string& key, const std::string& value) {
    return "<entry><key>" + key + "</key><value>" + value + "</value></entry>";
}

inline metadata::Subscription subscription_of(uint64_t number, const std::string& queue) {
    return {.id = SubscriptionId(number),
            .serial = CatalogueVersion(number),
            .queue = {"111122223333", queue},
            .subscriber = "111122223333/team",
            .region = "eu"};
}

inline wire::QueueStatusResponse topic_status(const std::string& name = "t", metadata::QueuePolicies policies = {}) {
    wire::QueueStatusResponse status;
    status.record.name = {"111122223333", "~" + name};
    status.record.attributes.message_bytes_max = limits::published_bytes_default_max;
    status.record.policies = std::move(policies);
    return status;
}

inline std::string subscription_arn(uint64_t number) {
    return topic::subscription_arn({"111122223333", "~t"}, subscription_of(number, "q"));
}

}  // namespace quern::sns
