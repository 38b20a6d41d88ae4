// Makes each action of SNS, and has what they share. In their Scope, `queue` is the topic, with its mark.
#pragma once

#include <map>
#include <memory>
#include <string>

#include "system/sns/fault.h"
#include "system/sqs/action.h"

namespace quern::sns {

using sqs::Caller;
using sqs::Collection;
using sqs::Input;
using sqs::Scope;

class TopicAction : public sqs::Action {
public:
    using Action::Action;
    Step refused(const Error& error) override { return translated(error); }

protected:
    // Returns the record in the response to a change or a status request; null if it is of another kind.
    static const metadata::QueueRecord* record_in(const wire::Response& response) {
        if (const auto* changed = std::get_if<wire::QueueResponse>(&response.body)) return &changed->record;
        const auto* status = std::get_if<wire::QueueStatusResponse>(&response.body);
        return status != nullptr ? &status->record : nullptr;
    }
};

constexpr Collection member_list(std::string_view name) { return {.json = name, .item = "member", .wrapped = true}; }
inline constexpr Collection attribute_entries{
    .json = "Attributes", .item = "entry", .key = "key", .wrapped = true, .value = "value"};

// topic_actions.cc
std::unique_ptr<sqs::Action> create_topic(const Scope& scope);
std::unique_ptr<sqs::Action> delete_topic(const Scope& scope);
std::unique_ptr<sqs::Action> get_topic_attributes(const Scope& scope);
std::unique_ptr<sqs::Action> set_topic_attributes(const Scope& scope);
std::unique_ptr<sqs::Action> add_permission(const Scope& scope);
std::unique_ptr<sqs::Action> remove_permission(const Scope& scope);

// subscription_actions.cc
std::unique_ptr<sqs::Action> subscribe(const Scope& scope);
std::unique_ptr<sqs::Action> unsubscribe(const Scope& scope);
std::unique_ptr<sqs::Action> get_subscription_attributes(const Scope& scope);
std::unique_ptr<sqs::Action> set_subscription_attributes(const Scope& scope);

// list_actions.cc
std::unique_ptr<sqs::Action> list_topics(const Scope& scope);
// Lists those of the scope's topic, or else of all topics.
std::unique_ptr<sqs::Action> list_subscriptions(const Scope& scope);

// publish_action.cc
std::unique_ptr<sqs::Action> publish(const Scope& scope);
std::unique_ptr<sqs::Action> publish_batch(const Scope& scope);

// tag_actions.cc
std::unique_ptr<sqs::Action> tag_resource(const Scope& scope);
std::unique_ptr<sqs::Action> untag_resource(const Scope& scope);
std::unique_ptr<sqs::Action> list_tags_for_resource(const Scope& scope);
std::map<std::string, std::string> tags_in(const Input& input);
Fault no_such_resource(ErrorCode native = ErrorCode::ok);

}  // namespace quern::sns
