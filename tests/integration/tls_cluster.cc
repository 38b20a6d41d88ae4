#include "tests/integration/tls_cluster.h"

#include <gtest/gtest.h>

#include <filesystem>
#include <thread>

namespace quern::tests {

TlsCluster::TlsCluster(const TemporaryFolder& folder) : folder_(folder), port_(free_ports(3 * tls_nodes)) {
    write_file(file("cluster.secret"), secret_line('a'));
    write_file(file("admin.secret"), "the administrator's secret\n");
    for (const char* name : {"cluster.secret", "admin.secret"}) {
        std::filesystem::permissions(file(name), std::filesystem::perms::owner_read);
    }
    const Output made = run_quern({"certificate", "authority", "--directory", folder_.path()});
    EXPECT_EQ(made.status, 0) << made.err;
    std::string nodes;
    for (int node = 1; node <= tls_nodes; ++node) {
        const std::string number = std::to_string(node);
        nodes += "[[nodes]]\nid = " + number +
                 "\nhost = \"127.0.0.1\"\npeer_port = " + std::to_string(peer_port(node)) +
                 "\nclient_port = " + std::to_string(client_port(node)) + "\n";
        certify(node);
    }
    for (int node = 1; node <= tls_nodes; ++node) {
        const std::string number = std::to_string(node);
        auto address = [](int port) { return "\"127.0.0.1:" + std::to_string(port) + "\"\n"; };
        write_file(config_file(node),
                   "node = " + number + "\ncluster = \"" + tls_cluster_id +
                       "\"\nclient = " + address(client_port(node)) + "peer = " + address(peer_port(node)) +
                       "admin = " + address(admin_port(node)) + "data = \"" + file("data" + number) +
                       "\"\nsecret_file = \"" + file("cluster.secret") + "\"\nadmin_secret_file = \"" +
                       file("admin.secret") + "\"\n[tls]\ncertificate = \"" + file("node-" + number + ".crt") +
                       "\"\nkey = \"" + file("node-" + number + ".key") + "\"\nauthority = \"" + file("authority.crt") +
                       "\"\n" + nodes);
    }
}

void TlsCluster::certify(int node, const std::string& host) const {
    const std::string name = "node-" + std::to_string(node);
    std::filesystem::remove(file(name + ".crt"));
    std::filesystem::remove(file(name + ".key"));
    const Output made = run_quern({"certificate", "node", std::to_string(node), "--cluster", tls_cluster_id, "--host",
                                   host, "--directory", folder_.path()});
    EXPECT_EQ(made.status, 0) << made.err;
}

void TlsCluster::start() {
    for (int node = 1; node <= tls_nodes; ++node) {
        nodes_.at(static_cast<size_t>(node - 1)) = std::make_unique<Program>(
            std::vector<std::string>{"--config", config_file(node)}, file("log" + std::to_string(node)), "quernd");
    }
    Output status;
    for (int attempt = 0; attempt < 200; ++attempt) {
        status = run({"cluster", "status", "--timeout", "5"});
        if (status.status == 0) return;
        std::this_thread::sleep_for(std::chrono::milliseconds(200));
    }
    FAIL() << status.out << status.err << node(1).output();
}

std::vector<std::string> TlsCluster::with_options(std::vector<std::string> arguments) const {
    for (int node = 1; node <= tls_nodes; ++node) {
        arguments.emplace_back("--endpoint");
        arguments.push_back("127.0.0.1:" + std::to_string(client_port(node)));
    }
    arguments.insert(arguments.end(), {"--secret-file", file("admin.secret"), "--authority", file("authority.crt")});
    return arguments;
}

}  // namespace quern::tests
