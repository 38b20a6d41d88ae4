// Finds the other builds of the simulator, which lie beside this one.
#pragma once

#include <string>

namespace quern::harness {

// Each returns a path.
std::string this_program();
std::string planted_program();
std::string drawn_program();

bool is_drawn_program();

// Starts the program in place of this one. Returns only if that fails, with the exit status.
int hand_over(const std::string& program, char** argv);

}  // namespace quern::harness
