// Turns one statement of a policy's JSON into the form that balancers enforce. Only the policy code includes this.
#pragma once

#include <nlohmann/json.hpp>

#include "system/sqs/action.h"

namespace quern::sqs {

using PolicyJson = nlohmann::ordered_json;

// Returns a member that may be one value or a list of them, as a list.
PolicyJson list_of(const PolicyJson& object, const char* name);
// Returns the strings among them.
std::vector<std::string> texts_of(const PolicyJson& object, const char* name);

// Returns the permission that an action, such as "SendMessage", needs on a queue or a topic.
std::optional<metadata::Action> permission_for(std::string_view action, bool is_topic = false);

// The policy that a statement is part of.
struct PolicyScope {
    const Caller& caller;
    std::string_view queue;      // or a topic, with its mark
    bool has_variables = false;  // its Version is 2012-10-17

    bool is_topic() const { return metadata::is_topic_name(queue); }
};

// Each text continues the words "statement N".
struct StatementReading {
    std::optional<metadata::Statement> statement{};  // nothing: there is nothing to enforce
    std::string mistake{};                           // why it has no effect, if that can hardly be meant
};
struct StatementRefusal {
    bool is_malformed;  // otherwise IAM accepts it, but Quern cannot enforce it
    std::string text;
};
tl::expected<StatementReading, StatementRefusal> interpret_statement(const PolicyJson& statement,
                                                                     const PolicyScope& scope);

}  // namespace quern::sqs
