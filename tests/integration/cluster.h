// quernd processes that a test configures, starts, wipes and stops one by one, as an operator would.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "tests/integration/process.h"

namespace quern::tests {

constexpr const char* test_cluster_id = "6f1d0c5a9b7e4c21a3d84e0f52b96c17";

// Makes or replaces node-NUMBER.crt and its key, which are also valid for `name`. Makes the CA if there is none.
void certify(const std::string& folder, int number, const std::string& name = "localhost");

// One quernd, which runs a node for each of its cores. All hosts of a cluster keep their files in the same folder.
class Host {
public:
    static constexpr int cores_max = 4;

    // Nothing runs yet. Host 1 writes the cluster's secrets.
    Host(const TemporaryFolder& folder, int number, std::string ip = "127.0.0.1");
    Host(const Host&) = delete;
    Host& operator=(const Host&) = delete;

    void write_config(int cores = 1) const;
    // Starts quernd; one that runs is killed first.
    Program& start(int cores = 1);
    // Also waits until each node is up and the cluster is healthy.
    void start_and_wait(int cores);
    void await_health() const;
    // Expects an orderly stop.
    void stop();
    // Kills quernd and removes its data.
    void wipe();
    Program& quernd() { return *quernd_; }
    // Returns the process that the log names last for this child; 0 if it names none.
    int pid_of(int child) const;
    // Returns the whole response of a child's admin port.
    std::string page(int child, const std::string& path) const;

    // Adds the options with which a command logs in as the administrator, through this host.
    std::vector<std::string> with_options(std::vector<std::string> arguments) const;
    Output run(std::vector<std::string> arguments) const { return run_quern(with_options(std::move(arguments))); }
    // Runs a command that must succeed, and returns its standard output.
    std::string ok(std::vector<std::string> arguments) const;

    std::string endpoint() const { return address + ":" + std::to_string(client_port); }

    const std::string address;
    const std::string data;
    const std::string config_file;
    const int client_port;
    const int peer_port = client_port + 1;
    const int admin_port = peer_port + cores_max;

    // These apply from the next start.
    std::vector<const Host*> founders = {this};  // a host that is not among them joins them
    std::string secret = "cluster.secret";       // a file of the folder
    int replication = 1;
    bool tls = false;  // with the files of certify()

private:
    const TemporaryFolder& folder_;
    const int number_;
    std::unique_ptr<Program> quernd_;
};

// Hosts with one node each, numbered from 1. The first three found the cluster, and the others join it.
class Cluster {
public:
    static constexpr int founder_count = 3;
    struct Options {
        int hosts = founder_count;
        bool tls = false;
    };

    // Writes all files. Nothing runs yet.
    Cluster(const TemporaryFolder& folder, Options options);

    void found();  // starts the founders, and waits until the cluster is healthy
    Host& host(int number) { return *hosts_.at(static_cast<size_t>(number - 1)); }
    const Host& host(int number) const { return *hosts_.at(static_cast<size_t>(number - 1)); }
    Program& node(int number) { return host(number).quernd(); }
    std::vector<std::string> endpoints() const;  // also of hosts that do not run
    const std::string& folder() const { return folder_.path(); }
    std::string file(const std::string& name) const { return folder_ / name; }

    // Like those of a host, but with all endpoints.
    std::vector<std::string> with_options(std::vector<std::string> arguments) const;
    Output run(std::vector<std::string> arguments) const { return run_quern(with_options(std::move(arguments))); }
    std::string ok(std::vector<std::string> arguments) const;

private:
    const TemporaryFolder& folder_;
    std::vector<std::unique_ptr<Host>> hosts_;
};

}  // namespace quern::tests
