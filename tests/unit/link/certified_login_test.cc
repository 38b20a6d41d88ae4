// Tests logins over TLS: a node must be the one that its certificate names, and nobody can relay a login.
#include <gtest/gtest.h>

#include "sim/world/relay.h"
#include "sim/world/world.h"
#include "system/link/acceptor.h"
#include "system/link/link.h"
#include "system/link/node_name.h"

namespace quern::link {
namespace {

constexpr ClusterId cluster{7, 8};

struct Server final : AcceptorHandler, FrameHandler {
    Server(Env& env, wire::Port port) : acceptor(env, options(port), *this) { QUERN_ASSERT(acceptor.start()); }
    static Acceptor::Options options(wire::Port port) {
        Acceptor::Options options;
        options.at = {"server", 9};
        options.port = port;
        return options;
    }
    wire::HelloReply greeting() override {
        wire::HelloReply reply;
        reply.cluster = cluster;
        return reply;
    }
    void find_secret(const std::string&, const std::string&, Callback<void(Result<Secrets>)> done) override {
        done(Secrets{{1, 2, 3}});
    }
    void on_session(std::unique_ptr<FrameConnection> connection, const std::string&) override {
        connection->set_handler(*this);
        sessions.push_back(std::move(connection));
    }
    void on_frame(FrameConnection&, wire::Frame) override {}
    void on_closed(FrameConnection&, const Error&) override {}
    std::vector<std::unique_ptr<FrameConnection>> sessions;
    Acceptor acceptor;
};

struct Asker final : LinkHandler {
    void on_link_up(Link&, const wire::HelloReply&) override { up = true; }
    void on_link_down(Link&, const Error& reason) override { refusal = reason; }
    void on_link_frame(Link&, wire::Frame) override {}
    bool up = false;
    Error refusal;
};

struct Lines final : Log {
    bool enabled(LogLevel) const override { return true; }
    void write(LogLevel, const LogEvent&, std::string_view text) override { all.append(text).append("\n"); }
    std::string all;
};

class CertifiedLogin : public testing::Test {
protected:
    void certify(const sim::Machine& machine, uint32_t node) {
        world_.fabric().set_certificate(machine.index(), {certificate_name(cluster, NodeId(node))});
    }
    void serve(wire::Port port) {
        server_.reset();
        server_ = std::make_unique<Server>(server_env_, port);
    }
    // Logs in as a node at `host`, which must be node 1.
    Asker log_in(const std::string& host, wire::Port port, uint32_t as = 2) {
        serve(port);
        return ask(host, port, as);
    }
    Asker ask(const std::string& host, wire::Port port, uint32_t as = 2) {
        Link::Options options;
        options.endpoint = {host, 9};
        options.port = port;
        options.name = port == wire::Port::peer ? to_string({NodeId(as), {}, claimed_certificate_}) : "key";
        options.secret = {1, 2, 3};
        if (port == wire::Port::peer) options.certificate = certificate_name(cluster, NodeId(1));
        options.frame_bytes_max = 1024;
        Asker asker;
        Link link(asker_machine_.env(), options, asker);
        link.start();
        world_.run_until([&] { return asker.up || asker.refusal.code != ErrorCode::ok; }, Duration::seconds(5));
        return asker;
    }

    static Env logging(const Env& env, Log& log) {
        return {env.clock, env.timers, env.network, env.disk, env.entropy, env.loop, log, env.metrics, env.faults};
    }

    sim::World world_{{.seed = 6}};
    sim::Machine& server_machine_ = world_.add_machine({.name = "server"});
    sim::Machine& asker_machine_ = world_.add_machine({.name = "asker"});
    sim::Machine& middle_ = world_.add_machine({.name = "middle"});
    NodeId claimed_certificate_;
    Lines log_;
    Env server_env_ = logging(server_machine_.env(), log_);
    std::unique_ptr<Server> server_;
};

TEST_F(CertifiedLogin, nodes_that_are_who_they_say_meet) {
    certify(server_machine_, 1);
    certify(asker_machine_, 2);
    EXPECT_TRUE(log_in("server", wire::Port::peer).up);
}

TEST_F(CertifiedLogin, the_secret_does_not_make_a_node) {
    certify(server_machine_, 1);
    Asker asker = log_in("server", wire::Port::peer);
    EXPECT_FALSE(asker.up);
    EXPECT_EQ(asker.refusal.code, ErrorCode::certificate_refused) << asker.refusal.to_string();
    EXPECT_NE(asker.refusal.detail.find("none was presented"), std::string::npos) << asker.refusal.detail;

    certify(asker_machine_, 3);
    asker = log_in("server", wire::Port::peer);
    EXPECT_FALSE(asker.up);
    EXPECT_EQ(asker.refusal.code, ErrorCode::certificate_refused) << asker.refusal.to_string();
}

TEST_F(CertifiedLogin, another_node_does_not_pass_for_the_one_that_was_dialled) {
    certify(server_machine_, 3);
    certify(asker_machine_, 2);
    const Asker asker = log_in("server", wire::Port::peer);
    EXPECT_FALSE(asker.up);
    EXPECT_EQ(asker.refusal.code, ErrorCode::certificate_refused) << asker.refusal.to_string();
    EXPECT_NE(asker.refusal.detail.find("server:9"), std::string::npos) << asker.refusal.detail;
}

TEST_F(CertifiedLogin, a_node_that_joined_shows_the_certificate_that_its_name_says) {
    certify(server_machine_, 1);
    certify(asker_machine_, 2);
    claimed_certificate_ = NodeId(2);
    EXPECT_TRUE(log_in("server", wire::Port::peer, 7).up);
    claimed_certificate_ = NodeId(3);
    EXPECT_EQ(log_in("server", wire::Port::peer, 2).refusal.code, ErrorCode::certificate_refused);
}

TEST_F(CertifiedLogin, a_node_without_an_id_needs_the_certificate_of_some_node_of_the_cluster) {
    certify(server_machine_, 1);
    EXPECT_EQ(log_in("server", wire::Port::peer, 0).refusal.code, ErrorCode::certificate_refused);
    world_.fabric().set_certificate(asker_machine_.index(), {certificate_name({7, 9}, NodeId(5))});
    EXPECT_EQ(log_in("server", wire::Port::peer, 0).refusal.code, ErrorCode::certificate_refused);
    certify(asker_machine_, 5);
    EXPECT_TRUE(log_in("server", wire::Port::peer, 0).up);
}

TEST_F(CertifiedLogin, clients_need_no_certificate) {
    certify(server_machine_, 1);
    EXPECT_TRUE(log_in("server", wire::Port::client).up);
}

TEST_F(CertifiedLogin, cannot_be_relayed) {
    const sim::Relay relay(middle_.env(), {"middle", 9}, {"server", 9});
    // Without a channel binding the man in the middle gets a session.
    EXPECT_TRUE(log_in("middle", wire::Port::client).up);

    certify(server_machine_, 1);
    certify(middle_, 1);
    const Asker asker = log_in("middle", wire::Port::client);
    EXPECT_FALSE(asker.up);
    EXPECT_EQ(asker.refusal.code, ErrorCode::unauthenticated) << asker.refusal.to_string();
    EXPECT_TRUE(server_->sessions.empty());
}

// The client speaks without TLS to the man in the middle, who speaks TLS to the server.
TEST_F(CertifiedLogin, cannot_be_relayed_from_a_plain_stream) {
    const sim::Relay relay(middle_.env(), {"middle", 9}, {"server", 9});
    certify(server_machine_, 1);
    EXPECT_EQ(log_in("middle", wire::Port::client).refusal.code, ErrorCode::unauthenticated);
}

TEST_F(CertifiedLogin, who_scans_ports_does_not_hide_a_wrong_certificate) {
    certify(server_machine_, 1);
    certify(asker_machine_, 3);
    serve(wire::Port::peer);
    std::unique_ptr<Connection> scanner;
    middle_.env().network.connect({"server", 9}, [&](Result<std::unique_ptr<Connection>> made) {
        scanner = std::move(*made);
        scanner->write(Buffer::copy_of("GET / HTTP/1.1\r\n\r\n"), [](Result<void>) {});
    });
    world_.run_for(Duration::milliseconds(100));
    EXPECT_NE(log_.all.find("HTTP"), std::string::npos) << log_.all;
    EXPECT_FALSE(ask("server", wire::Port::peer).up);
    EXPECT_NE(log_.all.find("the certificate is for node-3."), std::string::npos) << log_.all;
}

TEST(NodeName, is_read_as_it_is_written) {
    const NodeName name{NodeId(12), {0xab, 0xcd}};
    const std::optional<NodeName> read = parse_node_name(to_string(name));
    ASSERT_TRUE(read.has_value());
    EXPECT_EQ(read->id, name.id);
    EXPECT_EQ(read->uuid, name.uuid);
    EXPECT_FALSE(parse_node_name("node:1"));
    EXPECT_FALSE(parse_node_name("node::" + std::string(32, '0')));
    EXPECT_FALSE(parse_node_name("node:1x:" + std::string(32, '0')));
    EXPECT_FALSE(parse_node_name("node:1:" + std::string(31, '0') + "g"));
    EXPECT_EQ(certificate_name(cluster, NodeId(3)), "node-3.00000000000000070000000000000008.quern");
}

TEST(NodeName, has_the_number_of_its_certificate_if_that_is_another) {
    const std::string uuid = ":" + std::string(32, '0');
    EXPECT_EQ(to_string({NodeId(7), {}, NodeId(7)}), "node:7" + uuid);
    EXPECT_EQ(to_string({NodeId(7), {}, NodeId(2)}), "node:7/2" + uuid);
    EXPECT_EQ(parse_node_name("node:7/2" + uuid).value().id, NodeId(7));
    EXPECT_EQ(parse_node_name("node:7/2" + uuid).value().certificate_number(), NodeId(2));
    EXPECT_EQ(parse_node_name("node:7" + uuid).value().certificate_number(), NodeId(7));
    EXPECT_EQ(parse_node_name("node:0" + uuid).value().id, NodeId{});
    for (const char* bad : {"node:7/0", "node:7/", "node:/2", "node:7/2/3", "node:4294967296", "node:7/4294967296"}) {
        EXPECT_FALSE(parse_node_name(bad + uuid)) << bad;
    }
}

TEST(NodeName, node_0_stands_for_any_node_and_no_certificate_is_for_it) {
    const std::string any = certificate_name(cluster, NodeId{});
    const std::string five = certificate_name(cluster, NodeId(5));
    EXPECT_EQ(certified_node({"example.org", five}, any), NodeId(5));
    EXPECT_EQ(certified_node({five}, five), NodeId(5));
    EXPECT_EQ(certified_node({five, any}, certificate_name(cluster, NodeId(6))), NodeId{});
    const std::string domain = any.substr(any.find('.'));
    for (const char* bad : {"*", "node-*", "node-", "node-0", "node-5x", "node-5.6", "a.node-5", ""}) {
        EXPECT_EQ(certified_node({bad + domain}, any), NodeId{}) << bad;
    }
}

}  // namespace
}  // namespace quern::link
