// Looks up what a user has before a command takes something away. So the command can report that there was nothing to
// take; the cluster itself would just succeed.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "system/cli/session.h"

namespace quern::cli {

using User = wire::ListUsersResponse::User;

// Returns all users, sorted by name.
Result<wire::ListUsersResponse> list_users(Session& session);
// Returns the user; fails with user_does_not_exist.
Result<User> find_user(Session& session, const std::string& name);

// Returns the user with this id, or nothing if there is none any more.
Result<std::optional<User>> find_user(Session& session, UserId id);

struct Revocation {
    metadata::Effect effect = metadata::Effect::allow;
    metadata::ActionSet actions = 0;
    std::optional<std::string> prefix;  // only grants with this prefix; nothing: grants with any prefix
};
struct Revoked {
    std::vector<metadata::Grant> left;
    bool changed = false;  // false: no such grant had any of the actions
};
// Takes the actions away from each grant that `revocation` describes.
Result<Revoked> revoke(Session& session, const std::string& name, const Revocation& revocation);

// Removes a key and returns how many the user has left. Fails with invalid_argument if the user has no such key.
Result<size_t> remove_key(Session& session, const wire::RemoveKeyRequest& request);

}  // namespace quern::cli
