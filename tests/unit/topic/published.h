// A message as a topic stores it.
#pragma once

#include "system/queue/label.h"
#include "system/wire/client_messages.h"
#include "system/wire/publication.h"

namespace quern::topic {

struct Published {
    explicit Published(std::string_view body, const wire::Publication& publication = {}, const queue::Label& label = {})
        : content(std::string(body) + wire::encode_publication(publication).value()),
          body_bytes(static_cast<uint32_t>(body.size())),
          label_bytes(queue::append_label(label, content)) {}

    queue::SendEntry entry() const { return {as_bytes(content), body_bytes, -1, label_bytes}; }
    wire::ReceivedMessage message() const {
        wire::ReceivedMessage message;
        message.seq = MessageSeq{42};
        message.sent = ClusterTime{1'700'000'000'123};
        message.content = Buffer::copy_of(content);
        message.body_bytes = body_bytes;
        message.label_bytes = label_bytes;
        return message;
    }

    std::string content;
    uint32_t body_bytes;
    uint32_t label_bytes;
};

}  // namespace quern::topic
