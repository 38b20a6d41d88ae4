#include "system/sqs/policy.h"

#include <fmt/format.h>

#include "system/base/telemetry/log.h"
#include "system/base/text_encoding.h"
#include "system/metadata/condition_values.h"
#include "system/metadata/validate.h"
#include "system/sqs/policy_statement.h"

namespace quern::sqs {

namespace {

using Json = PolicyJson;

std::string_view without_mark(std::string_view text) {
    return text.substr(text.starts_with(utf8_byte_order_mark) ? utf8_byte_order_mark.size() : 0);
}

// Returns the object, or why the text is none. parse_json() bounds its depth first, and refuses repeated members.
tl::expected<Json, std::string> document_of(std::string_view text) {
    text = without_mark(text);
    if (text.size() > limits::policy_bytes_max) {
        return tl::unexpected(
            fmt::format("the policy has {} bytes, and may have {}", text.size(), limits::policy_bytes_max));
    }
    if (const Checked<Parameter> parsed = parse_json(std::string(text)); !parsed) {
        return tl::unexpected("the policy cannot be read: " + parsed.error().message);
    }
    Json document = is_text(text) ? Json::parse(text, nullptr, false) : Json();
    if (!document.is_object()) return tl::unexpected(std::string("the policy must be a JSON object in UTF-8"));
    return tl::expected<Json, std::string>(tl::in_place, std::move(document));
}

// Returns what is wrong outside the statements; empty if nothing is.
std::string mistake_in_frame(const Json& document) {
    for (const std::string& version : texts_of(document, "Version")) {
        if (version != "2008-10-17" && version != "2012-10-17") return "the Version must be 2012-10-17 or 2008-10-17";
    }
    // What is not read must not be there, since it may be meant to forbid something.
    for (const auto& [name, value] : document.items()) {
        if (name == "Version" || name == "Id" || name == "Statement") continue;
        return fmt::format("the policy has the member {}, and may have only Version, Id and Statement",
                           printable(name));
    }
    return {};
}

PolicyScope scope_of(const Json& document, const Caller& caller, std::string_view queue) {
    return {caller, queue, std::ranges::count(texts_of(document, "Version"), "2012-10-17") > 0};
}

Fault invalid_policy(std::string_view reason) {
    if (reason.ends_with('.')) reason.remove_suffix(1);
    return invalid_attribute("Policy", fmt::format("{}.", reason));
}

Json one_or_list(const std::vector<std::string>& values, std::string_view before, std::string_view after) {
    Json list = Json::array();
    for (const std::string& value : values) list.push_back(fmt::format("{}{}{}", before, value, after));
    return list.size() == 1 ? list[0] : list;
}

bool has_label(const Json& statement, std::string_view label) {
    return std::ranges::count(texts_of(statement, "Sid"), label) > 0;
}

std::string text_of(const Json& document) { return document.dump(-1, ' ', false, Json::error_handler_t::replace); }

}  // namespace

std::string find_policy_mistake(std::string_view text, const Caller& caller, std::string_view queue) {
    const auto document = document_of(text);
    if (!document) return document.error();
    if (std::string mistake = mistake_in_frame(*document); !mistake.empty()) return mistake;
    size_t number = 0;
    for (const Json& statement : list_of(*document, "Statement")) {
        ++number;
        const auto reading = interpret_statement(statement, scope_of(*document, caller, queue));
        const std::string& mistake = reading ? reading->mistake : reading.error().text;
        if (!mistake.empty()) return fmt::format("statement {} {}", number, mistake);
    }
    return number == 0 ? "the policy has no Statement" : "";
}

std::optional<Fault> read_policy(std::string_view text, const Caller& caller, std::string_view queue,
                                 metadata::QueuePolicies& policies) {
    if (text.empty()) return std::nullopt;
    const auto document = document_of(text);
    if (!document && without_mark(text).size() > limits::policy_bytes_max)
        return Fault{FaultKind::over_limit,
                     fmt::format("Submitted policy is over max allowed size: {}.", document.error())};
    if (!document) return invalid_policy(document.error());
    if (const std::string mistake = mistake_in_frame(*document); !mistake.empty()) return invalid_policy(mistake);
    const Json statements = list_of(*document, "Statement");
    if (statements.size() > limits::policy_statements_max) {
        return Fault{FaultKind::over_limit, "A policy has at most 20 statements."};
    }
    size_t number = 0;
    for (const Json& statement : statements) {
        if (!caller.enforces_policies) break;
        ++number;
        auto reading = interpret_statement(statement, scope_of(*document, caller, queue));
        if (reading) {
            if (reading->statement) policies.statements.push_back(std::move(*reading->statement));
            continue;
        }
        const std::string reason = fmt::format("statement {} {}", number, reading.error().text);
        if (reading.error().is_malformed) return invalid_policy(reason);
        return Fault{FaultKind::unsupported_operation, fmt::format("The policy cannot be enforced: {}.", reason)};
    }
    policies.document = text_of(*document);
    return std::nullopt;
}

std::string default_topic_policy(std::string_view arn) {
    const std::string_view up_to_account = arn.substr(0, arn.rfind(':'));
    Json statement = Json::object({{"Sid", "__default_statement_ID"}, {"Effect", "Allow"}});
    statement["Principal"]["AWS"] = "*";
    statement["Action"] = one_or_list({"GetTopicAttributes", "SetTopicAttributes", "AddPermission", "RemovePermission",
                                       "DeleteTopic", "Subscribe", "ListSubscriptionsByTopic", "Publish"},
                                      "SNS:", "");
    statement["Resource"] = std::string(arn);
    statement["Condition"]["StringEquals"]["AWS:SourceOwner"] =
        std::string(up_to_account.substr(up_to_account.rfind(':') + 1));
    Json policy = Json::object({{"Version", "2008-10-17"}, {"Id", "__default_policy_ID"}});
    policy["Statement"].push_back(std::move(statement));
    return text_of(policy);
}

Checked<std::string> with_permission(std::string_view document, const Permission& permission, std::string_view arn) {
    const bool is_topic = metadata::matches_arn("arn:*:sns:*:*:*", arn);
    Json policy =
        document_of(is_topic && document.empty() ? default_topic_policy(arn) : std::string(document))
            .value_or(Json::object({{"Version", "2008-10-17"}, {"Id", fmt::format("{}/SQSDefaultPolicy", arn)}}));
    Json statements = list_of(policy, "Statement");
    for (const Json& statement : statements) {
        if (has_label(statement, permission.label))
            return tl::unexpected(invalid_value("Label", permission.label, "Already exists."));
    }
    Json added = Json::object({{"Sid", permission.label}, {"Effect", "Allow"}});
    added["Principal"]["AWS"] = one_or_list(permission.accounts, "arn:aws:iam::", ":root");
    added["Action"] = one_or_list(permission.actions, is_topic ? "SNS:" : "SQS:", "");
    added["Resource"] = std::string(arn);
    statements.push_back(std::move(added));
    policy["Statement"] = std::move(statements);
    return text_of(policy);
}

Checked<std::string> without_permission(std::string_view document, std::string_view label) {
    Json policy = document_of(document).value_or(Json::object());
    const Json statements = list_of(policy, "Statement");
    Json kept = Json::array();
    for (const Json& statement : statements) {
        if (!has_label(statement, label)) kept.push_back(statement);
    }
    if (kept.size() == statements.size()) return tl::unexpected(invalid_value("Label", label, "can't find label."));
    if (kept.empty()) return std::string();
    policy["Statement"] = std::move(kept);
    return text_of(policy);
}

std::optional<Fault> check_shared_action(std::string_view name, bool is_topic) {
    const std::optional<metadata::Action> needed = permission_for(name, is_topic);
    const bool is_known = needed.has_value();
    if (name == "*" ||
        (is_known && needed != metadata::Action::set_attributes && needed != metadata::Action::delete_queue))
        return std::nullopt;
    return invalid_value(
        "ActionName", fmt::format("{}:{}", is_topic ? "SNS" : "SQS", name),
        is_known ? fmt::format("Only the {} owner is allowed to invoke this action.", is_topic ? "topic" : "queue")
                 : "Please refer to the appropriate WSDL for a list of valid actions.");
}

}  // namespace quern::sqs
