#include "system/cli/queue_output.h"

#include <fmt/chrono.h>
#include <fmt/format.h>

#include <nlohmann/json.hpp>

#include "system/base/log.h"
#include "system/cli/output.h"
#include "system/cli/units.h"
#include "system/metadata/validate.h"
#include "system/queue/receipt.h"
#include "system/wire/message_attributes.h"

namespace quern::cli {

namespace {

using Json = nlohmann::ordered_json;

void print_json(const Json& object) { fmt::print("{}\n", object.dump(-1, ' ', false, Json::error_handler_t::replace)); }

struct NamedCount {
    const char* name;
    uint64_t value;
};
std::vector<NamedCount> named(const queue::Counters& c) {
    return {{"ready", c.ready},   {"leased", c.leased},     {"delayed", c.delayed}, {"live_bytes", c.live_bytes},
            {"sent", c.sent},     {"received", c.received}, {"deleted", c.deleted}, {"expired", c.expired},
            {"purged", c.purged}, {"dropped", c.dropped}};
}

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

std::vector<std::pair<std::string, std::string>> named(const metadata::QueuePolicies& policies) {
    std::vector<std::pair<std::string, std::string>> rows;
    if (!policies.dead_letter_queue.empty()) rows.emplace_back("dead_letter_queue", policies.dead_letter_queue);
    if (policies.sources == metadata::Sources::listed) {
        rows.emplace_back("allowed_sources", fmt::format("{}", fmt::join(policies.listed_sources, ",")));
    } else if (policies.sources != metadata::Sources::unsaid) {
        rows.emplace_back("allowed_sources", policies.sources == metadata::Sources::all ? "all" : "none");
    }
    if (!policies.document.empty()) rows.emplace_back("policy", policies.document);
    return rows;
}

std::vector<NamedCount> named(const wire::QueueStatusResponse& status) {
    std::vector<NamedCount> counts = named(status.counters);
    const queue::Transfers& transfers = status.transfers;
    if (transfers == queue::Transfers{}) return counts;
    queue::Counters rest = status.counters;
    rest.delayed -= transfers.leaving;
    rest.deleted -= transfers.moved;
    counts = named(rest);
    counts.insert(counts.end(), {{"leaving", transfers.leaving},
                                 {"moved", transfers.moved},
                                 {"dead_letters_taken", transfers.dead_letters_taken}});
    return counts;
}

std::string obstacle_of(const queue::Redrive& redrive) {
    if (redrive.obstacle == ErrorCode::not_found)
        return "the oldest message is no dead letter; delete it, or name a queue with --to";
    return redrive.obstacle == ErrorCode::ok ? "" : fmt::format("the destination: {}", error_name(redrive.obstacle));
}

std::string plain_name(std::string_view name) {
    if (name.ends_with("_ms")) name.remove_suffix(3);
    return std::string(name);
}

}  // namespace

std::string time_text(ClusterTime time) {
    const auto seconds = static_cast<std::time_t>(time.ms / 1000);
    return fmt::format("{:%Y-%m-%dT%H:%M:%S}.{:03}Z", fmt::gmtime(seconds), time.ms % 1000);
}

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
    for (const auto& [name, text] : named(*status.record.policies))
        rows.push_back({name, printable(text, limits::policy_bytes_max)});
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
}

void print_queue_json(const metadata::QueueRecord& record, const wire::QueueStatusResponse* status) {
    Json object{{"queue", record.name.name},
                {"account", record.name.account},
                {"id", record.id.value},
                {"group", record.group.value},
                {"created", time_text(record.created)}};
    Json& attributes = object["attributes"] = Json::object();
    for (const metadata::AttributeInfo& info : metadata::attribute_table()) {
        const int64_t value = metadata::attribute_value(record.attributes, info);
        if (info.name == "overflow") {
            attributes["overflow"] = value == 0 ? "reject" : "drop_oldest";
        } else {
            attributes[std::string(info.name)] = value;
        }
    }
    for (const auto& [name, text] : named(*record.policies)) attributes[name] = text;
    object["tags"] = record.tags;
    if (status != nullptr) {
        object["leader"] = status->leader.value;
        if (status->oldest_sent != ClusterTime::never()) object["oldest_sent"] = time_text(status->oldest_sent);
        Json& counters = object["counters"] = Json::object();
        for (const NamedCount& count : named(*status)) counters[count.name] = count.value;
        if (status->transfers.obstacle != ErrorCode::ok)
            object["dead_letters_stuck"] = error_name(status->transfers.obstacle);
        for (const wire::QueueStatusResponse::Part& part : status->parts) {
            Json one{{"id", part.id.value},
                     {"group", part.group.value},
                     {"index", part.index.value},
                     {"closing", part.closing}};
            for (const NamedCount& count : named(part.counters)) one["counters"][count.name] = count.value;
            object["parts"].push_back(std::move(one));
        }
    }
    print_json(object);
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

void print_message(const wire::ReceivedMessage& message, QueueId queue, bool receipt, bool json) {
    const std::string_view body = message.body();
    const std::string id = queue::message_id_to_text({queue, message.seq});
    const std::string receipt_text = receipt ? queue::receipt_to_text(message.receipt) : "";
    if (!json) {
        if (receipt) fmt::print("receipt {}\n", receipt_text);
        return (void)fmt::print("{}\n", body);
    }
    Json object{{"id", id}};
    if (is_text(body)) {
        object["body"] = body;
    } else {
        object["body_base64"] = base64(body);
    }
    if (receipt) object["receipt"] = receipt_text;
    object["receive_count"] = message.receive_count;
    object["sent"] = time_text(message.sent);
    if (receipt) object["leased_until"] = time_text(message.leased_until);
    const auto attributes = wire::decode_message_attributes(message.attributes()).value_or(wire::MessageAttributes{});
    for (const wire::MessageAttribute& one : attributes.user) {
        object["attributes"][one.name] = {{"type", one.type},
                                          {"value", one.is_binary() ? base64(one.value) : one.value}};
    }
    const queue::Label label = message.label();
    if (!label.group.empty()) object["group"] = label.group;
    if (!label.deduplication.empty()) object["deduplication_id"] = label.deduplication;
    if (label.priority != 0) object["priority"] = label.priority;
    if (!label.sender.empty()) object["sender"] = label.sender;
    if (const std::optional<queue::Origin>& origin = label.origin) {
        object["dead_letter_of"] = {{"queue", origin->queue},
                                    {"id", queue::message_id_to_text(origin->id)},
                                    {"sent", time_text(origin->sent)},
                                    {"receive_count", origin->receive_count}};
    }
    print_json(object);
}

void print_findings(const std::vector<queue::Finding>& findings, bool json) {
    Json list = Json::array();
    for (const queue::Finding& finding : findings) {
        list.push_back({{"reason", finding.reason}, {"text", finding.text}});
        if (!json) fmt::print("{}\n", printable(finding.text, 1000));
    }
    if (json) print_json(Json{{"findings", list}});
}

void print_redrives(const std::vector<queue::Redrive>& redrives, bool json) {
    std::vector<std::vector<std::string>> rows{{"id", "state", "moved", "of", "to", "started", "obstacle"}};
    Json list = Json::array();
    for (const queue::Redrive& one : redrives) {
        const std::string state(queue::redrive_state_name(one.state));
        rows.push_back({std::to_string(one.id), state, grouped(one.moved), grouped(one.to_move),
                        one.destination.empty() ? "its source" : one.destination, time_text(one.started),
                        obstacle_of(one)});
        list.push_back({{"id", one.id},
                        {"state", state},
                        {"moved", one.moved},
                        {"to_move", one.to_move},
                        {"destination", one.destination},
                        {"per_second", one.per_second},
                        {"started", time_text(one.started)},
                        {"obstacle", error_name(one.obstacle)}});
    }
    json ? print_json(Json{{"redrives", list}}) : print_table(rows);
}

}  // namespace quern::cli
