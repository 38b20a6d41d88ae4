// Finds out who owns which queues.
#pragma once

#include <set>
#include <string>
#include <vector>

#include "system/base/ids.h"
#include "system/base/result.h"

namespace quern::cli {

struct ListedQueue {
    std::string name;
    UserId owner;  // 0: not known, since nodes of older versions do not report it
};

// Returns the names of a user's queues; for `owner` 0, of the queues whose owner is none of `users`. Fails with
// not_supported if the owner of some queue is not known, since it may be anybody's.
Result<std::vector<std::string>> names_of_owned(const std::vector<ListedQueue>& queues, UserId owner,
                                                const std::set<UserId>& users);

}  // namespace quern::cli
