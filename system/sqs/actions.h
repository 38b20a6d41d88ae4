// Makes each action. Only the table of actions uses these.
#pragma once

#include "system/sqs/action.h"

namespace quern::sqs {

// queue_actions.cc
std::unique_ptr<Action> create_queue(const Scope& scope);
std::unique_ptr<Action> get_queue_url(const Scope& scope);
std::unique_ptr<Action> list_queues(const Scope& scope);
std::unique_ptr<Action> delete_queue(const Scope& scope);
std::unique_ptr<Action> purge_queue(const Scope& scope);
std::unique_ptr<Action> get_queue_attributes(const Scope& scope);
std::unique_ptr<Action> set_queue_attributes(const Scope& scope);

// tag_actions.cc
std::unique_ptr<Action> tag_queue(const Scope& scope);
std::unique_ptr<Action> untag_queue(const Scope& scope);
std::unique_ptr<Action> list_queue_tags(const Scope& scope);
std::map<std::string, std::string> read_tags(const Input& input, const Collection& names);

// send_action.cc, receive_action.cc
std::unique_ptr<Action> send_message(const Scope& scope);
std::unique_ptr<Action> send_message_batch(const Scope& scope);
std::unique_ptr<Action> receive_message(const Scope& scope);

// receipt_actions.cc
std::unique_ptr<Action> delete_message(const Scope& scope);
std::unique_ptr<Action> delete_message_batch(const Scope& scope);
std::unique_ptr<Action> change_message_visibility(const Scope& scope);
std::unique_ptr<Action> change_message_visibility_batch(const Scope& scope);

constexpr Input::Range visibility_range{0, 43'200, "Must be between 0 and 43200, if provided."};

}  // namespace quern::sqs
