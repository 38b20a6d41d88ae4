#include "tests/integration/plain_cluster.h"

#include <fmt/format.h>
#include <gtest/gtest.h>

#include <chrono>
#include <filesystem>
#include <thread>

namespace quern::tests {

bool eventually(int seconds, const std::function<bool()>& holds) {
    const auto deadline = std::chrono::steady_clock::now() + std::chrono::seconds(seconds);
    while (!holds()) {
        if (std::chrono::steady_clock::now() > deadline) return false;
        std::this_thread::sleep_for(std::chrono::milliseconds(100));
    }
    return true;
}

PlainCluster::PlainCluster(const TemporaryFolder& folder) : folder_(folder), port_(free_ports(2 * nodes_max)) {
    write_file(folder_ / "cluster.secret", secret_line('a'));
    write_file(secret_file(), "the administrator's secret\n");
}

std::string PlainCluster::config(int node, const std::string& secret) const {
    std::string text = fmt::format(
        "cluster = \"0c5a9b7e4c21a3d84e0f52b96c176f1d\"\nclient = \"127.0.0.1:{}\"\npeer = \"127.0.0.1:{}\"\n"
        "data = \"{}\"\nsecret_file = \"{}\"\n",
        client_port(node), peer_port(node), data(node), folder_ / secret);
    if (node > founders) {
        return text + fmt::format("join = [\"127.0.0.1:{}\", \"127.0.0.1:{}\"]\n", peer_port(1), peer_port(2));
    }
    text += fmt::format("node = {}\nadmin_secret_file = \"{}\"\n", node, secret_file());
    for (int id = 1; id <= founders; ++id) {
        text += fmt::format("[[nodes]]\nid = {}\nhost = \"127.0.0.1\"\npeer_port = {}\nclient_port = {}\n", id,
                            peer_port(id), client_port(id));
    }
    return text;
}

void PlainCluster::found() {
    for (int id = 1; id <= founders; ++id) start(id);
    ASSERT_TRUE(eventually(60, [this] {
        return run({"cluster", "status", "--timeout", "5"}).status == 0;
    })) << node(1).output();
}

Program& PlainCluster::start(int node, const std::string& secret) {
    nodes_.erase(node);
    const std::string name = folder_ / ("node" + std::to_string(node));
    write_file(name + ".toml", config(node, secret));
    nodes_[node] =
        std::make_unique<Program>(std::vector<std::string>{"--config", name + ".toml"}, name + ".log", "quernd");
    return *nodes_[node];
}

void PlainCluster::wipe(int node) {
    nodes_.erase(node);
    std::filesystem::remove_all(data(node));
}

std::vector<std::string> PlainCluster::endpoints() const {
    std::vector<std::string> all;
    for (int id = 1; id <= nodes_max; ++id) all.push_back("127.0.0.1:" + std::to_string(client_port(id)));
    return all;
}

Output PlainCluster::run(std::vector<std::string> arguments) const {
    for (const std::string& endpoint : endpoints()) arguments.insert(arguments.end(), {"--endpoint", endpoint});
    arguments.insert(arguments.end(), {"--secret-file", secret_file()});
    return run_quern(arguments);
}

std::string PlainCluster::ok(std::vector<std::string> arguments) const {
    const Output output = run(arguments);
    EXPECT_EQ(output.status, 0) << testing::PrintToString(arguments) << "\n" << output.out << output.err;
    return output.out;
}

}  // namespace quern::tests
