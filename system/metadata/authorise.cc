#include "system/metadata/authorise.h"

#include <fmt/format.h>

#include <array>

#include "system/base/planted/planted_bug.h"
#include "system/metadata/topics.h"

namespace quern::metadata {

namespace {

constexpr std::array<std::string_view, static_cast<size_t>(Action::count)> names = {
    "send",           "receive",        "delete_message", "change_visibility", "purge",
    "get_attributes", "set_attributes", "create_queue",   "delete_queue",      "list_queues",
    "peek",           "administer",     "observe",
};

bool names_user(const Statement& statement, const UserRecord& user) {
    return std::ranges::any_of(statement.principals, [&user](const std::string& principal) {
        return principal == "*" || principal == user.account || principal == user.account + '/' + user.name;
    });
}

// `request` is null for what the cluster does by itself.
bool conditions_hold(const Statement& statement, const UserRecord& user, const QueueRecord& queue,
                     const RequestFacts* request) {
    return std::ranges::all_of(statement.conditions, [&](const Condition& condition) {
        const KeySource source = request == nullptr ? source_of(condition) : KeySource::records;
        if (source != KeySource::records && source != KeySource::unknown) return false;
        return evaluate(condition, user, queue, request != nullptr ? *request : RequestFacts{})
            .value_or(statement.effect == Effect::deny);
    });
}

// For a user of the queue's account.
bool is_exempt_from(const Statement& deny, const UserRecord& user, Action action, const QueueRecord& queue,
                    const RequestFacts* request) {
    if (action == Action::set_attributes && user.id == queue.owner) return true;
    if (PLANTED(owner_deletes_despite_deny) && action == Action::delete_queue && user.id == queue.owner) return true;
    const bool manages =
        action == Action::get_attributes || action == Action::set_attributes || action == Action::delete_queue;
    return (deny.conditions.empty() || manages || request == nullptr) && allowed(user, Action::administer, "");
}

QueueAccess decide_access(const UserRecord& user, Action action, const QueueRecord& queue,
                          const RequestFacts* request) {
    const bool own = queue.name.is_of(user.account);
    if (!allowed(user, action, own ? queue.whole_name() : "")) return {};
    bool allow = own;
    const Statement* deny = nullptr;
    for (const Statement& statement : queue.policies->statements) {
        const bool denies = statement.effect == Effect::deny;
        if ((allow && !denies) || (statement.actions & action_bit(action)) == 0) continue;
        if (!names_user(statement, user) || !conditions_hold(statement, user, queue, request)) continue;
        if (!denies) {
            allow = (shared_actions & action_bit(action)) != 0;
        } else if (!own || !is_exempt_from(statement, user, action, queue, request)) {
            if (deny == nullptr || statement.conditions.empty()) deny = &statement;
        }
    }
    return {allow && deny == nullptr, deny};
}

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
    return one ? queue_name == *one : without_topic_mark(queue_name).starts_with(grant.queue_prefix);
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

QueueAccess access_to(const UserRecord& user, Action action, const QueueRecord& queue, const RequestFacts& request) {
    return decide_access(user, action, queue, &request);
}

bool allowed_on(const UserRecord& user, Action action, const QueueRecord& queue) {
    return decide_access(user, action, queue, nullptr).allowed;
}

bool may_deliver(const QueueName& topic, const Subscription& subscription, const QueueRecord& target, bool diverts,
                 ClusterTime time_of_day) {
    const std::string arn = topic_arn(topic, subscription.region);
    const DeliveryFacts facts{arn, without_region(topic.account), without_region(target.name.account),
                              topic_region(target.name, subscription.region), time_of_day};
    const auto names_sns = [](const std::string& principal) { return principal == "*" || principal == sns_principal; };
    bool allow = facts.topic_account == facts.queue_account &&
                 (diverts ? subscription.may_send_dead_letters : subscription.may_send);
    for (const Statement& statement : target.policies->statements) {
        if ((statement.actions & action_bit(Action::send)) == 0) continue;
        const bool denies = statement.effect == Effect::deny;
        const auto holds = [&](const Condition& condition) { return evaluate(condition, facts).value_or(denies); };
        if (std::ranges::none_of(statement.principals, names_sns) || !std::ranges::all_of(statement.conditions, holds))
            continue;
        if (denies) return false;
        allow = true;
    }
    return allow;
}

std::string topic_arn(const QueueName& topic, std::string_view region) {
    return fmt::format("arn:aws:sns:{}:{}:{}", topic_region(topic, region), without_region(topic.account),
                       without_topic_mark(topic.name));
}

}  // namespace quern::metadata
