#include "harness/main/program_beside.h"

#include <unistd.h>

#include <cstdio>
#include <filesystem>

#include "harness/main/commands.h"

namespace quern::harness {

std::string this_program() {
    std::error_code error;
    const std::string self = std::filesystem::read_symlink("/proc/self/exe", error);
    return error ? "quern-sim" : self;
}

std::string planted_program() { return this_program() + "-planted"; }

std::string drawn_program() { return std::filesystem::path(this_program()).replace_filename("quern-sim-drawn"); }

bool is_drawn_program() { return this_program() == drawn_program(); }

int hand_over(const std::string& program, char** argv) {
    execv(program.c_str(), argv);
    std::fprintf(stderr, "%s cannot be started; build it\n", program.c_str());
    return exit_failed;
}

}  // namespace quern::harness
