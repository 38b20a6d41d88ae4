// Adds, changes, closes and removes the subscriptions of a topic. Each change raises the version of the topic's record,
// so its group refuses publishes that were filtered under the previous one.
#include <fmt/format.h>

#include "system/metadata/authorise.h"
#include "system/metadata/catalogue/catalogue_state.h"
#include "system/metadata/topics.h"

namespace quern::metadata {

namespace {

using SubscriptionStep = ChangeSubscription::Step;

constexpr uint32_t filter_bits = ChangeSubscription::filter_bit | ChangeSubscription::filter_scope_bit;
constexpr uint32_t subscription_bits =
    ChangeSubscription::raw_bit | filter_bits | ChangeSubscription::dead_letter_queue_bit;

Subscription merge_subscription(Subscription base, const Subscription& given, uint32_t mask) {
    if ((mask & ChangeSubscription::raw_bit) != 0) base.raw = given.raw;
    if ((mask & ChangeSubscription::filter_bit) != 0) base.filter = given.filter;
    if ((mask & ChangeSubscription::filter_scope_bit) != 0) base.filter_scope = given.filter_scope;
    if ((mask & ChangeSubscription::dead_letter_queue_bit) != 0) base.dead_letter_queue = given.dead_letter_queue;
    return base;
}

// A user of another account than the topic's manages only the subscriptions of that account's queues.
std::optional<Error> refuses_other_account(const ChangeSubscription& command, const Subscription* stored,
                                           const UserRecord* user) {
    if (user == nullptr || command.name.is_of(user->account)) return std::nullopt;
    const bool subscribes = command.step == SubscriptionStep::subscribe;
    const Subscription* subject = subscribes ? &command.subscription : stored;
    if (subject != nullptr && !subject->queue.is_of(user->account)) {
        return Error(ErrorCode::access_denied,
                     "on a topic of another account, a user can manage only subscriptions of the user's own account");
    }
    const bool names_it = subscribes || (command.mask & ChangeSubscription::dead_letter_queue_bit) != 0;
    if (!names_it || command.subscription.dead_letter_queue.empty()) return std::nullopt;
    return Error(ErrorCode::access_denied, "only the topic's account can give a subscription a dead-letter queue");
}

// These change the list of subscriptions, in which `stored` is the one that the command is about, or null.

std::optional<Error> open_subscription(const ChangeSubscription& command, CatalogueVersion next,
                                       std::vector<Subscription>& all, Subscription* stored) {
    if (stored != nullptr && !stored->closed_at) {
        if (merge_subscription(*stored, command.subscription, command.mask) != *stored) {
            return Error(ErrorCode::already_exists,
                         fmt::format("queue \"{}\" is already subscribed, with other attributes", stored->queue.name));
        }
        // This user may have a permission that the first one lacked.
        stored->may_send |= command.subscription.may_send;
        if (stored->dead_letter_queue == command.subscription.dead_letter_queue)
            stored->may_send_dead_letters |= command.subscription.may_send_dead_letters;
        return std::nullopt;
    }
    // The backlog would be forbidden from then on, and go to a dead-letter queue of this user's choice.
    if (stored != nullptr && stored->may_send && !command.subscription.may_send) {
        return Error(ErrorCode::access_denied,
                     fmt::format("the last subscription of queue \"{}\" is still delivering its backlog; until it is "
                                 "done, only a user who may send to the queue can subscribe it again",
                                 stored->queue.name));
    }
    Subscription opened = command.subscription;
    opened.id = stored != nullptr ? stored->id : SubscriptionId(next.value);
    opened.serial = next;
    opened.closed_at = {};
    (stored != nullptr ? *stored : all.emplace_back()) = std::move(opened);
    return std::nullopt;
}

std::optional<Error> set_subscription(const ChangeSubscription& command, Subscription* stored) {
    if (stored == nullptr || stored->closed_at) return Error(ErrorCode::not_found, "there is no such subscription");
    const Subscription& given = command.subscription;
    *stored = merge_subscription(*stored, given, command.mask);
    // The balancer has parsed the filter in the scope. It sends both, also if only one of them changes.
    const bool is_parsed = stored->filter == given.filter && stored->filter_scope == given.filter_scope;
    if ((command.mask & filter_bits) != 0 && !stored->filter.empty() && !is_parsed) {
        return Error(ErrorCode::stale_catalogue, "the subscription's filter has changed");
    }
    if ((command.mask & ChangeSubscription::dead_letter_queue_bit) != 0) {
        stored->may_send_dead_letters = given.may_send_dead_letters;
    }
    return std::nullopt;
}

std::optional<Error> change_subscriptions(const ChangeSubscription& command, const UserRecord* user,
                                          CatalogueVersion next, std::vector<Subscription>& all) {
    const auto found = std::ranges::find_if(all, [&](const Subscription& one) { return is_subject_of(command, one); });
    Subscription* stored = found == all.end() ? nullptr : &*found;
    if (auto error = refuses_other_account(command, stored, user)) return error;
    switch (command.step) {
        case SubscriptionStep::subscribe: return open_subscription(command, next, all, stored);
        case SubscriptionStep::set: return set_subscription(command, stored);
        case SubscriptionStep::unsubscribe:
            if (stored != nullptr && !stored->closed_at) stored->closed_at = next;
            return std::nullopt;
        case SubscriptionStep::remove:
            if (stored != nullptr && stored->closed_at && stored->closed_at == command.subscription.closed_at) {
                all.erase(found);
            }
            return std::nullopt;
    }
    return Error(ErrorCode::invalid_argument, "the request names an unknown change of a subscription");
}

}  // namespace

CatalogueState::Result CatalogueState::run(const ChangeSubscription& command, UserId principal) {
    const bool by_id = command.step == SubscriptionStep::remove && command.name.name.empty();
    const QueueRecord* topic = by_id ? find_queue(command.topic) : find_queue(command.name);
    if (topic == nullptr || !topic->is_topic() || topic->state != QueueStateKind::active) {
        return Error(ErrorCode::queue_does_not_exist,
                     "there is no " + describe_name(topic_mark + std::string(without_topic_mark(command.name.name))));
    }
    if (command.topic && command.topic != topic->id) {
        return Error(ErrorCode::stale_catalogue, "the topic was deleted and created again since it was looked up");
    }
    if ((command.mask & ~subscription_bits) != 0) {
        return Error(ErrorCode::invalid_attribute, "the request names an unknown attribute of a subscription");
    }
    const auto user_name = user_names.find(principal);
    const UserRecord* user = user_name == user_names.end() ? nullptr : &users.at(user_name->second);
    // The balancer has judged the user's grants, but has not seen the policies of these queues.
    const auto policy_permits = [this, user](const QueueName& name) {
        const QueueRecord* queue = find_queue(name);
        return queue == nullptr || queue->policies->statements.empty() ||
               (user != nullptr && allowed_on(*user, Action::send, *queue));
    };
    ChangeSubscription change = command;
    change.name = topic->name;
    Subscription& given = change.subscription;
    given.may_send = given.may_send && policy_permits(given.queue);
    given.may_send_dead_letters =
        given.may_send_dead_letters && policy_permits({topic->name.account, given.dead_letter_queue});

    QueuePolicies policies = *topic->policies;
    if (auto error = change_subscriptions(change, user, version.next(), policies.subscriptions)) return *error;
    if (policies == *topic->policies) return *topic;
    QueueRecord record = *topic;
    record.policies = std::move(policies);
    if (auto error = lacks_room_to_grow(*topic, record)) return *error;
    return update_queue(std::move(record));
}

}  // namespace quern::metadata
