// The one evaluator of permissions, used by balancers (balancer/permit.h) and the catalogue. Default deny; a matching
// deny beats every allow.
#pragma once

#include <optional>
#include <string_view>

#include "system/metadata/conditions.h"
#include "system/metadata/types.h"

namespace quern::metadata {

// Returns the queue's name if the grant is for one queue alone.
inline std::optional<std::string_view> only_queue(const Grant& grant) {
    if (!grant.queue_prefix.ends_with('$')) return std::nullopt;
    return std::string_view(grant.queue_prefix).substr(0, grant.queue_prefix.size() - 1);
}
// True if the grant applies to the queue or topic of that name. The empty name stands for actions on no queue. A prefix
// covers both kinds; "NAME$" covers only the queue, and "~NAME$" only the topic.
bool covers(const Grant& grant, std::string_view queue_name);

// True if the user may do this. `queue_name` is the canonical name the request will be executed on; empty for actions
// on no queue (administer, list_queues), where only grants with an empty prefix count.
bool allowed(const UserRecord& user, Action action, std::string_view queue_name);

// What a policy can allow to users of other accounts.
constexpr ActionSet shared_actions = action_bit(Action::send) | action_bit(Action::receive) |
                                     action_bit(Action::delete_message) | action_bit(Action::change_visibility) |
                                     action_bit(Action::purge) | action_bit(Action::get_attributes);

struct QueueAccess {
    bool allowed = false;
    const Statement* deny = nullptr;  // of the queue's policy, if that is the cause; one without conditions comes first
};

// Says whether the user may do this to the queue. A user of its account needs a grant. A user of another account needs a
// grant for all queues, and a statement of the policy that allows it. A statement that denies beats both. A condition
// that cannot be evaluated holds in a statement that denies, and fails in one that allows.
//
// The queue's owner may always change the policy. An administrator of the queue's account is exempt from a statement
// without conditions. One with conditions stops that user's requests for messages, but not those that manage the queue.
QueueAccess access_to(const UserRecord& user, Action action, const QueueRecord& queue, const RequestFacts& request);

// The same for what the cluster does for a user by itself: dead letters and redrives. There is no request, so a
// statement counts only if all its conditions are about the user or the queue. Administrators are exempt.
bool allowed_on(const UserRecord& user, Action action, const QueueRecord& queue);

// True if the topic may deliver to `target`, which is the subscription's queue or, if it `diverts`, its dead-letter queue.
// The target's policy judges the service sns.amazonaws.com, and a statement that denies wins. Without one that allows,
// all must be in one account, and whoever named the target must have held `send` on it then.
bool may_deliver(const QueueName& topic, const Subscription& subscription, const QueueRecord& target, bool diverts,
                 ClusterTime time_of_day);

// Returns "arn:aws:sns:REGION:ACCOUNT:NAME".
std::string topic_arn(const QueueName& topic, std::string_view region);

}  // namespace quern::metadata
