// The errors of SQS as docs/clients/sqs.md describes them, those of a publish, and the native errors that they stand for.
#pragma once

#include <string>
#include <string_view>

#include "harness/workload/sqs/reader.h"
#include "system/base/error.h"

namespace quern::harness::aws {

struct ApiError {
    uint32_t status = 0;
    std::string code{};  // of the Query protocol; empty for a plain-text response
    std::string message{};
    ErrorCode native = ErrorCode::ok;  // from X-Quern-Error
    Outcome outcome = Outcome::not_applied;

    bool says(std::string_view words) const { return message.find(words) != std::string::npos; }
    // True if it is about the signature, so that the request was not looked at.
    bool refuses_signature() const;
    // True if an SDK retries it, and a native client would too.
    bool is_transient() const;
    // Returns the error that a native client would have seen.
    Error to_native() const;
    std::string to_string() const;
};

struct ErrorKind {
    std::string_view code;
    uint32_t status;
    std::string_view type;  // of the JSON protocol, without its namespace
    ErrorCode native;       // if the response names none
};
// Returns null for a code that is not documented.
const ErrorKind* find_error_kind(std::string_view code, bool of_sns = false);
// Returns the code that must accompany a native error.
std::string_view code_for(ErrorCode native, Outcome outcome, bool of_sns = false);

// Reads the error of one entry of a batch.
ApiError read_entry_error(const Reader& entry, bool of_sns = false);

}  // namespace quern::harness::aws
