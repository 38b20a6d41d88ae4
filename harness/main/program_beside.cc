#include "harness/main/program_beside.h"

#include <unistd.h>

#include <cstdio>
#include <cstdlib>
#include <filesystem>
#include <sstream>

#include "harness/campaign/planted_switch.h"
#include "harness/main/commands.h"

namespace quern::harness {

namespace {

std::string invoked_as;
std::string invoked_bug;

// True if a shell would start this very program for that name.
bool is_first_on_path(const std::string& name) {
    const char* path = std::getenv("PATH");
    std::istringstream folders(path != nullptr ? path : "");
    for (std::string folder; std::getline(folders, folder, ':');) {
        const std::filesystem::path found = std::filesystem::path(folder) / name;
        std::error_code error;
        if (access(found.c_str(), X_OK) == 0) return std::filesystem::equivalent(found, this_program(), error);
    }
    return false;
}

}  // namespace

std::string this_program() {
    std::error_code error;
    const std::string self = std::filesystem::read_symlink("/proc/self/exe", error);
    return error ? "quern-sim" : self;
}

std::string planted_program() { return this_program() + "-planted"; }

std::string drawn_program() { return std::filesystem::path(this_program()).replace_filename("quern-sim-drawn"); }

bool is_drawn_program() { return this_program() == drawn_program(); }

void note_invocation(const std::string& argv0, const std::string& bug) {
    invoked_as = argv0;
    invoked_bug = bug;
}

void name_this_program(CampaignOptions& options) {
    options.bug = invoked_bug;
    options.program = is_drawn_program() ? "quern-sim-drawn" : planted_bugs_built() ? "quern-sim-planted" : "quern-sim";
    // `./quern sim` starts quern-sim-planted exactly if it is given --bug.
    const char* launcher = std::getenv("QUERN_COMMAND");
    if (launcher != nullptr && *launcher != '\0' && !is_drawn_program() &&
        planted_bugs_built() != invoked_bug.empty()) {
        options.program = shell_word(launcher) + " sim";
    } else if (!is_first_on_path(options.program)) {
        options.program_path = shell_word(invoked_as.empty() ? this_program() : invoked_as);
    }
}

std::string own_command(const std::string& arguments) {
    CampaignOptions named;
    name_this_program(named);
    return (named.program_path.empty() ? named.program : named.program_path) + " " + arguments +
           (named.bug.empty() ? "" : " --bug " + named.bug);
}

int hand_over(const std::string& program, char** argv) {
    execv(program.c_str(), argv);
    std::fprintf(stderr, "%s cannot be started; build it, or install it next to quern-sim\n", program.c_str());
    return exit_failed;
}

}  // namespace quern::harness
