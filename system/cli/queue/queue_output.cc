#include "system/cli/queue/queue_output.h"

#include <fmt/format.h>

#include "system/base/telemetry/log.h"
#include "system/cli/output.h"
#include "system/json/answers.h"
#include "system/metadata/validate.h"
#include "system/queue/receipt.h"

namespace quern::cli {

namespace {

using json::Json;
using json::named;
using json::NamedCount;

void print_json(const Json& object) { fmt::print("{}\n", json::text_of(object)); }

std::string attribute_text(const QueueAttributes& attributes, const metadata::AttributeInfo& info) {
    const int64_t value = metadata::attribute_value(attributes, info);
    if (info.name == "overflow") return value == 0 ? "reject" : "drop_oldest";
    if (info.name.ends_with("_ms")) return duration_text(value);
    if (info.name.ends_with("_deduplication")) return "on";
    if (info.name == "paused")
        return value == sends_paused ? "sends" : value == receives_paused ? "receives" : "sends and receives";
    if (value == 0) return "none";
    return grouped(static_cast<uint64_t>(value));
}

// The attributes of features that a queue does not use are left out.
bool is_shown(const QueueAttributes& attributes, const metadata::AttributeInfo& info) {
    return (info.bit & metadata::ordered_mask()) == 0 ||
           metadata::attribute_value(attributes, info) != metadata::attribute_value({}, info);
}

std::string obstacle_of(const queue::Redrive& redrive) {
    if (redrive.obstacle == ErrorCode::not_found)
        return "the oldest message is not a dead letter; delete it, or give a destination with --to";
    return redrive.obstacle == ErrorCode::ok ? "" : fmt::format("the destination: {}", error_name(redrive.obstacle));
}

std::string plain_name(std::string_view name) {
    if (name.ends_with("_ms")) name.remove_suffix(3);
    return std::string(name);
}

}  // namespace

void print_queue(const wire::QueueStatusResponse& status) {
    std::vector<std::vector<std::string>> rows = {
        {"queue", status.record.name.name},
        {"created", time_text(status.record.created)},
        {"group", fmt::format("{} (leader: node {})", status.record.group.value, status.leader.value)}};
    if (status.oldest_sent != ClusterTime::never()) {
        rows.push_back(
            {"oldest message", age_text(std::max<int64_t>(0, status.now.ms - status.oldest_sent.ms)) + " old"});
    }
    for (const metadata::AttributeInfo& info : metadata::attribute_table()) {
        if (is_shown(status.record.attributes, info))
            rows.push_back({plain_name(info.name), attribute_text(status.record.attributes, info)});
    }
    if (const uint8_t minimum = status.record.policies->min_partitions; minimum > 1)
        rows.push_back({"min_partitions", std::to_string(minimum)});
    for (const auto& [name, text] : named(*status.record.policies))
        rows.push_back({name, printable(text, limits::policy_bytes_max)});
    if (status.record.policies->late_deletes == metadata::LateDeletes::as_cluster &&
        !metadata::is_fifo_name(status.record.name.name)) {
        rows.push_back({"late_deletes", fmt::format("{} (the cluster's default)",
                                                    json::accepts_late_deletes(status) ? "accept" : "ignore")});
    }
    if (status.transfers.obstacle != ErrorCode::ok) {
        rows.push_back({"dead letters are stuck", std::string(error_name(status.transfers.obstacle))});
    }
    for (const NamedCount& count : named(status)) rows.push_back({count.name, grouped(count.value)});
    for (const wire::QueueStatusResponse::Part& part : status.parts) {
        rows.push_back({fmt::format("part {}", part.id.value),
                        fmt::format("group {}, {} ready, {} leased{}", part.group.value, grouped(part.counters.ready),
                                    grouped(part.counters.leased), part.closing ? ", closing" : "")});
    }
    for (const auto& [key, value] : status.record.tags) rows.push_back({"tag " + printable(key), printable(value)});
    print_table(rows);
    if (const std::string_view advice = json::late_deletes_advice(status); !advice.empty())
        fmt::print("\n{}\n", advice);
}

void print_queue_json(const metadata::QueueRecord& record, const wire::QueueStatusResponse* status) {
    print_json(json::of_queue(record, status));
}

void print_owner(const std::string& queue, const std::string& owner, bool json) {
    if (json) return print_json(Json{{"queue", queue}, {"owner", owner.empty() ? Json() : Json(owner)}});
    fmt::print("{}\n", owner.empty() ? "nobody: its owner was deleted" : owner);
}

void print_names(const std::string& field, const std::vector<std::string>& names, bool json) {
    if (json) return print_json(Json{{field, names}});
    for (const std::string& name : names) fmt::print("{}\n", name);
}

void print_done(const std::string& verb, const std::string& name, const std::string& sentence, bool json) {
    if (json) return print_json(Json{{verb, name}});
    fmt::print("{}\n", sentence);
}

std::string message_text(const wire::ReceivedMessage& message, QueueId queue, bool receipt, bool json) {
    if (json) return json::text_of(json::of_message(message, queue, receipt)) + '\n';
    if (receipt) return fmt::format("receipt {}\n{}\n", queue::receipt_to_text(message.receipt), message.body());
    return fmt::format("{}\n", message.body());
}

void print_findings(const std::vector<queue::Finding>& findings, bool json) {
    if (json) return print_json(json::of_findings(findings));
    for (const queue::Finding& finding : findings) fmt::print("{}\n", printable(finding.text, 1000));
}

void print_redrives(const std::vector<queue::Redrive>& redrives, bool json) {
    std::vector<std::vector<std::string>> rows{{"id", "state", "moved", "of", "to", "started", "obstacle"}};
    for (const queue::Redrive& one : redrives) {
        const std::string state(queue::redrive_state_name(one.state));
        rows.push_back({std::to_string(one.id), state, grouped(one.moved), grouped(one.to_move),
                        one.destination.empty() ? "its source" : one.destination, time_text(one.started),
                        obstacle_of(one)});
    }
    json ? print_json(json::of_redrives(redrives)) : print_table(rows);
}

}  // namespace quern::cli
