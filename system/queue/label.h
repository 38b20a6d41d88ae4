// A message's label: what decides its place among others, and where it came from. It is stored at the end of the content
// (docs/formats/label.md), so its texts take no memory. Most messages have none.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "system/queue/command.h"

namespace quern::queue {

// The past of a dead letter. Only the cluster may write it.
struct Origin {
    std::string_view queue;  // of which it is a dead letter
    // These reach back through all queues of which it was one.
    MessageId id{};
    ClusterTime sent{};
    ClusterTime first_received{};
    uint32_t receive_count = 0;
    std::string_view error{};  // the last one that a consumer has named
    bool operator==(const Origin&) const = default;
};

struct Label {
    std::string_view group{};  // in a standard queue: the tenant
    std::string_view deduplication{};
    uint8_t priority = 0;       // higher ones go first
    std::string_view sender{};  // the sender's account, if it is not the queue's
    std::optional<Origin> origin{};
    bool operator==(const Label&) const = default;
};

// True for 1 to 128 letters, digits and punctuation marks of ASCII.
bool is_label_id(std::string_view id);
// True for up to 256 bytes, of which none is a control character of ASCII.
bool is_last_error(std::string_view text);
// Returns what memory holds of a dead letter's last error: 0 only if it has none.
uint32_t hash_error(std::string_view text);
// Returns how many bytes it has appended: none for an empty label.
uint32_t append_label(const Label& label, std::string& content);
// Reads the last `label_bytes` of a content, to which the result refers. Returns nothing if they are no label.
std::optional<Label> decode_label(ByteSpan content, uint32_t label_bytes);
// Reads only the priority, of a label that is sound.
inline uint8_t priority_in(ByteSpan content, uint32_t label_bytes) {
    return label_bytes == 0 ? 0 : content[content.size() - label_bytes];
}

IdHash hash_id(std::string_view id);
// Returns the deduplication id that a body stands for: its SHA-256 in hexadecimal.
std::string id_of_body(ByteSpan body);
// Sets the entry's hashes, as a queue with these attributes needs them.
void hash_label(SendEntry& entry, const Attributes& attributes);

}  // namespace quern::queue
