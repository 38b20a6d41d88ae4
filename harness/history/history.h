// What clients asked and were answered, as values: the evidence that checkers judge. It does not depend on the
// simulator; histories of real processes look the same.
//
// Times are nanoseconds since the start of the run, on one clock that no client can see. Two operations overlap
// unless one returned before the other was invoked.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "system/base/error.h"
#include "system/queue/types.h"

namespace quern::harness {

enum class OpKind : uint8_t {
    send,
    receive,
    remove,
    change_visibility,
    purge,
    peek,
    status,
    create_queue,
    delete_queue,
    set_attributes,
    grant,
    revoke,
    redrive,         // messages of a dead-letter queue go back to where they came from
    change_members,  // nodes or voters come or go
    cancel_redrive,
    list_redrives,
    tag,
    untag,
    list_tags,
    lookup,  // finds a queue by its name
    list_queues,
    list_sources,  // the queues whose dead-letter queue this is
    add_permission,
    remove_permission,
    bad_request,  // malformed, out of range or wrongly signed; it must be refused
    count
};
constexpr size_t op_kind_count = static_cast<size_t>(OpKind::count);
std::string_view op_kind_name(OpKind kind);

enum class OpOutcome : uint8_t {
    ok,    // done
    fail,  // definitely not done, and never will be
    info,  // may have been done, or may yet be
    count
};
constexpr size_t op_outcome_count = static_cast<size_t>(OpOutcome::count);
std::string_view op_outcome_name(OpOutcome outcome);

enum class Protocol : uint8_t { native, sqs_json, sqs_query, count };
constexpr size_t protocol_count = static_cast<size_t>(Protocol::count);
std::string_view protocol_name(Protocol protocol);

// One message of a send.
struct SentMessage {
    uint64_t hash = 0;  // of its body and attributes
    uint32_t size_bytes = 0;
    int64_t delay_ms = -1;   // -1: the queue's
    std::string group_id;    // in a standard queue: the tenant
    std::string dedup_id;    // FIFO queues
    uint64_t body_hash = 0;  // for content-based deduplication
    uint8_t priority = 0;
    // These hold the answer, if the operation is ok.
    ErrorCode error = ErrorCode::ok;
    MessageSeq seq;
    int64_t limit = -1;
    int64_t actual = -1;
};

// One message of a receive or peek.
struct SeenMessage {
    MessageSeq seq;
    LeaseEpoch epoch;  // of its receipt; 0 in a peek
    uint32_t receive_count = 0;
    uint64_t hash = 0;
    uint32_t size_bytes = 0;
    ClusterTime sent;
    ClusterTime first_received;
    ClusterTime leased_until;                                 // SQS does not report it
    queue::MessageState state = queue::MessageState::leased;  // peek
    std::string group_id;
    std::string from_queue;  // dead letters: where it lay before
    MessageSeq from_seq;
    QueueId from_id;  // with from_seq, the id under which it was first sent
    std::string dedup_id;
    uint8_t priority = 0;  // SQS does not report it
};

// A receipt as a client used it. If it is not genuine, the client has altered it.
struct ReceiptUse {
    queue::Receipt receipt;
    bool genuine = true;
    int64_t visibility_ms = 0;         // change_visibility
    ErrorCode result = ErrorCode::ok;  // if the operation is ok
};

// The values of the attribute `late_deletes`, as in metadata::LateDeletes.
constexpr uint8_t late_deletes_as_cluster = 0;
constexpr uint8_t late_deletes_ignore = 1;
constexpr uint8_t late_deletes_accept = 2;

// Attributes for features that not every queue has.
struct QueuePolicy {
    bool fifo = false;
    int64_t dedup_window_ms = 0;  // 0: no deduplication
    uint32_t receives_max = 0;    // after so many receives a message becomes a dead letter; 0: never
    std::string dead_letter_queue;
    uint8_t late_deletes = late_deletes_as_cluster;
    uint8_t min_partitions = 1;
};

// One redrive, as a request names it or a response reports it.
struct RedriveInfo {
    uint64_t id = 0;
    queue::RedriveState state = queue::RedriveState::running;
    std::string destination;  // empty: each message's source
    uint32_t per_second = 0;
    uint64_t moved = 0;
    uint64_t to_move = 0;
};

// What an SQS call adds to an operation.
struct SqsDetails {
    std::string action;
    uint32_t attempts = 0;
    // The time that the client added on purpose: attempts that it abandoned, late retries and pauses.
    int64_t own_delay_ms = 0;
    uint32_t status = 0;    // of the last response; 0: there was none
    std::string error;      // the error code of SQS
    std::string violation;  // how a response departed from the SQS API; empty if none did
    // Attempts before the last one that may have taken effect, or may yet. Such a receive may hold leases that nobody
    // saw, and such a call may also reach a later queue of its name (docs/clients/sqs.md).
    uint32_t doubtful = 0;
    ErrorCode retried_after = ErrorCode::ok;  // the first trouble at a gateway that the call's success conceals
    bool forgery_accepted = false;            // `violation` is about a wrongly signed request that was served
    queue::MessageId withheld{};  // was in a receive's lost response but not in its retry's, though its lease still ran
    std::vector<QueueId> skipped{};  // the partitions that the last response of a receive names as having no leader
};

// Where in the log an operation was answered. It took effect at this index or before. SQS reports no position: only
// `queue` is set, and only if a message id or receipt in the response names it. In a partitioned queue that is the
// partition's id.
struct Position {
    QueueId queue;
    GroupId group;
    LogIndex index;
    ClusterTime time;
};

constexpr int64_t never_ns = INT64_MAX;

struct Operation {
    uint32_t client = 0;
    uint32_t ordinal = 0;  // within its client, from 0
    OpKind kind = OpKind::send;
    Protocol protocol = Protocol::native;
    std::string queue;
    std::string user;  // who asked; grant and revoke change the permissions of `subject`
    std::string subject;
    int64_t invoked_ns = 0;
    int64_t returned_ns = never_ns;  // never_ns: no answer yet
    int64_t deadline_ns = never_ns;  // must be answered until then; never_ns: there is no deadline
    OpOutcome outcome = OpOutcome::info;
    ErrorCode error = ErrorCode::ok;
    std::string detail;
    Position at;
    bool draining = false;  // asked after the faults, to empty the queues
    bool hostile = false;   // from a client that keeps no rules; no checker waits for the answer

    // Arguments and answers. Which are set depends on the kind.
    uint32_t messages_max = 0;   // receive, peek; listings: the page size
    int64_t wait_ms = 0;         // receive
    bool default_wait = false;   // receive: the queue's wait applies, and `wait_ms` is only an upper bound
    int64_t visibility_ms = -1;  // receive: -1 is the queue's
    std::vector<SentMessage> sent;
    std::vector<SeenMessage> seen;
    std::vector<ReceiptUse> receipts;
    QueueAttributes attributes;  // create, set; status: as reported
    uint32_t attribute_mask = 0;
    QueuePolicy policy;                       // create, set
    queue::Counters counters;                 // status
    uint64_t purged = 0;                      // SQS does not report it, nor any counter but ready, delayed and leased
    std::string attempt_id;                   // receive from a FIFO queue
    std::map<std::string, std::string> tags;  // create, tag; untag: the keys; list_tags: as reported
    std::string prefix;                       // list_queues
    std::string after;                        // list_queues, list_sources: the page starts after this name
    std::vector<std::string> names;           // list_queues, list_sources: as reported; status: permission labels
    bool more = false;                        // list_queues, list_sources: another page follows
    std::string label;                        // add_permission, remove_permission
    std::vector<RedriveInfo> redrives;        // redrive, cancel_redrive: one; list_redrives: oldest first
    SqsDetails sqs;

    bool is_sqs() const { return protocol != Protocol::native; }
    bool returned() const { return returned_ns != never_ns; }
    bool ok() const { return returned() && outcome == OpOutcome::ok; }
    // True if the operation may have had an effect.
    bool possible() const { return !returned() || outcome != OpOutcome::fail; }
    // Returns by when the operation had its effect, if it has any. That is never_ns for an unknown outcome, since a
    // request that a client gave up may still be on its way.
    int64_t settled_ns() const { return outcome == OpOutcome::info ? never_ns : returned_ns; }
};

// Returns a line for people: "t=1.250000 c3#17 send orders [2 messages] -> ok q=12 ix=40 …".
std::string to_string(const Operation& operation);

// A part of a run during which something held. Checkers compare pairs of them:
//   "before", "after": a trigger of overload, at equal offered load (L12)
//   "calm", "hot": without and with a flooded queue, which is `subject` (L13)
//   "sound", "one_slow": with all nodes sound, and with one that does not lead slow or gone (L14)
//   "unharmed", "attacked": without and with hostile clients (H5)
struct Phase {
    std::string name;
    int64_t from_ns = 0;
    int64_t until_ns = 0;
    std::string subject;
};

struct History {
    std::vector<Operation> operations;  // by invocation
    std::vector<Phase> phases;
    int64_t ended_ns = 0;
    // True if the queues were read until nothing was left, after every fault that could keep a message away.
    bool drained = false;
    bool accepts_late_deletes = false;  // the cluster's default, which stays the same throughout
};

// Reads the fields of a receipt from its bytes (docs/formats/receipt.md) without checking who made it.
queue::Receipt peek_receipt(ByteSpan bytes);

}  // namespace quern::harness
