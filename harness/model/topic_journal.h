// What the committed logs did with published messages, in the order and at the time at which it was first applied. The
// models of all groups write it, and check_topics() compares it with what clients requested and received.
#pragma once

#include <cstdint>
#include <map>
#include <vector>

#include "system/queue/routes.h"

namespace quern::harness {

struct TopicJournal {
    struct Publish {  // one entry
        int64_t at_ns = 0;
        QueueId topic;
        CatalogueVersion record_version;
        uint64_t hash = 0;  // of all but the label
        queue::Route route;
        queue::SendResult result;
        bool stored = false;  // it was neither refused nor a duplicate
    };
    enum class Fate : uint8_t { delivered, diverted, discarded };
    // A queue has taken a recipient's copy, or the topic has given it up.
    struct Ending {
        int64_t at_ns = 0;
        queue::MessageId message;
        SubscriptionId subscription;
        Fate fate = Fate::delivered;
        queue::MessageId copy{};
    };
    // How many recipients a topic has counted for each fate.
    struct Totals {
        std::map<Fate, uint64_t> counts;
        int64_t changed_ns = 0;
    };

    std::vector<Publish> publishes;
    std::vector<Ending> endings;
    std::map<QueueId, Totals> totals;
};

}  // namespace quern::harness
