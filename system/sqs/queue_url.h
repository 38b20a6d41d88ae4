// The path of a queue's URL. Its host and any path prefix of a proxy say nothing about the queue.
#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace quern::sqs {

struct QueueUrl {
    std::string region;   // empty: the URL does not say
    std::string account;  // likewise
    std::string name;
    bool operator==(const QueueUrl&) const = default;
};

// Reads a URL or a path that ends in "/ACCOUNT/NAME" or "/REGION.ACCOUNT/NAME", or in "/queue/NAME" as ElasticMQ
// writes it. A name alone will do, too. Returns nothing for anything else.
std::optional<QueueUrl> parse_queue_url(std::string_view url);
// For the emulator. As ElasticMQ does, it also reads "/NAME", and ignores the account.
std::optional<QueueUrl> parse_lenient_queue_url(std::string_view url);

// The region shares a segment with the account, because Terraform's provider expects exactly two.
std::string path_of(const QueueUrl& url);

}  // namespace quern::sqs
