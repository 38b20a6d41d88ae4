// Tests a cluster over TLS: it works, and nobody gets in who must not.
#include <gtest/gtest.h>
#include <signal.h>

#include <algorithm>
#include <thread>

#include "sim/world/relay.h"
#include "system/link/link.h"
#include "system/link/node_name.h"
#include "system/os/os_env.h"
#include "system/wire/handshake.h"
#include "tests/certificates.h"
#include "tests/integration/cluster.h"

namespace quern::tests {
namespace {

void expect_refusal(const Output& output, const std::string& text) {
    EXPECT_EQ(output.status, 1) << output.out << output.err;
    EXPECT_NE(output.err.find(text), std::string::npos) << output.err;
}

std::unique_ptr<os::OsEnv> process(os::TlsFiles files) {
    os::OsOptions options;
    options.log_file = "/dev/null";
    options.tls = std::move(files);
    auto opened = os::OsEnv::open(options);
    EXPECT_TRUE(opened.has_value()) << opened.error().to_string();
    return std::move(*opened);
}

struct Answer {
    std::string text;
    std::vector<std::string> names;  // in the certificate of the other side
};

Answer ask_admin(const Cluster& cluster, int node, const std::string& path) {
    const auto env = process({{}, {}, cluster.file("authority.crt")});
    std::unique_ptr<Connection> connection;
    Answer answer;
    std::vector<uint8_t> space(64 * 1024);
    bool over = false;
    std::function<void()> read = [&] {
        connection->read(space, [&](Result<size_t> size) {
            over = !size || *size == 0;
            if (over) return;
            answer.text.append(reinterpret_cast<const char*>(space.data()), *size);
            answer.names = connection->channel().peer_names;
            read();
        });
    };
    env->env().network.connect({"127.0.0.1", static_cast<uint16_t>(cluster.host(node).admin_port)},
                               [&](Result<std::unique_ptr<Connection>> made) {
                                   over = !made;
                                   if (over) return;
                                   connection = std::move(*made);
                                   connection->write(Buffer::copy_of("GET " + path + " HTTP/1.0\r\n\r\n"),
                                                     [](Result<void>) {});
                                   read();
                               });
    env->run_until([&] { return over; }, env->env().clock.now() + Duration::seconds(10));
    return answer;
}

struct Asker final : link::LinkHandler {
    void on_link_up(link::Link&, const wire::HelloReply&) override { up = true; }
    void on_link_down(link::Link&, const Error& reason) override { refusal = reason; }
    void on_link_frame(link::Link&, wire::Frame) override {}
    bool up = false;
    Error refusal;
};

// Logs in as node 4, a balancer, with the cluster's secret.
Asker log_in_as_balancer(const Cluster& cluster, os::TlsFiles files) {
    files.host_checked = false;
    const auto env = process(std::move(files));
    Env seen = env->env();
    link::Link::Options options;
    options.endpoint = {"127.0.0.1", static_cast<uint16_t>(cluster.host(1).peer_port)};
    options.port = wire::Port::peer;
    options.name = link::to_string({NodeId(4), {}});
    options.secret = ClusterKeys({std::vector<uint8_t>(32, 0xaa)}).current().peer;
    options.frame_bytes_max = 1024 * 1024;
    Asker asker;
    link::Link link(seen, options, asker);
    link.start();
    env->run_until([&] { return asker.up || asker.refusal.code != ErrorCode::ok; },
                   seen.clock.now() + Duration::seconds(10));
    return asker;
}

void strangers_stay_outside(const Cluster& cluster) {
    std::vector<std::string> plain = cluster.with_options({"queue", "list"});
    plain.resize(plain.size() - 2);
    expect_refusal(run_quern(plain), "tls_mismatch");

    const TemporaryFolder folder;
    const TestAuthority other(folder.path());
    std::vector<std::string> misled = cluster.with_options({"queue", "list"});
    misled.back() = folder / "authority.crt";
    expect_refusal(run_quern(misled), "is not signed by a trusted CA");

    // All have the cluster's secret, but the certificate is of another authority, missing, or of another node.
    os::TlsFiles files = other.sign("node", {std::string("node-4.") + test_cluster_id + ".quern"});
    files.authority = cluster.file("authority.crt");
    Asker asker = log_in_as_balancer(cluster, files);
    EXPECT_FALSE(asker.up);
    EXPECT_EQ(asker.refusal.code, ErrorCode::certificate_refused) << asker.refusal.to_string();
    asker = log_in_as_balancer(cluster, {{}, {}, cluster.file("authority.crt")});
    EXPECT_FALSE(asker.up);
    EXPECT_EQ(asker.refusal.code, ErrorCode::certificate_refused) << asker.refusal.to_string();
    asker = log_in_as_balancer(cluster,
                               {cluster.file("node-3.crt"), cluster.file("node-3.key"), cluster.file("authority.crt")});
    EXPECT_FALSE(asker.up);
    EXPECT_NE(asker.refusal.detail.find("the certificate is for node-3."), std::string::npos)
        << asker.refusal.to_string();
    // With the right certificate the login succeeds, so the certificate was the reason.
    certify(cluster.folder(), 4);
    asker = log_in_as_balancer(cluster,
                               {cluster.file("node-4.crt"), cluster.file("node-4.key"), cluster.file("authority.crt")});
    EXPECT_TRUE(asker.up) << asker.refusal.to_string();
}

// The man in the middle has a certificate that clients accept. The client's proof is valid, but only for its own
// stream.
void a_man_in_the_middle_gets_no_session(const Cluster& cluster) {
    const auto middle =
        process({cluster.file("node-3.crt"), cluster.file("node-3.key"), cluster.file("authority.crt")});
    const auto port = static_cast<uint16_t>(free_ports(1));
    Env env = middle->env();
    auto relay = std::make_unique<sim::Relay>(
        env, Endpoint{"127.0.0.1", port}, Endpoint{"127.0.0.1", static_cast<uint16_t>(cluster.host(1).client_port)});
    std::thread thread([&] { middle->run(); });
    const Output output =
        run_quern({"queue", "list", "--endpoint", "127.0.0.1:" + std::to_string(port), "--secret-file",
                   cluster.file("admin.secret"), "--authority", cluster.file("authority.crt")});
    middle->stop();
    thread.join();
    expect_refusal(output, "unauthenticated");
    EXPECT_GT(relay->relayed_bytes(), 0u);
    relay.reset();
}

void certificates_change_under_load(Cluster& cluster) {
    const std::string before = ask_admin(cluster, 1, "/metrics").text;
    EXPECT_NE(before.find("quern_certificate_expires_seconds"), std::string::npos) << before;
    Program bench(cluster.with_options({"bench", "--seconds", "4", "--verify"}), cluster.file("bench"));
    std::this_thread::sleep_for(std::chrono::seconds(2));
    for (int node = 1; node <= Cluster::founder_count; ++node) {
        certify(cluster.folder(), node, "renewed.example");
        cluster.node(node).signal(SIGHUP);
        EXPECT_TRUE(cluster.node(node).wait_for("new connections use the certificate", 60));
        const std::vector<std::string> names = ask_admin(cluster, node, "/health").names;
        EXPECT_EQ(std::count(names.begin(), names.end(), "renewed.example"), 1);
    }
    write_file(cluster.file("node-1.crt"), "broken\n");
    cluster.node(1).signal(SIGHUP);
    EXPECT_TRUE(cluster.node(1).wait_for("the new certificate cannot be used", 60));
    EXPECT_EQ(bench.wait(60), 0) << bench.output();
    EXPECT_TRUE(eventually(30, [&] { return cluster.run({"cluster", "status"}).status == 0; }));
    EXPECT_NE(ask_admin(cluster, 1, "/metrics").text, before);
}

TEST(TlsCluster, serves_those_who_may_enter) {
    const TemporaryFolder folder;
    Cluster cluster(folder, {.tls = true});
    ASSERT_NO_FATAL_FAILURE(cluster.found());
    EXPECT_EQ(cluster.run({"queue", "create", "jobs"}).status, 0);
    EXPECT_EQ(cluster.run({"send", "jobs", "hello"}).status, 0);
    EXPECT_EQ(cluster.run({"receive", "jobs", "--delete"}).out, "hello\n");
    strangers_stay_outside(cluster);
    a_man_in_the_middle_gets_no_session(cluster);
    certificates_change_under_load(cluster);
}

TEST(TlsCluster, a_node_that_others_would_refuse_does_not_start) {
    const TemporaryFolder folder;
    const Cluster cluster(folder, {.tls = true});
    auto check = [&] {
        Program program({"--config", cluster.host(1).config_file, "--check"}, cluster.file("said"), "quernd");
        const int status = program.wait(20);
        return std::to_string(status) + " " + program.output();
    };
    EXPECT_NE(check().find("its certificate is valid until"), std::string::npos) << check();

    std::filesystem::copy_file(cluster.file("node-2.crt"), cluster.file("node-1.crt"),
                               std::filesystem::copy_options::overwrite_existing);
    EXPECT_NE(check().find("does not belong to the certificate"), std::string::npos) << check();
    std::filesystem::copy_file(cluster.file("node-2.key"), cluster.file("node-1.key"),
                               std::filesystem::copy_options::overwrite_existing);
    EXPECT_TRUE(check().starts_with("2 quernd: certificate_refused")) << check();
    EXPECT_NE(check().find("does not name node-1."), std::string::npos) << check();

    // A fault that neither a renewal nor the clock can cure comes first.
    const TestAuthority other(folder.path(), "other");
    other.sign("node-1", {std::string("node-1.") + test_cluster_id + ".quern"}, -3, -1);
    EXPECT_NE(check().find("is not signed by a CA"), std::string::npos) << check();
    std::filesystem::copy_file(other.path("other", ".crt"), cluster.file("authority.crt"),
                               std::filesystem::copy_options::overwrite_existing);
    EXPECT_NE(check().find("expired at"), std::string::npos) << check();
}

TEST(TlsCluster, other_addresses_need_tls_or_a_line_that_does_without) {
    const TemporaryFolder folder;
    const Cluster cluster(folder, {.tls = true});
    std::ifstream file(cluster.host(1).config_file);
    std::string text{std::istreambuf_iterator<char>(file), {}};
    const size_t tls = text.find("[tls]");
    text.erase(tls, text.find("[[nodes]]") - tls);
    auto check = [&](const std::string& config) {
        write_file(folder / "plain.toml", config);
        Program program({"--config", folder / "plain.toml", "--check"}, folder / "said", "quernd");
        const int status = program.wait(20);
        return std::to_string(status) + " " + program.output();
    };
    EXPECT_TRUE(check(text).starts_with("0 ")) << check(text);
    text.replace(text.find("127.0.0.1"), 9, "0.0.0.0");
    const std::string refusal = check(text);
    EXPECT_TRUE(refusal.starts_with("2 ")) << refusal;
    EXPECT_NE(refusal.find("quern certificate"), std::string::npos) << refusal;
    EXPECT_NE(refusal.find("unencrypted = true"), std::string::npos) << refusal;
    EXPECT_NE(refusal.find("QUERND_UNENCRYPTED=true"), std::string::npos) << refusal;
    EXPECT_TRUE(check("unencrypted = true\n" + text).starts_with("0 "));
}

}  // namespace
}  // namespace quern::tests
