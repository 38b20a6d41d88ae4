#include "harness/plan/planned_operation.h"

#include <algorithm>
#include <string_view>

#include <fmt/format.h>

#include "harness/history/attribute_timeline.h"
#include "harness/plan/parse_number.h"
#include "system/base/limits.h"

namespace quern::harness {

namespace {

constexpr int64_t second_ns = 1'000'000'000;

bool is_attribute_name(std::string_view name) {
    for (size_t i = 0; i < attribute_count; ++i) {
        if (attribute_name(static_cast<Attribute>(i)) == name) return true;
    }
    return false;
}

bool is_listing(OpKind kind) { return kind == OpKind::list_queues || kind == OpKind::list_sources; }

bool about_receipts(OpKind kind) { return kind == OpKind::remove || kind == OpKind::change_visibility; }

// Reads "A<separator>B" into two numbers.
template <typename A, typename B>
bool pair_of(std::string_view text, char separator, A& a, B& b) {
    const size_t at = text.find(separator);
    return at != std::string_view::npos && parse_number(text.substr(0, at), a) && parse_number(text.substr(at + 1), b);
}

// Removes the part before the next separator from the text and returns it.
std::string_view take(std::string_view& text, char separator) {
    const size_t at = std::min(text.find(separator), text.size());
    const std::string_view part = text.substr(0, at);
    text.remove_prefix(std::min(at + 1, text.size()));
    return part;
}

bool seconds(std::string_view text, int64_t& ns) {
    const size_t dot = text.find('.');
    int64_t whole = 0;
    if (!parse_number(text.substr(0, dot), whole) || whole < 0 || whole > 1'000'000) return false;
    ns = whole * second_ns;
    if (dot == std::string_view::npos) return true;
    std::string digits(text.substr(dot + 1));
    if (digits.empty() || digits.size() > 9) return false;
    digits.resize(9, '0');
    int64_t part = 0;
    if (!parse_number(std::string_view(digits), part) || part < 0) return false;
    ns += part;
    return true;
}

bool body_of(std::string_view text, PlannedBody& body) {
    if (!parse_number(take(text, ','), body.size_bytes)) return false;
    if (body.size_bytes > limits::frame_bytes_max_client) return false;
    while (!text.empty()) {
        std::string_view value = take(text, ',');
        const std::string_view name = take(value, '=');
        const bool good = (name == "delay" && parse_number(value, body.delay_ms)) ||
                          (name == "group" && parse_number(value, body.group)) ||
                          (name == "dedup" && parse_number(value, body.dedup)) ||
                          (name == "priority" && parse_number(value, body.priority)) ||
                          (name == "attributes" && parse_number(value, body.attributes)) ||
                          (name == "same" && parse_number(value, body.same));
        if (!good) return false;
    }
    return body.priority < limits::priority_levels_max && body.attributes <= planned_attributes_max &&
           (body.same == 0 || body.size_bytes < unique_message_bytes);
}

bool receipt_of(std::string_view text, PlannedReceipt& receipt) {
    if (!pair_of(take(text, ','), '.', receipt.ordinal, receipt.part)) return false;
    while (!text.empty()) {
        std::string_view option = take(text, ',');
        const std::string_view name = take(option, '=');
        if (name == "flip") {
            if (!pair_of(option, ':', receipt.flip_byte, receipt.flip_mask)) return false;
            if (receipt.flip_byte < 0 || receipt.flip_mask == 0) return false;
        } else if (name == "error") {
            if (!parse_number(option, receipt.error)) return false;
        } else if (name != "visibility" || !parse_number(option, receipt.visibility_ms)) {
            return false;
        }
    }
    return true;
}

// Reads a queue's number or name.
bool queue_of(std::string_view text, uint64_t& queue) {
    const std::optional<uint64_t> named = queue_number(text);
    if (named) queue = *named;
    return named || parse_number(text, queue);
}

std::string queue_text(uint64_t queue) { return is_feature_queue(queue) ? queue_name(queue) : std::to_string(queue); }

bool protocol_of(std::string_view text, Protocol& protocol) {
    for (size_t i = 0; i < protocol_count; ++i) {
        protocol = static_cast<Protocol>(i);
        if (protocol_name(protocol) == text) return true;
    }
    return false;
}

bool setting_of(std::string_view name, std::string_view value, PlannedSettings& settings) {
    if (name == min_partitions_setting) {
        int64_t& number = settings[min_partitions_setting];
        return parse_number(value, number) && number >= 1 && number <= int64_t{limits::parts_max};
    }
    if (name == late_deletes_setting) {
        int64_t& number = settings[late_deletes_setting];
        return parse_number(value, number) && number >= 0 && number <= late_deletes_accept;
    }
    if (name != dead_letter_setting) {
        return is_attribute_name(name) && parse_number(value, settings[std::string(name)]);
    }
    uint64_t queue = 0;
    if (value != "none" && (!queue_of(value, queue) || queue > INT64_MAX)) return false;
    settings[dead_letter_setting] = value == "none" ? no_queue : static_cast<int64_t>(queue);
    return true;
}

bool tag_of(std::string_view text, std::map<uint32_t, uint32_t>& tags) {
    uint32_t key = 0;
    return parse_number(take(text, ':'), key) && (text.empty() ? tags[key] == 0 : parse_number(text, tags[key]));
}

bool set(PlannedOperation& op, std::string_view name, std::string_view value) {
    if (name == "queue") return queue_of(value, op.queue);
    if (name == "protocol") return protocol_of(value, op.protocol);
    if (name == "variant") return parse_number(value, op.variant);
    if (name == "attempt") return parse_number(value, op.attempt);
    if (name == "explain") return parse_number(value, op.explain.emplace());
    if (name == "tag") return tag_of(value, op.tags);
    if (name == "label") return parse_number(value, op.label);
    if (name == "to") return queue_of(value, op.destination.emplace());
    if (name == "rate") return parse_number(value, op.per_second);
    if (name == "id") return parse_number(value, op.redrive_id);
    if (name == "defaults") {
        op.defaults = value == "1";
        return op.defaults || value == "0";
    }
    if (name == "prefix" || name == "after") {
        (name == "prefix" ? op.prefix : op.after) = value;
        return value.size() <= limits::queue_name_bytes_max;
    }
    if (name == "max") return parse_number(value, op.messages_max);
    if (name == "wait") return parse_number(value, op.wait_ms);
    if (name == "visibility") return parse_number(value, op.visibility_ms);
    if (name == "from") return parse_number(value, op.from_seq);
    if (name == "like") return parse_number(value, op.like_queue);
    if (name == "mask") return parse_number(value, op.mask);
    if (name == "body") {
        if (value == "none") return true;
        op.bodies.emplace_back();
        return op.bodies.size() <= limits::batch_entries_max && body_of(value, op.bodies.back());
    }
    if (name == "receipt") {
        op.receipts.emplace_back();
        return op.receipts.size() <= limits::batch_entries_max && receipt_of(value, op.receipts.back());
    }
    return setting_of(name, value, op.settings);
}

// Appends the argument unless it is 0.
void add_argument(std::string& text, std::string_view name, uint64_t value) {
    if (value != 0) text += fmt::format("{}={}", name, value);
}

void add_body(std::string& text, const PlannedBody& body) {
    text += fmt::format(" body={}", body.size_bytes);
    if (body.delay_ms >= 0) text += fmt::format(",delay={}", body.delay_ms);
    add_argument(text, ",group", body.group);
    add_argument(text, ",dedup", body.dedup);
    add_argument(text, ",priority", body.priority);
    add_argument(text, ",attributes", body.attributes);
    add_argument(text, ",same", body.same);
}

void add_feature_arguments(std::string& text, const PlannedOperation& op) {
    add_argument(text, " attempt", op.attempt);
    if (op.explain) text += fmt::format(" explain={}", *op.explain);
    if (op.defaults) text += " defaults=1";
    for (const auto& [name, value] : op.settings) {
        if (name != dead_letter_setting) {
            text += fmt::format(" {}={}", name, value);
        } else {
            text += fmt::format(" {}={}", name, value == no_queue ? "none" : queue_text(static_cast<uint64_t>(value)));
        }
    }
    for (const auto& [key, value] : op.tags) {
        text += value == 0 ? fmt::format(" tag={}", key) : fmt::format(" tag={}:{}", key, value);
    }
    add_argument(text, " label", op.label);
    if (!op.prefix.empty()) text += " prefix=" + op.prefix;
    if (!op.after.empty()) text += " after=" + op.after;
    if (op.destination) text += " to=" + queue_text(*op.destination);
    add_argument(text, " rate", op.per_second);
    add_argument(text, " id", op.redrive_id);
    if (op.protocol != Protocol::native) text += fmt::format(" protocol={}", protocol_name(op.protocol));
    add_argument(text, " variant", op.variant);
}

}  // namespace

std::string PlannedOperation::to_string() const {
    std::string text =
        fmt::format("c{}#{} at={}.{:09} {}", client, ordinal, at_ns / second_ns, at_ns % second_ns, op_kind_name(kind));
    if (kind != OpKind::grant && kind != OpKind::revoke && kind != OpKind::list_queues)
        text += " queue=" + queue_text(queue);
    if (kind == OpKind::receive) {
        text += fmt::format(" max={} wait={} visibility={}", messages_max, wait_ms, visibility_ms);
    }
    if (kind == OpKind::peek) text += fmt::format(" from={} max={}", from_seq, messages_max);
    if (is_listing(kind) || kind == OpKind::list_redrives) text += fmt::format(" max={}", messages_max);
    if (kind == OpKind::set_attributes && (mask != 0 || settings.empty())) {
        text += fmt::format(" like={} mask={}", like_queue, mask);
    }
    if (kind == OpKind::send && bodies.empty()) text += " body=none";
    for (const PlannedBody& body : bodies) add_body(text, body);
    for (const PlannedReceipt& receipt : receipts) {
        text += fmt::format(" receipt={}.{}", receipt.ordinal, receipt.part);
        if (receipt.flip_byte >= 0) {
            text += fmt::format(",flip={}:{}", receipt.flip_byte, receipt.flip_mask);
        }
        if (kind == OpKind::change_visibility) {
            text += fmt::format(",visibility={}", receipt.visibility_ms);
        }
        add_argument(text, ",error", receipt.error);
    }
    add_feature_arguments(text, *this);
    return text;
}

Result<PlannedOperation> PlannedOperation::parse(const std::string& line) {
    auto bad = [](const std::string& why) { return fail(ErrorCode::invalid_argument, why); };
    PlannedOperation op;
    std::string_view rest = line;
    std::string_view who = take(rest, ' ');
    if (who.empty() || who.front() != 'c' || !pair_of(who.substr(1), '#', op.client, op.ordinal) || op.client == 0) {
        return bad("an operation begins with its client and ordinal, as c2#7");
    }
    std::string_view when = take(rest, ' ');
    if (!when.starts_with("at=") || !seconds(when.substr(3), op.at_ns)) {
        return bad("at=SECONDS comes second");
    }
    const std::string_view kind = take(rest, ' ');
    for (size_t i = 0; i <= op_kind_count; ++i) {
        if (i == op_kind_count) return bad("no such kind of operation");
        op.kind = static_cast<OpKind>(i);
        if (op_kind_name(op.kind) == kind) break;
    }
    while (!rest.empty()) {
        std::string_view word = take(rest, ' ');
        if (word.empty()) continue;
        const std::string_view whole = word;
        const std::string_view name = take(word, '=');
        if (!set(op, name, word)) return bad(fmt::format("not understood: {}", whole));
    }
    if (op.kind == OpKind::send && op.bodies.empty() && line.find(" body=none") == std::string::npos) {
        return bad("a send needs a body");
    }
    if (about_receipts(op.kind) && op.receipts.empty()) return bad("it needs a receipt");
    return op;
}

}  // namespace quern::harness
