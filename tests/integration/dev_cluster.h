// A cluster of `quern dev` that runs for one test, and commands that ask it.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "tests/integration/process.h"

namespace quern::tests {

class DevCluster {
public:
    // Does not start the cluster yet.
    DevCluster(std::string directory, int nodes)
        : directory_(std::move(directory)), nodes_(nodes), port_(free_ports(3 * nodes)) {}

    void start();
    // Presses Ctrl-C and expects an orderly end.
    void stop();
    // Returns what `quern dev` has printed since it was started.
    std::string output() const { return program_->output(); }
    int port() const { return port_; }
    const std::string& directory() const { return directory_; }
    std::vector<std::string> dev_arguments() const;

    // Runs a command as the administrator of this cluster.
    Output run(std::vector<std::string> arguments, const std::string& input = "") const;
    // Runs a command as another user.
    Output run_as(const std::string& key, const std::string& secret_file, std::vector<std::string> arguments) const;
    // Runs a command that must succeed, and returns its standard output.
    std::string ok(std::vector<std::string> arguments, const std::string& input = "") const;

private:
    std::string directory_;
    int nodes_;
    int port_;
    std::unique_ptr<Program> program_;
};

}  // namespace quern::tests
