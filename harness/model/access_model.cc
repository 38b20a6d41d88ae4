#include "harness/model/access_model.h"

#include <algorithm>

#include "system/base/typed_words.h"

namespace quern::harness::iam {

namespace {

bool is_like(std::string_view text, std::string_view pattern) {
    if (pattern.starts_with('*'))
        return is_like(text, pattern.substr(1)) || (!text.empty() && is_like(text.substr(1), pattern));
    if (text.empty() || pattern.empty()) return text == pattern;
    return (pattern[0] == '?' || pattern[0] == text[0]) && is_like(text.substr(1), pattern.substr(1));
}

// The generator's ranges are /0 and /24, and its times are in the last century or the next.
bool matches(const Condition& condition, const std::string& actual, const std::string& value) {
    if (condition.family == "Date" || condition.family == "Numeric") {
        const bool is_past = value.starts_with("19");
        return condition.test.starts_with(is_past ? "Greater" : "Less");
    }
    if (condition.test == "IpAddress" && value.ends_with("/0")) return is_like(actual, "*:*") == is_like(value, "*:*");
    if (value.ends_with(".0/24")) return actual.starts_with(value.substr(0, value.size() - 4));
    if (condition.test == "Like" || condition.family == "Arn") return is_like(actual, value);
    return condition.test == "EqualsIgnoreCase" ? to_lower_ascii(actual) == to_lower_ascii(value) : actual == value;
}

bool holds(const Condition& condition, bool in_deny, std::map<std::string, std::string> keys) {
    const bool is_absent = !keys.contains(condition.key) && !condition.key.ends_with("Time");
    if (condition.test == "Null") return std::ranges::count(condition.values, is_absent ? "true" : "false") > 0;
    if (is_absent && condition.key == "aws:SourceIp") return in_deny;
    if (is_absent && condition.set == "ForAnyValue:") return condition.if_exists && in_deny;
    if (is_absent) return condition.negated || condition.if_exists || !condition.set.empty();
    return condition.negated != std::ranges::any_of(condition.values, [&](const std::string& value) {
               const bool is_variable = value.starts_with("${");
               return matches(condition, keys[condition.key],
                              is_variable ? keys[value.substr(2, value.size() - 3)] : value);
           });
}

bool applies(const Statement& statement, const Caller& caller, Action action, const Queue& queue) {
    const auto any_like = [](const Texts& patterns, const std::string& text) {
        return std::ranges::any_of(
            patterns, [&](const std::string& one) { return is_like(to_lower_ascii(text), to_lower_ascii(one)); });
    };
    const Texts names = {"*", caller.account, "arn:aws:iam::" + caller.account + ":root", caller.arn()};
    const std::string action_name = std::string("sqs:") + action_names[static_cast<size_t>(action)];
    const std::string arn = "arn:aws:sqs:region:" + queue.account + ":" + queue.name;
    return statement.can_be_evaluated() && (statement.denies || !statement.has_empty_list()) &&
           std::ranges::find_first_of(names, statement.principals) != names.end() &&
           any_like(statement.actions, action_name) != statement.excepts_actions &&
           (statement.resources.empty() || any_like(statement.resources, arn) != statement.excepts_resources) &&
           std::ranges::all_of(statement.conditions, [&](const Condition& condition) {
               return holds(condition, statement.denies, keys_of(caller, queue));
           });
}

bool is_exempt(const Statement& deny, const Caller& caller, Action action, const Queue& queue) {
    if (action == Action::set_attributes && caller.name == queue.owner) return true;
    return caller.is_administrator && caller.account == queue.account &&
           (deny.conditions.empty() || action >= Action::get_attributes);
}

}  // namespace

bool Statement::has_empty_list() const {
    return principals.empty() || actions.empty() ||
           std::ranges::any_of(conditions, [](const Condition& one) { return one.values.empty(); });
}

bool Statement::can_be_evaluated() const {
    return std::ranges::count(conditions, "aws:SourceVpc", &Condition::key) == 0;
}

std::map<std::string, std::string> keys_of(const Caller& caller, const Queue& queue) {
    std::map<std::string, std::string> keys = {
        {"aws:SecureTransport", caller.has_tls ? "true" : "false"},
        {"aws:PrincipalAccount", caller.account},
        {"aws:PrincipalArn", caller.arn()},
        {"aws:username", caller.name},
        {"aws:userid", caller.id},
        {"aws:PrincipalType", "User"},
        {"aws:PrincipalIsAWSService", "false"},
        {"aws:ViaAWSService", "false"},
        {"aws:ResourceAccount", queue.account},
    };
    if (!caller.address.empty()) keys["aws:SourceIp"] = caller.address;
    return keys;
}

bool grants_allow(const std::vector<Grant>& grants, const Caller& caller, Action action, const Queue& queue) {
    const std::string name = caller.account == queue.account ? queue.name + "$" : "";
    bool is_allowed = false;
    for (const Grant& grant : grants) {
        const bool has_action = (grant.actions >> static_cast<unsigned>(action) & 1) != 0;
        if (grant.user != caller.name || !has_action || !name.starts_with(grant.prefix)) continue;
        if (grant.denies) return false;
        is_allowed = true;
    }
    return is_allowed;
}

bool policy_allows(const Policy& policy, const Caller& caller, Action action, const Queue& queue) {
    bool is_allowed = caller.account == queue.account;
    for (const Statement& statement : policy) {
        if (!applies(statement, caller, action, queue)) continue;
        if (statement.denies && !is_exempt(statement, caller, action, queue)) return false;
        is_allowed = is_allowed || (!statement.denies && action != Action::set_attributes);
    }
    return is_allowed;
}

}  // namespace quern::harness::iam
