#include "system/sqs/redrive_policies.h"

#include <fmt/format.h>

#include "system/base/telemetry/log.h"

namespace quern::sqs {

namespace {

constexpr std::array<std::string_view, 4> permission_names = {"", "allowAll", "denyAll", "byQueue"};  // by Sources

}  // namespace

std::optional<Fault> read_redrive_policy(std::string_view text, const Caller& caller, QueueAttributes& attributes,
                                         metadata::QueuePolicies& policies) {
    if (text.empty()) return std::nullopt;
    const auto wrong = [text](std::string_view why) { return invalid_value("RedrivePolicy", text, why); };
    const Checked<Parameter> tree = parse_json(std::string(text));
    if (!tree) return wrong("Redrive policy is not a valid JSON map.");
    std::optional<Fault> fault;
    const Input input(Protocol::json, *tree, fault);
    for (const std::string_view name : {"maxReceiveCount", "deadLetterTargetArn"}) {
        if (!input.text(name))
            return wrong(fmt::format("Redrive policy does not contain mandatory attribute: {}.", name));
    }
    if (tree->members.size() > 2)
        return wrong("Only following attributes are supported: [maxReceiveCount, deadLetterTargetArn].");
    const std::string_view count_text = *input.text("maxReceiveCount");
    const int64_t count = parse_integer(count_text).value_or(0);
    if (count < 1 || count > 1000) {
        return wrong(
            fmt::format("Invalid value for maxReceiveCount: {}, valid values are from 1 to 1000 both inclusive.",
                        printable(count_text)));
    }
    const std::optional<std::string> target = caller.queue_of(*input.text("deadLetterTargetArn"));
    if (!target) return wrong("Invalid value for deadLetterTargetArn.");
    if (is_foreign(*target)) return wrong("Dead-letter target owner should be same as the source.");
    attributes.receives_max = static_cast<uint16_t>(count);
    policies.dead_letter_queue = *target;
    return std::nullopt;
}

std::optional<Fault> read_redrive_allow_policy(std::string_view text, const Caller& caller,
                                               metadata::QueuePolicies& policies) {
    if (text.empty()) return std::nullopt;
    const auto wrong = [text](std::string_view why) {
        return invalid_value("RedriveAllowPolicy", text,
                             fmt::format("Amazon SQS can't create the redrive allow policy. {}", why));
    };
    const Checked<Parameter> tree = parse_json(std::string(text));
    const Fault unreadable{FaultKind::invalid_attribute_value,
                           "Invalid value for the parameter RedriveAllowPolicy. Reason: Amazon SQS can't create the "
                           "redrive allow policy, as it\u2019s in an unsupported format."};
    if (!tree || tree->members.size() > 1 + tree->members.count("sourceQueueArns")) return unreadable;
    std::optional<Fault> fault;
    const Input input(Protocol::json, *tree, fault);
    const auto* permission = std::ranges::find(permission_names, input.text("redrivePermission").value_or(""));
    if (permission == permission_names.begin() || permission == permission_names.end()) return unreadable;
    policies.sources = static_cast<metadata::Sources>(permission - permission_names.begin());
    const std::vector<std::string_view> arns = input.texts({"sourceQueueArns", "sourceQueueArns"});
    if ((policies.sources == metadata::Sources::listed) == arns.empty()) {
        return wrong(arns.empty()
                         ? "When you specify the byQueue permission type, you must also specify one or more "
                           "sourceQueueArns values."
                         : "To specify one or more source queue ARNs, you must set redrivePermission to byQueue.");
    }
    if (arns.size() > limits::listed_sources_max)
        return wrong("The maximum number of source queue ARNs you can specify is 10.");
    for (const std::string_view arn : arns) {
        const std::optional<std::string> source = caller.queue_of(arn);
        if (!source || is_foreign(*source))
            return wrong("Each of the sourceQueueArns must be a queue of this account.");
        policies.listed_sources.push_back(*source);
    }
    return std::nullopt;
}

std::string redrive_policy_of(const metadata::QueueRecord& queue, const Caller& caller) {
    if (queue.policies->dead_letter_queue.empty()) return {};
    Output json(Protocol::json);
    json.text("deadLetterTargetArn",
              caller.arn_of(caller.queue_in(queue.name.account, queue.policies->dead_letter_queue)));
    json.number("maxReceiveCount", queue.attributes.receives_max);
    return json.take();
}

std::string redrive_allow_policy_of(const metadata::QueueRecord& queue, const Caller& caller) {
    static constexpr Collection arns{"sourceQueueArns", "sourceQueueArns"};
    const metadata::QueuePolicies& policies = *queue.policies;
    if (policies.sources == metadata::Sources::unsaid) return {};
    Output json(Protocol::json);
    json.text("redrivePermission", permission_names[static_cast<size_t>(policies.sources)]);
    if (policies.listed_sources.empty()) return json.take();
    json.begin(arns);
    for (const std::string& name : policies.listed_sources)
        json.item(caller.arn_of(caller.queue_in(queue.name.account, name)));
    json.end();
    return json.take();
}

}  // namespace quern::sqs
