#include "system/cli/queue/policy_document.h"

#include "system/sqs/policy.h"

namespace quern::cli {

Result<metadata::QueuePolicies> policies_of_document(const std::string& document, const metadata::QueueName& queue,
                                                     const PolicyContext& context) {
    const std::string region = queue.has_region() ? queue.account.substr(0, queue.account.find(':')) : context.region;
    sqs::Caller owner;
    owner.account = metadata::without_region(queue.account);
    owner.region = region.empty() ? "*" : region;
    owner.own_region = region;
    owner.level = context.level;
    owner.port_has_tls = context.port_has_tls;
    owner.enforces_policies = context.enforces_policies;
    std::string mistake = context.enforces_policies ? sqs::find_policy_mistake(document, owner, queue.name) : "";
    if (region == "*" && mistake.ends_with(owner.arn_of(queue.name))) mistake += "; specify its region with --region";
    if (!mistake.empty()) return fail(ErrorCode::invalid_argument, mistake);
    metadata::QueuePolicies policies;
    if (const auto fault = sqs::read_policy(document, owner, queue.name, policies))
        return fail(ErrorCode::invalid_argument, fault->message);
    return policies;
}

}  // namespace quern::cli
