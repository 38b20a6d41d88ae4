// Encodes the reply to a command with a token in the few bytes that are kept for a repetition. Of a receive only
// message and lease epoch are kept; the rest is read from the message when it is asked again.
#pragma once

#include <optional>
#include <string>

#include "system/queue/command.h"

namespace quern::queue {

enum class OperationKind : uint8_t {
    send = 1,
    receive = 2,
    remove = 3,
    change_visibility = 4,
    purge = 5,
    redrive = 6,  // its start, or its end
};

// Returns the kind of a command that tokens apply to; nullopt for the others, which are idempotent by themselves.
std::optional<OperationKind> token_kind(const Command& command);

struct StoredReply {
    OperationKind kind{};
    QueueId queue;
    Reply reply;  // deliveries hold only seq and epoch
};

// Encodes a reply. A single send takes at most 15 bytes while queue and message numbers stay below 2^28, so that it
// fits into a std::string without an allocation.
std::string store_reply(OperationKind kind, QueueId queue, const Reply& reply);
// The same for an SDK call. A send whose results differ takes fewer bytes, and its refusals lose their actual values.
std::string store_short_reply(OperationKind kind, QueueId queue, const Reply& reply);
// Decodes a reply; nullopt if the bytes were not made by one of these two.
std::optional<StoredReply> load_reply(std::string_view bytes);
// Returns the queue of a reply that store_reply made, without decoding the rest.
QueueId queue_of_reply(std::string_view bytes);
// True if the bytes are a reply to this kind of command, and no error.
bool is_reply_to(OperationKind kind, std::string_view bytes);

// Encodes that the tokens of an SDK call are refused up to the number `through`. queue_of_reply() reads this too.
std::string store_refusal(QueueId queue, uint64_t through);
// Returns that number; nullopt if the bytes were not made by store_refusal.
std::optional<uint64_t> load_refusal(std::string_view bytes);

}  // namespace quern::queue
