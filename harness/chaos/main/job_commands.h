// quern-chaos grow|move
#pragma once

#include <string>

#include <CLI/CLI.hpp>

#include "harness/chaos/grow_job.h"
#include "harness/chaos/move_job.h"

namespace quern::harness::chaos {

class JobCommands {
public:
    // Adds both commands to `app`.
    explicit JobCommands(CLI::App& app);

    bool chosen() const { return grow_command_->parsed() || move_command_->parsed(); }
    // Returns the exit status. `usual_program` is the node to run unless the command line names one.
    int run(const std::string& usual_program);

private:
    CLI::App* add(CLI::App& app, const std::string& name, const std::string& purpose);

    GrowOptions grow_;
    MoveOptions move_;
    JobOptions job_;
    std::string below_ = "/tmp";
    bool loopback_ = false;
    CLI::App* grow_command_;
    CLI::App* move_command_;
};

}  // namespace quern::harness::chaos
