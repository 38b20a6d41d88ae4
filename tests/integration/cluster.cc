#include "tests/integration/cluster.h"

#include <fmt/format.h>
#include <gtest/gtest.h>
#include <signal.h>

#include <algorithm>
#include <filesystem>

namespace quern::tests {

namespace {

std::string output_of_success(const std::vector<std::string>& arguments) {
    const Output output = run_quern(arguments);
    EXPECT_EQ(output.status, 0) << testing::PrintToString(arguments) << "\n" << output.out << output.err;
    return output.out;
}

}  // namespace

void certify(const std::string& folder, int number, const std::string& name) {
    if (!std::filesystem::exists(folder + "/authority.crt")) {
        output_of_success({"certificate", "authority", "--directory", folder});
    }
    for (const char* kind : {"crt", "key"}) std::filesystem::remove(fmt::format("{}/node-{}.{}", folder, number, kind));
    output_of_success({"certificate", "node", std::to_string(number), "--cluster", test_cluster_id, "--host", name,
                       "--directory", folder});
}

Host::Host(const TemporaryFolder& folder, int number, std::string ip)
    : address(std::move(ip)),
      data(folder / fmt::format("data{}", number)),
      config_file(folder / fmt::format("host{}.toml", number)),
      client_port(free_ports(1 + 2 * cores_max)),
      folder_(folder),
      number_(number) {
    if (number != 1) return;
    write_file(folder / secret, secret_line('a'));
    write_file(folder / "admin.secret", "the administrator's secret\n");
}

void Host::write_config(int cores) const {
    std::string text = fmt::format(
        "cores = {0}\ncluster = '{1}'\nclient = '{2}:{3}'\npeer = '{2}:{4}'\nadmin = '127.0.0.1:{5}'\ndata = '{6}'\n"
        "secret_file = '{7}'\n",
        cores, test_cluster_id, address, client_port, peer_port, admin_port, data, folder_ / secret);
    std::string members, peers;
    for (const Host* one : founders) {
        members += fmt::format("[[nodes]]\nid = {}\nhost = '{}'\npeer_port = {}\nclient_port = {}\n", one->number_,
                               one->address, one->peer_port, one->client_port);
        peers += fmt::format("'{}:{}', ", one->address, one->peer_port);
    }
    const bool is_founder = std::ranges::count(founders, this) > 0;
    text += is_founder ? fmt::format("node = {}\nreplication = {}\nadmin_secret_file = '{}'\n", number_, replication,
                                     folder_ / "admin.secret")
                       : fmt::format("join = [{}]\n", peers);
    if (tls) {
        text += fmt::format(
            "[tls]\ncertificate = '{0}/node-{1}.crt'\nkey = '{0}/node-{1}.key'\nauthority = '{0}/authority.crt'\n",
            folder_.path(), number_);
    }
    write_file(config_file, is_founder ? text + members : text);
}

Program& Host::start(int cores) {
    quernd_.reset();
    write_config(cores);
    quernd_ =
        std::make_unique<Program>(std::vector<std::string>{"--config", config_file}, config_file + ".log", "quernd");
    return *quernd_;
}

void Host::start_and_wait(int cores) {
    start(cores);
    for (int child = 1; child <= cores; ++child) {
        const std::string speaker = cores == 1 ? "" : fmt::format("[child {}] ", child);
        ASSERT_TRUE(quernd_->wait_for(speaker + "quernd: console, health and metrics at", 60)) << quernd_->output();
    }
    await_health();
}

void Host::await_health() const {
    Output status;
    ASSERT_TRUE(eventually(60,
                           [&] {
                               return (status = run({"cluster", "status", "--timeout", "5"})).status == 0;
                           }))
        << status.out << status.err << quernd_->output();
}

void Host::stop() {
    quernd_->signal(SIGTERM);
    EXPECT_EQ(quernd_->wait(20), 0) << quernd_->output();
}

void Host::wipe() {
    quernd_.reset();
    std::filesystem::remove_all(data);
}

int Host::pid_of(int child) const {
    const std::string log = quernd_->output();
    const std::string words = fmt::format("child {} is process ", child);
    const size_t at = log.rfind(words);
    return at == std::string::npos ? 0 : std::stoi(log.substr(at + words.size()));
}

std::string Host::page(int child, const std::string& path) const {
    return talk_to(admin_port + child - 1, "GET " + path + " HTTP/1.0\r\n\r\n", 10);
}

std::vector<std::string> Host::with_options(std::vector<std::string> arguments) const {
    arguments.insert(arguments.end(), {"--endpoint", endpoint(), "--secret-file", folder_ / "admin.secret"});
    if (tls) arguments.insert(arguments.end(), {"--authority", folder_ / "authority.crt"});
    return arguments;
}

std::string Host::ok(std::vector<std::string> arguments) const {
    return output_of_success(with_options(std::move(arguments)));
}

Cluster::Cluster(const TemporaryFolder& folder, Options options) : folder_(folder) {
    for (int number = 1; number <= options.hosts; ++number) {
        hosts_.push_back(std::make_unique<Host>(folder, number));
        if (options.tls) certify(folder.path(), number);
    }
    for (const auto& one : hosts_) {
        one->founders = {&host(1), &host(2), &host(3)};
        one->replication = founder_count;
        one->tls = options.tls;
        one->write_config();
    }
}

void Cluster::found() {
    for (int number = 1; number <= founder_count; ++number) host(number).start();
    host(1).await_health();
}

std::vector<std::string> Cluster::endpoints() const {
    std::vector<std::string> all;
    all.reserve(hosts_.size());
    for (const auto& one : hosts_) all.push_back(one->endpoint());
    return all;
}

std::vector<std::string> Cluster::with_options(std::vector<std::string> arguments) const {
    for (const auto& one : hosts_) {
        if (one != hosts_.back()) arguments.insert(arguments.end(), {"--endpoint", one->endpoint()});
    }
    return hosts_.back()->with_options(std::move(arguments));
}

std::string Cluster::ok(std::vector<std::string> arguments) const {
    return output_of_success(with_options(std::move(arguments)));
}

}  // namespace quern::tests
