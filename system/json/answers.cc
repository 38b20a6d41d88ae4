#include "system/json/answers.h"

#include "system/base/base64.h"
#include "system/metadata/authorise.h"
#include "system/metadata/validate.h"
#include "system/wire/message_attributes.h"

namespace quern::json {

std::string text_of(const Json& value) { return value.dump(-1, ' ', false, Json::error_handler_t::replace); }

Json of_error(const Error& error) {
    const ErrorInfo& info = error_info(error.code);
    Json object{{"code", info.name},
                {"outcome", outcome_name(error.outcome)},
                {"retryable", info.retryable},
                {"message", error.to_string()}};
    object["limit"] = error.limit >= 0 ? Json(error.limit) : Json();
    object["actual"] = error.actual >= 0 ? Json(error.actual) : Json();
    return {{"error", object}};
}

Json of_queue(const metadata::QueueRecord& record, const wire::QueueStatusResponse* status) {
    Json object{{"queue", record.name.name},       {"account", record.name.account},
                {"id", record.id.value},           {"group", record.group.value},
                {"version", record.version.value}, {"created", time_text(record.created)}};
    Json& attributes = object["attributes"] = Json::object();
    for (const metadata::AttributeInfo& info : metadata::attribute_table()) {
        const int64_t value = metadata::attribute_value(record.attributes, info);
        if (info.name == "overflow") {
            attributes["overflow"] = value == 0 ? "reject" : "drop_oldest";
        } else {
            attributes[std::string(info.name)] = value;
        }
    }
    if (record.policies->min_partitions > 1) attributes["min_partitions"] = record.policies->min_partitions;
    for (const auto& [name, text] : named(*record.policies)) attributes[name] = text;
    object["tags"] = record.tags;
    if (status != nullptr) {
        object["leader"] = status->leader.value;
        if (status->oldest_sent != ClusterTime::never()) object["oldest_sent"] = time_text(status->oldest_sent);
        Json& counters = object["counters"] = Json::object();
        for (const NamedCount& count : named(*status)) counters[count.name] = count.value;
        if (!metadata::is_fifo_name(record.name.name))
            object["late_deletes"] = accepts_late_deletes(*status) ? "accept" : "ignore";
        if (const std::string_view advice = late_deletes_advice(*status); !advice.empty())
            object["late_deletes_advice"] = advice;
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
    return object;
}

Json of_message(const wire::ReceivedMessage& message, QueueId queue, bool with_receipt) {
    const std::string_view body = message.body();
    Json object{{"id", queue::message_id_to_text({queue, message.seq})}};
    if (is_text(body)) {
        object["body"] = body;
    } else {
        object["body_base64"] = to_base64(body);
    }
    if (with_receipt) object["receipt"] = queue::receipt_to_text(message.receipt);
    object["receive_count"] = message.receive_count;
    object["sent"] = time_text(message.sent);
    if (with_receipt) object["leased_until"] = time_text(message.leased_until);
    const auto attributes = wire::decode_message_attributes(message.attributes()).value_or(wire::MessageAttributes{});
    for (const wire::MessageAttribute& one : attributes.user) {
        object["attributes"][one.name] = {{"type", one.type},
                                          {"value", one.is_binary() ? to_base64(one.value) : one.value}};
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
        if (!origin->error.empty()) object["dead_letter_of"]["error"] = origin->error;
    }
    return object;
}

Json of_findings(const std::vector<queue::Finding>& findings) {
    Json list = Json::array();
    for (const queue::Finding& finding : findings) list.push_back({{"reason", finding.reason}, {"text", finding.text}});
    return {{"findings", list}};
}

Json of_redrives(const std::vector<queue::Redrive>& redrives) {
    Json list = Json::array();
    for (const queue::Redrive& one : redrives) {
        list.push_back({{"id", one.id},
                        {"state", queue::redrive_state_name(one.state)},
                        {"moved", one.moved},
                        {"to_move", one.to_move},
                        {"destination", one.destination},
                        {"per_second", one.per_second},
                        {"started", time_text(one.started)},
                        {"obstacle", error_name(one.obstacle)}});
    }
    return {{"redrives", list}};
}

Json of_grants(const std::vector<metadata::Grant>& grants) {
    Json list = Json::array();
    for (const metadata::Grant& grant : grants) {
        list.push_back({{"effect", effect_name(grant.effect)},
                        {"actions", action_names(grant.actions)},
                        {"queue_prefix", grant.queue_prefix}});
        if (const auto one = metadata::only_queue(grant); one && metadata::is_topic_name(*one))
            list.back()["topic"] = metadata::without_topic_mark(*one);
    }
    return list;
}

Json of_users(const wire::ListUsersResponse& list) {
    Json users = Json::array();
    for (const auto& user : list.users) {
        Json used = Json::object();
        for (size_t i = 0; i < user.keys_used.size(); ++i) {
            if (user.keys_used[i].ms > 0) used[user.key_ids[i]] = time_text(user.keys_used[i]);
        }
        users.push_back({{"user", user.name},
                         {"account", user.account},
                         {"keys", user.key_ids},
                         {"share", user.share},
                         {"grants", of_grants(user.grants)}});
        if (!used.empty()) users.back()["last_used"] = std::move(used);
    }
    return {{"users", std::move(users)}};
}

Json of_new_key(const std::string& user, const wire::CreateUserResponse& created) {
    return {{"user", user}, {"key", created.key_id}, {"secret", created.secret}};
}

}  // namespace quern::json
