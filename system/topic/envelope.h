// The JSON document in which SNS wraps a message.
#pragma once

#include <string>
#include <string_view>

#include "system/topic/delivery.h"
#include "system/wire/publication.h"

namespace quern::topic {

// Which message an envelope holds. The envelope's size does not depend on this.
struct Stamp {
    queue::MessageId id{};
    MessageSeq seq{};
    ClusterTime published{};
};

// `body` is UTF-8. The size is the sum of a part for the sender and a part for the body and the publication.
std::string envelope_of(const Sender& sender, const Stamp& stamp, std::string_view body,
                        const wire::Publication& publication);

// Returns a bound on the second part, for a body and an encoded publication of so many bytes together. The six bytes in
// front of each attribute pay for its punctuation.
constexpr size_t enveloped_bytes_bound(size_t stored_bytes) { return 6 * stored_bytes + 64; }

}  // namespace quern::topic
