// Prints users and permissions for people and for scripts.
#pragma once

#include <string>
#include <vector>

#include "system/wire/client_messages.h"

namespace quern::cli {

void print_new_user(const std::string& name, const wire::CreateUserResponse& created, bool json);
void print_new_key(const std::string& name, const wire::CreateUserResponse& created, bool json);
void print_users(const wire::ListUsersResponse& list, bool json);
// Prints after a revocation which grants the user has left.
void print_revoked(const std::string& name, const std::vector<metadata::Grant>& left, bool changed, bool json);
// Prints after a deletion which queues the user leaves behind, or why they could not be listed.
void print_deleted(const std::string& name, const Result<std::vector<std::string>>& left, bool json);
// Returns "receive delete_message on jobs*; denied purge on all queues and topics", or "nothing".
std::string grants_text(const std::vector<metadata::Grant>& grants);
// Returns "worker may now receive on jobs", for a grant that was just made.
std::string granted_text(const std::string& name, const metadata::Grant& grant);
// Returns the names of all actions: "send receive …"
std::string all_action_names();

}  // namespace quern::cli
