// Lists queues by name, with their owners.
#pragma once

#include <string>
#include <vector>

#include "system/cli/queue/queue_owners.h"
#include "system/cli/session.h"

namespace quern::cli {

// Returns all queues of an account whose names begin with the prefix, sorted by name. An empty account means the
// user's own.
Result<std::vector<ListedQueue>> list_queues(Session& session, const std::string& prefix, const std::string& account);

// Does the same for topics. The prefix and the names are as users see them.
Result<std::vector<std::string>> list_topics(Session& session, const std::string& prefix, const std::string& account);

// Returns whether the account has a queue of this name, which may be a topic's (client/topics.h).
Result<bool> queue_exists(Session& session, const std::string& name, const std::string& account);

// Returns the names of a user's queues; for `owner` 0, of the queues whose owner was deleted. Fails with
// not_supported if the owner of some queue is not known, since it may be anybody's.
Result<std::vector<std::string>> list_owned(Session& session, UserId owner, const std::string& prefix,
                                            const std::string& account);

}  // namespace quern::cli
