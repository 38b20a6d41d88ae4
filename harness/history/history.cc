#include "harness/history/history.h"

#include <fmt/format.h>

#include "harness/history/attribute_timeline.h"
#include "system/base/telemetry/log.h"

namespace quern::harness {

std::string_view op_kind_name(OpKind kind) {
    constexpr std::string_view names[] = {
        "send",          "receive",      "delete",         "change_visibility", "purge",
        "peek",          "status",       "create_queue",   "delete_queue",      "set_attributes",
        "grant",         "revoke",       "redrive",        "change_members",    "cancel_redrive",
        "list_redrives", "tag",          "untag",          "list_tags",         "lookup",
        "list_queues",   "list_sources", "add_permission", "remove_permission", "bad_request"};
    static_assert(std::size(names) == op_kind_count);
    return names[static_cast<size_t>(kind)];
}

std::string_view protocol_name(Protocol protocol) {
    constexpr std::string_view names[] = {"native", "sqs_json", "sqs_query"};
    return names[static_cast<size_t>(protocol)];
}

std::string_view op_outcome_name(OpOutcome outcome) {
    constexpr std::string_view names[] = {"ok", "fail", "info"};
    return names[static_cast<size_t>(outcome)];
}

namespace {

// The workload's long ids differ only at their ends.
std::string short_id(const std::string& id) { return id.size() <= 12 ? id : "..." + id.substr(id.size() - 6); }

// Shows what a set changes, or what a create names. Native calls that use no queue feature show nothing.
std::string settings_text(const Operation& op) {
    const bool creates = op.kind == OpKind::create_queue;
    const bool uses_features = op.attribute_mask >= mask_of(Attribute::content_deduplication) ||
                               op.attributes.has_rules() || op.attributes.partitions > 1 || is_fifo_queue(op.queue) ||
                               op.policy.late_deletes != late_deletes_as_cluster;
    std::string text;
    if (!op.is_sqs() && !uses_features) return text;
    for (size_t i = 0; i < attribute_count; ++i) {
        const auto attribute = static_cast<Attribute>(i);
        const int64_t value = value_of(op, attribute);
        if (creates ? value != value_of(QueueAttributes{}, attribute) : (op.attribute_mask & mask_of(attribute)) != 0) {
            text += fmt::format(" {}={}", attribute_name(attribute), value);
        }
    }
    const std::string& target = op.policy.dead_letter_queue;
    if (creates ? !target.empty() : (op.attribute_mask & dead_letter_queue_mask) != 0) {
        text += " dead_letter_queue=" + (target.empty() ? "none" : target);
    }
    if (creates ? op.policy.late_deletes != late_deletes_as_cluster : (op.attribute_mask & late_deletes_mask) != 0) {
        text += fmt::format(" late_deletes={}", op.policy.late_deletes);
    }
    if (creates ? op.policy.min_partitions != 1 : (op.attribute_mask & min_partitions_mask) != 0) {
        text += fmt::format(" min_partitions={}", op.policy.min_partitions);
    }
    return text;
}

std::string tags_text(const Operation& op) {
    constexpr size_t shown_max = 8;
    if (op.tags.size() > shown_max) return fmt::format(" ({} tags)", op.tags.size());
    std::string text;
    for (const auto& [key, value] : op.tags) {
        text += " #" + printable(key, 24) + (op.kind == OpKind::untag ? "" : "=" + printable(value, 24));
    }
    return text;
}

std::string destination_text(const RedriveInfo& redrive) {
    return " to=" + (redrive.destination.empty() ? "sources" : redrive.destination) +
           (redrive.per_second == 0 ? "" : fmt::format(" rate={}/s", redrive.per_second));
}

std::string management_arguments(const Operation& op) {
    std::string text;
    if (op.kind == OpKind::create_queue || op.kind == OpKind::set_attributes) text += settings_text(op);
    if (op.kind != OpKind::list_tags) text += tags_text(op);
    if (!op.prefix.empty()) text += " prefix=" + op.prefix;
    if (!op.after.empty()) text += " after=" + op.after;
    const bool lists =
        op.kind == OpKind::list_queues || op.kind == OpKind::list_sources || op.kind == OpKind::list_redrives;
    if (lists && op.messages_max != 0) text += fmt::format(" max={}", op.messages_max);
    if (!op.label.empty()) text += " label=" + op.label;
    for (const RedriveInfo& redrive : op.redrives) {
        if (op.kind == OpKind::redrive) text += destination_text(redrive);
        if (op.kind == OpKind::cancel_redrive) text += fmt::format(" id={}", redrive.id);
    }
    return text;
}

std::string management_results(const Operation& op) {
    std::string text = op.kind == OpKind::list_tags ? tags_text(op) : "";
    for (const std::string& name : op.names) text += " " + printable(name);
    if (op.more) text += " (more)";
    for (const RedriveInfo& redrive : op.redrives) {
        if (op.kind == OpKind::redrive) text += fmt::format(" id={}", redrive.id);
        if (op.kind == OpKind::cancel_redrive) text += fmt::format(" moved={}", redrive.moved);
        if (op.kind != OpKind::list_redrives) continue;
        text += fmt::format(" {{id={} {}{} moved={}/{}}}", redrive.id, queue::redrive_state_name(redrive.state),
                            destination_text(redrive), redrive.moved, redrive.to_move);
    }
    return text;
}

// Returns, for example, " [sqs_json SendMessage, 3 attempts, 400 InvalidParameterValue]".
std::string sqs_text(const Operation& op) {
    if (!op.is_sqs()) return "";
    const SqsDetails& sqs = op.sqs;
    std::string text = fmt::format(" [{}{}{}", protocol_name(op.protocol), sqs.action.empty() ? "" : " ", sqs.action);
    if (sqs.attempts > 1) text += fmt::format(", {} attempts", sqs.attempts);
    if (sqs.doubtful > 0) text += fmt::format(", {} in doubt", sqs.doubtful);
    for (const QueueId partition : sqs.skipped) text += fmt::format(", without partition {}", partition.value);
    if (sqs.retried_after != ErrorCode::ok) text += fmt::format(", retried after {}", error_name(sqs.retried_after));
    if (!sqs.error.empty()) text += fmt::format(", {} {}", sqs.status, printable(sqs.error));
    return text + "]";
}

std::string arguments(const Operation& op) {
    std::string text = management_arguments(op);
    for (const SentMessage& m : op.sent) {
        text += fmt::format(" {:08x}:{}B", static_cast<uint32_t>(m.hash), m.size_bytes);
        if (m.delay_ms >= 0) text += fmt::format("+{}ms", m.delay_ms);
        if (!m.group_id.empty()) text += ",group=" + short_id(m.group_id);
        if (!m.dedup_id.empty()) text += ",dedup=" + short_id(m.dedup_id);
        if (m.priority != 0) text += fmt::format(",priority={}", m.priority);
    }
    for (const ReceiptUse& r : op.receipts) {
        text += fmt::format(" {}{}/{}", r.genuine ? "" : "forged ", r.receipt.seq.value, r.receipt.epoch.value);
        if (op.kind == OpKind::change_visibility) text += fmt::format("={}ms", r.visibility_ms);
    }
    if (op.kind == OpKind::receive) {
        text += fmt::format(" max={} wait={}ms", op.messages_max, op.wait_ms);
        if (op.visibility_ms >= 0) text += fmt::format(" visibility={}ms", op.visibility_ms);
        if (!op.attempt_id.empty()) text += " attempt=" + short_id(op.attempt_id);
    }
    if (!op.subject.empty()) text += " of " + op.subject;
    return text;
}

std::string answer(const Operation& op) {
    std::string text(op_outcome_name(op.outcome));
    if (op.error != ErrorCode::ok) text += fmt::format(" {}", error_name(op.error));
    if (!op.ok()) return op.detail.empty() ? text : text + " (" + printable(op.detail) + ")";
    for (const SentMessage& m : op.sent) {
        text +=
            m.error == ErrorCode::ok ? fmt::format(" seq={}", m.seq.value) : fmt::format(" {}", error_name(m.error));
    }
    for (const SeenMessage& m : op.seen) {
        text += fmt::format(" {}/{} n={} {:08x}", m.seq.value, m.epoch.value, m.receive_count,
                            static_cast<uint32_t>(m.hash));
        if (!op.is_sqs()) text += fmt::format(" until={}", m.leased_until.ms);
        if (!m.group_id.empty()) text += " group=" + short_id(m.group_id);
        if (!m.from_queue.empty()) text += fmt::format(" from={}:{}", m.from_queue, m.from_seq.value);
    }
    for (const ReceiptUse& r : op.receipts) text += fmt::format(" {}", error_name(r.result));
    if (op.kind == OpKind::status) {
        const queue::Counters& c = op.counters;
        text += fmt::format(" ready={} delayed={} leased={}", c.ready, c.delayed, c.leased);
        if (!op.is_sqs()) {
            text += fmt::format(" sent={} deleted={} expired={} purged={} dropped={}", c.sent, c.deleted, c.expired,
                                c.purged, c.dropped);
        }
        if (c.late_deletes_ignored != 0) text += fmt::format(" late_deletes_ignored={}", c.late_deletes_ignored);
    }
    if (op.kind == OpKind::purge && !op.is_sqs()) text += fmt::format(" purged={}", op.purged);
    text += management_results(op);
    if (op.is_sqs() && op.at.queue) text += fmt::format(" [q={}]", op.at.queue.value);
    if (op.at.index) {
        text += fmt::format(" [q={} g={} ix={} T={}]", op.at.queue.value, op.at.group.value, op.at.index.value,
                            op.at.time.ms);
    }
    return text;
}

}  // namespace

std::string to_string(const Operation& op) {
    std::string text = fmt::format("c{}#{} {} {}{}{}", op.client, op.ordinal, op_kind_name(op.kind), op.queue,
                                   arguments(op), op.user.empty() || op.user == "admin" ? "" : " by " + op.user);
    if (!op.returned()) return text + " -> (no answer)" + sqs_text(op);
    return text +
           fmt::format(" -> {}{} ({} ms)", answer(op), sqs_text(op), (op.returned_ns - op.invoked_ns) / 1'000'000);
}

queue::Receipt peek_receipt(ByteSpan bytes) {
    auto word = [&](size_t at, size_t size) {
        uint64_t value = 0;
        for (size_t i = 0; i < size && at + i < bytes.size(); ++i) {
            value |= static_cast<uint64_t>(bytes[at + i]) << (8 * i);
        }
        return value;
    };
    queue::Receipt receipt;
    receipt.epoch = LeaseEpoch(static_cast<uint32_t>(word(4, 4)));
    receipt.queue = QueueId(word(8, 8));
    receipt.seq = MessageSeq(word(16, 8));
    return receipt;
}

}  // namespace quern::harness
