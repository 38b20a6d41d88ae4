// The replicated state machine of one data group: many queues, their messages, leases and sessions.
// Pure and deterministic: the same entries give the same state on every replica, compiler and build
// (R16). Bodies stay outside: a live message costs one record of at most 64 bytes, in pages of a
// table per queue that are shared with a frozen snapshot until changed (copy on write).
//
// Time is the cluster time stamped into entries; it never goes back. Work that time makes due (leases
// that end, delays that pass, retention) is done at the start of an entry, at most
// GroupBounds::swept_per_entry_max messages each; the rest waits for the next entry. Purged and
// dropped messages are out of sight at once and freed in slices the same way.
#pragma once

#include <functional>
#include <memory>
#include <set>
#include <vector>

#include "system/base/session/session_image.h"
#include "system/base/state_bounds.h"
#include "system/queue/command.h"
#include "system/queue/transfer/queue_image.h"

namespace quern::queue {

class GroupCut;
class GroupState;

// A state fixed at one index, while the group goes on. Cheap to make.
class FrozenGroup {
public:
    virtual ~FrozenGroup() = default;
    // Returns the next part of the encoded state (docs/formats/group_state.md), about `bytes_target` long; empty after
    // the last. The whole is the same for equal states, whatever the slicing.
    virtual Buffer next_chunk(size_t bytes_target) = 0;
    // Returns the next live bodies in order of (queue, seq), at most `count_max`; empty after the last.
    virtual std::vector<BodyRef> next_bodies(size_t count_max) = 0;
};

// Returns invalid_argument if the number of messages or the length of their leases is out of range.
Result<void> check_receive(const Receive& command);

class GroupState {
public:
    // The bounds are the same on all replicas.
    explicit GroupState(const GroupBounds& bounds = {});
    ~GroupState();
    GroupState(GroupState&&) noexcept;
    GroupState& operator=(GroupState&&) noexcept;

    // --- applying -------------------------------------------------------------------------------
    // Starts entry `index` (the previous one + 1; noop and configuration entries count too) at
    // max(time(), stamped), and sweeps. `stamped` 0 leaves time as it is. A `level` above level() takes effect
    // first, so every replica changes its rules at the same entry. Until then a new group applies the oldest rules.
    void begin_entry(LogIndex index, ClusterTime stamped, uint32_t level);
    // Applies the entry's next command. Repetition is looked up before anything else; what is remembered
    // for a token is every reply but needs_attributes, stale_catalogue, queue_moving and an empty receive,
    // which may all be asked again with the same token (session_table.h says what is forgotten when). The
    // commands that no client sends are idempotent and take no token. Its spans must lie in [payload, payload + size); the
    // positions of bodies are taken relative to `payload`.
    Reply apply(const Command& command, const uint8_t* payload);

    // The next four are taken after every entry, on every replica: they grow until then.
    // Bodies that died since the last call (deleted, expired, purged, dropped), for the body store.
    std::vector<BodyRef> take_dead_bodies();
    // Queues in which messages became ready since the last call, sorted, without repeats; and queues
    // that were dropped or closed. The leader's driver wakes its long polls with them.
    std::vector<QueueId> take_ready_queues();
    std::vector<QueueId> take_dropped_queues();
    // Returns how many messages of each queue have expired without a receive since the last call.
    std::map<QueueId, uint64_t> take_expired_unreceived();
    // Queues that have come to need a courier since the last call.
    std::vector<QueueId> take_courier_queues();

    // --- asking (leader's driver; no effect) ----------------------------------------------------
    LogIndex index() const;
    ClusterTime time() const;
    // Returns the feature level whose rules the group applies; 0 for all levels below lossless_level.
    uint32_t level() const;
    // Returns the earliest time at which an entry would have work to do; never() if none. The driver proposes a Tick
    // then. Equals time() while sliced work is left.
    ClusterTime next_deadline() const;
    // Returns when the queue's next lease or delay ends. Messages that are not ready yet may be so from then on.
    ClusterTime next_due(QueueId queue) const;
    bool has_queue(QueueId queue) const;  // a closed copy does not count
    // Returns the move for which this group has a closed copy of the queue; 0 if it has none.
    CatalogueVersion closed_by(QueueId queue) const;
    // Returns what to tell a request that has lost its queue here: queue_moving if the queue may live on, in this group
    // or another; else queue_does_not_exist.
    ErrorCode absence(QueueId queue) const;
    // Returns the image of a closed copy, without the contents of messages before `contents_from`. over_limit if the
    // whole would be too large. O(messages + remembered replies).
    Result<QueueImageParts> image_of(QueueId queue, MessageSeq contents_from = {}) const;
    // Returns the pre-copy of the messages before `end`; nothing unless the queue is open and short enough to move, and
    // the move is not over.
    std::optional<QueueImageParts> precopy_of(QueueId queue, CatalogueVersion move,
                                              MessageSeq end = MessageSeq{UINT64_MAX}) const;
    // True if a receive now would hand out or pass over something, or be refused because of the limit of leases.
    bool has_ready(QueueId queue) const;
    // Returns for how many receives of one message there is something: ready messages, or open groups of a FIFO queue.
    uint64_t ready_count(QueueId queue) const;
    // Returns what this send would add to ready_count() if it were applied now, as far as a receive could take it. Of a
    // FIFO queue it counts only lanes that are not in `opened`, and adds them. An estimate (ready_estimate.cc).
    uint64_t would_make_ready(const Command& send, std::set<uint64_t>& opened) const;
    // True if a receive with this attempt id would get the messages of an earlier one.
    bool remembers(QueueId queue, const IdHash& attempt) const;
    // These are about an open queue. Where they take a subscription, they are about that one's backlog in a topic.
    Transfers transfers(QueueId queue) const;
    TransferWork transfer_work(QueueId queue, SubscriptionId subscription = {}) const;
    // Returns the subscriptions of a topic that have a backlog, by id; during a pause, those with a batch in flight.
    std::vector<SubscriptionId> backlogs_to_deliver(QueueId topic) const;
    // Returns what the queue would contribute to a redrive that begins now; no partition if it has no messages.
    RedriveShare redrive_share(QueueId queue) const;
    std::vector<Finding> explain(QueueId queue, MessageSeq seq, ClusterTime now) const;
    // Returns the messages of the batch under way.
    std::vector<Delivery> batch(QueueId queue, SubscriptionId subscription = {}) const;
    // Returns the last errors of those messages, or nothing if none has one.
    std::vector<std::string> errors_of_batch(QueueId queue) const;
    // Returns the open queues that have dead letters or an active redrive, and the topics that have to deliver.
    const std::set<QueueId>& courier_queues() const;
    // True if the result of an earlier command with this one's token is still remembered.
    bool remembers(const Command& command) const;
    const Attributes* attributes(QueueId queue) const;  // nullptr: unknown queue
    CatalogueVersion record_version(QueueId queue) const;
    CatalogueVersion catalogue_floor() const;
    Counters counters(QueueId queue) const;
    Usage usage(QueueId queue) const;
    // Returns why the queue would take in no message of this size from another queue; ok if it might.
    ErrorCode obstacle(QueueId queue, uint64_t bytes, bool may_drop = false) const;
    // Returns the reply to a send that would change nothing at `now`, since the queue is full or all messages are too
    // large for it; nothing if it might change something.
    std::optional<SendReply> refusal(QueueId queue, const Send& command, ClusterTime now) const;
    UserId owner(QueueId queue) const;
    // Returns what the queues of this owner hold together.
    Usage usage(UserId owner) const;
    // Returns the bytes of all live messages' bodies. O(owners).
    uint64_t live_bytes() const;
    size_t queue_count() const;
    const std::set<QueueId>& topics() const;  // those among them
    std::vector<QueueId> queues() const;      // sorted, with closed copies; O(queues)
    // Up to `count_max` live messages with seq >= from, oldest first, without leasing; for Peek.
    using MessageState = quern::queue::MessageState;
    struct Peeked {
        Delivery message;
        MessageState state{};
    };
    std::vector<Peeked> peek(QueueId queue, MessageSeq from, size_t count_max) const;
    // Returns when the oldest live message was sent; never() if there is none.
    ClusterTime oldest_sent(QueueId queue) const;
    // Counts the messages of all queues as Usage does, and purged or dropped ones that are not freed yet.
    uint64_t messages() const;
    uint64_t memory_bytes() const;
    // The part of memory_bytes() that remembers what was answered to which token.
    uint64_t session_memory_bytes() const;

    // --- for people who watch (summaries.cc) ----------------------------------------------------
    // Returns the messages of all open queues.
    const MessageCounts& message_counts() const;
    // Returns what has happened since the last call.
    MessageEvents take_events();
    struct Summary {
        QueueId queue;
        Counters counters;
        uint64_t dead_letters = 0;  // at most so many; 0 unless its oldest or its newest message is one
        ClusterTime oldest_sent;
        bool receives_paused = false;
        uint64_t leaving = 0;  // dead letters and redriven messages that wait for another queue to accept them
        uint64_t moved = 0;
        bool is_topic = false;  // transfers() then has its backlogs
    };
    std::optional<Summary> summary(QueueId queue) const;  // nothing unless the queue is open
    // Visits the open ones among the next `count_max` queues behind `after`. Returns the last one; 0 if none follows.
    QueueId survey(QueueId after, size_t count_max, const std::function<void(const Summary&)>& visit) const;
    // Returns when this lease began; nothing if it has ended.
    std::optional<ClusterTime> lease_begun(const Receipt& lease) const;

    // --- snapshots and checking -----------------------------------------------------------------
    std::unique_ptr<FrozenGroup> freeze() const;
    // Fixes the messages for a backup. `at` is not before time(). O(queues).
    std::unique_ptr<GroupCut> cut(ClusterTime at) const;
    // Rebuilds from all chunks of a snapshot in order. corrupt if they do not decode.
    static Result<GroupState> restore(const std::vector<Buffer>& chunks, const GroupBounds& bounds = {});
    // A hash that every apply changes with the command's effect; equal on all replicas at one index (R5). Carried in
    // snapshots.
    uint64_t rolling_hash() const;
    // A hash of the whole logical state; O(messages).
    uint64_t state_hash() const;
    // Asserts counters against recomputation, heaps against states, conservation. O(messages).
    void check_invariants() const;

private:
    class Impl;
    std::unique_ptr<Impl> impl_;
};

}  // namespace quern::queue
