#include "system/sqs/policy.h"

#include <fmt/format.h>

#include <array>
#include <nlohmann/json.hpp>

#include "system/metadata/validate.h"

namespace quern::sqs {

namespace {

using Json = nlohmann::ordered_json;
using Native = metadata::Action;

// Several actions of SQS may need the same permission. A statement is about that permission if it names the main one.
struct PolicyAction {
    std::string_view name;
    Native native;
    bool is_main = true;
};
constexpr PolicyAction policy_actions[] = {
    {"SendMessage", Native::send},
    {"ReceiveMessage", Native::receive},
    {"StartMessageMoveTask", Native::receive, false},
    {"CancelMessageMoveTask", Native::receive, false},
    {"DeleteMessage", Native::delete_message},
    {"ChangeMessageVisibility", Native::change_visibility},
    {"PurgeQueue", Native::purge},
    {"GetQueueAttributes", Native::get_attributes},
    {"GetQueueUrl", Native::get_attributes, false},
    {"ListQueueTags", Native::get_attributes, false},
    {"ListDeadLetterSourceQueues", Native::get_attributes, false},
    {"ListMessageMoveTasks", Native::get_attributes, false},
    {"SetQueueAttributes", Native::set_attributes},
    {"AddPermission", Native::set_attributes, false},
    {"RemovePermission", Native::set_attributes, false},
    {"TagQueue", Native::set_attributes, false},
    {"UntagQueue", Native::set_attributes, false},
    {"DeleteQueue", Native::delete_queue},
};

// A pattern may have '*' and '?'. The steps are at most the product of both lengths.
bool matches(std::string_view pattern, std::string_view text, bool any_case) {
    const auto plain = [any_case](char c) { return any_case && c >= 'A' && c <= 'Z' ? c - 'A' + 'a' : c; };
    size_t at = 0;
    size_t star = std::string_view::npos;
    size_t resumed = 0;
    for (size_t next = 0; next < text.size();) {
        if (at < pattern.size() && pattern[at] == '*') {
            star = ++at;
            resumed = next;
        } else if (at < pattern.size() && (pattern[at] == '?' || plain(pattern[at]) == plain(text[next]))) {
            ++at;
            ++next;
        } else if (star == std::string_view::npos) {
            return false;
        } else {
            at = star;
            next = ++resumed;
        }
    }
    return pattern.find_first_not_of('*', at) == std::string_view::npos;
}

// Returns a member that may be one value or a list of them, as a list.
Json list_of(const Json& object, const char* name) {
    const auto found = object.find(name);
    if (found == object.end()) return Json::array();
    return found->is_array() ? *found : Json::array({*found});
}

std::vector<std::string> texts_of(const Json& object, const char* name) {
    std::vector<std::string> texts;
    for (const Json& value : list_of(object, name)) {
        if (value.is_string()) texts.push_back(value.get<std::string>());
    }
    return texts;
}

// Services, roles and federated users do not exist here, so they are left out.
std::vector<std::string> principals_of(const Json& statement) {
    const auto found = statement.find("Principal");
    if (found == statement.end()) return {};
    std::vector<std::string> principals;
    for (const std::string& given : found->is_object() ? texts_of(*found, "AWS") : texts_of(statement, "Principal")) {
        const size_t iam = given.find(":iam::");
        const std::string rest = iam == std::string::npos ? given + ":root" : given.substr(iam + 6);
        const std::string account = rest.substr(0, rest.find(':'));
        const std::string user = rest.substr(rest.rfind('/') + 1);
        if (given == "*" || (metadata::validate_account(account) && rest == account + ":root")) {
            principals.push_back(account);
        } else if (metadata::validate_account(account) && rest.starts_with(account + ":user/") &&
                   metadata::validate_user_name(user)) {
            principals.push_back(account + '/' + user);
        }
    }
    return principals;
}

// False if the statement may mean a user whom principals_of() does not return.
bool names_principals_plainly(const Json& statement) {
    const auto found = statement.find("Principal");
    if (found == statement.end()) return false;
    if (found->is_object() &&
        found->size() != found->count("AWS") + found->count("Service") + found->count("Federated"))
        return false;
    const Json given = found->is_object() ? list_of(*found, "AWS") : list_of(statement, "Principal");
    const auto is_no_role = [](const Json& one) {
        return !one.is_string() || one.get<std::string>().find(":role/") == std::string::npos;
    };
    return std::count_if(given.begin(), given.end(), is_no_role) == std::ssize(principals_of(statement));
}

// Returns nothing for a Deny that would not stop all that it names. Who may not receive may not peek either.
std::optional<metadata::ActionSet> actions_of(const Json& statement, bool denies) {
    metadata::ActionSet actions = 0;
    metadata::ActionSet named = 0;
    for (const std::string& pattern : texts_of(statement, "Action")) {
        bool is_known = false;
        for (const PolicyAction& action : policy_actions) {
            if (!matches(pattern, fmt::format("sqs:{}", action.name), true)) continue;
            is_known = true;
            named |= metadata::action_bit(action.native);
            if (action.is_main || (!denies && action.name == "GetQueueUrl"))
                actions |= metadata::action_bit(action.native);
        }
        if (denies && !is_known) return std::nullopt;
    }
    if (denies && (named != actions || actions == 0)) return std::nullopt;
    const bool receives = (actions & metadata::action_bit(Native::receive)) != 0;
    return actions | (receives ? metadata::action_bit(Native::peek) : 0);
}

// What is not read must not be there, since it may be meant to forbid something.
bool has_only_known_members(const Json& document) {
    return document.size() == document.count("Version") + document.count("Id") + document.count("Statement");
}

bool has_texts_where_needed(const Json& statement) {
    return std::ranges::all_of(std::array{"Effect", "Action", "Resource"}, [&](const char* name) {
        return texts_of(statement, name).size() == list_of(statement, name).size();
    });
}

// False if a resource is no ARN, or has a variable. It may mean this queue, though it does not match.
bool names_resources_plainly(const Json& statement) {
    return std::ranges::all_of(texts_of(statement, "Resource"), [](const std::string& one) {
        return (one.starts_with("arn:") || one.starts_with('*')) && one.find("${") == std::string::npos;
    });
}

bool has_only_judged_members(const Json& statement) {
    size_t judged = 0;
    for (const char* name : {"Sid", "Effect", "Principal", "Action", "Resource"}) judged += statement.count(name);
    return judged == statement.size();
}

// True if the statement's only condition is that the request has come without TLS.
bool is_about_plain_text(const Json& statement) {
    const auto condition = statement.find("Condition");
    if (condition == statement.end() || !condition->is_object() || condition->size() != 1) return false;
    const auto test = condition->find("Bool");
    if (test == condition->end() || test->size() != 1) return false;
    const Json values = list_of(*test, "aws:SecureTransport");
    return values.size() == 1 && (values[0] == "false" || values[0] == false);
}

std::string_view field_of_arn(std::string_view arn, int number) {
    for (; number > 0; --number) {
        if (arn.find(':') == std::string_view::npos) return {};
        arn.remove_prefix(arn.find(':') + 1);
    }
    return arn.substr(0, arn.find(':'));
}

// The partition may be any. So may the region of a Deny, which then still holds in a policy that was copied.
bool is_about(const Json& statement, bool denies, const Caller& caller, std::string_view queue) {
    const std::vector<std::string> resources = texts_of(statement, "Resource");
    const std::string arn = caller.arn_of(queue);
    const bool any_region = denies || caller.own_region.empty();
    return resources.empty() || std::ranges::any_of(resources, [&](std::string_view pattern) {
               const std::string_view region = any_region ? field_of_arn(pattern, 3) : caller.region;
               const std::string there =
                   fmt::format("arn:{}:sqs:{}:{}:{}", field_of_arn(pattern, 1), region, caller.account, queue);
               return matches(pattern, arn, false) || matches(pattern, there, false);
           });
}

// Returns nothing unless the text is an object. parse_json() bounds its depth first.
std::optional<Json> document_of(std::string_view text) {
    if (text.size() > limits::policy_bytes_max || !is_text(text) || !parse_json(text)) return std::nullopt;
    Json document = Json::parse(text, nullptr, false);
    return document.is_object() ? std::optional<Json>(std::in_place, std::move(document)) : std::nullopt;
}

Fault invalid_policy() { return {FaultKind::invalid_attribute_value, "Invalid value for the parameter Policy."}; }

bool has_known_version(const Json& document) {
    return std::ranges::all_of(texts_of(document, "Version"), [](const std::string& version) {
        return version == "2008-10-17" || version == "2012-10-17";
    });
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

std::string mistake_in(const Json& statement, const Caller& caller, std::string_view queue) {
    metadata::QueuePolicies alone;
    if (const auto fault = read_policy(text_of(Json::object({{"Statement", statement}})), caller, queue, alone)) {
        if (fault->message != invalid_policy().message) return "is refused: " + fault->message;
        return "needs the Effect Allow or Deny, and strings as its Action and Resource";
    }
    if (texts_of(statement, "Effect")[0] == "Deny" && is_about_plain_text(statement)) return {};
    if (!has_only_judged_members(statement)) return "has a member besides Sid, Effect, Principal, Action and Resource";
    if (alone.statements.empty()) return "has no Resource that matches " + caller.arn_of(queue);
    if (alone.statements[0].actions == 0) return "names no Action that has a permission, such as sqs:SendMessage";
    if (alone.statements[0].principals.empty()) return "names no account or user as its Principal";
    return {};
}

}  // namespace

std::string find_policy_mistake(std::string_view text, const Caller& caller, std::string_view queue) {
    if (text.size() > limits::policy_bytes_max) {
        return fmt::format("the policy has {} bytes, and may have {}", text.size(), limits::policy_bytes_max);
    }
    const std::optional<Json> document = document_of(text);
    if (!document) {
        const Checked<Parameter> parsed = parse_json(text);
        return parsed ? "the policy must be a JSON object in UTF-8"
                      : "the policy cannot be read: " + parsed.error().message;
    }
    if (!has_known_version(*document)) return "the Version must be 2012-10-17 or 2008-10-17";
    size_t number = 0;
    for (const Json& statement : list_of(*document, "Statement")) {
        ++number;
        const std::string mistake = mistake_in(statement, caller, queue);
        if (!mistake.empty()) return fmt::format("statement {} {}", number, mistake);
    }
    if (number == 0) return "the policy has no Statement";
    return has_only_known_members(*document) ? "" : "the policy has a member besides Version, Id and Statement";
}

std::optional<Fault> read_policy(std::string_view text, const Caller& caller, std::string_view queue,
                                 metadata::QueuePolicies& policies) {
    if (text.empty()) return std::nullopt;
    const std::optional<Json> document = document_of(text);
    if (!document || !has_known_version(*document) || !has_only_known_members(*document)) return invalid_policy();
    const Json statements = list_of(*document, "Statement");
    if (statements.size() > limits::policy_statements_max) {
        return Fault{FaultKind::over_limit, "A policy has at most 20 statements."};
    }
    for (const Json& statement : statements) {
        const std::vector<std::string> effect = texts_of(statement, "Effect");
        if (effect.size() != 1 || (effect[0] != "Allow" && effect[0] != "Deny")) return invalid_policy();
        if (!has_texts_where_needed(statement)) return invalid_policy();
        const bool denies = effect[0] == "Deny";
        // A node with TLS has no port without it.
        if (denies && is_about_plain_text(statement) && caller.origin.starts_with("https:")) continue;
        const bool is_judged = has_only_judged_members(statement);
        if (!is_judged && denies)
            return unsupported("a Deny with Condition, NotAction, NotPrincipal, NotResource or an unknown member");
        if (statement.contains("Resource") && texts_of(statement, "Resource").empty()) return invalid_policy();
        if (denies && !names_resources_plainly(statement)) return unsupported("a Deny whose Resource is no plain ARN");
        if (!is_judged || !is_about(statement, denies, caller, queue)) continue;
        if (denies && !names_principals_plainly(statement))
            return unsupported("a Deny whose Principal is missing, is a pattern, or cannot be read");
        const std::optional<metadata::ActionSet> actions = actions_of(statement, denies);
        if (!actions)
            return unsupported(
                "a Deny of an unknown action, or of one without the main action that has the same permission");
        policies.statements.push_back(
            {denies ? metadata::Effect::deny : metadata::Effect::allow, *actions, principals_of(statement)});
    }
    policies.document = text_of(*document);
    return std::nullopt;
}

Checked<std::string> with_permission(std::string_view document, const Permission& permission, std::string_view arn) {
    Json policy = document_of(document).value_or(
        Json::object({{"Version", "2008-10-17"}, {"Id", fmt::format("{}/SQSDefaultPolicy", arn)}}));
    Json statements = list_of(policy, "Statement");
    for (const Json& statement : statements) {
        if (has_label(statement, permission.label))
            return tl::unexpected(invalid_value("Label", permission.label, "Already exists."));
    }
    Json added = Json::object({{"Sid", permission.label}, {"Effect", "Allow"}});
    added["Principal"]["AWS"] = one_or_list(permission.accounts, "arn:aws:iam::", ":root");
    added["Action"] = one_or_list(permission.actions, "SQS:", "");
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

std::optional<Fault> check_shared_action(std::string_view name) {
    const auto* action = std::ranges::find(policy_actions, name, &PolicyAction::name);
    const bool is_known = action != std::end(policy_actions);
    if (name == "*" || (is_known && action->native != Native::set_attributes && action->native != Native::delete_queue))
        return std::nullopt;
    return invalid_value("ActionName", fmt::format("SQS:{}", name),
                         is_known ? "Only the queue owner is allowed to invoke this action."
                                  : "Please refer to the appropriate WSDL for a list of valid actions.");
}

}  // namespace quern::sqs
