// How a group applies the calls of AWS SDKs, and which of them go with a queue that moves.
#include <algorithm>

#include "system/queue/group_impl.h"

namespace quern::queue {

namespace {

// A fence is a refusal of all token numbers.
constexpr uint64_t all_token_numbers = UINT64_MAX;

bool refuses_everything(const Reply& reply) {
    const auto* sent = std::get_if<SendReply>(&reply.result);
    if (sent == nullptr) return std::holds_alternative<Error>(reply.result);
    return std::ranges::none_of(sent->results, [](const SendResult& one) { return one.error == ErrorCode::ok; });
}

}  // namespace

// A call whose first attempt came before the group had the level stays with its session.
bool GroupState::Impl::is_sdk_call(const Command& command) const {
    return command.token.sdk_call && level >= lossless_level && !sessions.remembers(command.principal, command.token);
}

SdkAttempt GroupState::Impl::attempt_of(const Command& command) const {
    return level >= evidence_level ? command.token.attempt : SdkAttempt{};
}

// The reply is empty if the call is not remembered.
SdkCall GroupState::Impl::find_sdk_call(const Command& command, SessionId session) const {
    const uint64_t key = SdkCalls::key_of(session, command.queue);
    return sdk_calls.find(command.principal, key).value_or(SdkCall{key, time, {}});
}

bool GroupState::Impl::remembers_sdk_call(const Command& command) const {
    const SdkAttempt attempt = attempt_of(command);
    SdkCall call = find_sdk_call(command, command.token.session);
    if (!call.claim.admits(attempt)) call = find_sdk_call(command, attempt.own_session(command.token.session));
    return earlier_reply(command, call.reply).has_value();
}

// Returns the call that this attempt belongs to. A shared claim is renewed, so that it lasts as long as the calls that it
// keeps apart.
SdkCall GroupState::Impl::claim_sdk_call(const Command& command) {
    const SessionId session = command.token.session;
    const SdkAttempt attempt = attempt_of(command);
    const SdkCall call = find_sdk_call(command, session);
    const SdkClaim claim = call.claim.after(attempt);
    if (call.reply.empty() || (claim == call.claim && claim.admits(attempt)))
        return {call.key, time, call.reply, claim};
    sdk_calls.remember(command.principal, {call.key, time, std::string(call.reply), claim});
    hash.add(uint64_t{claim.bits});
    return find_sdk_call(command, claim.admits(attempt) ? session : attempt.own_session(session));
}

// Returns nothing if the command is to be judged anew.
std::optional<Reply> GroupState::Impl::earlier_reply(const Command& command, std::string_view stored) const {
    const std::optional<OperationKind> kind = token_kind(command);
    if (stored.empty() || !kind) return std::nullopt;
    if (const std::optional<uint64_t> through = load_refusal(stored)) {
        if (command.token.only_looks_up() || command.token.seq > *through) return std::nullopt;
        if (*through == all_token_numbers) {
            return Reply{Error(ErrorCode::already_exists, "a retry of this call has gone to another partition")};
        }
        const auto limit = static_cast<int64_t>(std::min<uint64_t>(*through, INT64_MAX));
        return Reply{Error(ErrorCode::cancelled, "an earlier attempt with this token number was refused", limit, -1)
                         .with_outcome(Outcome::not_applied)};
    }
    Reply reply = repeat(command, *kind, stored);
    const auto* received = std::get_if<ReceiveReply>(&reply.result);
    if (received != nullptr && received->deliveries.empty()) return std::nullopt;
    return reply;
}

// A refusal binds only the token's number: a copy of the request that is still in flight must not take effect after its
// caller was told that it did not. The SDK's next attempt goes on with a higher number, and may find room.
Reply GroupState::Impl::apply_sdk_call(const Command& command, const uint8_t* payload) {
    const SdkCall call = claim_sdk_call(command);
    const auto remember = [&](const std::string& stored) {
        sdk_calls.remember(command.principal, {call.key, time, stored, call.claim});
        hash.add(call.key);
    };
    if (std::optional<Reply> earlier = earlier_reply(command, call.reply)) return std::move(*earlier);
    if (command.token.expires == Token::fence_expiry) {
        const std::string fence = store_refusal(command.queue, all_token_numbers);
        if (call.reply != fence) remember(fence);
    }
    if (command.token.only_looks_up()) return {Error(ErrorCode::not_found, "the call has not taken effect here")};
    if (time > command.token.expires)
        return {SessionTable::refusal(SessionTable::TokenState::late, command.token, time)};
    Reply reply = apply_to_queue(command, payload);
    if (auto* purge = std::get_if<PurgeReply>(&reply.result)) purge->record_version = command.record_version;
    if (is_remembered(reply)) {
        remember(refuses_everything(reply) ? store_refusal(command.queue, command.token.seq)
                                           : store_short_reply(*token_kind(command), command.queue, reply));
    }
    return reply;
}

// A receive whose leases are over counts for nothing any more.
SdkCallImage GroupState::Impl::sdk_calls_of(const QueueState& queue) const {
    return sdk_calls.of_queue(queue.id(), time, [&](std::string_view reply) {
        if (!is_reply_to(OperationKind::receive, reply)) return true;
        const std::optional<StoredReply> stored = load_reply(reply);
        const auto* received = stored ? std::get_if<ReceiveReply>(&stored->reply.result) : nullptr;
        return received != nullptr && !queue.redeliver(time, *received).deliveries.empty();
    });
}

}  // namespace quern::queue
