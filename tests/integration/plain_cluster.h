// Nodes that a test starts, wipes and stops one by one, as an operator would. The first three found the cluster, and
// the others join it.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "tests/integration/process.h"

namespace quern::tests {

// Asks again and again until the answer is yes. Returns false if time is up before.
bool eventually(int seconds, const std::function<bool()>& holds);

class PlainCluster {
public:
    static constexpr int founders = 3;
    static constexpr int nodes_max = 6;

    // Nothing runs yet.
    explicit PlainCluster(const TemporaryFolder& folder);

    void found();  // also waits until it is healthy
    // Starts a node, with a secret of the folder. One that runs is killed first.
    Program& start(int node, const std::string& secret = "cluster.secret");
    // Kills a node and takes its data away.
    void wipe(int node);
    Program& node(int number) { return *nodes_.at(number); }
    std::string data(int node) const { return folder_ / ("data" + std::to_string(node)); }
    std::vector<std::string> endpoints() const;  // of all nodes that there can be
    std::string secret_file() const { return folder_ / "admin.secret"; }

    // Runs a command as the administrator.
    Output run(std::vector<std::string> arguments) const;
    // Runs a command that must succeed, and returns its standard output.
    std::string ok(std::vector<std::string> arguments) const;

private:
    int client_port(int node) const { return port_ + 2 * (node - 1); }
    int peer_port(int node) const { return client_port(node) + 1; }
    std::string config(int node, const std::string& secret) const;

    const TemporaryFolder& folder_;
    int port_;
    std::map<int, std::unique_ptr<Program>> nodes_;
};

}  // namespace quern::tests
