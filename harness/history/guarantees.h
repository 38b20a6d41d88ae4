// The invariants of docs/testing/invariants.md in plain words, for reports.
#pragma once

#include <string_view>

namespace quern::harness {

// Returns the guarantee that an invariant such as "Q1" stands for, as one sentence. Also knows the names of crashes
// and hangs. Never empty.
std::string_view guarantee_in_words(std::string_view invariant);

}  // namespace quern::harness
