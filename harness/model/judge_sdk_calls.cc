// Q10 for the calls of AWS SDKs: while one may be retried, it takes effect once, in whichever group or partition.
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
    std::vector<Effects::SdkEffect>& effects = effects_.of_sdk_calls[{command.principal, command.token.session}];
    Effects::SdkEffect effect{command.queue, command.record_version, time_, {}};
    if (const auto* sent = std::get_if<queue::SendReply>(&reply.result)) {
        for (const queue::SendResult& result : sent->results) effect.sent.push_back(result.seq);
    }
    if (reply.repeated) {
        const auto same = [&effect](const auto& one) { return one.queue == effect.queue && one.sent == effect.sent; };
        if (std::ranges::none_of(effects, same)) complain("got a remembered reply that it was never given");
        return false;
    }
    if (!changed_something(reply)) return true;
    if (time_ > command.token.expires) complain("was applied after its expiry");
    // No run makes enough calls to fill a table of the usual size.
    const SdkCallBounds& bounds = effects_.bounds.sdk_calls;
    for (const Effects::SdkEffect& other : effects) {
        const bool remembered =
            bounds.calls_max == SdkCallBounds{}.calls_max && std::abs(time_.ms - other.time.ms) <= bounds.kept_ms;
        if (remembered && is_second_effect(command, other)) complain("took effect twice");
    }
    effects.push_back(std::move(effect));
    return true;
}

}  // namespace quern::harness
