#include "tests/integration/cores_host.h"

#include <fmt/format.h>
#include <gtest/gtest.h>
#include <signal.h>

#include "tests/integration/plain_cluster.h"
#include "tests/integration/tls_cluster.h"

namespace quern::tests {

CoresHost::CoresHost(const TemporaryFolder& folder, int number, const CoresHost* founder)
    : address(fmt::format("127.0.0.{}", number)),
      data(folder / fmt::format("data{}", number)),
      config_file(folder / fmt::format("host{}.toml", number)),
      folder_(folder),
      founder_(founder),
      port_(free_ports(1 + 2 * cores_max)) {
    if (founder_ != nullptr) return;
    write_file(folder_ / secret, secret_line('a'));
    write_file(folder_ / "admin.secret", "the administrator's secret\n");
}

std::string CoresHost::config(int cores) const {
    std::string text = fmt::format(
        "cores = {0}\ncluster = '{1}'\nclient = '{2}:{3}'\npeer = '{2}:{4}'\nadmin = '127.0.0.1:{5}'\ndata = '{6}'\n"
        "secret_file = '{7}'\n",
        cores, tls_cluster_id, address, port_, peer_port(), admin_port(), data, folder_ / secret);
    if (founder_ != nullptr) return text + fmt::format("join = ['{}:{}']\n", founder_->address, founder_->peer_port());
    text += fmt::format(
        "node = 1\nreplication = {}\nadmin_secret_file = '{}'\n[[nodes]]\nid = 1\nhost = '{}'\npeer_port = {}\n"
        "client_port = {}\n",
        replication, folder_ / "admin.secret", address, peer_port(), port_);
    if (!tls) return text;
    return text +
           fmt::format(
               "[tls]\ncertificate = '{0}/node-1.crt'\nkey = '{0}/node-1.key'\nauthority = '{0}/authority.crt'\n",
               folder_.path());
}

Program& CoresHost::start(int cores) {
    quernd_.reset();
    write_file(config_file, config(cores));
    quernd_ =
        std::make_unique<Program>(std::vector<std::string>{"--config", config_file}, config_file + ".log", "quernd");
    return *quernd_;
}

void CoresHost::start_and_wait(int cores) {
    start(cores);
    for (int child = 1; child <= cores; ++child) {
        const std::string speaker = cores == 1 ? "" : fmt::format("[child {}] ", child);
        ASSERT_TRUE(quernd_->wait_for(speaker + "quernd: console, health and metrics at", 60)) << quernd_->output();
    }
    ASSERT_TRUE(eventually(60, [this] {
        return run({"cluster", "status", "--timeout", "5"}).status == 0;
    })) << quernd_->output();
}

void CoresHost::stop() {
    quernd_->signal(SIGTERM);
    EXPECT_EQ(quernd_->wait(20), 0) << quernd_->output();
}

int CoresHost::pid_of(int child) const {
    const std::string log = quernd_->output();
    const std::string words = fmt::format("child {} is process ", child);
    const size_t at = log.rfind(words);
    return at == std::string::npos ? 0 : std::stoi(log.substr(at + words.size()));
}

std::string CoresHost::page(int child, const std::string& path) const {
    return talk_to(admin_port() + child - 1, "GET " + path + " HTTP/1.0\r\n\r\n", 10);
}

Output CoresHost::run(std::vector<std::string> arguments) const {
    arguments.insert(arguments.end(),
                     {"--endpoint", fmt::format("{}:{}", address, port_), "--secret-file", folder_ / "admin.secret"});
    if (tls) arguments.insert(arguments.end(), {"--authority", folder_ / "authority.crt"});
    return run_quern(arguments);
}

std::string CoresHost::ok(const std::vector<std::string>& arguments) const {
    const Output output = run(arguments);
    EXPECT_EQ(output.status, 0) << testing::PrintToString(arguments) << "\n" << output.out << output.err;
    return output.out;
}

bool process_runs(int pid) {
    const std::string stat = read_file(fmt::format("/proc/{}/stat", pid));
    return !stat.empty() && stat.find(") Z ") == std::string::npos;
}

}  // namespace quern::tests
