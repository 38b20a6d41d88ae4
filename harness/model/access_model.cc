#include "harness/model/access_model.h"

#include <algorithm>
#include <chrono>

#include "system/base/typed_words.h"

namespace quern::harness::iam {

namespace {

bool is_like(std::string_view text, std::string_view pattern) {
    if (pattern.starts_with('*'))
        return is_like(text, pattern.substr(1)) || (!text.empty() && is_like(text.substr(1), pattern));
    if (text.empty() || pattern.empty()) return text == pattern;
    return (pattern[0] == '?' || pattern[0] == text[0]) && is_like(text.substr(1), pattern.substr(1));
}

bool any_like(const Texts& patterns, const std::string& text) {
    return std::ranges::any_of(patterns, [&text](const std::string& one) { return is_like(text, one); });
}

// Reads seconds, which may end in ".5", or a date such as 2030-01-31T12:00:00Z.
int64_t half_seconds_of(const std::string& value) {
    if (!value.ends_with('Z')) return 2 * std::stoll(value) + (value.ends_with(".5") ? 1 : 0);
    const auto part = [&value](size_t at) { return std::stoi(value.substr(at)); };
    const std::chrono::sys_days day = std::chrono::year(part(0)) / part(5) / part(8);
    return 2 * (day.time_since_epoch().count() * 86'400 + part(11) * 3600 + part(14) * 60 + part(17));
}

// The generator's ranges are /0, or lie within the last byte of an IPv4 address.
bool is_in_range(const std::string& address, const std::string& range) {
    if (range.ends_with("/0")) return is_like(address, "*:*") == is_like(range, "*:*");
    if (!is_like(range, "*/*")) return address == range;
    const size_t last = range.rfind('.') + 1;
    const int free_bits = 32 - std::stoi(range.substr(range.find('/') + 1));
    return address.starts_with(range.substr(0, last)) &&
           std::stoi(address.substr(last)) >> free_bits == std::stoi(range.substr(last)) >> free_bits;
}

bool matches(const Condition& condition, const std::string& actual, const std::string& value) {
    if (condition.family == "Date" || condition.family == "Numeric") {
        const int64_t lead = half_seconds_of(actual.empty() ? "2050-01-01T00:00:00Z" : actual) - half_seconds_of(value);
        if (lead == 0) return condition.test.ends_with("Equals");
        return condition.test.starts_with(lead > 0 ? "Greater" : "Less");
    }
    if (condition.test == "IpAddress") return is_in_range(actual, value);
    if (condition.test == "Like" || condition.family == "Arn") return is_like(actual, value);
    return condition.test == "EqualsIgnoreCase" ? to_lower_ascii(actual) == to_lower_ascii(value) : actual == value;
}

bool holds(const Condition& condition, bool in_deny, std::map<std::string, std::string> keys) {
    const bool is_absent = !keys.contains(condition.key) && !condition.key.ends_with("Time");
    if (condition.test == "Null") return std::ranges::count(condition.values, is_absent ? "true" : "false") > 0;
    if (is_absent && condition.key == "aws:SourceIp") return in_deny;
    if (is_absent && condition.set == "ForAnyValue:") return condition.if_exists && in_deny;
    if (is_absent) return condition.negated || condition.if_exists || !condition.set.empty();
    return condition.negated != std::ranges::any_of(condition.values, [&](std::string value) {
               for (size_t at = value.find("${"); at != std::string::npos; at = value.find("${")) {
                   const size_t length = value.find('}') + 1 - at;
                   value.replace(at, length, keys[value.substr(at + 2, length - 3)]);
               }
               return matches(condition, keys[condition.key], value);
           });
}

// True if the statement is about this action of SQS.
bool covers(const Statement& statement, const std::string& name) {
    const auto names_it = [action = to_lower_ascii("sqs:" + name)](const std::string& pattern) {
        return is_like(action, to_lower_ascii(pattern));
    };
    return std::ranges::any_of(statement.actions, names_it) != statement.excepts_actions;
}

bool is_about(const Statement& statement, Action action) {
    const Texts& names = names_of(action);
    if (!statement.denies && statement.excepts_actions)
        return std::ranges::all_of(names, [&statement](const std::string& name) { return covers(statement, name); });
    return covers(statement, names.front()) ||
           (!statement.denies && action == Action::get_attributes && covers(statement, "GetQueueUrl"));
}

// The partition of an ARN does not matter. Nor does its region, where ignoring it takes access away.
bool is_about(const Statement& statement, const Queue& queue) {
    const bool ignores_region = queue.region.empty() || statement.denies != statement.excepts_resources;
    const auto names_queue = [&](const std::string& pattern) {
        Texts fields(1);
        for (const char c : pattern) c == ':' ? void(fields.emplace_back()) : fields.back().push_back(c);
        if (fields.size() != 6) return pattern == "*";
        return is_like("sqs", fields[2]) && (ignores_region || is_like(queue.region, fields[3])) &&
               is_like(queue.account, fields[4]) && is_like(queue.name, fields[5]);
    };
    return statement.resources.empty() ||
           std::ranges::any_of(statement.resources, names_queue) != statement.excepts_resources;
}

bool applies(const Statement& statement, const Caller& caller, Action action, const Queue& queue) {
    const Texts names = {"*", caller.account, "arn:aws:iam::" + caller.account + ":root", caller.arn()};
    if (statement.denies_plain_text() && !statement.can_be_evaluated(queue)) return !caller.has_tls;
    return std::ranges::find_first_of(names, statement.principals) != names.end() && is_about(statement, action) &&
           is_about(statement, queue) && (statement.denies || !statement.has_empty_list()) &&
           std::ranges::all_of(statement.conditions,
                               [&](const Condition& condition) {
                                   return holds(condition, statement.denies, keys_of(caller, queue));
                               }) &&
           statement.can_be_evaluated(queue);
}

bool is_exempt(const Statement& deny, const Caller& caller, Action action, const Queue& queue) {
    if (action == Action::set_attributes && caller.name == queue.owner) return true;
    const bool is_on_messages = action <= Action::purge || action == Action::peek;
    return caller.is_administrator && caller.account == queue.account && (deny.conditions.empty() || !is_on_messages);
}

}  // namespace

const Texts& names_of(Action action) {
    static const std::map<Action, Texts> names = {
        {Action::send, {"SendMessage"}},
        {Action::receive, {"ReceiveMessage", "StartMessageMoveTask", "CancelMessageMoveTask"}},
        {Action::remove, {"DeleteMessage"}},
        {Action::change_visibility, {"ChangeMessageVisibility"}},
        {Action::purge, {"PurgeQueue"}},
        {Action::get_attributes,
         {"GetQueueAttributes", "GetQueueUrl", "ListQueueTags", "ListDeadLetterSourceQueues", "ListMessageMoveTasks"}},
        {Action::set_attributes, {"SetQueueAttributes", "AddPermission", "RemovePermission", "TagQueue", "UntagQueue"}},
        {Action::delete_queue, {"DeleteQueue"}},
    };
    return names.at(action == Action::peek ? Action::receive : action);
}

bool Statement::has_empty_list() const {
    return principals.empty() || actions.empty() ||
           std::ranges::any_of(conditions, [](const Condition& one) { return one.values.empty(); });
}

bool Statement::denies_plain_text() const {
    if (!denies || conditions.size() != 1) return false;
    const Condition& one = conditions.front();
    return one.key == "aws:SecureTransport" && one.test == "Bool" && one.set.empty() && !one.if_exists &&
           one.values == Texts{"false"};
}

bool Statement::can_be_evaluated(const Queue& queue) const {
    const auto is_unknown = [&queue](const Condition& one) {
        return any_like({"aws:SourceVpc*", "aws:PrincipalOrgID", "*Tag/*"}, one.key) ||
               (one.key == "aws:RequestedRegion" && queue.region.empty());
    };
    const auto is_plain = [](const std::string& one) { return any_like({"arn:*", "?"}, one) && !is_like(one, "*${*"); };
    const auto lacks_main_action = [this](Action action) {
        const Texts& names = names_of(action);
        return !covers(*this, names.front()) &&
               std::ranges::any_of(names, [this](const std::string& name) { return covers(*this, name); });
    };
    return !has_unknown_member && std::ranges::none_of(conditions, is_unknown) &&
           std::ranges::all_of(resources, is_plain) &&
           !(denies && is_about(*this, queue) && std::ranges::any_of(all_actions, lacks_main_action));
}

bool is_enforceable(const Policy& policy, const Queue& queue) {
    return std::ranges::all_of(policy, [&queue](const Statement& one) {
        return !one.denies || one.denies_plain_text() || one.can_be_evaluated(queue);
    });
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
    if (!queue.region.empty()) keys["aws:RequestedRegion"] = queue.region;
    if (caller.time != 0) keys["aws:CurrentTime"] = keys["aws:EpochTime"] = std::to_string(caller.time);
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
        is_allowed = is_allowed || (!statement.denies && action <= Action::get_attributes);
    }
    return is_allowed;
}

}  // namespace quern::harness::iam
