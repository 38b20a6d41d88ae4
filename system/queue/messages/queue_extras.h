// What only some queues need: those with labels, last errors, dead letters or redrives. The others pay one null
// pointer for it. It is shared with snapshots until it is changed, and a copy shares the large tables.
#pragma once

#include <optional>

#include "system/queue/messages/deduplication.h"
#include "system/queue/messages/expiring.h"
#include "system/queue/messages/lanes.h"
#include "system/queue/messages/receive_attempts.h"
#include "system/queue/transfer/backlogs.h"

namespace quern::queue {

// Messages on their way to another queue. Nobody can receive or delete them here. They may still be purged, and below
// lossless_level expire or be dropped; the batch ends with its last one.
struct Batch {
    QueueId target;
    bool of_redrive = false;
    ClusterTime begun{};
    std::vector<MessageSeq> messages{};  // ascending
};

// A target remembers a batch for a day longer than it would take it in.
constexpr int64_t arrival_life_ms = batch_life_ms + 24 * 3600 * 1000;

// The last batch from one source, and what became of it.
struct Arrival {
    uint64_t batch = 0;
    AdmitReply reply{};
    std::string source_name{};  // empty if it has never sent dead letters
};

// The choice of the last redrive, and how far it has looked.
struct Sieve {
    std::string source{};
    std::optional<uint32_t> error{};  // see hash_error()
    MessageSeq from{};                // messages before this one are left alone
};

struct QueueExtras {
    explicit QueueExtras(bool fifo) : lanes(fifo) {}
    QueueExtras* duplicate() const {
        auto* copy = new QueueExtras(*this);
        copy->references = 1;
        return copy;
    }
    void destroy() { delete this; }

    uint32_t references = 1;
    Lanes lanes;
    SeenIds seen;
    ReceiveAttempts attempts;
    SharedMap<MessageSeq, std::string> errors;  // the last one of each live message that has one

    SharedSet<MessageSeq> dead;  // follows from the table
    uint64_t batches = 0;        // the number of the last one
    std::optional<Batch> batch;
    uint64_t moved = 0;
    ErrorCode obstacle = ErrorCode::ok;
    std::vector<Redrive> redrives;
    MessageSeq redrive_end{};   // the active redrive takes the messages before this one; 0: only shares are left
    ClusterTime redrive_due{};  // and begins no batch before this time
    UserId redrive_starter{};
    std::optional<Sieve> sieve;
    std::vector<RedriveShare> shares;  // of the active redrive, as far as they have not ended

    Expiring<QueueId, Arrival> arrivals;
    uint64_t dead_letters_taken = 0;

    Backlogs backlogs;  // of a topic, whose batches `batches` numbers too

    // These begin to load what the command will look up.
    void prefetch(const Send& send) const;
    void prefetch(const Delete& deletion) const;
    // Follows a change of a message that the table shows already.
    void follow(const MessageTable& table, MessageSeq seq, Stage before, Stage after);
    // Forgets all messages and deduplication ids, since the queue is purged.
    void clear(bool fifo);
    void close_batch();

    const Redrive* active_redrive() const {
        return !redrives.empty() && redrives.back().is_active() ? &redrives.back() : nullptr;
    }
    // Returns null unless it is another partition's turn.
    const RedriveShare* current_share() const { return shares.empty() || redrive_end ? nullptr : &shares.front(); }
    bool needs_courier() const { return !dead.empty() || active_redrive() != nullptr; }
    Transfers transfers() const;
    // Returns its size in records of messages; see Usage.
    uint64_t weight() const;

    // Returns when expired ids and arrivals are freed next; never() if there are none. Many go at one time, so that an
    // idle queue writes few entries for it.
    ClusterTime next_freeing() const;
    size_t free_expired(ClusterTime now, size_t count_max);

    // Works out what a snapshot leaves out. Returns false if that does not fit the table. O(messages).
    bool rebuild(const MessageTable& table);
    // Returns what does not fit together, or null. O(messages).
    const char* violated(const MessageTable& table) const;
};

}  // namespace quern::queue
