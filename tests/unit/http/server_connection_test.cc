#include "system/http/server_connection.h"

#include <gtest/gtest.h>

#include "tests/unit/http/raw_peer.h"

namespace quern::http {
namespace {

// A server for one connection, whose requests wait for the test.
class Server : public testing::Test, public ServerHandler {
protected:
    void SetUp() override {
        listener = machine.env()
                       .network
                       .listen({"server", 80},
                               [this](std::unique_ptr<Connection> accepted) {
                                   connection.emplace(machine.env(), std::move(accepted), limits, *this).start();
                               })
                       .value();
    }
    sim::RawPeer& connect(bool reads = true) { return peer.emplace(world, other, Endpoint{"server", 80}, reads); }
    void pass(int64_t ms) { world.run_for(Duration::milliseconds(ms)); }
    void answer(std::string body) {
        connection->respond({.body = std::move(body)}, {});
        pass(10);
    }

    void on_request(Request request) override {
        requests.push_back(std::string(request.path) + request.body);
        held_at_request = connection->held_bytes();
    }
    bool may_wait_long() const override { return waits_long; }
    bool on_request_grows() override {
        ++pieces_read;
        return room;
    }
    void on_input_closed() override { input_closed = true; }
    void on_answered() override {}
    void on_ended() override { ++ends; }

    sim::World world;
    sim::Machine& machine = world.add_machine({.name = "server"});
    sim::Machine& other = world.add_machine({.name = "client"});
    Limits limits{.body_bytes_max = 1 << 20};
    std::unique_ptr<Listener> listener;
    std::optional<ServerConnection> connection;
    std::optional<sim::RawPeer> peer;
    std::vector<std::string> requests;
    bool room = true;
    bool waits_long = false;
    size_t held_at_request = 0;
    bool input_closed = false;
    int ends = 0;
    int pieces_read = 0;
};

std::string get(const std::string& path) { return "GET " + path + " HTTP/1.1\r\nHost: h\r\n\r\n"; }
const std::string long_post = "POST / HTTP/1.1\r\nHost: h\r\nContent-Length: 1000000\r\n\r\n";

TEST_F(Server, requests_that_are_sent_ahead_are_handed_over_one_by_one) {
    connect().write(get("/1") + get("/2") + "GET /3 HTTP/1.1\r\nHost: h\r\nConnection: close\r\n\r\n" + get("/4"));
    pass(10);
    for (const char* body : {"one", "two", "three"}) {
        const size_t before = requests.size();
        answer(body);
        EXPECT_TRUE(peer->received.ends_with(body));
        EXPECT_EQ(requests.size(), std::min<size_t>(before + 1, 3));
    }
    EXPECT_EQ(requests, (std::vector<std::string>{"/1", "/2", "/3"}));
    EXPECT_TRUE(peer->closed);
    EXPECT_EQ(ends, 1);
}

TEST_F(Server, a_long_wait_keeps_little_memory_and_loses_no_byte_of_the_next_request) {
    waits_long = true;
    connect().write(get("/poll"));
    pass(10);
    EXPECT_LT(connection->held_bytes(), 100u);
    waits_long = false;
    peer->write(get("/a-path-that-is-longer-than-the-space"));
    pass(10);
    answer("first");
    EXPECT_EQ(requests, (std::vector<std::string>{"/poll", "/a-path-that-is-longer-than-the-space"}));
    EXPECT_GE(connection->held_bytes(), 2048u);
}

TEST_F(Server, the_space_for_a_long_body_is_free_when_the_request_is_handed_over) {
    connect().write(long_post + std::string(1'000'000, 'x'));
    pass(1000);
    ASSERT_EQ(requests.size(), 1u);
    EXPECT_LT(held_at_request, 4096u);
}

TEST_F(Server, a_body_of_a_few_KiB_is_read_at_once_into_a_space_of_its_size) {
    connect().write(get("/first"));
    pass(10);
    const std::string body(10'000, 'x');
    peer->write("POST / HTTP/1.1\r\nHost: h\r\nContent-Length: 10000\r\n\r\n" + body);
    pass(100);
    pieces_read = 0;
    answer("first");
    EXPECT_EQ(requests, (std::vector<std::string>{"/first", "/" + body}));
    EXPECT_EQ(pieces_read, 2);
    EXPECT_LT(held_at_request, 4096u);
}

TEST_F(Server, a_client_that_expects_it_is_told_to_continue) {
    connect().write("POST / HTTP/1.1\r\nHost: h\r\nExpect: 100-continue\r\nContent-Length: 2\r\n\r\n");
    pass(10);
    peer->write("a");
    pass(10);
    peer->write("b");
    pass(10);
    EXPECT_EQ(peer->received, "HTTP/1.1 100 Continue\r\n\r\n");
    EXPECT_EQ(requests, std::vector<std::string>{"/ab"});
}

TEST_F(Server, nothing_is_taken_after_a_refusal) {
    connect().write("GET / HTTP/1.1\r\n\r\n" + get("/smuggled"));
    pass(10);
    peer->write(get("/later"));
    pass(1100);
    EXPECT_TRUE(peer->received.starts_with("HTTP/1.1 400 ")) << peer->received;
    EXPECT_NE(peer->received.find("Connection: close"), std::string::npos);
    EXPECT_TRUE(peer->closed);
    EXPECT_TRUE(requests.empty());
}

TEST_F(Server, a_request_without_room_is_refused) {
    room = false;
    connect().write(long_post);
    pass(10);
    EXPECT_TRUE(peer->received.starts_with("HTTP/1.1 503 ")) << peer->received;
}

TEST_F(Server, a_silent_connection_ends) {
    connect();
    pass(4900);
    EXPECT_FALSE(peer->closed);
    pass(200);
    EXPECT_TRUE(peer->closed);
}

TEST_F(Server, a_connection_may_wait_for_its_answer_and_then_rest_for_a_while) {
    connect().write(get("/"));
    pass(200'000);
    answer("late");
    pass(74'900);
    EXPECT_FALSE(peer->closed);
    pass(200);
    EXPECT_TRUE(peer->closed);
}

TEST_F(Server, bytes_that_trickle_do_not_extend_the_time_for_a_head) {
    connect().write("GET /");
    for (int second = 0; second < 9; ++second) {
        pass(1000);
        peer->write("a");
    }
    EXPECT_EQ(peer->received, "");
    pass(1100);
    EXPECT_TRUE(peer->received.starts_with("HTTP/1.1 408 ")) << peer->received;
}

TEST_F(Server, a_body_must_keep_a_least_rate) {
    connect().write(long_post);
    const auto trickle = [&](size_t bytes_a_second) {
        for (int second = 0; second < 25; ++second) {
            peer->write(std::string(bytes_a_second, 'a'));
            pass(1000);
        }
    };
    trickle(limits.bytes_per_second_min);
    EXPECT_EQ(peer->received, "");
    trickle(limits.bytes_per_second_min / 2);
    EXPECT_TRUE(peer->received.starts_with("HTTP/1.1 408 ")) << peer->received;
}

TEST_F(Server, each_request_has_its_own_time_and_room) {
    connect();
    for (size_t count = 1; count <= 2; ++count) {
        peer->write(long_post + std::string(3000, 'a'));
        pass(5000);
        EXPECT_GT(connection->held_bytes(), 1'060'000u);
        peer->write(std::string(997'000, 'a'));
        pass(1000);
        ASSERT_EQ(requests.size(), count);
        answer("done");
        pass(70'000);
    }
}

TEST_F(Server, an_answer_that_is_not_read_counts_and_ends_the_connection) {
    connect(false).write(get("/"));
    pass(10);
    answer(std::string(4 << 20, 'a'));
    EXPECT_GT(connection->held_bytes(), 4u << 20);
    pass(260'000);
    EXPECT_EQ(ends, 0);
    pass(10'000);
    EXPECT_EQ(ends, 1);
}

TEST_F(Server, the_handler_learns_that_a_waiting_client_has_gone) {
    connect().write(get("/"));
    pass(10);
    peer.reset();
    pass(10);
    EXPECT_TRUE(input_closed);
    answer("for nobody");
    EXPECT_EQ(ends, 1);
}

}  // namespace
}  // namespace quern::http
