// Makes each action. Only the table of actions uses these.
#pragma once

#include "system/sqs/action.h"

namespace quern::sqs {

// queue_actions.cc
std::unique_ptr<Action> create_queue(const Scope& scope);
std::unique_ptr<Action> get_queue_url(const Scope& scope);
std::unique_ptr<Action> list_queues(const Scope& scope);
std::unique_ptr<Action> list_dead_letter_source_queues(const Scope& scope);
std::unique_ptr<Action> delete_queue(const Scope& scope);
std::unique_ptr<Action> purge_queue(const Scope& scope);
std::unique_ptr<Action> get_queue_attributes(const Scope& scope);
std::unique_ptr<Action> set_queue_attributes(const Scope& scope);

// tag_actions.cc
std::unique_ptr<Action> tag_queue(const Scope& scope);
std::unique_ptr<Action> untag_queue(const Scope& scope);
std::unique_ptr<Action> list_queue_tags(const Scope& scope);
std::map<std::string, std::string> read_tags(const Input& input, const Collection& names, std::string_view queue);

// send_action.cc, receive_action.cc
std::unique_ptr<Action> send_message(const Scope& scope);
std::unique_ptr<Action> send_message_batch(const Scope& scope);
std::unique_ptr<Action> receive_message(const Scope& scope);
// Shows messages without receiving them, in the form of a receive. Only the emulator has it.
std::unique_ptr<Action> list_messages(const Scope& scope);
// Returns the id of a group, of a deduplication or of an attempt, if it is given.
std::optional<std::string_view> read_id(const Input& entry, std::string_view name);

// receipt_actions.cc
std::unique_ptr<Action> delete_message(const Scope& scope);
std::unique_ptr<Action> delete_message_batch(const Scope& scope);
std::unique_ptr<Action> change_message_visibility(const Scope& scope);
std::unique_ptr<Action> change_message_visibility_batch(const Scope& scope);

// permission_actions.cc
std::unique_ptr<Action> add_permission(const Scope& scope);
std::unique_ptr<Action> remove_permission(const Scope& scope);

// move_task_actions.cc
std::unique_ptr<Action> start_message_move_task(const Scope& scope);
std::unique_ptr<Action> cancel_message_move_task(const Scope& scope);
std::unique_ptr<Action> list_message_move_tasks(const Scope& scope);

constexpr Input::Range visibility_range{0, 43'200, "Must be between 0 and 43200, if provided."};

}  // namespace quern::sqs
