#include "system/metadata/validate.h"

#include "system/base/assert.h"
#include "system/base/client_limits.h"

#include <limits>

namespace quern::metadata {

namespace {

constexpr int64_t day_ms = 24LL * 3600 * 1000;
// "Uncapped", but far from where adding it to a cluster time would overflow.
constexpr int64_t delay_ms_max = 100 * 365 * day_ms;

enum Bit : uint32_t {
    message_bytes_max_bit = 1u << 0,
    queue_messages_max_bit = 1u << 1,
    queue_bytes_max_bit = 1u << 2,
    overflow_bit = 1u << 3,
    visibility_ms_bit = 1u << 4,
    delay_ms_bit = 1u << 5,
    retention_ms_bit = 1u << 6,
    receive_wait_ms_bit = 1u << 7,
    leased_messages_max_bit = 1u << 8,
    partitions_bit = 1u << 9,
    content_deduplication_bit = 1u << 10,
    group_deduplication_bit = 1u << 11,
    priority_levels_bit = 1u << 12,
    paused_bit = 1u << 13,
    receives_max_bit = 1u << 14,
};

// Converts a number. One that does not fit stays recognisably invalid instead of being cut.
template <typename Small>
Small saturated(uint64_t value) {
    return static_cast<Small>(std::min<uint64_t>(value, std::numeric_limits<Small>::max()));
}

std::string text_of(const QueueAttributes& attributes, const AttributeInfo& info) {
    const int64_t value = attribute_value(attributes, info);
    if (info.bit != overflow_bit) return std::to_string(value);
    return value == 0 ? "reject" : "drop_oldest";
}

}  // namespace

const std::vector<AttributeInfo>& attribute_table() {
    static const std::vector<AttributeInfo> table = {
        {"message_bytes_max", message_bytes_max_bit, static_cast<int64_t>(limits::message_bytes_min_of_max),
         static_cast<int64_t>(limits::message_bytes_max)},
        {"queue_messages_max", queue_messages_max_bit, 0, INT64_MAX},
        {"queue_bytes_max", queue_bytes_max_bit, 0, INT64_MAX},
        {"overflow", overflow_bit, 0, 1},
        {"visibility_ms", visibility_ms_bit, 0, day_ms / 2},
        {"delay_ms", delay_ms_bit, 0, delay_ms_max},
        {"retention_ms", retention_ms_bit, 60'000, retention_ms_max},
        {"receive_wait_ms", receive_wait_ms_bit, 0, limits::receive_wait_attribute_ms_max},
        {"leased_messages_max", leased_messages_max_bit, 1, 1'000'000'000},
        {"partitions", partitions_bit, 1, static_cast<int64_t>(limits::parts_max)},
        {"content_deduplication", content_deduplication_bit, 0, 1},
        {"group_deduplication", group_deduplication_bit, 0, 1},
        {"priority_levels", priority_levels_bit, 1, limits::priority_levels_max},
        {"paused", paused_bit, 0, sends_paused | receives_paused},
        {"receives_max", receives_max_bit, 0, 1000},
    };
    return table;
}

uint32_t attribute_mask_all() {
    uint32_t mask = 0;
    for (const AttributeInfo& info : attribute_table()) mask |= info.bit;
    return mask;
}

uint32_t partitions_mask() { return partitions_bit; }

uint32_t attribute_bit(std::string_view name) {
    const auto found = std::ranges::find(attribute_table(), name, &AttributeInfo::name);
    QUERN_ASSERT(found != attribute_table().end());
    return found->bit;
}

uint32_t ordered_mask() {
    return content_deduplication_bit | group_deduplication_bit | priority_levels_bit | paused_bit | receives_max_bit |
           policies_mask;
}

int64_t attribute_value(const QueueAttributes& attributes, const AttributeInfo& info) {
    switch (info.bit) {
        case message_bytes_max_bit: return static_cast<int64_t>(attributes.message_bytes_max);
        case queue_messages_max_bit: return static_cast<int64_t>(attributes.queue_messages_max);
        case queue_bytes_max_bit: return static_cast<int64_t>(attributes.queue_bytes_max);
        case overflow_bit: return static_cast<int64_t>(attributes.overflow);
        case visibility_ms_bit: return attributes.visibility_ms;
        case delay_ms_bit: return attributes.delay_ms;
        case retention_ms_bit: return attributes.retention_ms;
        case receive_wait_ms_bit: return attributes.receive_wait_ms;
        case leased_messages_max_bit: return static_cast<int64_t>(attributes.leased_messages_max);
        case partitions_bit: return static_cast<int64_t>(attributes.partitions);
        case content_deduplication_bit: return attributes.content_deduplication;
        case group_deduplication_bit: return attributes.group_deduplication;
        case priority_levels_bit: return attributes.priority_levels;
        case paused_bit: return attributes.paused;
        case receives_max_bit: return attributes.receives_max;
        default: QUERN_UNREACHABLE();
    }
}

void set_attribute_value(QueueAttributes& attributes, const AttributeInfo& info, int64_t value) {
    const auto count = static_cast<uint64_t>(value);
    switch (info.bit) {
        case message_bytes_max_bit: attributes.message_bytes_max = count; return;
        case queue_messages_max_bit: attributes.queue_messages_max = count; return;
        case queue_bytes_max_bit: attributes.queue_bytes_max = count; return;
        case overflow_bit: attributes.overflow = static_cast<Overflow>(count <= 1 ? count : 0xff); return;
        case visibility_ms_bit: attributes.visibility_ms = value; return;
        case delay_ms_bit: attributes.delay_ms = value; return;
        case retention_ms_bit: attributes.retention_ms = value; return;
        case receive_wait_ms_bit: attributes.receive_wait_ms = value; return;
        case leased_messages_max_bit: attributes.leased_messages_max = count; return;
        case partitions_bit: attributes.partitions = count; return;
        case content_deduplication_bit: attributes.content_deduplication = saturated<uint8_t>(count); return;
        case group_deduplication_bit: attributes.group_deduplication = saturated<uint8_t>(count); return;
        case priority_levels_bit: attributes.priority_levels = saturated<uint8_t>(count); return;
        case paused_bit: attributes.paused = saturated<uint8_t>(count); return;
        case receives_max_bit: attributes.receives_max = saturated<uint16_t>(count); return;
        default: QUERN_UNREACHABLE();
    }
}

Result<void> validate_attributes(const QueueAttributes& attributes) {
    for (const AttributeInfo& info : attribute_table()) {
        const int64_t actual = attribute_value(attributes, info);
        if (actual >= info.minimum && actual <= info.maximum) continue;
        const bool low = actual < info.minimum;
        return fail(Error(ErrorCode::invalid_attribute, std::string(info.name) + (low ? " is too low" : " is too high"),
                          low ? info.minimum : info.maximum, actual));
    }
    if (attributes.partitions > 1 && has_size_limit(attributes)) {
        return fail(ErrorCode::invalid_attribute,
                    "a queue with a size limit has one part, so set partitions to 1, or both size limits to 0");
    }
    if (attributes.partitions > attributes.leased_messages_max) {
        return fail(ErrorCode::invalid_attribute,
                    "the parts share the limit of leased messages, so it must be at least partitions");
    }
    return {};
}

QueueAttributes merge_attributes(const QueueAttributes& base, const QueueAttributes& changes, uint32_t mask) {
    QueueAttributes merged = base;
    for (const AttributeInfo& info : attribute_table()) {
        if ((mask & info.bit) == 0) continue;
        set_attribute_value(merged, info, attribute_value(changes, info));
    }
    return merged;
}

std::string describe_difference(const QueueAttributes& existing, const QueueAttributes& asked) {
    std::string text;
    for (const AttributeInfo& info : attribute_table()) {
        if (attribute_value(existing, info) == attribute_value(asked, info)) continue;
        text += text.empty() ? "" : "; ";
        text += std::string(info.name) + " is " + text_of(existing, info) + ", not " + text_of(asked, info);
    }
    return text;
}

}  // namespace quern::metadata
