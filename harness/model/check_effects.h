// Q32: compares what each client asked and was told with what the committed logs did during its call, for native and SQS
// operations alike. The reference model has already checked each command against its response, so together they show
// that every parameter had its documented effect. It also finds what the logs did that nobody asked for (Q2, Q10, Q13).
#pragma once

#include "harness/history/check_options.h"
#include "harness/history/history_index.h"
#include "harness/history/verdict.h"
#include "harness/model/journal.h"

namespace quern::harness {

struct EffectOptions {
    // Says when a receive may leave out messages whose bodies are damaged.
    CheckOptions history;
    // False if long polls may displace each other at a leader, or timers run much too fast.
    bool polls_last = true;
    // Set if the attempts of a balancer or a client are so short that some are repeated without a fault.
    std::optional<Duration> short_attempt{};
};

// The journal's times must be those of the history. Only queues that the history creates are checked.
void check_effects(const HistoryIndex& index, const Journal& journal, const EffectOptions& options, Verdict& verdict);

}  // namespace quern::harness
