#include "system/link/pipe.h"

#include <gtest/gtest.h>

#include "sim/world/world.h"
#include "system/link/frame_connection.h"

namespace quern::link {
namespace {

struct PipeUser final : FrameHandler {
    std::unique_ptr<FrameConnection> connection;
    std::vector<wire::Frame> frames;
    std::vector<ErrorCode> closed;

    void start(Env& env, std::unique_ptr<Connection> stream, FrameConnection::Options options) {
        connection = std::make_unique<FrameConnection>(env, std::move(stream), options, *this);
        connection->start();
    }
    void send(uint64_t id, const std::vector<std::string>& attachments) const {
        BufferChain chain;
        for (const std::string& one : attachments) chain.append(Buffer::copy_of(one));
        connection->send(wire::encode_frame(wire::FrameKind::request, id, Buffer::copy_of("headhead"), std::move(chain),
                                            connection->body_checksum()));
    }
    void on_frame(FrameConnection& /*from*/, wire::Frame frame) override { frames.push_back(std::move(frame)); }
    void on_closed(FrameConnection& /*from*/, const Error& reason) override { closed.push_back(reason.code); }
};

struct Pipe : testing::Test {
    static constexpr size_t body_bytes_max = 100'000;

    Pipe() {
        auto [first, second] = make_pipe(env.loop, {"client", 1}, false);
        client.start(env, std::move(first), {body_bytes_max, 0});
        server.start(env, std::move(second), {body_bytes_max, 0});
    }
    void run() { world.run_for(Duration::seconds(2)); }

    sim::World world{{.seed = 5}};
    Env& env = world.add_machine({.name = "a"}).env();
    PipeUser client;
    PipeUser server;
};

TEST_F(Pipe, delivers_frames_of_any_shape_whole_aligned_and_in_order) {
    const std::vector<std::vector<std::string>> shapes{
        {}, {"odd"}, {"eight..."}, {"a", std::string(70'000, 'b'), "c"}, {}};
    for (size_t i = 0; i < shapes.size(); ++i) client.send(i + 1, shapes[i]);
    run();
    ASSERT_EQ(server.frames.size(), shapes.size());
    for (size_t i = 0; i < shapes.size(); ++i) {
        const wire::Frame& frame = server.frames[i];
        std::string attached;
        for (const std::string& part : shapes[i]) attached += part;
        EXPECT_EQ(frame.request_id, i + 1);
        EXPECT_EQ(as_text(frame.head()), "headhead");
        EXPECT_EQ(frame.attachments().text(), attached);
        EXPECT_EQ(reinterpret_cast<uintptr_t>(frame.body.data()) % 8, 0U);
    }
}

TEST_F(Pipe, keeps_the_limit_on_frames) {
    client.send(1, {"fits"});
    client.send(2, {std::string(body_bytes_max, 'x')});
    run();
    EXPECT_EQ(server.frames.size(), 1U);
    EXPECT_EQ(server.closed, std::vector{ErrorCode::frame_too_large});
    EXPECT_EQ(client.closed, std::vector{ErrorCode::connection_closed});
}

TEST_F(Pipe, holds_the_sender_back_while_the_receiver_pauses) {
    server.connection->pause_reading();
    client.send(1, {"taken by the outstanding read"});
    run();
    client.send(2, {"waits"});
    run();
    EXPECT_TRUE(server.frames.empty());
    EXPECT_GT(client.connection->queued_bytes(), 0U);
    server.connection->resume_reading();
    run();
    EXPECT_EQ(server.frames.size(), 2U);
    EXPECT_EQ(client.connection->queued_bytes(), 0U);
}

TEST_F(Pipe, delivers_what_was_sent_before_a_close) {
    client.send(1, {"last words"});
    client.connection->close();
    client.connection.reset();
    run();
    EXPECT_EQ(server.frames.size(), 1U);
    EXPECT_EQ(server.closed, std::vector{ErrorCode::connection_closed});
}

}  // namespace
}  // namespace quern::link
