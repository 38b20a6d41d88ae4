// `quern-sim hunt --drawn N`: draws bugs by rule, builds them into quern-sim-drawn, and has that program hunt them.
#pragma once

#include <string>

#include "harness/drawn/drawn_build.h"
#include "harness/main/bug_hunt.h"

namespace CLI {
class App;
}

namespace quern::harness {

class DrawnCommand {
public:
    // Adds its options to the subcommand `hunt`.
    explicit DrawnCommand(CLI::App& hunt);

    bool wanted() const { return draw_.count > 0; }
    // `names`: the bugs to hunt; empty: all. `into`: the file that gets the tables; empty: none. Returns the exit status.
    int run(char** argv, const BugHuntOptions& options, const std::vector<std::string>& names, bool json,
            const std::string& into);

private:
    DrawOptions draw_;
    size_t company_max_ = 32;
    size_t expected_per_cent_ = 0;
    int64_t time_limit_s_ = 0;
};

// Switches the drawn bug of that name on, in quern-sim-drawn. If there is none, says so on stderr and returns false.
bool switch_on_drawn(const std::string& name);

}  // namespace quern::harness
