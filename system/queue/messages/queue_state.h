// One queue of a data group: its messages, counters and the operations on them. What it shares with the whole group
// (time, hash, dead bodies) comes in through ApplyContext.
//
// A message is ready, delayed or leased. Without labels the oldest ready message is handed out first, also when it came
// back from a lease; lanes.h has the order for all other cases. Boundaries, all in cluster time T:
//   a lease until U is over at T = U; a delay until U is over at T = U;
//   a message sent at S is past retention at T = S + retention: it is not handed out, its receipts have no effect,
//   and the next sweep counts it as expired. From lossless_level on, some messages are spared (QueueData::has_expired).
// Purge takes the whole table away, so receipts of purged messages find nothing; sequence numbers go on.
#pragma once

#include <map>

#include "system/base/checksum.h"
#include "system/base/state_bounds.h"
#include "system/queue/command.h"
#include "system/queue/messages/due_index.h"
#include "system/queue/messages/message_table.h"
#include "system/queue/messages/queue_extras.h"
#include "system/queue/messages/retired_messages.h"
#include "system/queue/queue_schedule.h"

namespace quern::queue {

constexpr int64_t visibility_ms_max = 12LL * 3600 * 1000;
// The longest time span in attributes and delays: about 34,000 years, so that sums with a time cannot overflow.
constexpr int64_t span_ms_max = int64_t{1} << 50;

// Checks attributes: invalid_attribute if times are negative or beyond span_ms_max, or visibility beyond 12 h. The
// ranges that users see are the catalogue's to check.
Result<void> check_attributes(const Attributes& attributes);

struct Label;
struct SavedMessage;

struct ApplyContext {
    LogIndex index;
    ClusterTime time;
    const uint8_t* payload = nullptr;  // of the entry
    RollingHash& hash;
    std::vector<BodyRef>& dead;
    RetiredMessages& retired;
    const GroupBounds& bounds;
    size_t& removals_left;  // of bounds.removals_per_entry_max
};

// The logical state of a queue: what a snapshot holds. Shared with snapshots until changed.
struct QueueData {
    uint32_t references = 1;
    uint32_t level = 0;  // that of its group
    Attributes attributes;
    CatalogueVersion version;  // of the record
    UserId owner;
    CatalogueVersion home;  // the latest that the group was told of; see EnsureQueue
    CatalogueVersion move;  // for which it is closed; 0: it is open
    Counters counters;
    uint64_t leased_bytes = 0;
    ClusterTime retention_from;  // see RestartRetention
    MessageTable table;
    Shared<QueueExtras> extras;  // null until it is needed

    QueueData() = default;
    QueueData(const QueueData& o)
        : level(o.level),
          attributes(o.attributes),
          version(o.version),
          owner(o.owner),
          home(o.home),
          move(o.move),
          counters(o.counters),
          leased_bytes(o.leased_bytes),
          retention_from(o.retention_from),
          table(o.table),
          extras(o.extras) {}
    QueueData* duplicate() const { return new QueueData(*this); }
    void destroy() { delete this; }

    bool is_lossless() const { return level >= lossless_level; }
    MessageSeq next_seq() const { return MessageSeq{counters.sent + 1}; }
    QueueExtras& edit_extras();
    uint64_t dead_letters_taken() const { return extras ? extras->dead_letters_taken : 0; }
    bool has_lanes() const { return extras && !extras->lanes.empty(); }
    Mark mark_of(MessageSeq seq) const { return extras ? extras->lanes.mark_of(seq) : Mark{}; }
    // Returns the message that a receive would look at first, or no_message.
    MessageSeq next_to_receive(ClusterTime now) const;
    // True if the next receive would make a dead letter of the message.
    bool is_used_up(const MessageRecord& record) const {
        return attributes.receives_max != 0 && record.epoch >= attributes.receives_max;
    }
    // True if a waiting dead letter is not to be made ready again. One that would then expire at once keeps waiting, as
    // long as the queue has a dead-letter queue.
    bool stays_dead(const MessageRecord& record, ClusterTime now) const {
        return is_used_up(record) || (is_lossless() && attributes.receives_max != 0 && past_retention(record, now));
    }
    bool at_lease_limit() const { return counters.leased >= attributes.leased_messages_max; }
    Delivery delivery_of(MessageSeq seq, const MessageRecord& record) const;
    // True if the queue holds more than its attributes allow, since they were lowered. From lossless_level on, one message
    // is never too much: a transfer brings a message of any size into an empty queue.
    bool over_size() const;
    ClusterTime retention_end(const MessageRecord& record) const {
        return {std::max(record.sent_ms, retention_from.ms) + attributes.retention_ms};
    }
    bool past_retention(const MessageRecord& record, ClusterTime now) const { return retention_end(record) <= now; }
    // True if retention has ended the message. It spares one that is leaving for another queue, and in a FIFO queue one
    // that is leased, since its group would open under the lease.
    bool has_expired(const MessageRecord& record, ClusterTime now) const {
        if (!past_retention(record, now)) return false;
        const bool holds_group = attributes.fifo && record.epoch != 0 && record.due_ms > now.ms;
        return !is_lossless() || !(is_leaving(record) || holds_group);
    }
    // Returns the oldest live message from `from` on that has not expired, or no_message.
    MessageSeq next_unexpired(MessageSeq from, ClusterTime now) const;
    // Returns the oldest live message that is not past retention, or no_message. No ready message before it counts.
    MessageSeq first_current(ClusterTime now) const;
    bool is_in_batch(MessageSeq seq) const;
    const Backlog* backlog_of(SubscriptionId id) const { return extras ? extras->backlogs.find(id) : nullptr; }
    // A pause lets no batch begin, but one in flight is still finished.
    bool delivers(const Backlog& backlog) const { return backlog.batch || (attributes.paused & receives_paused) == 0; }
    bool has_deliveries() const;
    // Returns what counts for the totals of the group's queues.
    const Counters& counted() const {
        static constexpr Counters none;
        return attributes.topic ? none : counters;
    }
};

// explain.cc: says why the message stands still; with `seq` 0, why the queue does.
std::vector<Finding> explain(const QueueData& data, MessageSeq seq, ClusterTime now);
// redrive.cc: returns the next messages for the active redrive. With a `source` only its dead letters count.
std::vector<MessageSeq> next_to_redrive(const QueueData& data, std::optional<QueueId> source, size_t count_max,
                                        ClusterTime now);
// transfers.cc
TransferWork transfer_work(const QueueData& data, ClusterTime now);
// deliveries.cc
Transfers topic_transfers(const QueueData& data);
TransferWork delivery_work(const QueueData& data, SubscriptionId subscription);

class QueueState {
public:
    QueueState(QueueId id, CatalogueVersion version, const EnsureQueue& record, const GroupBounds& bounds);
    // Restores a queue from a snapshot; `data` is valid.
    QueueState(QueueId id, Shared<QueueData> data, const GroupBounds& bounds);

    // The commands. An Error in the reply means that nothing was changed.
    Reply send(ApplyContext& ctx, const Send& command);
    // Returns the reply to a send that would change nothing at `now`, since the queue is full or all messages are too
    // large; nothing if it might change something.
    std::optional<SendReply> refusal(const Send& command, ClusterTime now) const;
    ErrorCode obstacle(uint64_t bytes, bool may_drop) const;  // see GroupState
    Reply receive(ApplyContext& ctx, const Receive& command);
    Reply remove(ApplyContext& ctx, const Delete& command);
    Reply change_visibility(ApplyContext& ctx, const ChangeVisibility& command);
    Reply purge(ApplyContext& ctx);
    Reply begin_transfer(ApplyContext& ctx, const BeginTransfer& command);
    Reply admit_transfer(ApplyContext& ctx, const AdmitTransfer& command);
    Reply end_transfer(ApplyContext& ctx, const EndTransfer& command);
    Reply discard_backlog(ApplyContext& ctx, const DiscardBacklog& command);
    Reply start_redrive(ApplyContext& ctx, const StartRedrive& command, UserId starter);
    Reply cancel_redrive(const CancelRedrive& command);
    Reply take_share(ApplyContext& ctx, const TakeShare& command);
    Reply note_share(ApplyContext& ctx, const NoteShare& command);
    Reply restore(ApplyContext& ctx, const RestoreMessages& command);
    void set_attributes(CatalogueVersion version, const Attributes& attributes);
    // Retires all messages; the queue is about to go.
    void retire(ApplyContext& ctx);
    // Takes out a live message whose body another copy of the queue keeps. Only retire() may follow.
    void give_away(MessageSeq seq) { data_.edit().table.erase(seq); }
    // Returns the deliveries of an earlier receive whose leases still stand.
    ReceiveReply redeliver(ClusterTime now, const ReceiveReply& first) const;

    // Returns the messages that a receive with this attempt id would hand out again; none if it counts as a new one.
    std::vector<MessageSeq> attempted(const IdHash& attempt, ClusterTime now) const;

    // Ends leases and delays that are due, in the order of (time, message); returns how many.
    size_t sweep_due(ApplyContext& ctx, size_t count_max);
    // Expires what is past retention; then, with overflow = drop_oldest, drops what is too much since
    // the maximum was lowered. Returns how many.
    size_t sweep_excess(ApplyContext& ctx, size_t count_max);
    size_t free_expired(ClusterTime now, size_t count_max) { return extras().free_expired(now, count_max); }
    // Return when sweep_due() and sweep_excess() have work next: 0 if they have some now, never() if they have none.
    ClusterTime due_deadline() const;
    ClusterTime excess_deadline() const;

    QueueId id() const { return id_; }
    const QueueData& data() const { return *data_; }
    Shared<QueueData> share() const { return data_; }
    Usage usage() const {
        return {data_->counters.live() + (data_->extras ? data_->extras->weight() : 0), data_->counters.live_bytes};
    }
    bool has_ready(ClusterTime now) const;
    size_t memory_bytes() const;
    const DueIndex& due() const { return due_; }
    // True if messages became ready since the last call.
    bool take_became_ready() { return std::exchange(became_ready_, false); }
    // Returns how many messages have expired without a receive since the last call.
    uint32_t take_expired_unreceived() { return std::exchange(expired_unreceived_, 0); }

    // The caller must not count this queue for any owner while it changes hands.
    void set_owner(UserId owner) { data_.edit().owner = owner; }
    void set_level(uint32_t level) { data_.edit().level = level; }
    // This brings back expired messages that the sweep has not reached.
    void restart_retention(ClusterTime from) {
        data_.edit().retention_from = from;
        became_ready_ = true;
    }
    void set_place(CatalogueVersion home, CatalogueVersion move) {
        data_.edit().home = home;
        data_.edit().move = move;
    }

    Scheduled due_place;
    Scheduled excess_place;
    // When the queue was last swept. Work that was left then waits behind the queues that were not swept since.
    ClusterTime due_turn;
    ClusterTime excess_turn;
    Usage counted;           // as the group counts it
    bool announced = false;  // stands in the group's list of ready queues

private:
    QueueExtras& extras() { return data_.edit().edit_extras(); }
    // Each change of a message's stage ends with this.
    void staged(MessageSeq seq, Stage before, Stage after) {
        if (data_->extras) follow_in_extras(seq, before, after);
    }
    void follow_in_extras(MessageSeq seq, Stage before, Stage after);
    std::optional<Error> check_batch(const Send& command) const;
    using FullGroups = std::map<uint64_t, SendResult>;  // of one send to a FIFO queue: the refusal of each group
    SendResult send_one(ApplyContext& ctx, const Send& command, const SendEntry& entry, const Route* route,
                        FullGroups& full_groups);
    MessageSeq original_of(const SendEntry& entry, ClusterTime now) const;
    MessageSeq append(ApplyContext& ctx, const SendEntry& entry, int64_t delay_ms, QueueId source);
    std::optional<SendResult> check(const Send& command, const SendEntry& entry) const;
    bool too_many(uint64_t live) const;
    bool too_much(uint64_t live_bytes, uint64_t bytes) const;
    bool full(uint64_t bytes) const;
    bool can_drop_for(uint64_t bytes) const;
    SendResult refused_as_full(uint64_t bytes) const;
    bool make_room(ApplyContext& ctx, uint64_t bytes, bool may_drop);
    ErrorCode remove_one(ApplyContext& ctx, const Receipt& receipt, bool accepts_late);
    ErrorCode change_one(ApplyContext& ctx, const VisibilityChange& change, bool renews_expired);
    bool foreign(const Receipt& receipt) const;
    void hand_out(ApplyContext& ctx, MessageSeq seq, int64_t visibility_ms, ReceiveReply& reply);
    void begin_lease(MessageSeq seq, MessageRecord& record, int64_t until_ms);
    void make_ready(MessageSeq seq, MessageState before);
    void end_lease_at(MessageSeq seq, int64_t until_ms, ClusterTime now);
    // ordered_receive.cc
    ReceiveReply receive_in_order(ApplyContext& ctx, const Receive& command, uint64_t count_max, int64_t visibility_ms);
    ReceiveReply repeat_attempt(ApplyContext& ctx, const std::vector<MessageSeq>& messages, int64_t visibility_ms);
    bool pass_over(ApplyContext& ctx, MessageSeq seq);
    // transfers.cc, dead_letters.cc, redrive.cc
    void set_aside(MessageSeq seq, int64_t due_ms);
    void open_batch(ApplyContext& ctx, Batch batch);
    BeginReply take_dead_letters(ApplyContext& ctx, QueueId target);
    void begin_redrive(ApplyContext& ctx, Redrive redrive, MessageSeq end, UserId starter);
    BeginReply take_for_redrive(ApplyContext& ctx, const BeginTransfer& command);
    void end_redrive_if_done(ClusterTime now);
    bool sift(ClusterTime now);
    // deliveries.cc
    void fan_out(ApplyContext& ctx, MessageSeq seq, const std::vector<Recipient>& recipients);
    void leave_backlog(ApplyContext& ctx, MessageSeq seq, SubscriptionId subscription);
    BeginReply begin_delivery(ApplyContext& ctx, const BeginTransfer& command);
    void end_delivery(ApplyContext& ctx, const EndTransfer& command);
    // queue_restore.cc
    void restore_one(ApplyContext& ctx, const SavedMessage& message, const Label& label);
    Reply admit_page(ApplyContext& ctx, const std::vector<SavedMessage>& messages);
    // Removes a live message and counts it in `gone`.
    void take_out(ApplyContext& ctx, MessageSeq seq, uint64_t& gone);
    // queue_sweep.cc. These return no_message if there is none.
    MessageSeq next_to_expire() const;
    MessageSeq next_to_drop() const;
    void drop_oldest(ApplyContext& ctx);

    bool became_ready_ = false;  // next to `announced`, so that both take one word
    uint32_t expired_unreceived_ = 0;
    QueueId id_;
    Shared<QueueData> data_;
    DueIndex due_;
    // A cache of next_to_expire(): each live message before this one is ready, or spared by retention.
    mutable MessageSeq spared_before_;
};

}  // namespace quern::queue
