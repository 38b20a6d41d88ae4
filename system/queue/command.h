// Commands of a data group and their replies. A command's bytes are spans into the log entry's payload;
// a live message keeps only where they are (BodyRef). Decided on by GroupState::apply; encoded by wire.
//
// Each mutating command names the queue by its incarnation (QueueId) and carries `record_version`: the
// catalogue version of the queue's record that the balancer used. The group refuses with
// needs_attributes when it holds an older record (or none), with stale_catalogue when it holds a newer.
#pragma once

#include <optional>
#include <variant>
#include <vector>

#include "system/base/body_ref.h"
#include "system/base/large_variant.h"
#include "system/base/result.h"
#include "system/queue/types.h"

namespace quern::queue {

struct SendEntry {
    // The body, the encoded message attributes, and the label (label.h); stored as they are. An empty content is stored
    // with offset 0.
    ByteSpan content;
    uint32_t body_bytes = 0;  // the body's part of content
    int64_t delay_ms = -1;    // -1: the queue's
    uint32_t label_bytes = 0;
    // The leader adds these with hash_label(), so that the other replicas need not hash.
    uint64_t group = 0;
    IdHash deduplication{};
};

inline int64_t delay_of(const SendEntry& entry, const Attributes& attributes) {
    return entry.delay_ms < 0 ? attributes.delay_ms : entry.delay_ms;
}

struct Send {
    std::vector<SendEntry> entries;  // each is accepted or refused by itself, in order
    bool may_expire_unseen = false;  // a delay that outlasts the retention is accepted, as in SQS
    std::string routes{};            // of a publish: the recipients of each entry (routes.h)
};
struct Receive {
    uint32_t messages_max = 1;
    int64_t visibility_ms = -1;                      // -1: the queue's
    uint64_t bytes_max = limits::receive_bytes_max;  // at least one message is handed out all the same
    IdHash attempt{};                                // of the receive attempt id; only FIFO queues look at it
};
struct Delete {
    std::vector<Receipt> receipts;
    // From lossless_level on, in a standard queue: the receipt of an earlier receive counts like that of the latest.
    bool accepts_late = false;
};
constexpr int64_t lease_as_it_is = -1;  // a visibility that only goes with an error
struct VisibilityChange {
    Receipt receipt;
    int64_t visibility_ms = 0;  // from now; 0 makes the message ready at once
    std::string error{};        // becomes the message's last error, unless it is empty
};
struct ChangeVisibility {
    std::vector<VisibilityChange> changes;
    // From lossless_level on, in a standard queue: an expired lease is renewed if its message was not received since.
    bool renews_expired = false;
};
// Removes all messages sent before this log index.
struct Purge {};
// Creates or updates the queue in this group. A version below the group's catalogue_floor() is refused
// with stale_catalogue: the queue may have been dropped since.
struct EnsureQueue {
    Attributes attributes;
    // The catalogue version at which the sender saw that the queue exists; it is compared with the floor, so that a
    // queue whose record is old can be ensured after another one was dropped. If it is below record_version (as 0 is),
    // record_version is compared instead.
    CatalogueVersion as_of;
    // The user whose share of the nodes' memory and disks the queue's messages take. 0: a queue that the group knows
    // already keeps its owner.
    UserId owner{};
    // The version at which the queue's last move was decided; 0: it never moved. A queue that has moved is not begun
    // anew, and a closed copy opens only if this is later than the move that closed it.
    CatalogueVersion home{};
};
// The catalogue deleted the queue at version `record_version`. Idempotent.
struct DropQueue {};
// Lets time pass: due leases, delays and retention are swept. Proposed by the leader's driver.
struct Tick {};

// The next three move a queue between groups (docs/internals/queues.md, tests/models/queue_move). Each may come twice, or
// late.

// Closes the queue for the move that began at `record_version`. It then answers queue_moving to everybody, and time
// does not pass in it. over_limit: it is too long to move, and stays open.
struct SealQueue {};
// Makes a closed copy of the queue, for the move that began at `record_version`. overloaded: this group's time has not
// reached that of the image yet. A pre-copy is adopted in the same way; it never opens, and the image replaces it.
struct AdoptQueue {
    ByteSpan image;          // see queue_image.h
    CatalogueVersion as_of;  // the move was still under way at this version; it is compared with the floor
};
// Drops a copy that is older than the decision at `record_version`.
struct DropCopy {};

// The next three take a batch of messages to another queue. Each may come twice, or late.

// Makes a batch for `target`, unless one is under way: of dead letters, or for the redrive. Without a target it only
// does what needs none: it revives dead letters, or finds that the redrive is over.
struct BeginTransfer {
    QueueId target;
    uint64_t redrive = 0;
    QueueId source{};  // a redrive without a destination takes only dead letters of this queue
    // In a topic, the batch comes from this subscription's backlog.
    SubscriptionId subscription{};
    MessageSeq diverts_through{};  // if not 0, the target is the dead-letter queue, and gets no later message
};
// Takes the batch in, as far as there is room. Each batch is judged once; a repetition gets the first reply.
struct AdmitTransfer {
    QueueId source;
    uint64_t batch = 0;
    ClusterTime begun{};
    std::string source_name{};          // empty unless these are dead letters
    std::vector<MessageSeq> numbers{};  // that the entries have in the source, ascending
    std::vector<SendEntry> entries{};
    // A topic delivers them, so the queue's delay and drop_oldest apply. `source` is then the subscription's id.
    bool like_sends = false;
};
// Removes the messages of the batch up to `through`, and keeps the others. With batch 0 it only notes the obstacle.
struct EndTransfer {
    uint64_t batch = 0;
    MessageSeq through{};
    ErrorCode obstacle = ErrorCode::ok;
    uint64_t redrive = 0;  // whose obstacle it is; 0: the dead letters'
    bool fails = false;    // the redrive ends because of it
    SubscriptionId subscription{};
};
// Removes some messages up to `through` from a subscription's backlog, oldest first, but none of its batch in flight.
// The PurgeReply says how many; it has to be repeated until that is 0.
struct DiscardBacklog {
    SubscriptionId subscription{};
    MessageSeq through{};
};

// Narrows a redrive to some dead letters.
struct Choice {
    std::string source{};                // the queue of which they are dead letters; empty: any
    std::optional<std::string> error{};  // their last error; empty: they have none
    bool operator==(const Choice&) const = default;
    explicit operator bool() const { return !source.empty() || error; }
};
// Begins to move the messages that are in the queue now. already_exists while another redrive is active.
struct StartRedrive {
    std::string destination;
    uint32_t per_second = 0;
    Choice choice{};
    std::vector<RedriveShare> shares{};  // from evidence_level on
};
// not_found if the redrive is not remembered, invalid_argument unless it runs. A batch under way still moves.
struct CancelRedrive {
    uint64_t id = 0;
};

// From evidence_level on, the next two carry out a share of a redrive. Each may come twice, or late.

// Begins the share in its partition as a redrive with the same id, unless the partition has had this or a later one.
struct TakeShare {
    uint64_t redrive = 0;
    std::string destination{};
    uint32_t per_second = 0;
    MessageSeq end{};
    UserId starter{};
    bool cancels = false;  // it is then cancelled, so a late command cannot begin it
};
// Tells the first partition how far the current share is. Once that has ended, it is the next one's turn.
struct NoteShare {
    uint64_t redrive = 0;
    QueueId partition{};
    RedriveState state = RedriveState::running;
    uint64_t moved = 0;
    ErrorCode obstacle = ErrorCode::ok;
};

// The next two are for backups (docs/adr/0018).

// Tells all replicas of a cut. The state does not change; replica/service/cut_service.h acts on it.
struct HoldCut {
    enum class Step : uint8_t { begin = 0, keep, end };
    ClusterTime at;
    Step step = Step::begin;
};
// Appends the messages of a page (backup_page.h) to a paused queue. They bear their new ids, and those that the queue
// has had already are left out. So a repetition changes nothing. A page that names a target is admitted like a batch.
struct RestoreMessages {
    ByteSpan page;
};

// From evidence_level on: the retention of all messages of the group counts from this time at the earliest.
struct RestartRetention {
    ClusterTime from;
};

struct Command {
    QueueId queue;  // 0 for Tick
    CatalogueVersion record_version;
    UserId principal;  // who asked, for audit (Q19)
    Token token;
    LargeVariant<Send, Receive, Delete, ChangeVisibility, Purge, EnsureQueue, DropQueue, Tick, SealQueue, AdoptQueue,
                 DropCopy, BeginTransfer, AdmitTransfer, EndTransfer, StartRedrive, CancelRedrive, HoldCut,
                 RestoreMessages, RestartRetention, TakeShare, NoteShare, DiscardBacklog>
        operation;
};

// --- replies --------------------------------------------------------------------------------------

struct SendResult {
    ErrorCode error = ErrorCode::ok;  // queue_full, queue_paused, message_too_large, invalid_argument
    MessageSeq seq;                   // of a duplicate: that of the first message
    int64_t limit = -1;
    int64_t actual = -1;
};
struct Delivery {
    MessageSeq seq;
    LeaseEpoch epoch;
    BodyRef content;
    uint32_t body_bytes = 0;
    uint32_t receive_count = 0;
    ClusterTime sent;
    ClusterTime first_received;
    ClusterTime leased_until;
    uint32_t label_bytes = 0;
    uint64_t lane = 0;  // the same for the messages of one group and priority
};
struct SendReply {
    std::vector<SendResult> results;
};
struct ReceiveReply {
    std::vector<Delivery> deliveries;  // in the order in which they are to be worked on
    // The receive met these and did not hand them out. They are dead letters now, or have expired. A repetition does
    // not name them.
    std::vector<MessageSeq> passed{};
    bool cut_short = false;  // it has passed as many as it may
};
struct DeleteReply {
    std::vector<ErrorCode> results;  // ok also when the message is gone already, or was received again
    uint32_t late_ignored = 0;       // what it added to Counters::late_deletes_ignored; 0 in a repetition
};
struct ChangeVisibilityReply {
    std::vector<ErrorCode> results;  // ok or receipt_stale; over_limit if an expired lease finds no room
};
struct PurgeReply {
    uint64_t purged = 0;  // live messages at the fence; their removal may go on in slices
    // Only for an SDK call: the version of the queue's record at the fence. Partitions with a higher id came later.
    CatalogueVersion record_version{};
};
struct BeginReply {
    std::vector<MessageSeq> taken;  // empty if no batch began
    std::vector<MessageSeq> revived;
};
struct AdmitReply {
    MessageSeq through;                  // the last message that was taken in; 0: none
    ErrorCode obstacle = ErrorCode::ok;  // why the next one was not
};
struct RedriveReply {
    uint64_t id = 0;
    uint64_t moved = 0;
};
struct Done {};  // the other commands without a token

// What applying one command yielded. An Error here is definite: nothing was changed.
struct Reply {
    LargeVariant<SendReply, ReceiveReply, DeleteReply, ChangeVisibilityReply, PurgeReply, Done, Error, BeginReply,
                 AdmitReply, RedriveReply>
        result;
    bool repeated = false;  // the token was seen before; this is the first application's result
};

}  // namespace quern::queue
