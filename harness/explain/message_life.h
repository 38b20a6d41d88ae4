// What clients saw of each message, and which message or operation a violation is about.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "harness/history/history.h"

namespace quern::harness {

struct MessageLife {
    struct Step {
        int64_t at_ns = 0;
        std::string_view what;  // send, receive, peek, delete or change
        size_t operation = 0;   // index in the history
        bool ok = true;         // the client was told that it succeeded
        std::string note;
        int64_t leased_until_ns = 0;  // 0: no lease, or its end is unknown
        LeaseEpoch epoch;             // the lease that a receive began, or whose receipt was used
    };

    std::string queue;
    QueueId queue_id;  // tells apart queues that had the same name, one after the other
    MessageSeq seq;
    GroupId group;
    std::vector<Step> steps;  // by time; never empty
};

// Returns every message that was acknowledged or seen, ordered by queue and sequence number.
std::vector<MessageLife> message_lives(const History& history);

struct ViolationSubject {
    std::optional<size_t> message;    // index in the lives
    std::optional<size_t> operation;  // index in the history
};

// Reads "message 5 of queue 12", "message 5 of orders" and "c3#17" in the text of a violation. If the text names only
// operations, the message is the one that all of them touch, provided that there is exactly one.
ViolationSubject violation_subject(const std::string& text, const History& history,
                                   const std::vector<MessageLife>& lives);

}  // namespace quern::harness
