// Follows the committed log of one data group with a reference model, and compares every reply of the state machine
// with it, and later the answers that clients got. So each promise about queues is checked at each log index, even if
// answers were lost.
#pragma once

#include <functional>
#include <map>
#include <set>
#include <vector>

#include "harness/history/history.h"
#include "harness/history/verdict.h"
#include "harness/model/effects.h"
#include "harness/model/reference_queue.h"
#include "harness/model/topic_journal.h"
#include "system/queue/label.h"

namespace quern::harness {

class GroupJudge {
public:
    GroupJudge(GroupId group, Effects& effects, Verdict& verdict)
        : group_(group), effects_(effects), verdict_(verdict) {}

    // Begins an entry. `time` is the cluster time that the state machine made of the entry's stamp, `now_ns` the time
    // for verdicts. `level` is the feature level that the entry raises the group to, if any.
    void begin(LogIndex index, ClusterTime time, int64_t now_ns, uint32_t level);
    void command(const queue::Command& command, const queue::Reply& reply);
    // Ends the entry. `counters_of` returns the state machine's counters of a queue.
    void end(const std::function<queue::Counters(QueueId)>& counters_of);

    // Checks that an ok answer to a client agrees with the log.
    void check_answer(const Operation& op) const;
    // Checks that a refused send, or a refused entry of one, is in no log.
    void check_refused(const Operation& op) const;
    // True if a message of this content was ever accepted.
    bool was_sent(uint64_t hash) const { return sent_.contains(hash); }

    // True if this is an adoption, and the judge of the queue's old group has not come to its seal yet.
    bool is_early(const queue::Command& command) const;

    LogIndex index() const { return index_; }
    ClusterTime time() const { return time_; }
    const std::map<QueueId, ReferenceQueue>& queues() const { return queues_; }
    // Returns copies of the open queues, and of those that a move has closed.
    std::map<QueueId, ReferenceQueue> stored_queues() const {
        std::map<QueueId, ReferenceQueue> all = queues_;
        for (const auto& [id, copy] : closed_) all.emplace(id, copy.queue);
        return all;
    }
    uint64_t commands() const { return commands_; }

private:
    struct Birth {
        ContentHash hash;
        bool fifo = false;
        LogIndex born;
        LogIndex gone{UINT64_MAX};
        ClusterTime sent;
    };
    struct Lease {
        LogIndex index;
        ClusterTime taken;
        std::vector<ClusterTime> until;  // the end as it was handed out, then each change of it
    };
    using MessageKey = std::pair<QueueId, MessageSeq>;
    using LeaseKey = std::tuple<QueueId, MessageSeq, LeaseEpoch>;
    struct Remembered {
        LogIndex index;
        QueueId queue;
        std::vector<MessageSeq> sent;
    };

    void found(const char* invariant, const std::string& text) const;
    void raise_level(uint32_t level);
    bool check_reuse(const queue::Command& command, const queue::Reply& reply);
    bool check_token(const queue::Command& command, const queue::Reply& reply);
    void restart_retention(ClusterTime from);
    bool check_sdk_call(const queue::Command& command, const queue::Reply& reply);
    void check_same_queue(const queue::Command& command, const TokenKey& key);
    void refused(const queue::Command& command, const Error& error);
    void ensure(const queue::Command& command, const queue::EnsureQueue& operation);
    void drop(const queue::Command& command);
    void send(const queue::Command& command, ReferenceQueue& queue, const queue::SendReply& reply);
    void receive(QueueId id, ReferenceQueue& queue, const queue::Receive& receive, const queue::ReceiveReply& reply);
    void remove(QueueId id, ReferenceQueue& queue, const queue::Delete& deletion, const queue::DeleteReply& reply);
    void change(QueueId id, ReferenceQueue& queue, const queue::ChangeVisibility& change,
                const queue::ChangeVisibilityReply& reply);
    void pass_time(int64_t (ReferenceQueue::*next)() const, void (ReferenceQueue::*pass)(int64_t, size_t&),
                   std::map<QueueId, int64_t>& turns);
    void note_removed(QueueId id, ReferenceQueue& queue);
    MessageSeq store(QueueId id, ReferenceQueue& queue, const queue::SendEntry& entry, int64_t delay_ms,
                     QueueId source);
    void deliver(QueueId id, ReferenceQueue& queue, const queue::Delivery& delivery, int64_t visibility_ms);
    // judge_order.cc
    MessageSeq original_of(const ReferenceQueue& queue, const queue::SendEntry& entry) const;
    void remember_id(ReferenceQueue& queue, const queue::SendEntry& entry, MessageSeq seq) const;
    bool repeats_attempt(QueueId id, ReferenceQueue& queue, const queue::Receive& receive,
                         const queue::ReceiveReply& reply, int64_t visibility_ms);
    void pass_over(ReferenceQueue& queue, MessageSeq seq);
    bool has_receivable(const ReferenceQueue& queue) const;
    void check_turn(const ReferenceQueue& queue, MessageSeq seq, const std::set<MessageSeq>& with_it) const;
    // judge_transfers.cc
    void transfer(QueueId id, ReferenceQueue& queue, const queue::Command& command, const queue::Reply& reply);
    void begin_transfer(QueueId id, ReferenceQueue& queue, const queue::BeginTransfer& begin,
                        const queue::BeginReply& reply);
    void check_redriven(ReferenceQueue& queue, const queue::BeginTransfer& begin, const std::vector<MessageSeq>& taken);
    void admit_transfer(QueueId id, ReferenceQueue& queue, const queue::AdmitTransfer& admit,
                        const queue::AdmitReply& reply);
    void admit_messages(QueueId id, ReferenceQueue& queue, const queue::AdmitTransfer& admit, Effects::Batch& batch);
    void check_label(const queue::AdmitTransfer& admit, size_t entry, const ReferenceQueue::Message& original) const;
    void end_transfer(QueueId id, ReferenceQueue& queue, const queue::EndTransfer& end);
    // judge_topics.cc
    void publish(const queue::Command& command, ReferenceQueue& topic, const queue::SendEntry& entry,
                 const queue::Route& route, queue::SendResult result, bool stored);
    void leave_backlog(QueueId id, ReferenceQueue& topic, SubscriptionId subscription, MessageSeq seq,
                       TopicJournal::Fate fate);
    void begin_delivery(QueueId id, ReferenceQueue& topic, const queue::BeginTransfer& begin,
                        const queue::BeginReply& reply);
    void admit_delivery(QueueId id, ReferenceQueue& queue, const queue::AdmitTransfer& admit, Effects::Batch& batch);
    void end_delivery(QueueId id, ReferenceQueue& topic, const queue::EndTransfer& end);
    void discard_backlog(QueueId id, ReferenceQueue& topic, const queue::DiscardBacklog& discard,
                         const queue::PurgeReply& reply);
    // judge_moves.cc
    bool judge_move(const queue::Command& command, const queue::Reply& reply);
    void seal(QueueId id, CatalogueVersion move);
    void adopt(QueueId id, CatalogueVersion move, const queue::AdoptQueue& adoption);
    void take_past(QueueId id, const GroupJudge& from);
    void drop_copy(QueueId id, CatalogueVersion home);
    bool open(QueueId id, CatalogueVersion home);
    const Remembered* find_token(const TokenKey& key, QueueId queue) const;

    GroupId group_;
    Effects& effects_;
    Verdict& verdict_;
    LogIndex index_;
    ClusterTime time_;
    uint32_t level_ = 0;
    int64_t now_ns_ = 0;
    size_t removals_left_ = 0;  // how many the entry may still make
    uint64_t commands_ = 0;
    std::map<QueueId, ReferenceQueue> queues_;  // the open ones
    struct Copy {
        CatalogueVersion move;
        ReferenceQueue queue;
    };
    std::map<QueueId, Copy> closed_;
    CatalogueVersion floor_;
    std::map<GroupId, const GroupJudge*> sources_;  // of the queues that came here, also by way of other groups
    std::map<QueueId, int64_t> old_turns_;          // when each queue had its last turn
    std::map<QueueId, int64_t> due_turns_;
    std::set<QueueId> dropped_;
    std::set<QueueId> touched_;
    TokenMap<Remembered> tokens_;
    std::map<std::pair<UserId, SessionId>, uint64_t> acknowledged_;  // of hostile clients: whose the reply is
    std::map<TokenKey, uint64_t> reused_;                            // by hostile clients: what the reply is for
    std::map<MessageKey, Birth> births_;
    std::set<uint64_t> sent_;  // hashes of contents
    std::map<LeaseKey, Lease> leases_;
    std::map<QueueId, std::vector<std::pair<LogIndex, queue::Counters>>> counted_;
};

}  // namespace quern::harness
