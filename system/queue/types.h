// The nouns of a queue, as values. Names follow Amazon SQS where it has one.
#pragma once

#include <array>
#include <cstdint>
#include <string>
#include <vector>

#include "system/base/buffer.h"
#include "system/base/error.h"
#include "system/base/feature_level.h"
#include "system/base/ids.h"
#include "system/base/limits.h"
#include "system/base/queue_attributes.h"
#include "system/base/session/token.h"
#include "system/base/time.h"

namespace quern::queue {

using Attributes = QueueAttributes;

enum class MessageState : uint8_t { ready = 0, delayed = 1, leased = 2 };

// What users see as the message id: never repeated, also over deletion and re-creation of a queue.
struct MessageId {
    QueueId queue;
    MessageSeq seq;
    auto operator<=>(const MessageId&) const = default;
};

// The right to delete or extend one delivery of one message. Travels as an opaque string with a MAC
// (receipt.h); here decoded and verified.
struct Receipt {
    QueueId queue;
    MessageSeq seq;
    LeaseEpoch epoch;
};

// Exact counts of a queue at one log index. Conservation, at every index:
//   sent = ready + delayed + leased + deleted + expired + purged + dropped
struct Counters {
    uint64_t ready = 0;
    uint64_t delayed = 0;
    uint64_t leased = 0;
    uint64_t live_bytes = 0;  // body + attributes of all live messages
    uint64_t sent = 0;
    uint64_t received = 0;  // deliveries
    uint64_t deleted = 0;
    uint64_t expired = 0;  // by retention
    uint64_t purged = 0;
    uint64_t dropped = 0;  // by overflow = drop_oldest
    // Deletes that had no effect because their message had been received again. Counted from lossless_level on.
    uint64_t late_deletes_ignored = 0;
    uint64_t live() const { return ready + delayed + leased; }
    bool operator==(const Counters&) const = default;
};

// What has happened to messages. One that goes to another queue counts as `moved`, and there as `sent` again.
struct MessageEvents {
    uint64_t sent = 0;
    uint64_t received = 0;
    uint64_t deleted = 0;
    uint64_t lease_ended = 0;  // since its time was over
    uint64_t dead = 0;         // it has come into a dead-letter queue
    uint64_t moved = 0;
    uint64_t expired = 0;
    uint64_t purged = 0;
    uint64_t dropped = 0;
};
constexpr std::pair<std::string_view, uint64_t MessageEvents::*> message_events[] = {
    {"sent", &MessageEvents::sent},       {"received", &MessageEvents::received},
    {"deleted", &MessageEvents::deleted}, {"lease_ended", &MessageEvents::lease_ended},
    {"dead", &MessageEvents::dead},       {"moved", &MessageEvents::moved},
    {"expired", &MessageEvents::expired}, {"purged", &MessageEvents::purged},
    {"dropped", &MessageEvents::dropped}};

// The live messages of several queues.
struct MessageCounts {
    uint64_t ready = 0;
    uint64_t delayed = 0;
    uint64_t leased = 0;
    uint64_t live() const { return ready + delayed + leased; }
    bool operator==(const MessageCounts&) const = default;
};

// Stands for an id that a client has chosen: the first half of its SHA-256. Zero: there is none.
struct IdHash {
    uint64_t high = 0;
    uint64_t low = 0;
    auto operator<=>(const IdHash&) const = default;
    explicit operator bool() const { return high != 0 || low != 0; }
};

enum class RedriveState : uint8_t { running = 0, cancelling, completed, cancelled, failed };
constexpr std::string_view redrive_state_name(RedriveState state) {
    constexpr std::array<std::string_view, 5> names = {"running", "cancelling", "completed", "cancelled", "failed"};
    return names[static_cast<size_t>(state)];
}

// A task that takes the messages of a queue elsewhere; SQS calls it a message move task.
struct Redrive {
    uint64_t id = 0;  // counts from 1 in each queue
    RedriveState state = RedriveState::running;
    std::string destination{};  // empty: each message goes back to the queue of which it is a dead letter
    uint32_t per_second = 0;    // 0: as fast as it can
    uint64_t moved = 0;
    uint64_t to_move = 0;
    ClusterTime started{};
    ErrorCode obstacle = ErrorCode::ok;  // why it waits, or has failed
    bool operator==(const Redrive&) const = default;

    bool is_active() const { return state <= RedriveState::cancelling; }
};

// What a further partition contributes to a redrive. The first partition keeps the redrive, moves its own messages, and
// then has the others do their shares one after the other.
struct RedriveShare {
    QueueId partition{};
    MessageSeq end{};  // it takes the messages before this one
    uint64_t to_move = 0;
    uint64_t moved = 0;
    bool operator==(const RedriveShare&) const = default;
};

// The messages of a topic that one subscription has yet to get.
struct BacklogStatus {
    SubscriptionId subscription{};
    uint64_t messages = 0;
    MessageSeq first{};
    MessageSeq last{};
    ClusterTime oldest_sent{};
    ErrorCode obstacle = ErrorCode::ok;  // why they do not move
    bool operator==(const BacklogStatus&) const = default;
};

// What a queue has exchanged with others. In Counters a message that is leaving counts as delayed, and one that has
// moved as deleted.
struct Transfers {
    uint64_t leaving = 0;
    uint64_t moved = 0;
    uint64_t dead_letters_taken = 0;
    ErrorCode obstacle = ErrorCode::ok;  // why its dead letters do not move
    std::vector<Redrive> redrives{};     // oldest first; only the last one may be active
    // The rest is about a topic, whose `leaving` and `moved` count each message once for each recipient.
    uint64_t diverted = 0;  // to the dead-letter queue of a subscription; not part of `moved`
    uint64_t discarded = 0;
    std::vector<BacklogStatus> backlogs{};  // by id; none is empty
    bool operator==(const Transfers&) const = default;
};

// A batch is taken in only for as long as a message can live in its target.
constexpr int64_t batch_life_ms = 14LL * 24 * 3600 * 1000;

// What a courier can do for a queue (docs/internals/queues.md, "Dead letters").
struct TransferWork {
    // The batch under way, which must end before another begins.
    uint64_t batch = 0;  // 0: there is none
    QueueId target{};
    ClusterTime begun{};
    bool of_redrive = false;

    enum class DeadLetters : uint8_t { none = 0, to_move, to_revive };  // the latter if the queue allows more receives
    DeadLetters dead_letters = DeadLetters::none;
    ErrorCode obstacle = ErrorCode::ok;

    uint64_t redrive = 0;  // the active one; 0: there is none
    ClusterTime redrive_due{};
    bool redrive_has_message = false;
    std::string destination{};  // of its next message; empty if that is not known
    QueueId source{};           // if that message goes back: from where it came
    UserId starter{};           // who must be allowed to send to the destination
    RedriveShare share{};       // whose turn it is; without a partition, the queue's own
    Redrive last_redrive{};     // id 0: there was none

    // For one subscription of a topic. The batch above is then its own.
    BacklogStatus backlog{};
    std::vector<uint8_t> raw{};  // beside the batch's messages: 1 if it goes without an envelope
    bool diverts = false;        // the batch goes to the subscription's dead-letter queue
    // For a topic as a whole: the subscriptions that have a backlog and no courier.
    std::vector<SubscriptionId> unattended{};
    bool operator==(const TransferWork&) const = default;
};

// One reason why a queue or a message stands still.
struct Finding {
    std::string reason;  // stable, for programs: "leased"
    std::string text;
    bool operator==(const Finding&) const = default;
};

// What live messages take: a record in memory each, and their bytes on disk. What else a queue keeps in memory counts
// as so many further records.
struct Usage {
    uint64_t messages = 0;
    uint64_t bytes = 0;
    Usage& operator+=(const Usage& o) {
        messages += o.messages;
        bytes += o.bytes;
        return *this;
    }
    Usage& operator-=(const Usage& o) {
        messages -= o.messages;
        bytes -= o.bytes;
        return *this;
    }
    bool operator==(const Usage&) const = default;
};

}  // namespace quern::queue
