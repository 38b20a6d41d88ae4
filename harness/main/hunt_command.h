// The command `quern-sim hunt`, which hunts planted or drawn bugs. A program without these bugs starts the one that has
// them, which lies beside it.
#pragma once

#include <string>
#include <vector>

#include "harness/main/bug_hunt.h"
#include "harness/main/drawn_command.h"

namespace CLI {
class App;
}

namespace quern::harness {

class HuntCommand {
public:
    explicit HuntCommand(CLI::App& app);
    bool parsed() const;
    // Runs the command and returns the exit status: 0 if every bug was caught in every campaign.
    int run(char** argv);

private:
    CLI::App* command_;
    DrawnCommand drawn_;
    BugHuntOptions options_;
    std::vector<std::string> names_;
    std::string into_;
    bool json_ = false;
    bool markdown_ = false;
    bool list_ = false;
};

// Plants the bug of that name. If that is impossible, says why on stderr and returns false.
bool plant_named(const std::string& name);

}  // namespace quern::harness
