// The admin port behind a proxy.
#include <deque>

#include "system/balancer/balancer.h"
#include "tests/unit/node/http_visitor.h"
#include "tests/unit/node/site.h"

namespace quern::node {
namespace {

struct ProxiedPort : testing::Test, http::Pages {
    void SetUp() override { ASSERT_TRUE(port.start().has_value()); }
    void answer(http::Request request, const http::Visitor& visitor, http::Reply reply) override {
        const bool is_refused = http::may_be_rebound(request, visitor);
        reply(http::plain(is_refused ? 403 : 200, fmt::format("{} {}", request.method, visitor.from.host)));
    }
    std::string ask(const std::string& head) { return Visitor(world, proxy, port.local()).ask(head + "\r\n"); }

    sim::World world{{.seed = 5}};
    Env env = world.add_machine({.name = "server"}).env();
    sim::Machine& proxy = world.add_machine({.name = "127.0.0.1"});
    http::Port port{
        env, {.at = {"server", 7600}, .trusted_proxies = {AddressRange::parse("127.0.0.1").value()}}, *this};
};

TEST_F(ProxiedPort, head_is_get_without_the_body) {
    const std::string response = ask("HEAD /health HTTP/1.0\r\n");
    EXPECT_NE(response.find("Content-Length: 14\r\n"), std::string::npos) << response;
    EXPECT_TRUE(response.ends_with("\r\n\r\n"));
}

TEST_F(ProxiedPort, a_rebound_page_cannot_pass_for_the_local_proxy) {
    const std::string said = "GET / HTTP/1.0\r\nX-Forwarded-For: 192.0.2.1\r\nX-Forwarded-Proto: https\r\n";
    EXPECT_TRUE(ask(said + "Host: console.example\r\n").ends_with("GET 192.0.2.1\n"));
    EXPECT_TRUE(ask(said + "Host: other.example:7600\r\n").starts_with("HTTP/1.1 403 "));
    EXPECT_TRUE(ask(said + "Host: console.example:7600\r\nSec-Fetch-Site: none\r\n").starts_with("HTTP/1.1 200 "));
    EXPECT_TRUE(
        ask("GET / HTTP/1.0\r\nHost: localhost\r\nX-Forwarded-Host: other.example\r\n").starts_with("HTTP/1.1 403 "));
}

TEST_F(ProxiedPort, the_clients_of_a_proxy_take_turns) {
    std::deque<Visitor> flood;
    for (int i = 0; i < 100; ++i) flood.emplace_back(world, proxy, port.local());
    std::string requests;
    for (int i = 0; i < 20; ++i) requests += "GET / HTTP/1.1\r\nHost: a\r\nX-Forwarded-For: 192.0.2.66\r\n\r\n";
    for (Visitor& one : flood) one.say(requests);
    world.run_for(Duration::seconds(1));
    Visitor other(world, proxy, port.local());
    other.say("GET / HTTP/1.0\r\nX-Forwarded-For: 192.0.2.1\r\n\r\n");
    EXPECT_TRUE(other.wait_end(Duration::milliseconds(30)));
}

TEST(ProxiedConsole, a_session_counts_for_the_address_that_uses_it) {
    sim::site::Site site({.balancers = 0, .admin_port = 9200});
    ASSERT_TRUE(site.settle());
    Node& node = *site.cluster.node_on(site.machine(1));
    const auto post = [&](std::string_view path, const std::string& cookie, const char* from) {
        http::Request request;
        request.method = "POST";
        request.path = path;
        request.headers = {{"host", "inner"}, {"origin", "https://outer"}, {"x-quern", "1"}, {"cookie", cookie}};
        request.body = cookie.empty() ? fmt::format(R"({{"key":"admin","secret":"{}"}})", sim::admin_secret) : "{}";
        std::optional<http::Response> response;
        node.console()->answer(std::move(request), {.from = {from, 1}, .encrypted = true, .host = "outer"},
                               [&](http::Response given) { response = std::move(given); });
        site.world.run_for(Duration::seconds(3));
        return response.value();
    };
    const std::string cookie = post("/api/sign-in", "", "192.0.2.1").headers.at(0).second;
    EXPECT_TRUE(cookie.ends_with("; Secure"));
    const size_t before = node.balancer()->stats().sessions;
    for (const char* from : {"192.0.2.2", "192.0.2.1", "192.0.2.3"})
        EXPECT_EQ(post("/api/me", cookie, from).status, 200);
    EXPECT_EQ(node.balancer()->stats().sessions, before + 1);
}

}  // namespace
}  // namespace quern::node
