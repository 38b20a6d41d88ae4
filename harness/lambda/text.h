// Makes text from a user's program fit into a message.
#pragma once

#include <algorithm>
#include <string>
#include <string_view>

#include "harness/workers/output_tail.h"

namespace quern::harness::lambda {

// Returns the start of the text as one line, without control characters.
inline std::string one_line(std::string_view text) {
    std::string start(text.substr(0, workers::OutputTail::kept_bytes));
    std::ranges::replace_if(
        start, [](char c) { return c == '\n' || c == '\r'; }, ' ');
    workers::OutputTail line;
    line.add(start);
    return line.last_line();
}

}  // namespace quern::harness::lambda
