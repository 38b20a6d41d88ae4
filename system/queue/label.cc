#include "system/queue/label.h"

#include <algorithm>
#include <cstring>

#include "system/base/mac.h"
#include "system/base/planted/planted_bug.h"
#include "system/queue/encoding.h"

namespace quern::queue {

namespace {

std::optional<Origin> read_origin(ByteReader& in) {
    if (in.left() == 0) return std::nullopt;
    Origin origin{in.text(in.varint())};
    origin.id.queue = QueueId{in.varint()};
    origin.id.seq = MessageSeq{in.varint()};
    origin.sent = ClusterTime{in.i64()};
    origin.first_received = ClusterTime{in.i64()};
    origin.receive_count = in.u32();
    if (in.left() > 0) {
        origin.error = in.text(in.varint());
        if (origin.error.empty() || !is_last_error(origin.error)) in.reject();
    }
    if (!is_label_id(origin.queue) || origin.queue.size() > limits::queue_name_bytes_max) in.reject();
    return origin;
}

}  // namespace

bool is_label_id(std::string_view id) {
    if (id.empty() || id.size() > limits::label_id_bytes_max) return false;
    // Eight bytes are judged at once. One outside 0x21 to 0x7e sets a highest bit in one of the three words.
    for (uint64_t word = 0; id.size() >= sizeof(word); id.remove_prefix(sizeof(word))) {
        std::memcpy(&word, id.data(), sizeof(word));
        if (((word | (word - 0x2121212121212121) | (word + 0x0101010101010101)) & 0x8080808080808080) != 0)
            return false;
    }
    return std::ranges::all_of(id, [](char c) { return c > ' ' && c <= '~'; });
}

bool is_last_error(std::string_view text) {
    const auto is_control = [](unsigned char c) { return c < ' ' || c == 0x7f; };
    return text.size() <= limits::last_error_bytes_max && std::ranges::none_of(text, is_control);
}

uint32_t hash_error(std::string_view text) { return static_cast<uint32_t>(hash_id(text).high >> 32); }

uint32_t append_label(const Label& label, std::string& content) {
    if (label == Label{}) return 0;
    const size_t before = content.size();
    ByteWriter out(content);
    out.u8(label.priority);
    for (const std::string_view text : {label.group, label.deduplication, label.sender}) out.text(text);
    if (const std::optional<Origin>& origin = label.origin) {
        out.text(origin->queue);
        out.varint(origin->id.queue.value);
        out.varint(origin->id.seq.value);
        out.i64(origin->sent.ms);
        out.i64(origin->first_received.ms);
        out.u32(origin->receive_count);
        if (!origin->error.empty()) out.text(origin->error);
    }
    return static_cast<uint32_t>(content.size() - before);
}

std::optional<Label> decode_label(ByteSpan content, uint32_t label_bytes) {
    if (label_bytes == 0) return Label{};
    if (label_bytes > content.size()) return std::nullopt;
    ByteReader in(content.last(label_bytes));
    Label label;
    label.priority = in.u8();
    for (std::string_view* text : {&label.group, &label.deduplication, &label.sender}) {
        *text = in.text(in.varint());
        if (!text->empty() && !is_label_id(*text)) in.reject();
    }
    label.origin = read_origin(in);
    constexpr size_t account_digits = 12;
    const bool sound = label.priority < limits::priority_levels_max && label.sender.size() <= account_digits;
    return in.at_end() && sound ? std::optional(label) : std::nullopt;
}

IdHash hash_id(std::string_view id) {
    if (id.empty()) return {};
    const Digest digest = sha256_digest(as_bytes(id));
    ByteReader in(digest);
    const uint64_t high = in.u64();
    return {high | uint64_t{1} << 63, in.u64()};
}

std::string id_of_body(ByteSpan body) {
    std::string id;
    for (const uint8_t byte : sha256_digest(body)) {
        for (const int half : {byte >> 4, byte & 15}) id += "0123456789abcdef"[half];
    }
    return id;
}

void hash_label(SendEntry& entry, const Attributes& attributes) {
    const Label label = decode_label(entry.content, entry.label_bytes).value_or(Label{});
    entry.group = hash_id(label.group).high;
    const bool by_body = attributes.content_deduplication != 0 && entry.body_bytes <= entry.content.size() &&
                         (label.deduplication.empty() || PLANTED(body_beats_id));
    entry.deduplication =
        by_body ? hash_id(id_of_body(entry.content.first(entry.body_bytes))) : hash_id(label.deduplication);
}

}  // namespace quern::queue
