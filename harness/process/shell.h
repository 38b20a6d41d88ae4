// Runs a program to its end. The event loop waits meanwhile.
#pragma once

#include <string>
#include <vector>

#include "system/base/result.h"

namespace quern::harness {

// Runs the program with `input` as its standard input and returns its standard output. Fails with not_found if there
// is no such program, and with io_failed if its status was not 0. The detail then holds the command and the first
// line of its error output.
Result<std::string> run_program(const std::vector<std::string>& arguments, const std::string& input = "",
                                int* exit_code = nullptr);

// Joins the arguments with spaces, for people.
std::string command_text(const std::vector<std::string>& arguments);

}  // namespace quern::harness
