// The actions that make, show, change and end topics.
#include <fmt/format.h>

#include <algorithm>

#include "system/base/telemetry/log.h"
#include "system/metadata/condition_values.h"
#include "system/sns/actions.h"
#include "system/sns/topic_attributes.h"
#include "system/sqs/permission_actions.h"

namespace quern::sns {

namespace {

// SNS compares exactly the given attributes and tags with those of a topic that exists. The cluster cannot tell a given
// default from an omitted attribute, so whether it accepts or refuses, this compares them with the topic's record.
class CreateTopic final : public TopicAction {
public:
    using TopicAction::TopicAction;

    Step begin(const Input& input) override {
        name_ = metadata::topic_mark + std::string(input.text("Name").value_or(""));
        if (!metadata::validate_topic_name(name_)) return invalid("Topic Name");
        if (!input.text("DataProtectionPolicy").value_or("").empty())
            return unsupported_parameter("DataProtectionPolicy", "data protection");
        if (std::optional<Fault> fault = read_attributes(input)) return std::move(*fault);
        tags_ = tags_in(input);
        const metadata::QueuePolicies policies = metadata::merge_policies({}, change_.policies, change_.mask);
        return ask(name_, wire::CreateQueueRequest{change_.values, tags_, policies});
    }
    Step answered(const wire::Response& response) override {
        const metadata::QueueRecord* topic = record_in(response);
        if (topic == nullptr) return misunderstood();
        if (!agrees_with(change_, *topic, caller_)) return differs("Attributes", "attributes");
        return std::ranges::includes(topic->tags, tags_) ? finish() : differs("Tags", "tags");
    }
    Step refused(const Error& error) override {
        if (exists_ && error.code == ErrorCode::access_denied) return differs("Attributes", "attributes");
        if (exists_ && error.code == ErrorCode::queue_does_not_exist) {
            // The catalogue remembers its refusal, so further retries of this call would end the same way.
            const char* why = "The topic was deleted at the same time; try again.";
            return caller_.retries ? fault_with(codes::concurrent_access, why)
                                   : Fault{FaultKind::service_unavailable, why};
        }
        if (error.code == ErrorCode::over_limit)
            return fault_with(codes::topic_limit_exceeded, sqs::fault_of(error).message, error.code);
        if (exists_ || error.code != ErrorCode::queue_already_exists) return translated(error);
        exists_ = true;
        return change_.mask == 0 && tags_.empty() ? finish() : ask(name_, wire::queue_record_request);
    }

private:
    std::optional<Fault> read_attributes(const Input& input) {
        std::map<std::string_view, Input> given = input.map(attribute_entries);
        const auto kind = given.extract("FifoTopic");
        const std::string_view fifo_text = kind ? kind.mapped().own_text(kind.key()) : "false";
        const std::optional<bool> fifo = metadata::parse_boolean(fifo_text);
        if (!fifo.has_value()) {
            return among_attributes(
                invalid(fmt::format("FifoTopic: Invalid value [{}]. Must be true or false.", printable(fifo_text))));
        }
        if (*fifo != metadata::is_fifo_name(name_)) return invalid("Topic Name");
        for (const auto& [name, value] : given) {
            if (std::optional<Fault> fault = read_topic_attribute(name, value.own_text(name), caller_, name_, change_))
                return among_attributes(std::move(*fault));
        }
        return std::nullopt;
    }
    static Step differs(std::string_view parameter, std::string_view what) {
        return invalid(fmt::format("{} Reason: Topic already exists with different {}", parameter, what),
                       ErrorCode::queue_already_exists);
    }
    Step finish() {
        output_.text("TopicArn", caller_.arn_of(name_));
        return Done{};
    }

    std::string name_;
    TopicChange change_;
    std::map<std::string, std::string> tags_;
    bool exists_ = false;
};

class DeleteTopic final : public TopicAction {
public:
    using TopicAction::TopicAction;

    Step begin(const Input&) override { return ask(queue_, wire::DeleteQueueRequest{}); }
    Step refused(const Error& error) override {
        return error.code == ErrorCode::queue_does_not_exist ? Step(Done{}) : translated(error);
    }
};

class GetTopicAttributes final : public TopicAction {
public:
    using TopicAction::TopicAction;

    Step begin(const Input&) override { return ask(queue_, wire::queue_record_request); }
    Step answered(const wire::Response& response) override {
        const metadata::QueueRecord* topic = record_in(response);
        if (topic == nullptr) return misunderstood();
        output_.begin(attribute_entries);
        for (const auto& [name, value] : shown_attributes(*topic, caller_)) output_.item(value, name);
        output_.end();
        return Done{};
    }
};

class SetTopicAttributes final : public TopicAction {
public:
    using TopicAction::TopicAction;

    Step begin(const Input& input) override {
        TopicChange change;
        std::optional<Fault> fault =
            read_topic_attribute(input.text("AttributeName").value_or(""), input.text("AttributeValue").value_or(""),
                                 caller_, queue_, change);
        if (fault) return std::move(*fault);
        // Turning off what Quern does not have changes nothing, but the topic must exist.
        if (change.mask == 0) return ask(queue_, wire::QueueStatusRequest{.record_only = true, .for_change = true});
        return ask(queue_, wire::SetAttributesRequest{change.values, change.mask, change.policies});
    }
};

void read_topic_grant(const Input& input, sqs::Permission& permission) {
    const std::vector<std::string_view> accounts = input.texts(member_list("AWSAccountId"));
    const std::vector<std::string_view> actions = input.texts(member_list("ActionName"));
    if (accounts.empty() || accounts.size() > limits::policy_principals_max) input.complain(invalid("AWSAccountId"));
    if (actions.empty()) input.complain(invalid("ActionName"));
    if (!std::ranges::all_of(accounts, [](auto account) { return metadata::validate_account(account).has_value(); }))
        input.complain(invalid("A provided account ID is not valid"));
    if (std::ranges::any_of(actions, [](auto action) { return sqs::check_shared_action(action, true).has_value(); }))
        input.complain(invalid("Policy statement action out of service scope!"));
    permission.accounts.assign(accounts.begin(), accounts.end());
    permission.actions.assign(actions.begin(), actions.end());
}

constexpr sqs::PermissionDialect topic_permissions{
    read_topic_grant,
    [](const Fault&, bool adds) { return adds ? std::optional(invalid("Statement already exists")) : std::nullopt; }};

}  // namespace

std::unique_ptr<sqs::Action> create_topic(const Scope& scope) { return std::make_unique<CreateTopic>(scope); }
std::unique_ptr<sqs::Action> delete_topic(const Scope& scope) { return std::make_unique<DeleteTopic>(scope); }
std::unique_ptr<sqs::Action> get_topic_attributes(const Scope& scope) {
    return std::make_unique<GetTopicAttributes>(scope);
}
std::unique_ptr<sqs::Action> set_topic_attributes(const Scope& scope) {
    return std::make_unique<SetTopicAttributes>(scope);
}
std::unique_ptr<sqs::Action> add_permission(const Scope& scope) {
    return sqs::change_permission(scope, topic_permissions, true);
}
std::unique_ptr<sqs::Action> remove_permission(const Scope& scope) {
    return sqs::change_permission(scope, topic_permissions, false);
}

}  // namespace quern::sns
