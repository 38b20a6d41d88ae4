// Calls of SQS on queues of any name, and the pieces of their JSON.
#pragma once

#include "tests/unit/door/door_site.h"

namespace quern::sim {

// Returns the text as a JSON string.
inline std::string in_quotes(std::string_view text) {
    std::string json = "\"";
    for (const char c : text) json += c == '"' ? "\\\"" : std::string(1, c);
    return json + '"';
}
inline std::string queue_arn(const std::string& name) { return "arn:aws:sqs:here:000000000000:" + name; }
inline std::string attribute(const std::string& name, const std::string& value) {
    return fmt::format(R"("Attributes":{{"{}":{}}})", name, in_quotes(value));
}
inline std::string redrive_policy(const std::string& target, const std::string& count = "1") {
    return fmt::format(R"({{"deadLetterTargetArn":"{}","maxReceiveCount":{}}})", queue_arn(target), count);
}

struct QueueCalls : SqsClient {
    using SqsClient::SqsClient;

    SqsAnswer on(const std::string& url, const std::string& action, const std::string& members = "") {
        queue = url;
        return call(action, members);
    }
    SqsAnswer make(const std::string& name, const std::string& attributes = "") {
        const bool fifo = name.ends_with(".fifo") && attributes.empty();
        const std::string more =
            fifo ? R"("Attributes":{"FifoQueue":"true","ContentBasedDeduplication":"true"})" : attributes;
        return on(name, "CreateQueue", R"("QueueName":")" + name + '"' + (more.empty() ? "" : ',' + more));
    }
    SqsAnswer set(const std::string& url, const std::string& name, const std::string& value) {
        return on(url, "SetQueueAttributes", attribute(name, value));
    }
    SqsAnswer get(const std::string& url) { return on(url, "GetQueueAttributes", R"("AttributeNames":["All"])"); }
    SqsAnswer take(const std::string& url, const std::string& more = R"("VisibilityTimeout":0)") {
        return on(url, "ReceiveMessage", R"("AttributeNames":["All"],"MessageAttributeNames":["All"],)" + more);
    }
};

}  // namespace quern::sim

#define EXPECT_SAYS(answer, text)                  \
    do {                                           \
        const SqsAnswer said = (answer);           \
        EXPECT_TRUE(said.says(text)) << said.body; \
    } while (false)
