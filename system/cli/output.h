// Prints answers and errors for people and for scripts.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "system/base/number_text.h"
#include "system/base/result.h"
#include "system/json/texts.h"

namespace quern::cli {

// Flushes stdout. Fails with io_failed if anything that was printed so far could not be written.
Result<void> flush_output();
// Prints a line to stdout and flushes it. Unlike fmt::print(), it does not throw if that fails.
Result<void> print_line(const std::string& line);

// Prints the error to stderr as one sentence or, with `json`, to stdout as {"error": {"code", "outcome", "retryable",
// "message", "limit", "actual"}}. If stdout cannot be written, the sentence goes to stderr.
void print_error(const Error& error, bool json);
// Prints an error in the command line in the same way, with the code "usage".
void print_usage_error(const std::string& message, const std::string& help_command, bool json);

// Prints rows as a table whose columns are as wide as their longest cell. The first row is the heading.
void print_table(const std::vector<std::vector<std::string>>& rows);

// Returns "1.5 s", "250 ms" or "4 d": uses the largest unit that is exact enough.
std::string duration_text(int64_t milliseconds);

using json::outcome_name;
using json::time_text;

}  // namespace quern::cli
