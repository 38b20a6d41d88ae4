// The actions on one subscription.
#include <fmt/format.h>

#include <algorithm>

#include "system/base/telemetry/log.h"
#include "system/sns/actions.h"
#include "system/sns/arn.h"
#include "system/sns/subscription_attributes.h"
#include "system/topic/delivery.h"

namespace quern::sns {

namespace {

std::optional<Fault> check_protocol(std::string_view protocol) {
    constexpr std::array<std::string_view, 8> of_sns{"application", "email", "email-json", "firehose",
                                                     "http",        "https", "lambda",     "sms"};
    if (protocol == "sqs") return std::nullopt;
    if (std::ranges::count(of_sns, protocol) == 0)
        return invalid("Amazon SNS does not support this protocol string: " + printable(protocol));
    return unsupported_parameter("Protocol",
                                 fmt::format("the protocol {}; it delivers only to queues (sqs)", protocol));
}

class SubscriptionAction : public TopicAction {
public:
    using TopicAction::TopicAction;

protected:
    wire::Request ask_for_change() const {
        return ask(queue_,
                   wire::ChangeSubscriptionRequest{std::make_shared<const metadata::ChangeSubscription>(change_)});
    }
    // Returns false if the request's ARN can name no subscription.
    bool read_serial(const Input& input) {
        const std::string_view arn = input.text("SubscriptionArn").value_or("");
        change_.subscription.serial = topic::serial_of(arn.substr(arn.rfind(':') + 1)).value_or(CatalogueVersion());
        return change_.subscription.serial != CatalogueVersion();
    }
    // Returns the open subscription that has the same `field` as the one of the change; null if there is none.
    template <typename Field>
    const metadata::Subscription* find_by(Field field, const metadata::QueueRecord& topic) const {
        const auto found = std::ranges::find(topic.policies->subscriptions, change_.subscription.*field, field);
        return found == topic.policies->subscriptions.end() || found->closed_at ? nullptr : &*found;
    }
    static bool is_absence(const Error& error) {
        return error.code == ErrorCode::queue_does_not_exist || error.code == ErrorCode::not_found;
    }
    static Fault no_such_subscription(ErrorCode native = ErrorCode::ok) {
        return fault_with(codes::not_found, "Subscription does not exist", native);
    }

    metadata::ChangeSubscription change_;
};

class Subscribe final : public SubscriptionAction {
public:
    using SubscriptionAction::SubscriptionAction;

    Step begin(const Input& input) override {
        if (std::optional<Fault> fault = check_protocol(input.text("Protocol").value_or(""))) return std::move(*fault);
        const std::string_view endpoint = input.text("Endpoint").value_or("");
        const Checked<Arn> arn = parse_arn("Endpoint", endpoint);
        const std::optional<metadata::QueueName> queue = arn ? queue_of(*arn, caller_) : std::nullopt;
        if (!queue) return invalid("SQS endpoint ARN");
        if (metadata::is_fifo_name(queue->name) && !metadata::is_fifo_name(queue_))
            return invalid(
                "Invalid parameter: Endpoint Reason: FIFO SQS Queues can not be subscribed to standard SNS topics");
        change_.subscription = {.queue = *queue,
                                .raw = false,
                                .region = caller_.region,
                                .endpoint = std::string(endpoint),
                                .service_url = caller_.origin};
        for (const auto& [name, value] : input.map(attribute_entries)) {
            if (std::optional<Fault> fault =
                    read_subscription_attribute(name, value.own_text(name), caller_, queue_, change_))
                return among_attributes(std::move(*fault));
        }
        return ask_for_change();
    }
    Step answered(const wire::Response& response) override {
        const metadata::QueueRecord* topic = record_in(response);
        const auto* made = topic != nullptr ? find_by(&metadata::Subscription::queue, *topic) : nullptr;
        if (made == nullptr) return misunderstood();
        output_.text("SubscriptionArn", arn_of(topic->name, *made, caller_));
        return Done{};
    }
    Step refused(const Error& error) override {
        Fault fault = refusal_of_attributes(error, queue_, change_);
        return change_.mask != 0 ? among_attributes(std::move(fault)) : std::move(fault);
    }
};

class Unsubscribe final : public SubscriptionAction {
public:
    using SubscriptionAction::SubscriptionAction;

    Step begin(const Input& input) override {
        change_.step = metadata::ChangeSubscription::Step::unsubscribe;
        return read_serial(input) ? Step(ask_for_change()) : Done{};
    }
    Step refused(const Error& error) override { return is_absence(error) ? Step(Done{}) : translated(error); }
};

class GetSubscriptionAttributes final : public SubscriptionAction {
public:
    using SubscriptionAction::SubscriptionAction;

    Step begin(const Input& input) override {
        return read_serial(input) ? Step(ask(queue_, wire::queue_record_request)) : no_such_subscription();
    }
    Step answered(const wire::Response& response) override {
        const metadata::QueueRecord* topic = record_in(response);
        if (topic == nullptr) return misunderstood();
        const metadata::Subscription* found = find_by(&metadata::Subscription::serial, *topic);
        if (found == nullptr) return no_such_subscription();
        output_.begin(attribute_entries);
        for (const auto& [name, value] : shown_attributes(topic->name, *found, caller_)) output_.item(value, name);
        output_.end();
        return Done{};
    }
    Step refused(const Error& error) override {
        return is_absence(error) ? no_such_subscription(error.code) : translated(error);
    }
};

class SetSubscriptionAttributes final : public SubscriptionAction {
public:
    using SubscriptionAction::SubscriptionAction;

    Step begin(const Input& input) override {
        change_.step = metadata::ChangeSubscription::Step::set;
        if (!read_serial(input)) return no_such_subscription();
        std::optional<Fault> fault = read_subscription_attribute(
            input.text("AttributeName").value_or(""), input.text("AttributeValue"), caller_, queue_, change_);
        return fault ? Step(std::move(*fault)) : ask_for_change();
    }
    Step refused(const Error& error) override {
        return is_absence(error) ? no_such_subscription(error.code) : refusal_of_attributes(error, queue_, change_);
    }
};

}  // namespace

std::unique_ptr<sqs::Action> subscribe(const Scope& scope) { return std::make_unique<Subscribe>(scope); }
std::unique_ptr<sqs::Action> unsubscribe(const Scope& scope) { return std::make_unique<Unsubscribe>(scope); }
std::unique_ptr<sqs::Action> get_subscription_attributes(const Scope& scope) {
    return std::make_unique<GetSubscriptionAttributes>(scope);
}
std::unique_ptr<sqs::Action> set_subscription_attributes(const Scope& scope) {
    return std::make_unique<SetSubscriptionAttributes>(scope);
}

}  // namespace quern::sns
