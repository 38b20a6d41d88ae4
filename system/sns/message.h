// Reads the message of a Publish, or of one entry of a PublishBatch.
#pragma once

#include <optional>
#include <string>

#include "system/sns/fault.h"
#include "system/sqs/action.h"

namespace quern::sns {

struct Message {
    std::string content{};  // body, subject and attributes, label
    uint32_t body_bytes = 0;
    uint32_t label_bytes = 0;
    size_t counted_bytes = 0;  // towards the size of a request
    bool has_deduplication_id = false;
    // As in SNS, a wrong attribute or a missing group refuses a whole batch.
    std::optional<Fault> fault_of_batch{};
};

// Complains to `entry` of what refuses only this message. `place` counts the entries of a batch from 1, and is else 0.
Message message_in(const sqs::Input& entry, size_t place, const sqs::Caller& caller, std::string_view topic);

}  // namespace quern::sns
