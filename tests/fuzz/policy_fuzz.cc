// Fuzzes policies. The input is read as a policy's text, and its lines as a condition that a native client has stored:
// operator, key and values. What cannot be evaluated must never let another account in.
#include <cstdlib>

#include "system/base/typed_words.h"
#include "system/metadata/authorise.h"
#include "system/sqs/policy.h"

namespace {

using namespace quern;

bool stranger_may_send(std::vector<metadata::Statement> statements) {
    metadata::UserRecord user;
    user.name = "guest";
    user.account = "111122223333";
    user.grants = {{metadata::Effect::allow, metadata::queue_actions, ""}};
    metadata::QueueRecord queue;
    queue.name = {metadata::default_account, "q"};
    queue.policies = metadata::QueuePolicies{.statements = std::move(statements)};
    return metadata::access_to(user, metadata::Action::send, queue, {true, "192.0.2.1", "r", {1'800'000'000'000}})
        .allowed;
}

bool topic_may_deliver(std::vector<metadata::Statement> statements) {
    metadata::QueueRecord queue;
    queue.name = {metadata::default_account, "q"};
    queue.policies = metadata::QueuePolicies{.statements = std::move(statements)};
    return metadata::may_deliver({"111122223333", "~t"}, {}, queue, false, ClusterTime{1'800'000'000'000});
}

void fuzz_text(std::string_view text, uint32_t level, std::string_view name = "q") {
    sqs::Caller caller{UserId(1), "u", metadata::default_account, "r", "sqs", "http://h", {}, {}, "r"};
    caller.level = level;
    const bool has_mistake = !sqs::find_policy_mistake(text, caller, name).empty();
    metadata::QueuePolicies policies;
    if (const auto fault = sqs::read_policy(text, caller, name, policies)) {
        if (!has_mistake && fault->kind != sqs::FaultKind::over_limit) std::abort();
        return;
    }
    for (const metadata::Statement& statement : policies.statements) {
        for (const metadata::Condition& condition : statement.conditions) {
            if (level < lossless_level || metadata::find_flaw(condition)) std::abort();
        }
    }
    stranger_may_send(policies.statements);
    topic_may_deliver(policies.statements);
}

void fuzz_condition(std::string_view text) {
    const std::vector<std::string> lines = split_list(text, "\n");
    if (lines.size() < 2) return;
    const metadata::Condition condition{lines[0], lines[1], {lines.begin() + 2, lines.end()}};
    const metadata::ActionSet send = metadata::action_bit(metadata::Action::send);
    for (const auto may_send : {stranger_may_send, topic_may_deliver}) {
        const bool allowed = may_send({{metadata::Effect::allow, send, {"*"}, {condition}}});
        const bool denied =
            !may_send({{metadata::Effect::allow, send, {"*"}}, {metadata::Effect::deny, send, {"*"}, {condition}}});
        if ((allowed && !denied) || (metadata::find_flaw(condition) && (allowed || !denied))) std::abort();
    }
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
    const std::string_view text = quern::as_text({data, size});
    for (const uint32_t level : {quern::lossless_level - 1, quern::lossless_level, quern::evidence_level})
        fuzz_text(text, level);
    fuzz_text(text, quern::evidence_level, "~t");
    fuzz_condition(text);
    return 0;
}
