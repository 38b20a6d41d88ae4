#include "system/replica/host/peer_session.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <vector>

#include "sim/world/world.h"
#include "system/wire/handshake.h"
#include "tests/unit/replica/fake_node.h"

namespace quern::replica {
namespace {

using wire::FrameKind;

// The other end of the connection, and this one until the session takes it.
struct End final : link::FrameHandler {
    void on_frame(link::FrameConnection&, wire::Frame frame) override { frames.push_back(std::move(frame)); }
    void on_closed(link::FrameConnection&, const Error&) override { ++closed; }
    std::vector<wire::Frame> frames;
    int closed = 0;
};

struct PeerSessionTest : testing::Test {
    void SetUp() override {
        const link::FrameConnection::Options options{1 << 20, 0};
        listener = std::move(*env.network.listen({"node", 9}, [&, options](std::unique_ptr<Connection> stream) {
            auto accepted = std::make_unique<link::FrameConnection>(env, std::move(stream), options, nobody);
            accepted->start();
            connection = accepted.get();
            session = std::make_unique<PeerSession>(env, node, std::move(accepted), "balancer", [this] { ++ended; });
        }));
        there.network.connect({"node", 9}, [&, options](Result<std::unique_ptr<Connection>> stream) {
            asker = std::make_unique<link::FrameConnection>(there, std::move(*stream), options, asker_end);
            asker->start();
        });
        ASSERT_TRUE(world.run_until([&] { return session && asker; }, Duration::seconds(5)));
    }
    void send(FrameKind kind, uint64_t id, wire::Encoded message = {}) {
        asker->send(wire::encode_frame(kind, id, std::move(message.head), std::move(message.attachments)));
        wait();
    }
    void forward(uint64_t id) {
        wire::Forward forward;
        forward.header.kind = wire::ForwardHeader::Kind::drop_queue;
        send(FrameKind::forward, id, wire::encode(forward));
    }
    void relay(uint64_t id, wire::ForwardHeader::Answer asked = wire::ForwardHeader::Answer::short_one) {
        const wire::Relay relay{NodeId(3), FrameKind::forward, 1000, 0, {}, UserId(7), asked};
        send(FrameKind::relay, id, wire::encode_relay(relay, wire::encode(wire::Ping{})));
    }
    void answer(uint64_t number) {
        node.forwards.at(number)(wire::encode(wire::Response{}));
        wait();
    }
    void wait() { world.run_for(Duration::milliseconds(100)); }
    // What came back, by request.
    std::vector<std::pair<FrameKind, uint64_t>> answers() const {
        std::vector<std::pair<FrameKind, uint64_t>> answers;
        for (const wire::Frame& frame : asker_end.frames) answers.emplace_back(frame.kind, frame.request_id);
        return answers;
    }
    void expect_thrown_out() const {
        ASSERT_FALSE(asker_end.frames.empty());
        const Result<Error> reason = wire::decode_goodbye(asker_end.frames.back());
        ASSERT_TRUE(reason.has_value());
        EXPECT_EQ(reason->code, ErrorCode::protocol_error);
        EXPECT_EQ(asker_end.closed, 1);
        EXPECT_GE(ended, 1);
    }

    sim::World world{{.seed = 4}};
    Env& env = world.add_machine({.name = "node"}).env();
    Env& there = world.add_machine({.name = "balancer"}).env();
    FakeNode node;
    End nobody;
    End asker_end;
    std::unique_ptr<Listener> listener;
    std::unique_ptr<link::FrameConnection> asker;
    std::unique_ptr<PeerSession> session;
    link::FrameConnection* connection = nullptr;  // the session's
    int ended = 0;
};

using Answers = std::vector<std::pair<FrameKind, uint64_t>>;
using Numbers = std::vector<uint64_t>;

TEST_F(PeerSessionTest, news_of_leaders_are_not_sent_on_protocol_version_1) {
    const wire::Leading news{{{GroupId(1), Term(2)}}};
    connection->set_protocol_version(1);
    session->tell(news);
    wait();
    EXPECT_EQ(answers(), Answers{});
    connection->set_protocol_version(2);
    session->tell(news);
    wait();
    EXPECT_EQ(answers(), (Answers{{FrameKind::leading, 0}}));
}

TEST_F(PeerSessionTest, a_frame_that_does_not_decode_ends_the_connection) {
    send(FrameKind::forward, 1, {Buffer::copy_of("headhead"), {}});
    expect_thrown_out();
    forward(2);
    EXPECT_TRUE(node.forwards.empty());
}

TEST_F(PeerSessionTest, a_frame_of_another_port_ends_the_connection) {
    send(FrameKind::request, 1, {Buffer::copy_of("headhead"), {}});
    expect_thrown_out();
}

TEST_F(PeerSessionTest, a_request_id_that_is_under_way_ends_the_connection) {
    forward(1);
    relay(1);
    expect_thrown_out();
    EXPECT_TRUE(node.relays.empty());
}

TEST_F(PeerSessionTest, each_answer_goes_to_its_request) {
    forward(7);
    forward(8);
    answer(102);
    answer(101);
    EXPECT_EQ(answers(), (Answers{{FrameKind::forward_reply, 8}, {FrameKind::forward_reply, 7}}));
    forward(7);  // the id is free again
    answer(103);
    EXPECT_EQ(answers().size(), 3u);
    EXPECT_EQ(asker_end.closed, 0);
}

TEST_F(PeerSessionTest, a_cancel_takes_back_the_request_that_it_names) {
    forward(7);
    relay(8);
    forward(9);
    answer(103);
    send(FrameKind::cancel, 8);
    EXPECT_EQ(node.cancelled, Numbers{102});
    for (const uint64_t not_there : {8, 9, 10}) send(FrameKind::cancel, not_there);
    EXPECT_EQ(node.cancelled, Numbers{102});
    EXPECT_EQ(asker_end.closed, 0);
}

TEST_F(PeerSessionTest, a_relay_that_failed_is_told_with_whether_it_left) {
    relay(1);
    relay(2);
    node.relays.at(101)(fail(Error(ErrorCode::connection_refused).with_outcome(Outcome::not_applied)));
    node.relays.at(102)(fail(Error(ErrorCode::overloaded).with_outcome(Outcome::unknown)));
    wait();
    ASSERT_EQ(answers(), (Answers{{FrameKind::relay_failed, 1}, {FrameKind::relay_failed, 2}}));
    EXPECT_FALSE(wire::decode_relay_failed(asker_end.frames[0])->sent);
    EXPECT_FALSE(wire::decode_relay_failed(asker_end.frames[0])->no_room);
    EXPECT_TRUE(wire::decode_relay_failed(asker_end.frames[1])->sent);
    EXPECT_TRUE(wire::decode_relay_failed(asker_end.frames[1])->no_room);
}

TEST_F(PeerSessionTest, whoever_has_much_waiting_here_gets_no_more_messages_passed_on) {
    const size_t mib = 1024 * 1024;
    asker->pause_reading();
    for (uint64_t id = 1; id <= 8 * limits::link_window_bytes / mib; ++id) {
        relay(id);
        wire::Frame messages;
        messages.kind = FrameKind::forward_reply;
        messages.body = Buffer::copy_of(std::string(mib, 'x'));
        node.relays.at(100 + id)(std::move(messages));
    }
    const size_t before = node.relays.size();
    relay(90, wire::ForwardHeader::Answer::received_messages);
    EXPECT_EQ(node.relays.size(), before);
    relay(91);
    EXPECT_EQ(node.relays.size(), before + 1);
}

// Otherwise a client would be told that its change was not made, although it was.
TEST_F(PeerSessionTest, a_short_answer_that_has_no_room_leaves_its_request_in_doubt) {
    const Buffer large = Buffer::copy_of(std::string(1'000'000, 'x'));
    const uint64_t many = (limits::waiting_answers_bytes_max + 2 * limits::link_window_bytes) / large.size();
    const uint64_t doubtful = many + 1;
    for (uint64_t id = 1; id <= doubtful; ++id) forward(id);
    relay(doubtful + 1);
    for (uint64_t id = 1; id <= many; ++id) {
        wire::Encoded response = wire::encode(wire::Response{});
        response.attachments.append(large);
        node.forwards.at(100 + id)(std::move(response));
    }
    node.forwards.at(100 + doubtful)(wire::encode(wire::Response{}));
    wire::Frame messages;
    messages.kind = FrameKind::forward_reply;
    messages.body = large;
    node.relays.at(node.last)(std::move(messages));  // another user's, who has less waiting and so gets the room

    const std::vector<wire::Frame>& frames = asker_end.frames;
    const auto told = [&] {
        return std::find_if(frames.begin(), frames.end(), [&](const auto& f) { return f.request_id == doubtful; });
    };
    ASSERT_TRUE(world.run_until([&] { return told() != frames.end(); }, Duration::seconds(60)));
    const Result<wire::Response> response = wire::decode_response(told()->body, told()->head_bytes);
    ASSERT_TRUE(response.has_value());
    EXPECT_EQ(response->error.code, ErrorCode::overloaded);
    EXPECT_EQ(response->error.outcome, Outcome::unknown);
}

// The port takes them back one after the other, as there may be thousands.
TEST_F(PeerSessionTest, what_is_under_way_when_the_connection_closes_is_withdrawn) {
    for (const uint64_t id : {1, 2, 3, 4}) forward(id);
    asker->close();
    wait();
    EXPECT_EQ(ended, 1);
    EXPECT_TRUE(node.cancelled.empty());
    answer(102);  // nobody hears it
    EXPECT_TRUE(session->withdraw_one());
    EXPECT_EQ(node.cancelled, Numbers{101});
    session.reset();
    EXPECT_EQ(node.cancelled, (Numbers{101, 103, 104}));
}

TEST_F(PeerSessionTest, answers_may_come_after_the_session_has_gone) {
    send(FrameKind::query, 1, wire::encode(wire::Query(wire::GroupStatus{})));
    ASSERT_EQ(node.queries.size(), 1u);
    session.reset();
    node.queries[0]({});
    wait();
    EXPECT_TRUE(asker_end.frames.empty());
}

}  // namespace
}  // namespace quern::replica
