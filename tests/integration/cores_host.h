// One quernd with several cores, at a loopback address of its own. Host 1 is the only founder, and the others join it.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "tests/integration/process.h"

namespace quern::tests {

class CoresHost {
public:
    static constexpr int cores_max = 4;

    // Nothing runs yet. `founder` is null for host 1.
    CoresHost(const TemporaryFolder& folder, int number, const CoresHost* founder = nullptr);

    // Starts quernd; one that runs is killed first.
    Program& start(int cores);
    // Also waits until each node is up and the cluster is healthy.
    void start_and_wait(int cores);
    // Expects an orderly stop.
    void stop();
    Program& quernd() { return *quernd_; }
    // Returns the process that the log names last for this child; 0 if it names none.
    int pid_of(int child) const;
    // Returns the whole answer of a child's admin port.
    std::string page(int child, const std::string& path) const;

    // Runs a command as the administrator, through this host.
    Output run(std::vector<std::string> arguments) const;
    // Runs a command that must succeed, and returns its standard output.
    std::string ok(const std::vector<std::string>& arguments) const;

    const std::string address;
    const std::string data;
    const std::string config_file;
    std::string secret = "cluster.secret";  // a file of the folder
    int replication = 1;
    bool tls = false;  // with node-1.crt of the folder

private:
    std::string config(int cores) const;
    int peer_port() const { return port_ + 1; }
    int admin_port() const { return peer_port() + cores_max; }

    const TemporaryFolder& folder_;
    const CoresHost* founder_;
    const int port_;
    std::unique_ptr<Program> quernd_;
};

// False also for a process that has ended and was not waited for yet.
bool process_runs(int pid);

}  // namespace quern::tests
