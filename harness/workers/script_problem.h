// Recognises mistakes in a user's script that its exit status hides: an interpreter reports a missing script like a
// failed check, and the kernel reports Windows line endings as a missing file.
#pragma once

#include <optional>
#include <string>
#include <vector>

namespace quern::harness::workers {

// Why the program and its arguments cannot have run, if it is for one of these reasons.
std::optional<std::string> script_problem(const std::vector<std::string>& words);

// The same for a shell command. Only plain words are understood.
std::optional<std::string> shell_script_problem(const std::string& command);

}  // namespace quern::harness::workers
