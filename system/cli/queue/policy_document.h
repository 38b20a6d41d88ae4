// Turns an IAM policy document into what a native request sets, as the SQS gateway would.
#pragma once

#include <string>

#include "system/base/feature_level.h"
#include "system/base/result.h"
#include "system/metadata/types.h"

namespace quern::cli {

// What a native client assumes about the cluster, which does not tell it.
struct PolicyContext {
    std::string region = "*";  // "*": not known, so only resources of all regions match; empty: the cluster has none
    uint32_t level = newest_level;
    bool port_has_tls = false;
    bool enforces_policies = true;  // false: only the text counts, so no statement is checked
};

// Fails with invalid_argument if the document is not valid, or if one of its statements would have no effect.
Result<metadata::QueuePolicies> policies_of_document(const std::string& document, const metadata::QueueName& queue,
                                                     const PolicyContext& context);

}  // namespace quern::cli
