// quern queue policy
#include <fmt/format.h>
#include <unistd.h>

#include "system/base/typed_words.h"
#include "system/cli/command.h"
#include "system/cli/queue/policy_document.h"
#include "system/cli/queue/queue_output.h"
#include "system/cli/session.h"
#include "system/metadata/validate.h"
#include "system/os/text_file.h"

namespace quern::cli {

namespace {

struct PolicyOptions {
    std::string queue;
    std::string region = "*";
};

// Fails with unsupported_operation if the cluster cannot store the conditions; the queue then has its old policy.
// `record` is updated to what the queue has.
Result<void> replace_policy(Session& session, const std::string& queue, const metadata::QueuePolicies& policies,
                            metadata::QueueRecord& record) {
    const auto store = [&](const metadata::QueuePolicies& wanted) -> Result<void> {
        const wire::SetAttributesRequest set{{}, metadata::policy_bit, wanted, record.version};
        auto stored = session.ask_for<wire::QueueResponse>(on_queue(queue, set));
        if (!stored) return fail(std::move(stored.error()));
        record = std::move(stored->record);
        return {};
    };
    const Instant deadline = session.env().clock.now() + session.timeout();
    metadata::QueuePolicies before = *record.policies;
    Result<void> replaced = store(policies);
    while (!replaced && replaced.error().code == ErrorCode::queue_changed && session.env().clock.now() < deadline) {
        auto status = session.ask_for<wire::QueueStatusResponse>(on_queue(queue, wire::queue_record_request));
        if (!status) return fail(std::move(status.error()));
        record = std::move(status->record);
        before = *record.policies;
        replaced = store(policies);
    }
    if (!replaced || record.policies->statements == policies.statements) return replaced;
    // A node of an earlier release has stored the statements with conditions as ones without effect.
    if (Result<void> restored = store(before); !restored) return restored;
    return fail(ErrorCode::unsupported_operation, "this cluster's release cannot store conditions");
}

Result<int> set_policy(const GlobalOptions& global, const PolicyOptions& options) {
    const std::string& queue = options.queue;
    if (::isatty(STDIN_FILENO) != 0) fmt::print(stderr, "quern: type the policy, then Ctrl-D on a line of its own\n");
    const Result<std::string> document = os::read_text_input(limits::message_bytes_max);
    if (!document) return fail(document.error());
    if (trim_blanks(*document).empty()) {
        return fail(ErrorCode::invalid_argument, "the input is empty; `quern queue set --no-policy` removes a policy");
    }
    if (options.region != "*") {
        if (Result<void> valid = metadata::validate_region(options.region); !valid) return fail(valid.error());
    }
    Result<std::unique_ptr<Session>> session = Session::open(global);
    if (!session) return fail(std::move(session.error()));
    auto status = (*session)->ask_for<wire::QueueStatusResponse>(on_queue(queue, wire::queue_record_request));
    if (!status) return fail(std::move(status.error()));
    // A native client does not learn the cluster's feature level, except by a refusal.
    Result<void> replaced;
    for (const uint32_t level : {lossless_level, lossless_level - 1}) {
        const Result<metadata::QueuePolicies> policies =
            policies_of_document(*document, status->record.name, {options.region, level, (*session)->encrypted()});
        if (!policies) return fail(policies.error());
        replaced = replace_policy(**session, queue, *policies, status->record);
        if (replaced || replaced.error().code != ErrorCode::unsupported_operation) break;
    }
    if (!replaced) return fail(std::move(replaced.error()));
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
    command->add_option("--region", options->region, "the cluster's region, if the policy names it");
    commands.run(command, [options](const GlobalOptions& global) { return set_policy(global, *options); });
}

}  // namespace quern::cli
