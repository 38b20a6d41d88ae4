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

constexpr uint64_t recipient_is_raw = 1;
constexpr uint64_t recipient_is_in_batch = 2;

// The list begins with a zero, which is no queue's id. So other messages need no list, and earlier releases reject it.
void append_recipients(const std::vector<SavedRecipient>& recipients, ByteWriter& out) {
    if (recipients.empty()) return;
    out.varint(0);
    out.varint(recipients.size());
    for (const SavedRecipient& one : recipients) {
        out.varint(one.subscription.value);
        out.varint((one.raw ? recipient_is_raw : 0) | (one.target ? recipient_is_in_batch : 0));
        if (!one.target) continue;
        out.varint(one.target.value);
        out.varint(one.batch);
    }
}

// Reads what follows that zero.
std::vector<SavedRecipient> saved_recipients(ByteReader& in) {
    const uint64_t count = number_up_to(in, limits::subscriptions_max);
    if (count == 0) in.reject();
    std::vector<SavedRecipient> recipients;
    for (SubscriptionId last; in.ok() && recipients.size() < count; last = recipients.back().subscription) {
        SavedRecipient& one =
            recipients.emplace_back(SavedRecipient{SubscriptionId(number_up_to(in, stand_in_bit - 1))});
        if (one.subscription <= last) in.reject();
        const uint64_t flags = number_up_to(in, recipient_is_raw | recipient_is_in_batch);
        one.raw = (flags & recipient_is_raw) != 0;
        if ((flags & recipient_is_in_batch) == 0) continue;
        one.target = QueueId(in.varint());
        one.batch = in.varint();
        if (!one.target || one.batch == 0) in.reject();
    }
    return recipients;
}

bool fits_a_topic(const SavedMessage& m) {
    return m.due.ms == 0 && m.receive_count == 0 && m.first_received.ms == 0 && !m.source && !m.target && m.batch == 0;
}

}  // namespace

void append_saved(const SavedMessage& m, std::string& page) {
    ByteWriter out(page);
    append_recipients(m.recipients, out);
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
        const QueueId first(in.varint());
        std::vector<SavedRecipient> recipients = first ? std::vector<SavedRecipient>() : saved_recipients(in);
        SavedMessage m{{first ? first : QueueId(in.varint()), MessageSeq(in.varint())},
                       saved_time(in),
                       saved_time(in),
                       saved_count(in),
                       saved_time(in),
                       QueueId(in.varint()),
                       QueueId(in.varint()),
                       in.varint(),
                       saved_count(in),
                       saved_count(in),
                       as_bytes(in.text(number_up_to(in, limits::message_bytes_max + limits::label_bytes_max))),
                       std::move(recipients)};
        const bool sound = in.ok() && m.id.queue && m.id.seq && (messages.empty() || messages.back().id < m.id) &&
                           messages.size() < page_messages_max && decode_label(m.content, m.label_bytes) &&
                           m.body_bytes <= m.content.size() - m.label_bytes && (m.due.ms == 0 || m.receive_count == 0);
        if (!sound || (!m.recipients.empty() && !fits_a_topic(m))) return std::nullopt;
        messages.push_back(std::move(m));
    }
    return messages;
}

}  // namespace quern::queue
