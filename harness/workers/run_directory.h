// The temporary files of one run. They are removed when this object ends.
#pragma once

#include <string>

#include "harness/consumer/scenario.h"

namespace quern::harness::workers {

class RunDirectory {
public:
    RunDirectory() = default;
    ~RunDirectory();
    RunDirectory(const RunDirectory&) = delete;
    RunDirectory& operator=(const RunDirectory&) = delete;

    // Creates the files below $TMPDIR. An error's detail is a whole message.
    Result<void> create(const consumer::Scenario& scenario);

    // An empty directory for the user's programs.
    std::string scratch() const { return root_ + "/run"; }
    // The bodies of the input messages, one per line.
    std::string input_file() const { return root_ + "/input.txt"; }
    // The standard error of the state command.
    std::string errors_file() const { return root_ + "/errors.txt"; }

private:
    std::string root_;
};

}  // namespace quern::harness::workers
