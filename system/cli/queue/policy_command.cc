// quern queue policy
#include <fmt/format.h>

#include "system/cli/command.h"
#include "system/cli/queue/line_file.h"
#include "system/cli/queue/queue_output.h"
#include "system/cli/session.h"
#include "system/metadata/validate.h"
#include "system/sqs/policy.h"

namespace quern::cli {

namespace {

struct PolicyOptions {
    std::string queue;
    std::string region = "*";
};

Result<int> set_policy(const GlobalOptions& global, const PolicyOptions& options) {
    const std::string& queue = options.queue;
    const Result<std::string> document = read_standard_input("policy");
    if (!document) return fail(document.error());
    if (document->empty()) {
        return fail(ErrorCode::invalid_argument, "the input is empty; `quern queue set --no-policy` removes a policy");
    }
    if (options.region != "*") {
        if (Result<void> valid = metadata::validate_region(options.region); !valid) return fail(valid.error());
    }
    Result<std::unique_ptr<Session>> session = Session::open(global);
    if (!session) return fail(std::move(session.error()));
    auto status = (*session)->ask_for<wire::QueueStatusResponse>(on_queue(queue, wire::QueueStatusRequest{}));
    if (!status) return fail(std::move(status.error()));
    const metadata::QueueName& name = status->record.name;
    // A native client does not learn the cluster's region. Unless it is named, only resources of all regions match.
    sqs::Caller owner;
    owner.account = metadata::without_region(name.account);
    owner.region = name.has_region() ? name.account.substr(0, name.account.find(':')) : options.region;
    owner.own_region = owner.region;
    owner.origin = (*session)->encrypted() ? "https:" : "http:";
    std::string mistake = sqs::find_policy_mistake(*document, owner, name.name);
    if (owner.region == "*" && mistake.ends_with(owner.arn_of(name.name)))
        mistake += "; specify its region with --region";
    if (!mistake.empty()) return fail(ErrorCode::invalid_argument, mistake);
    metadata::QueuePolicies policies;
    if (const auto fault = sqs::read_policy(*document, owner, name.name, policies)) {
        return fail(ErrorCode::invalid_argument, fault->message);
    }
    const wire::SetAttributesRequest set{{}, metadata::policy_bit, std::move(policies), status->record.version};
    if (auto done = (*session)->ask(on_queue(queue, set)); !done) return fail(std::move(done.error()));
    print_done("changed", queue, fmt::format("queue {} has the new policy", queue), global.json);
    return 0;
}

}  // namespace

void add_policy_command(CLI::App& group, Commands& commands) {
    auto options = std::make_shared<PolicyOptions>();
    CLI::App* command =
        commands.add(group, "policy", "Replace a queue's policy with the IAM policy JSON on stdin",
                     "  quern queue policy jobs --region us-east-1 < policy.json\n"
                     "  echo '{\"Statement\": {\"Effect\": \"Allow\", \"Action\": \"sqs:SendMessage\",\n"
                     "         \"Principal\": {\"AWS\": \"444455556666\"}}}' | quern queue policy jobs\n"
                     "  quern queue set jobs --no-policy\n");
    command->add_option("name", options->queue, "the queue")->required();
    command->add_option("--region", options->region, "the cluster's region, if a Resource names it");
    commands.run(command, [options](const GlobalOptions& global) { return set_policy(global, *options); });
}

}  // namespace quern::cli
