// Helps a listing to show a user only the queues on which it may `list_queues`.
#pragma once

#include <optional>
#include <string>

#include "system/metadata/types.h"

namespace quern::metadata {

// True if the user may `list_queues` on this queue, or may do `also` to it and is not denied `list_queues`.
bool is_listable(const UserRecord& user, const std::string& name, Action also);

// Returns a name from which the listing may go on instead of `after`. It skips the names that a denial hides, and none
// that the user may see. Returns nothing if the user may see no name behind `after`. It goes through the
// names of topics if `after` has their mark, and otherwise through those of queues.
std::optional<std::string> next_listable(const UserRecord& user, const std::string& after,
                                         Action also = Action::list_queues);

}  // namespace quern::metadata
