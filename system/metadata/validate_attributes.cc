#include "system/metadata/validate.h"

#include "system/base/assert.h"
#include "system/base/client_limits.h"

#include <limits>

namespace quern::metadata {

namespace {

constexpr int64_t day_ms = 24LL * 3600 * 1000;
// "Uncapped", but far from where adding it to a cluster time would overflow.
constexpr int64_t delay_ms_max = 100 * 365 * day_ms;

template <auto field>
int64_t get_field(const QueueAttributes& attributes) {
    return static_cast<int64_t>(attributes.*field);
}

// A value that does not fit the field stays recognisably invalid instead of being cut.
template <auto field>
void set_field(QueueAttributes& attributes, int64_t value) {
    using Field = std::remove_reference_t<decltype(attributes.*field)>;
    const auto count = static_cast<uint64_t>(value);
    if constexpr (std::is_same_v<Field, Overflow>) {
        attributes.*field = static_cast<Overflow>(count <= 1 ? count : 0xff);
    } else if constexpr (sizeof(Field) < sizeof(value)) {
        attributes.*field = static_cast<Field>(std::min<uint64_t>(count, std::numeric_limits<Field>::max()));
    } else {
        attributes.*field = static_cast<Field>(value);
    }
}

template <auto field>
constexpr AttributeInfo attribute_row(std::string_view name, unsigned bit_number, uint32_t level, int64_t minimum,
                                      int64_t maximum) {
    return {name, 1u << bit_number, level, minimum, maximum, get_field<field>, set_field<field>};
}

// Bit numbers are part of the wire and log formats: never change or reuse one.
constexpr AttributeInfo attribute_rows[] = {
    attribute_row<&QueueAttributes::message_bytes_max>("message_bytes_max", 0, fixed_level,
                                                       limits::message_bytes_min_of_max, limits::message_bytes_max),
    attribute_row<&QueueAttributes::queue_messages_max>("queue_messages_max", 1, fixed_level, 0, INT64_MAX),
    attribute_row<&QueueAttributes::queue_bytes_max>("queue_bytes_max", 2, fixed_level, 0, INT64_MAX),
    attribute_row<&QueueAttributes::overflow>("overflow", 3, fixed_level, 0, 1),
    attribute_row<&QueueAttributes::visibility_ms>("visibility_ms", 4, fixed_level, 0, day_ms / 2),
    attribute_row<&QueueAttributes::delay_ms>("delay_ms", 5, fixed_level, 0, delay_ms_max),
    attribute_row<&QueueAttributes::retention_ms>("retention_ms", 6, fixed_level, 60'000, retention_ms_max),
    attribute_row<&QueueAttributes::receive_wait_ms>("receive_wait_ms", 7, fixed_level, 0,
                                                     limits::receive_wait_attribute_ms_max),
    attribute_row<&QueueAttributes::leased_messages_max>("leased_messages_max", 8, fixed_level, 1, 1'000'000'000),
    attribute_row<&QueueAttributes::partitions>("partitions", 9, mobile_level, 1, limits::parts_max),
    attribute_row<&QueueAttributes::content_deduplication>("content_deduplication", 10, ordered_level, 0, 1),
    attribute_row<&QueueAttributes::group_deduplication>("group_deduplication", 11, ordered_level, 0, 1),
    attribute_row<&QueueAttributes::priority_levels>("priority_levels", 12, ordered_level, 1,
                                                     limits::priority_levels_max),
    attribute_row<&QueueAttributes::paused>("paused", 13, ordered_level, 0, sends_paused | receives_paused),
    attribute_row<&QueueAttributes::receives_max>("receives_max", 14, ordered_level, 0, 1000),
};

constexpr uint32_t attributes_added_at(uint32_t level) {
    uint32_t mask = 0;
    for (const AttributeInfo& info : attribute_rows) mask |= info.level == level ? info.bit : 0;
    return mask;
}

std::string text_of(const QueueAttributes& attributes, const AttributeInfo& info) {
    const int64_t value = attribute_value(attributes, info);
    if (info.name != "overflow") return std::to_string(value);
    return value == 0 ? "reject" : "drop_oldest";
}

}  // namespace

const std::vector<AttributeInfo>& attribute_table() {
    static const std::vector<AttributeInfo> table(std::begin(attribute_rows), std::end(attribute_rows));
    return table;
}

uint32_t attribute_mask_all() {
    uint32_t mask = 0;
    for (const AttributeInfo& info : attribute_table()) mask |= info.bit;
    return mask;
}

uint32_t partitions_mask() { return attribute_bit("partitions"); }

uint32_t attribute_bit(std::string_view name) {
    const auto found = std::ranges::find(attribute_table(), name, &AttributeInfo::name);
    QUERN_ASSERT(found != attribute_table().end());
    return found->bit;
}

uint32_t ordered_mask() { return attributes_added_at(ordered_level) | policies_mask; }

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
