#include "system/metadata/authorise.h"

#include <array>

#include "system/base/planted/planted_bug.h"

namespace quern::metadata {

namespace {

constexpr std::array<std::string_view, static_cast<size_t>(Action::count)> names = {
    "send",           "receive",        "delete_message", "change_visibility", "purge",
    "get_attributes", "set_attributes", "create_queue",   "delete_queue",      "list_queues",
    "peek",           "administer",     "observe",
};

}  // namespace

std::string_view action_name(Action action) {
    const auto index = static_cast<size_t>(action);
    return index < names.size() ? names[index] : std::string_view("unknown");
}

Action action_from(std::string_view name) {
    for (size_t i = 0; i < names.size(); ++i) {
        if (names[i] == name) return static_cast<Action>(i);
    }
    return Action::count;
}

bool covers(const Grant& grant, std::string_view queue_name) {
    const std::optional<std::string_view> one = only_queue(grant);
    return one ? queue_name == *one : queue_name.starts_with(grant.queue_prefix);
}

bool allowed(const UserRecord& user, Action action, std::string_view queue_name) {
    if (action >= Action::count) return false;
    // Administration concerns the whole cluster, whatever queue the request names.
    if (action == Action::administer || action == Action::observe) queue_name = {};
    bool allow = action == Action::observe && allowed(user, Action::administer, {});
    for (const Grant& grant : user.grants) {
        if ((grant.actions & action_bit(action)) == 0) continue;
        if (!covers(grant, queue_name) && !PLANTED(grants_without_prefix)) continue;
        if (grant.effect != Effect::allow) return false;
        allow = true;
    }
    return allow;
}

bool allowed_on(const UserRecord& user, Action action, const QueueRecord& queue) {
    const bool own = queue.name.is_of(user.account);
    if (!allowed(user, action, own ? queue.whole_name() : "")) return false;
    const auto is_user = [&user](const std::string& principal) {
        return principal == "*" || principal == user.account || principal == user.account + '/' + user.name;
    };
    bool allow = own;
    for (const Statement& statement : queue.policies->statements) {
        if ((statement.actions & action_bit(action)) == 0 || std::ranges::none_of(statement.principals, is_user))
            continue;
        if (statement.effect == Effect::deny) {
            return own && (allowed(user, Action::administer, "") ||
                           (action == Action::set_attributes && user.id == queue.owner));
        }
        allow = allow || (shared_actions & action_bit(action)) != 0;
    }
    return allow;
}

}  // namespace quern::metadata
