// What a call does about an error response: retry it, or fail with the right outcome.
#include <utility>

#include "system/base/session/token_check.h"
#include "system/client/call.h"

namespace quern::client {

namespace {

// A balancer of the first release takes each request with `begun` for a retry, and refuses it for a second after the
// queue was created. Later ones refer a first attempt to the queue's id.
bool is_too_new_for_first_release(const Error& error) {
    return error.code == ErrorCode::queue_does_not_exist &&
           error.detail == "the queue was made after the request had first been sent";
}

// Where a disk or the memory is full, it is of no use to hear that the last balancer asked was busy or cut off, or that
// the session has ended during the wait.
bool is_passing(ErrorCode code) {
    return code == ErrorCode::unavailable || code == ErrorCode::overloaded || code == ErrorCode::session_expired;
}

}  // namespace

// True if the cause of the error may pass by itself. Leases end, so a receive that is over the limit waits for room as
// it waits for messages. Limits of the catalogue are different: what there is too much of stays until somebody removes
// it.
bool Call::may_pass(ErrorCode code) const {
    if (error_info(code).retryable) return true;
    const auto* receive = std::get_if<wire::ReceiveRequest>(&request_.operation);
    return code == ErrorCode::over_limit && receive != nullptr && receive->wait_ms > 0 &&
           context_.env().clock.now() < wait_ends();
}

void Call::on_error_response(wire::Response response) {
    if (ask_by_id(response) || take_parts(response)) return;
    const Error& error = response.error;
    if (!is_passing(error.code) || refusal_.code != ErrorCode::insufficient_storage) refusal_ = error;
    const Instant now = context_.env().clock.now();
    const bool kept = now - attempted_ > Duration::milliseconds(request_.deadline_ms);
    if (kept || error.code == ErrorCode::over_limit)
        troubled_since_ = now;  // a balancer takes it, or will when there is room
    if (error.code == ErrorCode::session_expired && request_.token.session) {
        context_.tokens().forgotten(now);
        if (outcome_.in_doubt()) {
            // The group will never know again what became of an earlier attempt.
            response.error.outcome = Outcome::unknown;
            return finish(std::move(response));
        }
        // The session was gone when this token was first asked about. So the call starts again with another session.
        context_.tokens().retire(request_.token);
        restamp();
        return retry(error);
    }
    // The state machine has answered for this token, and so for all attempts.
    const bool definite = response.index && request_.token.session;
    // But it does not remember an SDK's receive whose leases have ended.
    const bool no_room = error.code == ErrorCode::over_limit || error.code == ErrorCode::cancelled;
    if (definite && no_room && outcome_.in_doubt() && request_.token.sdk_call &&
        std::holds_alternative<wire::ReceiveRequest>(request_.operation)) {
        return finish(fail(ErrorCode::outcome_unknown, "the retry of a receive was refused: " + error.detail));
    }
    outcome_.attempt_ended(error.outcome, definite);
    if (error.code == ErrorCode::not_leader && request_.leader_patience_ms > 0) {
        context_.links().failed(endpoint_);  // the fault may be this balancer's
        if (postponed_) return go_on_in_parts(postponed_->told);
        response.error.outcome = outcome_.honest(error.outcome);
        return finish(std::move(response));
    }
    if (error.outcome == Outcome::unknown) {
        // A token counts once in its queue. What may have been done there must not be done again in another queue that
        // was made under the same name since.
        if (!request_.queue) request_.queue = response.queue;
        if (repeatable() && error_info(error.code).retryable) {
            // The balancer has no answer from its nodes. They may answer another balancer.
            if (!hurried_) context_.links().failed(endpoint_);
            return retry(error);
        }
        response.error.outcome = outcome_.honest(Outcome::unknown);
        return finish(std::move(response));
    }
    if (postponed_ && error.code == ErrorCode::over_limit && !outcome_.in_doubt())
        return go_on_in_parts(postponed_->told);
    if (ask_by_name(response)) return;
    if ((is_too_new_for_first_release(error) || is_beyond_horizon(error)) && !outcome_.in_doubt()) {
        restamp();  // and with it the time of the first attempt
        return retry(error);
    }
    // Another attempt of this SDK call was refused, and has used up the token's numbers up to the limit.
    const bool used_up = definite && request_.token.sdk_call && error.code == ErrorCode::cancelled;
    if ((used_up || may_pass(error.code)) && error.outcome == Outcome::not_applied) {
        // The request came too late because its expiry was made from an old time. The answer brought a newer one. Where
        // nothing can have been applied, a new token does no harm.
        const bool late = error.code == ErrorCode::deadline_exceeded && !outcome_.in_doubt();
        if (definite) refusals_remembered_ = used_up ? static_cast<uint64_t>(error.limit) : refusals_remembered_ + 1;
        if (request_.token.session && (definite || late)) restamp();
        if (!definite) context_.links().failed(endpoint_);
        return retry(error);
    }
    response.error.outcome = outcome_.honest(error.outcome);
    finish(std::move(response));
}

}  // namespace quern::client
