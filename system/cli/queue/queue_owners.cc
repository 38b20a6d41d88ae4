#include "system/cli/queue/queue_owners.h"

#include <fmt/format.h>

namespace quern::cli {

Result<std::vector<std::string>> names_of_owned(const std::vector<ListedQueue>& queues, UserId owner,
                                                const std::set<UserId>& users) {
    std::vector<std::string> names;
    for (const ListedQueue& queue : queues) {
        if (!queue.owner) {
            return fail(ErrorCode::not_supported,
                        fmt::format("the owner of queue {0} is unknown: a node runs an older version, or the queue was "
                                    "created by one; `quern queue owner {0} USER` sets an owner",
                                    queue.name));
        }
        if (owner ? queue.owner == owner : !users.contains(queue.owner)) names.push_back(queue.name);
    }
    return names;
}

}  // namespace quern::cli
