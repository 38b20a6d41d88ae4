// What the clients of topics requested and received, and the check of that against the logs (Q36 to Q39).
#pragma once

#include <deque>
#include <map>
#include <string>
#include <vector>

#include "harness/history/register.h"
#include "harness/history/verdict.h"
#include "harness/model/topic_journal.h"
#include "harness/topics/topic_messages.h"

namespace quern::harness {

// Decides what a queue gets of a topic.
struct SubscriptionState {
    bool is_open = false;
    bool raw = true;
    size_t filter = 0;  // a position in TopicHistory::filters
    auto operator<=>(const SubscriptionState&) const = default;
};

struct TopicHistory {
    struct Call {
        Interval when{};
        Outcome outcome = Outcome::unknown;
    };
    struct Publish {
        Call call{};
        std::vector<TopicMessage> messages{};
        bool by_sdk = false;  // a retry may then reach a recreated topic
        QueueId topic{};      // this and the results are known if the call was applied
        std::vector<queue::SendResult> results{};
    };
    struct Change {
        enum class Kind : uint8_t { subscription, create_queue, delete_queue, forbid, allow };
        Call call{};
        Kind kind = Kind::subscription;
        std::string queue{};
        // The rest is about a subscription. One that closes keeps its dead-letter queue.
        QueueId topic{};
        SubscriptionState state{};
        std::string dead_letter_queue{};
    };
    struct Discard {
        int64_t requested_ns = 0;
        queue::DiscardBacklog command{};
    };
    struct Received {
        int64_t at_ns = 0;
        QueueId queue{};
        wire::ReceivedMessage message{};
    };

    // Takes note of a record that a catalogue has had.
    void note(const metadata::QueueRecord& record);

    ClusterId cluster{};
    std::vector<TopicFilter> filters{1};  // the first matches every message
    std::deque<Publish> publishes{};
    std::deque<Change> changes{};
    std::vector<Discard> discards{};
    std::vector<Received> received{};
    // When a topic had no backlog, or a queue was empty without having dropped or expired a message.
    std::map<QueueId, int64_t> emptied_ns{};

    std::map<QueueId, std::string> names{};
    std::map<SubscriptionId, std::string> subscribers{};
    // The subscriptions of a topic in most versions of its record.
    std::map<std::pair<QueueId, CatalogueVersion>, std::vector<metadata::Subscription>> records{};
};

void check_topics(const TopicHistory& history, const TopicJournal& journal, Verdict& verdict);

}  // namespace quern::harness
