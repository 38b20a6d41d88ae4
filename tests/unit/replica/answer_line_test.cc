#include "system/replica/host/answer_line.h"

#include <gtest/gtest.h>

#include "sim/world/world.h"
#include "system/wire/client_messages.h"

namespace quern::replica {
namespace {

constexpr size_t mib = 1024 * 1024;

struct End final : link::FrameHandler {
    void on_frame(link::FrameConnection&, wire::Frame frame) override { frames.push_back(std::move(frame)); }
    void on_closed(link::FrameConnection&, const Error&) override { ++closed; }
    void on_sent(link::FrameConnection&) override {
        if (line != nullptr) line->go_on();
    }
    std::vector<wire::Frame> frames;
    int closed = 0;
    AnswerLine* line = nullptr;
};

struct AnswerLineTest : testing::Test {
    void SetUp() override {
        const link::FrameConnection::Options options{32 * mib, 0};
        listener = std::move(*node.env().network.listen({"node", 9}, [&, options](std::unique_ptr<Connection> c) {
            at_node = std::make_unique<link::FrameConnection>(node.env(), std::move(c), options, node_end);
            at_node->start();
        }));
        balancer.env().network.connect({"node", 9}, [&, options](Result<std::unique_ptr<Connection>> c) {
            at_balancer = std::make_unique<link::FrameConnection>(balancer.env(), std::move(*c), options, balancer_end);
            at_balancer->start();
        });
        ASSERT_TRUE(world.run_until([&] { return at_node && at_balancer; }, Duration::seconds(5)));
        line = std::make_unique<AnswerLine>(*at_node, Tuning{.waiting_answers_bytes_max = 64 * mib});
        node_end.line = line.get();
    }
    void answer(uint64_t user, uint64_t request, size_t bytes, bool changed = false) {
        line->send(UserId(user), request, changed,
                   wire::encode_frame(wire::FrameKind::forward_reply, request, Buffer::copy_of("headhead"),
                                      Buffer::copy_of(std::string(bytes, 'm'))));
    }
    size_t place_of(uint64_t request) const {
        const auto& frames = balancer_end.frames;
        const auto found = std::find_if(frames.begin(), frames.end(),
                                        [&](const wire::Frame& frame) { return frame.request_id == request; });
        return static_cast<size_t>(found - frames.begin());
    }

    sim::World world{{.seed = 9}};
    sim::Machine& node = world.add_machine({.name = "node"});
    sim::Machine& balancer = world.add_machine({.name = "balancer"});
    std::unique_ptr<Listener> listener;
    End node_end;
    End balancer_end;
    std::unique_ptr<link::FrameConnection> at_node;
    std::unique_ptr<link::FrameConnection> at_balancer;
    std::unique_ptr<AnswerLine> line;
};

TEST_F(AnswerLineTest, much_for_one_user_neither_ends_the_link_nor_holds_up_others) {
    for (uint64_t i = 1; i <= 15; ++i) answer(1, i, 4 * mib);
    answer(2, 100, 50);
    ASSERT_TRUE(world.run_until([&] { return balancer_end.frames.size() == 16; }, Duration::seconds(60)));
    EXPECT_LE(place_of(100), 3u);
    EXPECT_EQ(balancer_end.closed, 0);
}

TEST_F(AnswerLineTest, who_has_most_waiting_gets_errors_for_its_newest) {
    at_balancer->pause_reading();
    for (uint64_t i = 1; i <= 30; ++i) answer(1, i, 4 * mib, i % 2 == 0);
    answer(2, 100, 4 * mib);
    EXPECT_FALSE(line->admit(UserId(1)));
    EXPECT_EQ(line->admit(UserId(1)).error().outcome, Outcome::not_applied);
    EXPECT_TRUE(line->admit(UserId(2)));
    at_balancer->resume_reading();
    ASSERT_TRUE(world.run_until([&] { return balancer_end.frames.size() == 31; }, Duration::seconds(60)));
    size_t errors = 0;
    for (const wire::Frame& frame : balancer_end.frames) {
        if (frame.attachments().size() == 4 * mib) continue;
        ++errors;
        const Result<wire::Response> response = wire::decode_response(frame.body, frame.head_bytes);
        ASSERT_TRUE(response);
        EXPECT_EQ(response->error.code, ErrorCode::overloaded);
        EXPECT_EQ(response->error.outcome, frame.request_id % 2 == 0 ? Outcome::unknown : Outcome::not_applied);
        EXPECT_GT(frame.request_id, 10u);
        EXPECT_LE(frame.request_id, 30u);
    }
    EXPECT_GT(errors, 10u);
    EXPECT_LT(errors, 18u);
    EXPECT_TRUE(line->admit(UserId(1)));
}

}  // namespace
}  // namespace quern::replica
