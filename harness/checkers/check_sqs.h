// Reports what the simulated SDK found wrong with the SQS gateway (docs/testing/sqs-client.md).
#pragma once

#include "harness/history/check_options.h"
#include "harness/history/history.h"
#include "harness/history/verdict.h"

namespace quern::harness {

// Q31: every response follows the SQS API. Q19: no forged request is served. Q10: a retried receive returns the messages
// of its lost response.
void check_sqs(const History& history, const CheckOptions& options, Verdict& verdict);

}  // namespace quern::harness
