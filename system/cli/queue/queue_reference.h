// Reads a queue's URL or ARN, which commands take in place of its name.
#pragma once

#include <string>
#include <string_view>

#include "system/base/result.h"
#include "system/sqs/queue_url.h"

namespace quern::cli {

// True if the text is meant as a URL or an ARN. No queue has such a name.
bool is_queue_reference(std::string_view text);

// Returns "REGION:ACCOUNT:" or "ACCOUNT:" of a full name; empty for a plain one.
inline std::string qualifier_of(const std::string& queue) { return queue.substr(0, queue.rfind(':') + 1); }

// The region of a URL is in its path, or in a host name such as sqs.eu-west-1.amazonaws.com. Fails with
// invalid_argument.
Result<sqs::QueueUrl> parse_queue_reference(std::string_view text);
// Reads arn:aws:sns:REGION:ACCOUNT:NAME. The result's name has metadata::topic_mark.
Result<sqs::QueueUrl> parse_topic_arn(std::string_view text);

}  // namespace quern::cli
