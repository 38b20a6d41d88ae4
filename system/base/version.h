// The version of all programs. The build reads it from this file.
#pragma once

namespace quern {

// Three numbers and nothing else: nodes report it, and compare it.
constexpr const char* program_version = "0.3.0";

// The commit that the program was built from, or "unknown". Only programs link it (system/cmake/commit.cmake).
extern const char* const program_commit;
// What `--version` prints after the program's name: "0.3.0 (commit 0123456789ab)".
extern const char* const program_version_and_commit;

}  // namespace quern
