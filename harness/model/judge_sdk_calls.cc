// Q10 for the calls of AWS SDKs: while one may be retried, it takes effect once, in whichever group or partition.
// No two first attempts get one result.
#include <algorithm>
#include <cstdlib>

#include <fmt/format.h>

#include "harness/model/group_judge.h"

namespace quern::harness {

namespace {

bool changed_something(const queue::Reply& reply) {
    if (const auto* sent = std::get_if<queue::SendReply>(&reply.result)) {
        return std::ranges::count(sent->results, ErrorCode::ok, &queue::SendResult::error) > 0;
    }
    const auto* received = std::get_if<queue::ReceiveReply>(&reply.result);
    return received != nullptr ? !received->deliveries.empty() : !std::holds_alternative<Error>(reply.result);
}

// A receive counts as a new one once its leases are over. Only a send is for one partition alone, and even that may
// reach a second one which did not exist yet.
bool is_second_effect(const queue::Command& command, const Effects::SdkEffect& other) {
    if (std::holds_alternative<queue::Receive>(command.operation)) return false;
    if (other.queue == command.queue) return true;
    return std::holds_alternative<queue::Send>(command.operation) &&
           other.queue.value <= command.record_version.value && command.queue.value <= other.record_version.value;
}

}  // namespace

// Returns true if the command was carried out now.
bool GroupJudge::check_sdk_call(const queue::Command& command, const queue::Reply& reply) {
    const auto complain = [&](const char* what) {
        found("Q10",
              fmt::format("SDK call {:x} to queue {} {}", command.token.session.value, command.queue.value, what));
    };
    Effects::SdkInvocation& invocation = effects_.of_sdk_calls[{command.principal, command.token.session}];
    std::vector<Effects::SdkEffect>& effects = invocation.effects;
    const uint32_t first =
        level_ >= evidence_level && command.token.attempt.is_first() ? command.token.attempt.id() : 0;
    if (first != 0 && first != invocation.first_attempt)
        invocation.is_shared = std::exchange(invocation.first_attempt, first) != 0;
    Effects::SdkEffect effect{command.queue, command.record_version, time_, {}, first};
    if (const auto* sent = std::get_if<queue::SendReply>(&reply.result)) {
        for (const queue::SendResult& result : sent->results) effect.sent.push_back(result.seq);
    }
    if (reply.repeated) {
        const auto given = std::ranges::find_if(effects, [&effect, first](const auto& one) {
            const bool is_anothers = first != 0 && one.first_attempt != 0 && one.first_attempt != first;
            return one.queue == effect.queue && one.sent == effect.sent && !is_anothers;
        });
        if (given == effects.end()) {
            complain("got a remembered reply that it was never given");
        } else if (first != 0) {
            given->first_attempt = first;
        }
        return false;
    }
    if (!changed_something(reply)) return true;
    if (time_ > command.token.expires) complain("was applied after its expiry");
    // No run makes enough calls to fill a table of the usual size.
    const SdkCallBounds& bounds = effects_.bounds.sdk_calls;
    for (const Effects::SdkEffect& other : effects) {
        const bool remembered =
            bounds.calls_max == SdkCallBounds{}.calls_max && std::abs(time_.ms - other.time.ms) <= bounds.kept_ms;
        const bool is_same_call = !invocation.is_shared || (first != 0 && other.first_attempt == first);
        if (remembered && is_same_call && is_second_effect(command, other)) complain("took effect twice");
    }
    effects.push_back(std::move(effect));
    return true;
}

}  // namespace quern::harness
