#include "system/sqs/policy_statement.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <array>
#include <span>

#include "system/base/planted/planted_bug.h"
#include "system/base/telemetry/log.h"
#include "system/metadata/authorise.h"
#include "system/metadata/condition_values.h"
#include "system/metadata/conditions.h"
#include "system/metadata/topics.h"
#include "system/metadata/validate.h"

namespace quern::sqs {

namespace {

using Native = metadata::Action;
using Interpreted = tl::expected<StatementReading, StatementRefusal>;

bool reads_conditions(const PolicyScope& scope) { return scope.caller.level >= lossless_level; }

bool has_only_texts(const PolicyJson& statement, const char* name) {
    return texts_of(statement, name).size() == list_of(statement, name).size();
}

// --- principals

// Returns the users. Roles and federated users do not exist here, so they are left out.
std::vector<std::string> principals_of(const PolicyJson& statement) {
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
            principals.push_back(fmt::format("{}/{}", account, user));
        }
    }
    return principals;
}

// False if the statement may mean a user whom principals_of() does not return.
bool names_principals_plainly(const PolicyJson& statement) {
    const auto found = statement.find("Principal");
    if (found == statement.end()) return false;
    if (found->is_object() &&
        found->size() != found->count("AWS") + found->count("Service") + found->count("Federated"))
        return false;
    const PolicyJson given = found->is_object() ? list_of(*found, "AWS") : list_of(statement, "Principal");
    const auto is_no_role = [](const PolicyJson& one) {
        return !one.is_string() || one.get<std::string>().find(":role/") == std::string::npos;
    };
    return std::count_if(given.begin(), given.end(), is_no_role) == std::ssize(principals_of(statement));
}

bool names_service(const PolicyJson& statement) {
    const auto found = statement.find("Principal");
    return found != statement.end() && found->contains("Service");
}

// True if topics can deliver to the queue, so that its policy has to keep what it says about them.
bool judges_deliveries(const PolicyScope& scope) { return !scope.is_topic() && scope.caller.level >= evidence_level; }

bool names_sns(const PolicyJson& statement) {
    return names_service(statement) && statement.at("Principal").is_object() &&
           std::ranges::count(texts_of(statement.at("Principal"), "Service"), metadata::sns_principal) > 0;
}

// --- actions

// Several actions of SQS may need the same permission. A statement is about that permission if it names the main one.
struct PolicyAction {
    std::string_view name;
    Native native;
    bool is_main = true;
};
constexpr PolicyAction queue_policy_actions[] = {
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
constexpr PolicyAction topic_policy_actions[] = {
    {"Publish", Native::send},
    {"Subscribe", Native::receive},
    {"Receive", Native::receive, false},
    {"GetTopicAttributes", Native::get_attributes},
    {"ListSubscriptionsByTopic", Native::get_attributes, false},
    {"ListTagsForResource", Native::get_attributes, false},
    {"GetDataProtectionPolicy", Native::get_attributes, false},
    {"SetTopicAttributes", Native::set_attributes},
    {"AddPermission", Native::set_attributes, false},
    {"RemovePermission", Native::set_attributes, false},
    {"TagResource", Native::set_attributes, false},
    {"UntagResource", Native::set_attributes, false},
    {"PutDataProtectionPolicy", Native::set_attributes, false},
    {"DeleteTopic", Native::delete_queue},
};

// The service whose resource the policy is for.
struct PolicyService {
    std::string_view name;
    std::span<const PolicyAction> actions;

    bool names(std::string_view pattern, const PolicyAction& action) const {
        return metadata::matches_pattern(pattern, fmt::format("{}:{}", name, action.name), true);
    }
};

PolicyService policy_service(bool is_topic) {
    return is_topic ? PolicyService{"sns", topic_policy_actions} : PolicyService{"sqs", queue_policy_actions};
}

metadata::ActionSet with_peek(metadata::ActionSet actions) {
    const bool receives = (actions & metadata::action_bit(Native::receive)) != 0;
    return actions | (receives ? metadata::action_bit(Native::peek) : 0);
}

// The permissions that a statement is about, or what cannot be evaluated in it.
using NamedActions = tl::expected<metadata::ActionSet, std::string>;

NamedActions unknown_action(std::string_view pattern) {
    return tl::unexpected("the unknown action " + printable(pattern));
}

// Describes the first of these permissions, of which a Deny names only secondary actions.
NamedActions without_main_action(metadata::ActionSet permissions, const PolicyService& service) {
    const auto main = std::ranges::find_if(service.actions, [permissions](const PolicyAction& action) {
        return action.is_main && (permissions & metadata::action_bit(action.native)) != 0;
    });
    std::vector<std::string_view> secondary;
    for (const PolicyAction& action : service.actions) {
        if (action.native == main->native && !action.is_main) secondary.push_back(action.name);
    }
    return tl::unexpected(fmt::format("{} without the main action {}, which has the same permission",
                                      fmt::join(secondary, " or "), main->name));
}

// Fails for a Deny that would not stop all that it names. Who may not receive may not peek either.
NamedActions actions_of(const PolicyJson& statement, bool denies, const PolicyService& service) {
    metadata::ActionSet actions = 0;
    metadata::ActionSet named = 0;
    for (const std::string& pattern : texts_of(statement, "Action")) {
        bool is_known = false;
        for (const PolicyAction& action : service.actions) {
            if (!service.names(pattern, action)) continue;
            is_known = true;
            named |= metadata::action_bit(action.native);
            if (action.is_main || (!denies && action.name == "GetQueueUrl"))
                actions |= metadata::action_bit(action.native);
        }
        if (denies && !is_known) return unknown_action(pattern);
    }
    if (denies && named != actions) return without_main_action(named & ~actions, service);
    if (denies && actions == 0) return tl::unexpected(std::string("a statement without an Action"));
    return with_peek(actions);
}

// The same for NotAction. An Allow gives no permission that one of the excepted actions needs.
NamedActions actions_besides(const PolicyJson& statement, bool denies, const PolicyService& service) {
    const std::vector<std::string> patterns = texts_of(statement, "NotAction");
    for (const std::string& pattern : patterns) {
        const auto is_named = [&](const PolicyAction& action) { return service.names(pattern, action); };
        if (std::ranges::none_of(service.actions, is_named)) return unknown_action(pattern);
    }
    metadata::ActionSet excepted = 0;
    metadata::ActionSet others = 0;
    metadata::ActionSet main_others = 0;
    for (const PolicyAction& action : service.actions) {
        const auto names_it = [&](const std::string& pattern) { return service.names(pattern, action); };
        const metadata::ActionSet bit = metadata::action_bit(action.native);
        if (std::ranges::any_of(patterns, names_it)) {
            excepted |= bit;
        } else {
            others |= bit;
            main_others |= action.is_main ? bit : 0;
        }
    }
    if (denies && others != main_others) return without_main_action(others & ~main_others, service);
    return with_peek(denies ? others : others & ~excepted);
}

// --- resources

// False if a resource is no ARN, or has a variable. It may mean this queue, though it does not match.
bool names_resources_plainly(const PolicyJson& statement, const char* member) {
    return std::ranges::all_of(texts_of(statement, member), [](const std::string& one) {
        return (one.starts_with("arn:") || one.starts_with('*')) && one.find("${") == std::string::npos;
    });
}

std::string_view field_of_arn(std::string_view arn, int number) {
    for (; number > 0; --number) {
        if (arn.find(':') == std::string_view::npos) return {};
        arn.remove_prefix(arn.find(':') + 1);
    }
    return arn.substr(0, arn.find(':'));
}

std::string resource_arn(const PolicyScope& scope) {
    if (!scope.is_topic()) return scope.caller.arn_of(scope.queue);
    return metadata::topic_arn({scope.caller.account, std::string(scope.queue)}, scope.caller.region);
}

// The partition may be any. So may the region where that restricts access, so that a policy that was copied still does.
bool is_about(const PolicyJson& statement, bool denies, const PolicyScope& scope) {
    const Caller& caller = scope.caller;
    const bool excepts = statement.contains("NotResource");
    const std::vector<std::string> resources = texts_of(statement, excepts ? "NotResource" : "Resource");
    const std::string arn = resource_arn(scope);
    const bool any_region =
        denies != excepts || caller.own_region.empty() || (!denies && PLANTED(allow_for_any_region));
    const bool is_named = std::ranges::any_of(resources, [&](std::string_view pattern) {
        const std::string_view region = any_region ? field_of_arn(pattern, 3) : caller.region;
        const std::string there = fmt::format("arn:{}:{}:{}:{}:{}", field_of_arn(pattern, 1), field_of_arn(arn, 2),
                                              region, caller.account, metadata::without_topic_mark(scope.queue));
        return metadata::matches_pattern(pattern, arn) || metadata::matches_pattern(pattern, there);
    });
    return resources.empty() || is_named != excepts;
}

// --- conditions

// True if the statement's only condition is that the request has come without TLS.
bool is_about_plain_text(const PolicyJson& statement) {
    const auto condition = statement.find("Condition");
    if (condition == statement.end() || !condition->is_object() || condition->size() != 1) return false;
    const auto test = condition->find("Bool");
    if (test == condition->end() || test->size() != 1) return false;
    const PolicyJson values = list_of(*test, "aws:SecureTransport");
    return values.size() == 1 && (values[0] == "false" || values[0] == false);
}

// Returns the conditions in the order of the text, or how they are malformed.
tl::expected<std::vector<metadata::Condition>, std::string> conditions_of(const PolicyJson& statement) {
    std::vector<metadata::Condition> conditions;
    const auto block = statement.find("Condition");
    if (block == statement.end()) return conditions;
    if (!block->is_object()) return tl::unexpected(std::string("has a Condition that is not an object"));
    for (const auto& [test, keys] : block->items()) {
        if (!keys.is_object() || keys.empty()) {
            return tl::unexpected(fmt::format("needs an object of keys and values for {}", printable(test)));
        }
        for (const auto& [key, given] : keys.items()) {
            metadata::Condition& condition = conditions.emplace_back(metadata::Condition{test, key});
            for (const PolicyJson& value : given.is_array() ? given : PolicyJson::array({given})) {
                if (value.is_structured() || value.is_null()) {
                    return tl::unexpected(fmt::format("needs strings, numbers or booleans for {}", printable(key)));
                }
                condition.values.push_back(value.is_string() ? value.get<std::string>() : value.dump());
            }
        }
    }
    return conditions;
}

std::optional<metadata::ConditionFlaw> flaw_in_scope(const metadata::Condition& condition, const PolicyScope& scope) {
    constexpr auto kind = metadata::ConditionFlaw::Kind::unsupported;
    if (std::optional<metadata::ConditionFlaw> flaw = metadata::find_flaw(condition)) return flaw;
    const metadata::KeySource source = metadata::source_of(condition);
    if (source == metadata::KeySource::region && scope.caller.own_region.empty()) {
        return metadata::ConditionFlaw{kind, "aws:RequestedRegion in a cluster without sqs_region"};
    }
    if (source == metadata::KeySource::region && scope.caller.own_region == "*") {
        return metadata::ConditionFlaw{kind, "aws:RequestedRegion without --region"};
    }
    const auto has_variable = [](const std::string& value) { return value.find("${") != std::string::npos; };
    if (!scope.has_variables && source != metadata::KeySource::service &&
        std::ranges::any_of(condition.values, has_variable)) {
        return metadata::ConditionFlaw{kind, "a variable without the Version 2012-10-17"};
    }
    return std::nullopt;
}

// --- the whole statement

Interpreted malformed_statement(std::string text) { return tl::unexpected(StatementRefusal{true, std::move(text)}); }

// Such an Allow allows nothing. Such a Deny is refused, so that nobody believes that it holds.
Interpreted unenforceable(bool denies, std::string_view what) {
    if (!denies) return StatementReading{{}, fmt::format("allows nothing, since Quern cannot evaluate {}", what)};
    return tl::unexpected(StatementRefusal{false, fmt::format("is a Deny, and Quern cannot evaluate {}", what)});
}

// Describes the first member that cannot be evaluated; empty if there is none.
std::string unknown_member(const PolicyJson& statement, const PolicyScope& scope) {
    constexpr std::array<std::string_view, 5> basic = {"Sid", "Effect", "Principal", "Action", "Resource"};
    for (const auto& [name, value] : statement.items()) {
        if (std::ranges::count(basic, name) > 0) continue;
        if (name == "NotPrincipal") return "NotPrincipal; use a condition with ArnNotEquals and aws:PrincipalArn";
        const bool excepts = name == "NotAction" || name == "NotResource";
        if (!excepts && name != "Condition") return "the member " + printable(name);
        if (!reads_conditions(scope)) {
            return fmt::format("{} until the cluster is at feature level {}", name, lossless_level);
        }
        if (!excepts) continue;
        const std::string opposite = name.substr(std::string_view("Not").size());
        if (statement.contains(opposite)) return fmt::format("{} together with {}", name, opposite);
        if (texts_of(statement, name.c_str()).empty() || !has_only_texts(statement, name.c_str())) {
            return fmt::format("a {} that is not one or more strings", name);
        }
    }
    return {};
}

// Reads Resource, Principal and Action. The conditions are known to be good.
Interpreted interpret_targets(const PolicyJson& statement, bool denies, std::vector<metadata::Condition> conditions,
                              const PolicyScope& scope) {
    if (denies && !names_resources_plainly(statement, "Resource"))
        return unenforceable(denies, "a Resource that is no plain ARN");
    if (!names_resources_plainly(statement, "NotResource"))
        return unenforceable(denies, "a NotResource that is no plain ARN");
    if (!is_about(statement, denies, scope)) {
        return StatementReading{{}, "has no Resource that matches " + resource_arn(scope)};
    }
    if (denies && !names_principals_plainly(statement))
        return unenforceable(denies, "a Principal that is missing, is a pattern, or cannot be read");
    const PolicyService service = policy_service(scope.is_topic());
    const NamedActions actions = statement.contains("NotAction") ? actions_besides(statement, denies, service)
                                                                 : actions_of(statement, denies, service);
    if (!actions) return unenforceable(denies, actions.error());
    metadata::Statement enforced{denies ? metadata::Effect::deny : metadata::Effect::allow, *actions,
                                 principals_of(statement), std::move(conditions)};
    StatementReading reading;
    if (enforced.actions == 0) {
        reading.mistake = fmt::format("names no Action that has a permission, such as {}:{}", service.name,
                                      service.actions.front().name);
    } else if (enforced.principals.empty() && !names_service(statement)) {
        reading.mistake = "names no account or user as its Principal";
    }
    // Whoever sets a policy must hold what it allows. An Allow for AWS services gives away at most that
    // topics may deliver, so the rest of it is left out.
    const bool for_sns = judges_deliveries(scope) && names_sns(statement);
    const bool reaches_no_user = (enforced.principals.empty() && (for_sns || !enforced.conditions.empty())) ||
                                 std::ranges::any_of(enforced.conditions, metadata::needs_service);
    if (for_sns) enforced.principals.emplace_back(metadata::sns_principal);
    if (!denies && reaches_no_user) {
        enforced.actions &= metadata::action_bit(Native::send);
        const bool reaches_sns =
            for_sns || (judges_deliveries(scope) && std::ranges::count(enforced.principals, "*") > 0);
        if (!reaches_sns || enforced.actions == 0) return reading;
    }
    reading.statement = std::move(enforced);
    return reading;
}

Interpreted interpret_members(const PolicyJson& statement, bool denies, const PolicyScope& scope) {
    const std::string unknown = unknown_member(statement, scope);
    if (denies && !unknown.empty()) return unenforceable(denies, unknown);
    if (statement.contains("Resource") && texts_of(statement, "Resource").empty()) {
        return malformed_statement("has an empty Resource");
    }
    if (!unknown.empty()) return unenforceable(denies, unknown);
    auto conditions = conditions_of(statement);
    if (!conditions) return malformed_statement(std::move(conditions.error()));
    for (const metadata::Condition& condition : *conditions) {
        using enum metadata::ConditionFlaw::Kind;
        const std::optional<metadata::ConditionFlaw> flaw = flaw_in_scope(condition, scope);
        if (!flaw) continue;
        if (flaw->kind == bad_value) return malformed_statement("has " + flaw->text);
        if (flaw->kind == unknown_operator && denies)
            return malformed_statement("has " + flaw->text + ", which IAM does not have");
        return unenforceable(denies, flaw->text);
    }
    return interpret_targets(statement, denies, std::move(*conditions), scope);
}

metadata::Statement deny_all_without_tls(const PolicyService& service) {
    metadata::ActionSet actions = 0;
    for (const PolicyAction& action : service.actions) actions |= metadata::action_bit(action.native);
    return {metadata::Effect::deny, with_peek(actions), {"*"}, {{"Bool", "aws:SecureTransport", {"false"}}}};
}

}  // namespace

PolicyJson list_of(const PolicyJson& object, const char* name) {
    const auto found = object.find(name);
    if (found == object.end()) return PolicyJson::array();
    return found->is_array() ? *found : PolicyJson::array({*found});
}

std::vector<std::string> texts_of(const PolicyJson& object, const char* name) {
    std::vector<std::string> texts;
    for (const PolicyJson& value : list_of(object, name)) {
        if (value.is_string()) texts.push_back(value.get<std::string>());
    }
    return texts;
}

std::optional<metadata::Action> permission_for(std::string_view action, bool is_topic) {
    const PolicyService service = policy_service(is_topic);
    const auto found = std::ranges::find(service.actions, action, &PolicyAction::name);
    return found == service.actions.end() ? std::nullopt : std::optional(found->native);
}

tl::expected<StatementReading, StatementRefusal> interpret_statement(const PolicyJson& statement,
                                                                     const PolicyScope& scope) {
    const std::vector<std::string> effect = texts_of(statement, "Effect");
    if (effect.size() != 1 || !has_only_texts(statement, "Effect") || (effect[0] != "Allow" && effect[0] != "Deny")) {
        return malformed_statement("needs the Effect Allow or Deny");
    }
    for (const char* name : {"Action", "Resource"}) {
        if (!has_only_texts(statement, name)) return malformed_statement(fmt::format("needs strings as its {}", name));
    }
    const bool denies = effect[0] == "Deny";
    Interpreted interpreted = interpret_members(statement, denies, scope);
    if (interpreted || !denies || !is_about_plain_text(statement)) return interpreted;
    // The usual Deny of requests without TLS is accepted whatever its other members are.
    if (reads_conditions(scope)) return StatementReading{deny_all_without_tls(policy_service(scope.is_topic()))};
    // A node with TLS has no port without it.
    if (scope.caller.port_has_tls) return StatementReading{};
    return interpreted;
}

}  // namespace quern::sqs
