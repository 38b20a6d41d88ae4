// The one evaluator of permissions, used by balancers (balancer/permit.h) and the catalogue. Default deny; a matching
// deny beats every allow.
#pragma once

#include <optional>
#include <string_view>

#include "system/metadata/types.h"

namespace quern::metadata {

// Returns the queue's name if the grant is for one queue alone.
inline std::optional<std::string_view> only_queue(const Grant& grant) {
    if (!grant.queue_prefix.ends_with('$')) return std::nullopt;
    return std::string_view(grant.queue_prefix).substr(0, grant.queue_prefix.size() - 1);
}
// True if the grant applies to the queue of that name. The empty name stands for actions on no queue.
bool covers(const Grant& grant, std::string_view queue_name);

// True if the user may do this. `queue_name` is the canonical name the request will be executed on; empty for actions
// on no queue (administer, list_queues), where only grants with an empty prefix count.
bool allowed(const UserRecord& user, Action action, std::string_view queue_name);

// What a policy can allow to users of other accounts.
constexpr ActionSet shared_actions = action_bit(Action::send) | action_bit(Action::receive) |
                                     action_bit(Action::delete_message) | action_bit(Action::change_visibility) |
                                     action_bit(Action::purge) | action_bit(Action::get_attributes);

// True if the user may do this to the queue. A user of its account needs a grant. A user of another account needs a
// grant for all queues, and a statement of the policy that allows it. A statement that denies beats both; only an
// administrator of the queue's account is exempt, and the queue's owner may always change the policy.
bool allowed_on(const UserRecord& user, Action action, const QueueRecord& queue);

}  // namespace quern::metadata
