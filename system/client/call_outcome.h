// Knows whether a call may have taken effect, from how its attempts ended, and so what its error may claim (docs/concepts/guarantees.md
// promise 5). balancer/routing/attempt_policy.h does the same for the attempts of a balancer. Pure.
#pragma once

#include "system/base/error.h"

namespace quern::client {

class CallOutcome {
public:
    // A request without effect is never in doubt.
    explicit CallOutcome(bool has_effect) : has_effect_(has_effect) {}

    // Notes how an attempt ended. `definite` means that the group's state machine answered for the request's token,
    // which stands for all attempts.
    void attempt_ended(Outcome outcome, bool definite = false);
    bool has_effect() const { return has_effect_; }
    // True if some attempt may have been carried out, or may still be.
    bool in_doubt() const { return in_doubt_; }
    // Returns the outcome that an error of the call may claim, if the last attempt alone would claim `of_last_attempt`.
    Outcome honest(Outcome of_last_attempt) const;

private:
    bool has_effect_;
    bool in_doubt_ = false;
};

}  // namespace quern::client
