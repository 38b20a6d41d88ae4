// Generated messages and filter policies. Each is drawn as a value and then written as text, so whether a filter matches
// is known without a parser. This shares no code with system/topic.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "system/base/prng.h"
#include "system/metadata/types.h"
#include "system/wire/client_messages.h"
#include "system/wire/publication.h"

namespace quern::harness {

// What filters can see in a message's attributes, or in its body.
struct MessageTraits {
    std::vector<std::string> colours{};  // none: the key is missing; several: it is an array
    std::optional<int64_t> size{};
    bool is_visible = false;  // the message has some attribute, or its body is a JSON object
};

struct TopicMessage {
    std::string body{};
    wire::Publication publication{};
    std::string group{};
    std::string deduplication{};
    MessageTraits in_attributes{};
    MessageTraits in_body{};

    // Returns the body and the encoded publication. No two drawn messages have the same.
    std::string content() const { return body + wire::encode_publication(publication).value(); }
    bool is_too_wide_for_raw() const { return publication.attributes.user.size() > wire::message_attributes_max; }
};

// `number` makes the message unique. In a FIFO topic it may be a duplicate of `earlier`, which may be null.
TopicMessage draw_topic_message(uint64_t number, bool fifo, const TopicMessage* earlier, Prng& random);

struct TopicFilter {
    // Each key of a branch must match, by any of its conditions. Those are positions in a table.
    using Key = std::vector<size_t>;
    using Branch = std::vector<Key>;

    std::vector<Branch> branches{};  // none: every message matches; several: $or
    metadata::FilterScope scope = metadata::FilterScope::attributes;
    std::string text{};

    bool matches(const TopicMessage& message) const;
};

TopicFilter draw_topic_filter(Prng& random);

// Says where a queue's message has come from.
struct CopySource {
    const TopicMessage& message;
    std::string_view topic;  // without its mark
    queue::MessageId id;
    ClusterId cluster;
    bool raw = true;
    bool in_fifo_queue = false;
};

// Returns how a received message differs from what its source must have made; empty if it does not.
std::string flaw_of_copy(const wire::ReceivedMessage& copy, const CopySource& source);

}  // namespace quern::harness
