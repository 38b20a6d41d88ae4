#include "system/client/call_outcome.h"

#include "system/base/planted/planted_bug.h"

namespace quern::client {

void CallOutcome::attempt_ended(Outcome outcome, bool definite) {
    if (outcome == Outcome::unknown) {
        in_doubt_ = has_effect_;
    } else if (definite) {
        in_doubt_ = false;
    }
}

Outcome CallOutcome::honest(Outcome of_last_attempt) const {
    if (!has_effect_) return Outcome::not_applied;
    return in_doubt_ && !PLANTED(client_hides_doubt) ? Outcome::unknown : of_last_attempt;
}

}  // namespace quern::client
