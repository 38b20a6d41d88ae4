// Tests how the Raft messages of one turn are put into frames.
#include <gtest/gtest.h>

#include <algorithm>
#include <memory>
#include <vector>

#include "sim/world/world.h"
#include "system/base/limits.h"
#include "system/replica/peers/outbox.h"
#include "system/wire/frame.h"
#include "tests/unit/replica/listening_peer.h"

namespace quern::replica {
namespace {

constexpr size_t mib = 1024 * 1024;

wire::RaftMessage append(size_t entries, size_t payload_bytes) {
    wire::RaftMessage append;
    append.message.kind = raft::MessageKind::append_request;
    MutableBuffer bytes(payload_bytes);
    std::fill_n(bytes.data(), payload_bytes, uint8_t{7});
    const Buffer payload = std::move(bytes).freeze();
    for (size_t i = 0; i < entries; ++i) {
        append.message.entries.push_back({LogIndex(i + 1), Term(1), raft::EntryKind::command, payload});
    }
    return append;
}

TEST(Outbox, little_goes_in_one_frame) {
    const std::vector<wire::RaftMessage> heartbeats(4096);
    EXPECT_EQ(messages_of_a_frame(heartbeats, limits::raft_frame_bytes_target), heartbeats.size());
    EXPECT_EQ(messages_of_a_frame(std::vector(3, append(2, mib)), limits::raft_frame_bytes_target), 3u);
}

// A node was away while many groups went on. What they all send it in one turn must not become a single frame, which
// the node would refuse again and again.
TEST(Outbox, much_goes_in_several_frames_each_of_which_the_peer_takes) {
    const std::vector<wire::RaftMessage> messages(40, append(2, mib - 64));
    EXPECT_EQ(messages_of_a_frame(messages, limits::raft_frame_bytes_target), 4u);
    std::span<const wire::RaftMessage> left = messages;
    while (!left.empty()) {
        const size_t count = messages_of_a_frame(left, limits::raft_frame_bytes_target);
        ASSERT_GT(count, 0u);
        const wire::Encoded encoded = wire::encode_raft(left.first(count));
        EXPECT_LE(encoded.head.size() + encoded.attachments.size(), limits::frame_bytes_max_peer);
        left = left.subspan(count);
    }
}

TEST(Outbox, a_message_that_is_large_alone_goes_alone) {
    const std::vector<wire::RaftMessage> messages(2, append(1, limits::entry_bytes_max));
    EXPECT_EQ(messages_of_a_frame(messages, limits::raft_frame_bytes_target), 1u);
    const wire::Encoded encoded = wire::encode_raft(std::span(messages).first(1));
    EXPECT_LE(encoded.head.size() + encoded.attachments.size(), limits::frame_bytes_max_peer);
}

// A peer that stores the messages that it gets.
struct Peer final : ListeningPeer {
    explicit Peer(Env& env) : ListeningPeer(env, "peer") {}
    void on_frame(link::FrameConnection&, wire::Frame frame) override {
        const Result<std::vector<wire::RaftMessage>> messages = wire::decode_raft(frame);
        ASSERT_TRUE(messages.has_value());
        ++frames;
        for (const wire::RaftMessage& message : *messages) numbers.push_back(message.message.index.value);
    }
    size_t frames = 0;
    std::vector<uint64_t> numbers;  // of the messages that came
};

struct OutboxToPeer : testing::Test, link::LinkHandler {
    void on_link_up(link::Link&, const wire::HelloReply&) override {}
    void on_link_down(link::Link&, const Error&) override { ++downs; }
    void on_link_frame(link::Link&, wire::Frame) override {}
    link::Link::Options options() {
        link::Link::Options options;
        options.endpoint = {"peer", 9};
        options.port = wire::Port::peer;
        options.name = "self";
        options.secret = {1};
        options.frame_bytes_max = limits::frame_bytes_max_peer;
        return options;
    }
    void SetUp() override {
        link.start();
        ASSERT_TRUE(world.run_until([&] { return link.up(); }, Duration::seconds(5)));
        outbox.set_link(NodeId(2), &link);
    }
    // Adds appends that are numbered from 0 on.
    void add_appends(size_t count, size_t bytes) {
        raft::Message message = append(1, bytes).message;
        message.to = NodeId(2);
        for (size_t i = 0; i < count; ++i) {
            message.index = LogIndex(i);
            outbox.add(Uuid{}, message);
        }
    }

    // Sends two frames with a pause between them and repeats the first one. Returns the numbers of the messages that
    // came.
    std::vector<uint64_t> numbers_if_repeated(Duration pause) {
        world.fault_points().set(FaultPoint::frame_repeated, 1'000'000);
        add_appends(1, 10);
        outbox.flush();
        world.fault_points().silence();
        world.run_for(pause);
        add_appends(2, 10);
        outbox.flush();
        world.run_for(Duration::seconds(1));
        return peer.numbers;
    }

    sim::World world{{.seed = 3}};
    sim::Machine& self = world.add_machine({.name = "self"});
    Peer peer{world.add_machine({.name = "peer"}).env()};
    link::Link link{self.env(), options(), *this};
    Outbox outbox{self.env(), NodeId(1), nullptr, [](NodeId) { return NodeId{}; }};
    int downs = 0;
};

TEST_F(OutboxToPeer, frames_of_one_turn_come_in_order) {
    add_appends(9, 3 * mib);
    outbox.flush();
    ASSERT_TRUE(world.run_until([&] { return peer.numbers.size() == 9; }, Duration::seconds(60)));
    EXPECT_EQ(peer.frames, 5u);
    EXPECT_TRUE(std::is_sorted(peer.numbers.begin(), peer.numbers.end()));
}

// There is more to send than the link may queue. The rest is lost, as on a network, but small messages still leave.
TEST_F(OutboxToPeer, a_full_link_is_spared_entries_and_stays) {
    constexpr size_t fits = limits::connection_out_bytes_max / 2 / mib - 1;
    add_appends(3 * fits, mib);
    raft::Message heartbeat;
    heartbeat.kind = raft::MessageKind::heartbeat_request;
    heartbeat.to = NodeId(2);
    heartbeat.index = LogIndex(1000);
    outbox.flush();
    outbox.add(Uuid{}, heartbeat);
    add_appends(1, 7 * mib);  // in one frame with the heartbeats
    heartbeat.index = LogIndex(1001);
    outbox.add(Uuid{}, heartbeat);
    outbox.flush();
    world.run_for(Duration::seconds(60));
    // Heartbeats overtake appends that have not left yet.
    const auto first = std::find(peer.numbers.begin(), peer.numbers.end(), 1000u);
    ASSERT_NE(first, peer.numbers.end());
    EXPECT_LT(first - peer.numbers.begin(), 20);
    EXPECT_EQ(*std::next(first), 1001u);
    EXPECT_LE(peer.numbers.size(), fits + 2);
    EXPECT_GE(peer.numbers.size(), fits / 2);
    EXPECT_EQ(downs, 0);
}

TEST_F(OutboxToPeer, an_empty_append_does_not_overtake_entries) {
    add_appends(8, mib);
    outbox.flush();
    raft::Message empty = append(0, 0).message;
    empty.to = NodeId(2);
    empty.index = LogIndex(1000);
    outbox.add(Uuid{}, empty);
    outbox.flush();
    world.run_for(Duration::seconds(60));
    ASSERT_EQ(peer.numbers.size(), 9u);
    EXPECT_EQ(peer.numbers.back(), 1000u);
}

// The simulator uses this to make frames arrive late.
TEST_F(OutboxToPeer, a_frame_that_is_repeated_comes_after_a_later_one) {
    EXPECT_EQ(numbers_if_repeated(Duration::milliseconds(100)), (std::vector<uint64_t>{0, 0, 1, 0}));
}

TEST_F(OutboxToPeer, a_network_that_is_well_again_holds_no_frame_back) {
    EXPECT_EQ(numbers_if_repeated(Duration::seconds(10)), (std::vector<uint64_t>{0, 0, 1}));
}

}  // namespace
}  // namespace quern::replica
