// quern queue policy
#include <fmt/format.h>

#include "system/cli/command.h"
#include "system/cli/line_file.h"
#include "system/cli/queue_output.h"
#include "system/cli/session.h"
#include "system/metadata/validate.h"
#include "system/sqs/policy.h"

namespace quern::cli {

namespace {

Result<int> set_policy(const GlobalOptions& global, const std::string& queue) {
    const Result<std::string> document = read_standard_input();
    if (!document) return fail(document.error());
    if (document->empty()) {
        return fail(ErrorCode::invalid_argument, "the input is empty; `quern queue set --no-policy` removes a policy");
    }
    Result<std::unique_ptr<Session>> session = Session::open(global);
    if (!session) return fail(std::move(session.error()));
    auto status = (*session)->ask_for<wire::QueueStatusResponse>(on_queue(queue, wire::QueueStatusRequest{}));
    if (!status) return fail(std::move(status.error()));
    // A native client does not know the cluster's region, so that of a resource may be any.
    sqs::Caller owner;
    owner.account = metadata::without_region(status->record.name.account);
    metadata::QueuePolicies policies;
    if (const auto fault = sqs::read_policy(*document, owner, status->record.name.name, policies)) {
        return fail(ErrorCode::invalid_argument, "the policy is refused: " + fault->message);
    }
    const std::string sentence =
        fmt::format("queue {} has the policy; statements in force: {}", queue, policies.statements.size());
    const wire::SetAttributesRequest set{{}, metadata::policy_bit, std::move(policies), status->record.version};
    if (auto done = (*session)->ask(on_queue(queue, set)); !done) return fail(std::move(done.error()));
    print_done("changed", queue, sentence, global.json);
    return 0;
}

}  // namespace

void add_policy_command(CLI::App& group, Commands& commands) {
    auto name = std::make_shared<std::string>();
    CLI::App* command =
        commands.add(group, "policy", "Replace a queue's policy by the JSON on stdin, in the language of IAM",
                     "  quern queue policy jobs < policy.json\n");
    command->add_option("name", *name, "the queue")->required();
    commands.run(command, [name](const GlobalOptions& global) { return set_policy(global, *name); });
}

}  // namespace quern::cli
