// Q19: compares the product's parser and evaluator of policies with the model, for every caller and action. No cluster is
// in between, so it gets through many more policies than requests could, and knows the exact time.
#pragma once

#include "harness/history/verdict.h"
#include "harness/model/access_model.h"
#include "system/metadata/command.h"

namespace quern::harness {

// Translates the policy's document as the command line does. Returns why it is rejected; empty if it is not.
std::string translate_policy(const std::string& document, const iam::Queue& queue, const std::string& home_region,
                             uint32_t level, metadata::QueuePolicies& into);
// Describes how the rejection or acceptance of a policy is wrong; empty if it is right.
std::string wrong_reception(const iam::Policy& policy, const iam::Queue& queue, const std::string& refusal);

void run_access_trial(uint64_t seed, size_t policies, Verdict& verdict);

}  // namespace quern::harness
