// One operation of the workload as data: what a client asks, and when. A plan may list its operations instead of
// having them drawn, so that some can be left out while the others stay as they were. One line each, after the word
// `op`:
//
//     c2#7 at=1.250000000 send queue=0 body=16 body=40,delay=200
//     c2#8 at=1.500000000 receive queue=0 max=10 wait=0 visibility=500
//     c2#9 at=2.000000000 delete queue=0 receipt=8.0 receipt=8.1,flip=3:255
//
// The fields are client and ordinal, the time since the clients began, the kind, and the number of the queue, then
// the arguments of the kind. `receipt=8.1` is the second message that operation #8 of the same client received;
// `flip=BYTE:MASK` alters the receipt before it is used. Receipts that were never received are left out, and so is an
// operation that has none left. docs/formats/plan.md lists all arguments.
//
// Group ids, deduplication ids, tags and error texts are numbers here. harness/workload/texts.h turns them into text.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "harness/history/history.h"
#include "harness/plan/queue_numbers.h"
#include "system/base/result.h"

namespace quern::harness {

// A message of at least this size differs from all others.
constexpr uint32_t unique_message_bytes = 16;
constexpr uint32_t planned_attributes_max = 10;

struct PlannedBody {
    uint32_t size_bytes = 0;
    int64_t delay_ms = -1;  // -1: the queue's
    uint32_t group = 0;     // the message group or tenant; 0: none
    uint32_t dedup = 0;     // the deduplication id; 0: none
    uint8_t priority = 0;
    uint8_t attributes = 0;  // how many message attributes it has
    uint32_t same = 0;       // unless it is 0, bodies with this number and size are equal; they are short
    bool operator==(const PlannedBody&) const = default;
};

struct PlannedReceipt {
    uint32_t ordinal = 0;    // which receive it came from
    uint32_t part = 0;       // which message of that receive
    int32_t flip_byte = -1;  // -1: genuine
    uint8_t flip_mask = 0;
    int64_t visibility_ms = 0;  // change_visibility
    uint32_t error = 0;         // change_visibility: the error text; 0: none
    bool operator==(const PlannedReceipt&) const = default;
};

// Queue attributes by their names in metadata/validate.h, and `dead_letter_queue` as a queue's number or no_queue.
using PlannedSettings = std::map<std::string, int64_t>;
constexpr const char* dead_letter_setting = "dead_letter_queue";
constexpr const char* late_deletes_setting = "late_deletes";  // its values are those of metadata::LateDeletes
constexpr const char* min_partitions_setting = "min_partitions";
constexpr int64_t no_queue = -1;

struct PlannedOperation {
    uint32_t client = 1;
    uint32_t ordinal = 0;
    int64_t at_ns = 0;
    OpKind kind = OpKind::send;
    uint64_t queue = 0;
    std::vector<PlannedBody> bodies;       // send
    std::vector<PlannedReceipt> receipts;  // delete, change_visibility
    uint32_t messages_max = 1;             // receive, peek; listings: the page size
    int64_t wait_ms = 0;                   // receive; -1: the queue's
    int64_t visibility_ms = -1;            // receive; -1: the queue's
    uint64_t from_seq = 0;                 // peek
    uint64_t like_queue = 0;               // set_attributes: takes those of the queue of this number
    uint32_t mask = 0;                     // set_attributes: which of them
    Protocol protocol = Protocol::native;  // native all the same if SQS is off, or cannot express the operation
    uint64_t variant = 0;                  // over SQS: chooses what the operation leaves open
    uint32_t attempt = 0;                  // receive: the attempt id; 0: none
    std::optional<uint64_t>
        explain;               // status, peek: also sends an explain request for this message, or 0 for the queue
    PlannedSettings settings;  // create_queue, set_attributes
    bool defaults =
        false;  // create_queue: the settings change the product's defaults instead of the queue's usual ones
    std::map<uint32_t, uint32_t> tags;    // create_queue, tag; untag: the keys
    uint32_t label = 0;                   // add_permission, remove_permission
    std::string prefix;                   // list_queues
    std::string after;                    // list_queues, list_sources
    std::optional<uint64_t> destination;  // redrive; none: each message's source
    uint32_t per_second = 0;              // redrive; 0: no limit
    uint64_t redrive_id = 0;              // cancel_redrive

    bool operator==(const PlannedOperation&) const = default;
    std::string to_string() const;
    static Result<PlannedOperation> parse(const std::string& line);
};

}  // namespace quern::harness
