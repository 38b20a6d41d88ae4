#include "system/queue/snapshot/backup_page.h"

#include "system/queue/encoding.h"
#include "system/queue/label.h"
#include "system/queue/snapshot/group_image.h"

namespace quern::queue {

namespace {

uint64_t number_up_to(ByteReader& in, uint64_t most) {
    const uint64_t number = in.varint();
    if (number > most) in.reject();
    return number;
}

ClusterTime saved_time(ByteReader& in) { return {static_cast<int64_t>(number_up_to(in, cluster_time_ms_max))}; }
uint32_t saved_count(ByteReader& in) { return static_cast<uint32_t>(number_up_to(in, UINT32_MAX)); }

}  // namespace

void append_saved(const SavedMessage& m, std::string& page) {
    ByteWriter out(page);
    const auto time = [](ClusterTime at) { return static_cast<uint64_t>(at.ms); };
    for (const uint64_t number : {m.id.queue.value, m.id.seq.value, time(m.sent), time(m.due),
                                  uint64_t{m.receive_count}, time(m.first_received), m.source.value, m.target.value,
                                  m.batch, uint64_t{m.body_bytes}, uint64_t{m.label_bytes}}) {
        out.varint(number);
    }
    out.text(as_text(m.content));
}

std::optional<std::vector<SavedMessage>> decode_page(ByteSpan page) {
    std::vector<SavedMessage> messages;
    for (ByteReader in(page); !in.at_end();) {
        const SavedMessage m{{QueueId(in.varint()), MessageSeq(in.varint())},
                             saved_time(in),
                             saved_time(in),
                             saved_count(in),
                             saved_time(in),
                             QueueId(in.varint()),
                             QueueId(in.varint()),
                             in.varint(),
                             saved_count(in),
                             saved_count(in),
                             as_bytes(in.text(number_up_to(in, limits::message_bytes_max + limits::label_bytes_max)))};
        const bool sound = in.ok() && m.id.queue && m.id.seq && (messages.empty() || messages.back().id < m.id) &&
                           messages.size() < page_messages_max && decode_label(m.content, m.label_bytes) &&
                           m.body_bytes <= m.content.size() - m.label_bytes && (m.due.ms == 0 || m.receive_count == 0);
        if (!sound) return std::nullopt;
        messages.push_back(m);
    }
    return messages;
}

}  // namespace quern::queue
