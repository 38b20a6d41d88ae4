// Finds the other builds of the simulator, which lie beside this one.
#pragma once

#include <string>

#include "harness/campaign/campaign.h"

namespace quern::harness {

// Each returns a path.
std::string this_program();
std::string planted_program();
std::string drawn_program();

bool is_drawn_program();

// Remembers how this program was started, and with which --bug.
void note_invocation(const std::string& argv0, const std::string& bug);
// Sets the fields from which commands for the user are made: `program`, `program_path` and `bug`.
void name_this_program(CampaignOptions& options);
// Returns a command that works where this one was typed, such as "./quern sim replay 7". Adds --bug if there is one.
std::string own_command(const std::string& arguments);

// Starts the program in place of this one. Returns only if that fails, with the exit status.
int hand_over(const std::string& program, char** argv);

}  // namespace quern::harness
