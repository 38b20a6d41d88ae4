#include "system/cli/queue/attribute_errors.h"

#include <fmt/format.h>

#include <algorithm>
#include <charconv>
#include <optional>

#include "system/base/assert.h"
#include "system/base/duration_text.h"
#include "system/base/quantity.h"
#include "system/metadata/validate.h"

namespace quern::cli {

namespace {

struct AttributeWords {
    std::string_view name;
    std::string_view option;  // without "--"
    std::string (*text)(int64_t value);
};

std::string count_text(int64_t value) { return std::to_string(value); }

constexpr AttributeWords attribute_words[] = {
    {"message_bytes_max", "max-message-bytes", typed_bytes},
    {"queue_messages_max", "max-messages", count_text},
    {"queue_bytes_max", "max-bytes", typed_bytes},
    {"leased_messages_max", "max-leased", count_text},
    {"visibility_ms", "visibility", typed_duration},
    {"delay_ms", "delay", typed_duration},
    {"retention_ms", "retention", typed_duration},
    {"receive_wait_ms", "receive-wait", typed_duration},
    {"partitions", "partitions", count_text},
};

// State machines store their errors for retries, so their texts are replicated state and cannot change.
constexpr std::pair<std::string_view, std::string_view> rewordings[] = {
    {"a FIFO queue has one part, and no priorities", "FIFO queues cannot be partitioned or have priorities"},
    {"a FIFO queue cannot be partitioned", "FIFO queues cannot be partitioned"},
    {"visibility timeout out of range", "the visibility timeout must be from 0s to 12h"},
    {"has one part", "cannot be partitioned"},
    {"its other parts", "its other partitions"},
    {"the parts share", "partitions share"},
    {"it must be at least partitions", "--max-leased must be at least --partitions"},
};

const metadata::AttributeInfo& info_of_attribute(std::string_view name) {
    const auto found = std::ranges::find(metadata::attribute_table(), name, &metadata::AttributeInfo::name);
    QUERN_ASSERT(found != metadata::attribute_table().end());
    return *found;
}

// Takes `word` and the number after it from the front of `text`.
std::optional<int64_t> take_number(std::string_view& text, std::string_view word) {
    if (!text.starts_with(word)) return std::nullopt;
    int64_t number = 0;
    const char* end = text.data() + text.size();
    const auto parsed = std::from_chars(text.data() + word.size(), end, number);
    if (parsed.ec != std::errc{}) return std::nullopt;
    text = {parsed.ptr, static_cast<size_t>(end - parsed.ptr)};
    return number;
}

// Rewords "NAME is NUMBER, not NUMBER" in `detail`, if it is there.
void reword_difference(std::string& detail, const AttributeWords& attribute) {
    const std::string begin = fmt::format(" {} is ", attribute.name);
    const size_t at = detail.find(begin);
    if (at == std::string::npos) return;
    std::string_view rest = std::string_view(detail).substr(at);
    const std::optional<int64_t> existing = take_number(rest, begin);
    const std::optional<int64_t> asked = existing ? take_number(rest, ", not ") : std::nullopt;
    if (!asked) return;
    detail = fmt::format("{} {} is {}, not {}{}", detail.substr(0, at), attribute.option, attribute.text(*existing),
                         attribute.text(*asked), rest);
}

}  // namespace

std::string attribute_range(std::string_view name) {
    const auto* words = std::ranges::find(attribute_words, name, &AttributeWords::name);
    QUERN_ASSERT(words != std::end(attribute_words));
    const metadata::AttributeInfo& info = info_of_attribute(name);
    return words->text(info.minimum) + ".." + words->text(info.maximum);
}

Error in_typed_units(Error error) {
    if (error.code == ErrorCode::invalid_attribute && error.detail == "the request names an unknown attribute") {
        error.detail = "one of these options needs a higher feature level; see `quern upgrade check`";
        return std::move(error).with_advice();
    }
    for (const auto& [stored, shown] : rewordings) {
        const bool is_invalid = error.code == ErrorCode::invalid_attribute || error.code == ErrorCode::invalid_argument;
        const size_t at = is_invalid ? error.detail.find(stored) : std::string::npos;
        if (at != std::string::npos) error.detail.replace(at, stored.size(), shown);
    }
    for (const std::string_view states_its_limit : {"has no such priority", "would expire before it is due"}) {
        if (error.detail.find(states_its_limit) != std::string::npos) error.limit = error.actual = -1;
    }
    for (const AttributeWords& attribute : attribute_words) {
        if (error.code == ErrorCode::queue_already_exists) reword_difference(error.detail, attribute);
        if (error.code != ErrorCode::invalid_attribute || error.limit < 0 || error.actual < 0) continue;
        if (!error.detail.starts_with(fmt::format("{} is too ", attribute.name))) continue;
        // A cluster of another release may have another limit.
        const metadata::AttributeInfo& info = info_of_attribute(attribute.name);
        const bool is_high = error.actual > error.limit;
        error.detail = fmt::format("--{} must be from {} to {}, not {}", attribute.option,
                                   attribute.text(is_high ? info.minimum : error.limit),
                                   attribute.text(is_high ? error.limit : info.maximum), attribute.text(error.actual));
        error.limit = error.actual = -1;
    }
    return error;
}

}  // namespace quern::cli
