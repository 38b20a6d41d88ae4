// Tests a link with very many requests under way, which end together.
#include <gtest/gtest.h>

#include "sim/world/world.h"
#include "system/base/tuning.h"
#include "system/link/acceptor.h"
#include "system/link/link.h"
#include "tests/turn_meter.h"

namespace quern::link {
namespace {

constexpr size_t many = 20'000;

struct ManyRequests : testing::Test, LinkHandler, AcceptorHandler, FrameHandler {
    void SetUp() override {
        ASSERT_TRUE(acceptor.start());
        link.start();
        ASSERT_TRUE(world.run_until([&] { return session != nullptr && link.up(); }, Duration::seconds(5)));
    }
    Link::Options options() const {
        Link::Options options;
        options.endpoint = {"b", 9};
        options.name = "key";
        options.secret = {1};
        options.frame_bytes_max = 1024;
        return options;
    }
    uint64_t ask(Instant deadline = Instant::never(), UserId user = {}) {
        return link.request(
            wire::FrameKind::request, {Buffer::copy_of("headhead"), {}}, deadline,
            [this, user](Result<wire::Frame> frame) {
                meter.count();
                codes.push_back(frame ? ErrorCode::ok : frame.error().code);
                users.push_back(user);
            },
            user);
    }
    void wait_for_all() {
        ASSERT_TRUE(world.run_until([this] { return codes.size() == many; }, Duration::seconds(30)));
    }
    auto count(ErrorCode code) const { return std::count(codes.begin(), codes.end(), code); }

    void on_link_up(Link&, const wire::HelloReply&) override {}
    void on_link_down(Link&, const Error&) override {}
    void on_link_frame(Link&, wire::Frame) override {}
    wire::HelloReply greeting() override { return {}; }
    void find_secret(const std::string&, const std::string&, Callback<void(Result<Secrets>)> done) override {
        done(Secrets{{1}});
    }
    void on_session(std::unique_ptr<FrameConnection> connection, const std::string&) override {
        session = std::move(connection);
        session->set_handler(*this);
    }
    void on_frame(FrameConnection&, wire::Frame) override {}
    void on_closed(FrameConnection&, const Error&) override {}

    sim::World world{{.seed = 8}};
    sim::Machine& a = world.add_machine({.name = "a"});
    sim::Machine& b = world.add_machine({.name = "b"});
    TurnMeter meter{a.env()};
    Acceptor acceptor{b.env(), {.at = {"b", 9}}, *this};
    Link link{a.env(), options(), *this};
    std::unique_ptr<FrameConnection> session;
    std::vector<ErrorCode> codes;
    std::vector<UserId> users;  // whose requests ended
};

TEST_F(ManyRequests, time_out_a_slice_each_turn) {
    const Instant deadline = a.env().clock.now() + Duration::seconds(2);
    for (size_t i = 0; i < many; ++i) ask(deadline);
    wait_for_all();
    EXPECT_LE(meter.most(), Tuning{}.link_requests_ended_per_turn);
    EXPECT_EQ(count(ErrorCode::timed_out), many);
    EXPECT_TRUE(link.up());
}

TEST_F(ManyRequests, hear_of_a_lost_connection_a_slice_each_turn) {
    for (size_t i = 0; i < many; ++i) ask();
    world.run_for(Duration::seconds(1));
    link.stop();
    EXPECT_EQ(link.outstanding(), many);  // they are put in order first
    wait_for_all();
    EXPECT_LE(meter.most(), Tuning{}.link_requests_ended_per_turn);
    EXPECT_EQ(count(ErrorCode::connection_closed), many);
    EXPECT_EQ(link.outstanding(), 0u);
}

TEST_F(ManyRequests, of_one_user_do_not_keep_another_waiting_for_his_error) {
    for (size_t i = 0; i < many - 2; ++i) ask(Instant::never(), UserId(1));
    for (int i = 0; i < 2; ++i) ask(Instant::never(), UserId(2));
    link.stop();
    wait_for_all();
    const auto last = std::find(users.rbegin(), users.rend(), UserId(2));
    EXPECT_LT(users.rend() - last, 6);
}

TEST_F(ManyRequests, that_are_cancelled_hear_nothing_though_the_connection_was_lost) {
    std::vector<uint64_t> requests;
    for (size_t i = 0; i < many; ++i) requests.push_back(ask());
    session.reset();
    ASSERT_TRUE(world.run_until([&] { return !link.up(); }, Duration::seconds(5)));
    for (size_t i = Tuning{}.link_requests_ended_per_turn; i < many; ++i) link.cancel(requests[i]);
    world.run_for(Duration::milliseconds(1));
    EXPECT_EQ(codes.size(), Tuning{}.link_requests_ended_per_turn);
    EXPECT_EQ(link.outstanding(), 0u);
}

// The client library cancels a call by destroying it, so a later callback would run on freed memory.
TEST_F(ManyRequests, that_are_cancelled_hear_nothing_though_their_error_is_on_its_way) {
    const uint64_t lost = ask();
    const uint64_t late = ask(a.env().clock.now() + Duration::milliseconds(10));
    ASSERT_TRUE(world.run_until([&] { return link.outstanding() == 1; }, Duration::seconds(1)));
    EXPECT_TRUE(link.cancel(late));
    session.reset();
    ASSERT_TRUE(world.run_until([&] { return !link.up(); }, Duration::seconds(5)));
    EXPECT_TRUE(link.cancel(lost));
    EXPECT_FALSE(link.cancel(ask()));
    world.run_for(Duration::milliseconds(1));
    EXPECT_TRUE(codes.empty());
}

// The first request that is due is answered; the others end at their own times.
TEST_F(ManyRequests, end_at_their_own_deadlines) {
    const Instant now = a.env().clock.now();
    for (int i = 10; i > 0; --i) ask(now + Duration::seconds(i));
    link.cancel(10);
    for (size_t i = 1; i <= 10; ++i) {
        world.run_for(Duration::seconds(1) + Duration::nanoseconds(1));
        EXPECT_EQ(codes.size(), i == 1 ? 0 : i - 1);
    }
}

}  // namespace
}  // namespace quern::link
