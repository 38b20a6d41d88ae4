// The oracle of the contract property. It follows every acknowledged message from queue to queue, and throws a
// Violation when a response, or what a queue holds, contradicts docs/concepts/guarantees.md or docs/concepts/queues.md.
//
// It is no model: it predicts nothing, and accepts whatever those pages allow. Change it only together with them.
//
// Report each applied command first, and then what the queue holds with observe().
#pragma once

#include <map>

#include "system/queue/group_state.h"
#include "system/queue/label.h"
#include "system/queue/snapshot/backup_page.h"
#include "tests/unit/queue/contract/coverage.h"
#include "tests/unit/queue/contract/violation.h"

namespace quern::queue::contract {

// What the public interface shows of a queue.
struct View {
    bool swept = false;  // the group has no overdue work, so states and expiry must be up to date
    bool has_ready = false;
    Counters counters;
    Transfers transfers;
    std::vector<GroupState::Peeked> messages;
    std::vector<std::string_view> contents;  // of those messages
};

// A message's stay in one queue.
struct Copy {
    size_t message = 0;        // the same in all queues
    std::string_view content;  // outlives the ledger
    Label label;
    uint8_t priority_at_least = 0;  // a queue with fewer levels may treat its priority as the highest that it has
    ClusterTime sent;
    ClusterTime due;
    ClusterTime received;  // last
    ClusterTime leased_until;
    LeaseEpoch epoch;  // of the newest receipt
    uint32_t receives = 0;
    std::string last_error;
    MessageState seen = MessageState::ready;
    bool dead = false;
    bool in_batch = false;
    bool overtaken = false;  // a later message of its FIFO group was delivered while it was in a redrive's batch
    bool oversized = false;  // it was carried here although it exceeds the queue's byte limit
    ClusterTime batch_begun;
    QueueId taken_by;  // the queue that has admitted its batch

    bool is_leaving() const { return dead || in_batch; }
};

// The ledger's account of one incarnation of a queue.
struct Account {
    struct DeduplicationId {
        std::string id;
        std::string_view group;
        MessageSeq seq;
        ClusterTime expires;
        bool is_first_use = true;  // no other group had the ID then
    };
    struct Attempt {
        std::vector<Delivery> deliveries;
        ClusterTime expires;
        bool binding = true;  // false: the documentation leaves open whether it can be repeated
    };
    struct Redriving {
        uint64_t id = 0;
        StartRedrive request;
        ClusterTime started;
        MessageSeq last;  // the newest message at its start
        uint64_t moved = 0;
        bool over = false;
    };

    std::string name;
    Attributes attributes;
    ClusterTime time;
    ClusterTime observed;  // when observe() last saw it
    bool swept = true;
    bool leases_lag = false;  // the sweep was behind at this observation or the one before
    std::map<MessageSeq, Copy> live;
    // Messages past retention are out of sight at once, but are counted only when a sweep, or a request, reaches them.
    std::map<MessageSeq, Copy> expiring;
    bool counts_lag = false;  // some of those have outlived a command
    std::map<MessageSeq, Departure> left;
    Counters totals;  // only the cumulative ones
    uint64_t moved = 0;
    std::vector<DeduplicationId> deduplication_ids;
    std::map<IdHash, Attempt> attempts;
    Redriving redrive;
    // What the command that is being judged has brought in.
    enum class Intake : uint8_t { nothing, sent, carried } intake = Intake::nothing;

    bool is_leased(const Copy& copy) const { return copy.leased_until > time; }
    bool is_overdue(const Copy& copy) const { return copy.sent.ms + attributes.retention_ms <= time.ms; }
    bool must_expire(const Copy& copy) const {
        return is_overdue(copy) && !copy.is_leaving() && !(attributes.fifo && is_leased(copy));
    }
    bool is_used_up(const Copy& copy) const {
        return attributes.receives_max != 0 && copy.receives >= attributes.receives_max;
    }
    // True if its batch has been in transit for so long that the target need not remember it.
    bool is_batch_too_old(const Copy& copy) const { return time.ms - copy.batch_begun.ms > 14LL * 24 * 3600 * 1000; }
    bool is_ready(const Copy& copy) const { return !copy.is_leaving() && !is_leased(copy) && copy.due <= time; }
    // True if an earlier message of its FIFO group is still to be delivered or finished.
    bool is_blocked(MessageSeq seq) const;
    // True if a receive would have to deliver the message, or make it a dead letter.
    bool is_available(MessageSeq seq) const;
    bool can_deliver() const;
    uint64_t leases() const;
    Usage usage() const;
    bool fits(Usage usage) const;
    Copy* find(MessageSeq seq);
    void require(bool holds, Rule rule, MessageSeq seq, const char* otherwise) const;
};

class Ledger {
public:
    explicit Ledger(Coverage& coverage) : coverage_(coverage) {}
    Ledger(const Ledger&) = delete;
    ~Ledger();

    // --- queues and time (ledger.cc)
    void created(QueueId queue, const std::string& name, const Attributes& attributes);
    void configured(QueueId queue, const Attributes& attributes);
    void purged(QueueId queue, const PurgeReply& reply);
    void dropped(QueueId queue);
    void set_time(QueueId queue, ClusterTime time) { accounts_.at(queue).time = time; }
    void observe(QueueId queue, const View& view);
    // Notes that all messages of the queue have met this feature.
    void touch(QueueId queue, Feature feature) { touch(accounts_.at(queue), feature); }
    // Returns the times after `now` at which a lease, a delay, a retention period or a five-minute window ends.
    std::vector<ClusterTime> boundaries(ClusterTime now) const;
    bool can_deliver(QueueId queue) const { return accounts_.at(queue).can_deliver(); }
    size_t live_count() const;

    // --- producers and consumers (ledger_clients.cc)
    void sent(QueueId queue, const Send& command, const Reply& response);
    void received(QueueId queue, const Receive& command, const Reply& reply);
    void received_again(QueueId queue, const ReceiveReply& first, const ReceiveReply& reply);
    void deleted(QueueId queue, const Delete& command, const DeleteReply& reply, bool counts_late_ones);
    void changed(QueueId queue, const ChangeVisibility& command, const ChangeVisibilityReply& reply);

    // --- transfers and backups (ledger_transfers.cc)
    void redrive_started(QueueId queue, const StartRedrive& command, const RedriveReply& reply);
    void redrive_finds_no_destination(QueueId queue) const;
    // `work` and `errors` are what the queue shows afterwards.
    void began(QueueId queue, const BeginReply& reply, const TransferWork& work,
               const std::vector<std::string>& errors);
    void admitted(QueueId queue, const AdmitTransfer& command, const AdmitReply& reply);
    void ended(QueueId queue, const EndTransfer& command);
    void backed_up(QueueId queue, ClusterTime at, const std::vector<SavedMessage>& messages);
    // The new queue was created empty, and has been given the old one's messages.
    void restored(QueueId queue, QueueId old, const std::vector<SavedMessage>& messages);
    void sent_again(QueueId queue, const std::vector<SavedMessage>& messages, const AdmitReply& reply);
    void forget(QueueId old) { accounts_.erase(old); }

private:
    struct Batch {
        QueueId target;
        bool of_redrive = false;
        std::map<MessageSeq, size_t> messages{};
        bool judged = false;
        bool ended = false;
    };
    struct EntryContext {
        bool is_from_sqs = false;
        bool follows_refusal = false;  // an earlier entry of its FIFO group has found the queue full
    };

    void touch(const Copy& copy, Feature feature) { features_[copy.message] |= bit_of(feature); }
    void touch(const Account& account, Feature feature);
    Copy& append(Account& account, size_t message, const SendEntry& entry, int64_t delay_ms);
    void leave(Account& account, MessageSeq seq, Departure departure);
    void explain_departures(Account& account, const std::vector<MessageSeq>& missing, const Counters& counters);
    void count_expired(Account& account, const Counters& counters);
    void check_redrive(Account& account, const Transfers& transfers);
    void judge_entry(Account& account, const SendEntry& entry, const SendResult& result, EntryContext context);
    bool repeats_attempt(Account& account, const Receive& command, const ReceiveReply& reply);
    void deliver(Account& account, const Delivery& delivery, const std::vector<MessageSeq>& earlier);
    bool carry(Account& account, size_t message, const SendEntry& entry, bool is_taken);
    // True if the message's live copy is the one in the target of its batch.
    bool has_arrived(const Copy& copy) const { return accounts_.contains(copy.taken_by); }

    Coverage& coverage_;
    std::map<QueueId, Account> accounts_;
    std::map<std::pair<QueueId, uint64_t>, Batch> batches_;  // by source and number
    std::map<MessageId, size_t> saved_from_;                 // the messages in backups
    std::vector<FeatureSet> features_;                       // by message
};

}  // namespace quern::queue::contract
