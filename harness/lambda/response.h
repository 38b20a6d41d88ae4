// Decides which messages a function's response lets Lambda delete. The rules are those of "Handling errors for an SQS
// event source in Lambda" in the AWS Lambda Developer Guide.
#pragma once

#include "harness/lambda/batch.h"
#include "harness/lambda/finding.h"

namespace quern::harness::lambda {

struct Decision {
    Messages to_delete{};
    std::optional<Finding> finding{};
};

// `ignored`: ReportBatchItemFailures is off.
Decision decide(std::string_view response, const Messages& batch, bool ignored);

// Returns "TYPE: MESSAGE" for the body that a runtime posts with an error, or else the start of that body.
std::string describe_error(std::string_view body);

// Returns the last line of a function's output that looks like a logged error; empty if there is none.
std::string logged_error(std::string_view output);

}  // namespace quern::harness::lambda
