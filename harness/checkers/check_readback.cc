// Q33: the attributes, tags and permission labels that a call reports are ones that the last changes allow.
#include <algorithm>
#include <string>
#include <vector>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "harness/checkers/checkers.h"
#include "system/base/telemetry/log.h"

namespace quern::harness {

namespace {

// Returns the unit to which a protocol rounds an attribute down, or 0 if it does not report it.
int64_t reported_unit(const Operation& op, Attribute attribute) {
    if (!op.is_sqs()) return 1;
    switch (attribute) {
        case Attribute::visibility_ms:
        case Attribute::delay_ms:
        case Attribute::retention_ms:
        case Attribute::receive_wait_ms: return 1'000;
        case Attribute::message_bytes_max:
        case Attribute::content_deduplication:
        case Attribute::group_deduplication:
        case Attribute::receives_max: return 1;
        default: return 0;
    }
}

std::string quote_setting(const std::string& text) { return '"' + printable(text) + '"'; }
std::string quote_tag(const QueueTimeline::TagValue& value) { return value ? quote_setting(*value) : "absent"; }

void report_setting(const Operation& op, std::string_view what, const std::string& reported,
                    const std::vector<std::string>& possible, Verdict& verdict) {
    verdict.add("Q33",
                fmt::format("{} is reported as {}, but must be {}: {}", what, reported, fmt::join(possible, " or "),
                            to_string(op)),
                op.returned_ns);
}

// `name` returns what the violation calls the register, and `show` a value as text.
template <typename Value, typename Name, typename Show>
void check_register(const Operation& op, const Register<Value>& source, const Value& reported, Name name, Show show,
                    Verdict& verdict) {
    if (source.may_be(reported, during(op))) return;
    std::vector<std::string> possible;
    for (const auto& value : source.values(during(op))) possible.push_back(show(value));
    report_setting(op, name(), show(reported), possible, verdict);
}

void check_reported_attributes(const QueueTimeline& queue, const Operation& op, Verdict& verdict) {
    for (size_t i = 0; i < attribute_count; ++i) {
        const auto attribute = static_cast<Attribute>(i);
        const int64_t unit = reported_unit(op, attribute);
        const int64_t reported = value_of(op, attribute);
        const auto matches = [=](int64_t value) { return value / unit * unit == reported; };
        if (unit == 0 || queue.of(attribute).any(during(op), matches)) continue;
        std::vector<std::string> possible;
        for (const int64_t value : queue.of(attribute).values(during(op))) {
            possible.push_back(std::to_string(value / unit * unit));
        }
        report_setting(op, attribute_name(attribute), std::to_string(reported), possible, verdict);
    }
    check_register(
        op, queue.dead_letter_queue(), op.policy.dead_letter_queue, [] { return "the dead-letter queue"; },
        quote_setting, verdict);
    if (!op.is_sqs() || op.policy.min_partitions != 1) {
        check_register(
            op, queue.min_partitions(), op.policy.min_partitions, [] { return "min_partitions"; },
            [](uint8_t value) { return std::to_string(value); }, verdict);
    }
    if (op.is_sqs() && op.policy.late_deletes == late_deletes_as_cluster) return;  // it may not have asked
    check_register(
        op, queue.late_deletes(), op.policy.late_deletes, [] { return "late_deletes"; },
        [](uint8_t value) { return std::to_string(value); }, verdict);
}

void check_reported_labels(const QueueTimeline& queue, const Operation& op, Verdict& verdict) {
    for (const std::string& label : op.names) {
        if (queue.labels().contains(label) && std::ranges::count(op.names, label) == 1) continue;
        report_setting(op, "permission " + quote_setting(label), "present", {"absent, or present once"}, verdict);
    }
    for (const auto& entry : queue.labels()) {
        check_register(
            op, entry.second, std::ranges::count(op.names, entry.first) > 0,
            [&entry] { return "permission " + quote_setting(entry.first); },
            [](bool present) { return std::string(present ? "present" : "absent"); }, verdict);
    }
}

void check_reported_tags(const QueueTimeline& queue, const Operation& op, Verdict& verdict) {
    for (const auto& [key, value] : op.tags) {
        if (queue.tags().contains(key)) continue;
        report_setting(op, "tag " + quote_setting(key), quote_setting(value), {"absent"}, verdict);
    }
    for (const auto& entry : queue.tags()) {
        const auto reported = op.tags.find(entry.first);
        check_register(
            op, entry.second, reported == op.tags.end() ? QueueTimeline::TagValue() : reported->second,
            [&entry] { return "tag " + quote_setting(entry.first); }, quote_tag, verdict);
    }
}

}  // namespace

void check_readback(const History& history, const AttributeTimeline& timeline, Verdict& verdict) {
    for (const Operation& op : history.operations) {
        if (!op.ok() || (op.kind != OpKind::status && op.kind != OpKind::list_tags)) continue;
        const QueueTimeline& queue = timeline.queue(op.queue);
        if (!queue.known() || !queue.may_exist(during(op))) continue;
        if (op.kind == OpKind::list_tags) check_reported_tags(queue, op, verdict);
        if (op.kind == OpKind::status) check_reported_attributes(queue, op, verdict);
        if (op.kind == OpKind::status && op.is_sqs()) check_reported_labels(queue, op, verdict);
    }
}

}  // namespace quern::harness
