#include "system/replica/peers/peer_links.h"

#include <gtest/gtest.h>

#include "system/wire/relay_messages.h"
#include "tests/unit/replica/linked_node.h"

namespace quern::replica {
namespace {

using News = std::vector<std::string>;

struct PeerLinksTest : testing::Test {
    void SetUp() override {
        links.connect({3, 4});
        world.run_for(Duration::seconds(1));
        ASSERT_EQ(take_news(), (News{"made 2", "made 3"}));
    }
    News take_news() {
        News news = std::exchange(node.news, {});
        std::sort(news.begin(), news.end());
        return news;
    }
    void ping() {
        links.ping();
        world.run_for(Duration::milliseconds(100));
    }
    // Asks node 3 a question. Returns "answered", or the error.
    std::string ask_third() {
        std::string said = "nothing";
        links.ask(NodeId(3), wire::FrameKind::snapshot_chunk, wire::encode(wire::SnapshotChunk{}),
                  LinkedNode::of(world, "n1").clock.now() + Duration::seconds(1),
                  [&](const Result<wire::Frame>& frame) {
                      EXPECT_TRUE(!frame || frame->kind == wire::FrameKind::snapshot_reply);
                      outcome = frame ? Outcome::applied : frame.error().outcome;
                      said = frame ? "answered" : error_name(frame.error().code);
                  });
        world.run_for(Duration::seconds(2));
        return said;
    }

    sim::World world{{.seed = 4}};
    LinkedNode node{world};
    PeerLinks& links = node.links;
    Outcome outcome{};  // of the latest question
};

// Otherwise a leader would go on refusing messages because of a node that is away.
TEST_F(PeerLinksTest, a_peer_has_the_room_that_it_told_of_while_its_link_is_up) {
    node.second->room = {100, 0};
    ping();
    EXPECT_EQ(links.room(NodeId(2)), (Room{100, 0}));
    EXPECT_EQ(links.room(NodeId(3)), Room{});
    node.second.reset();
    world.run_for(Duration::milliseconds(100));
    EXPECT_EQ(links.connected(NodeId(2)), nullptr);
    EXPECT_EQ(links.room(NodeId(2)), Room{});
}

TEST_F(PeerLinksTest, questions_go_by_way_of_a_node_that_reaches_the_peer_while_the_link_is_down) {
    node.third.reset();
    world.run_for(Duration::milliseconds(100));
    EXPECT_EQ(ask_third(), "connection_refused");
    EXPECT_TRUE(node.second->frames.empty());

    node.second->reaches = {NodeId(1), NodeId(3)};
    ping();
    node.second->on_question = [this](const wire::Frame& frame) {
        const Result<wire::Relay> relay = wire::decode_relay(frame);
        ASSERT_TRUE(relay.has_value());
        EXPECT_EQ(relay->to, NodeId(3));
        EXPECT_EQ(relay->kind, wire::FrameKind::snapshot_chunk);
        EXPECT_LE(relay->deadline_ms, 1000);
        EXPECT_GT(relay->deadline_ms, 900);
        node.second->reply(frame, wire::FrameKind::snapshot_reply, wire::encode(wire::SnapshotReply{}));
    };
    EXPECT_EQ(ask_third(), "answered");
}

TEST_F(PeerLinksTest, a_question_that_could_not_be_passed_on_may_have_arrived) {
    node.third.reset();
    node.second->reaches = {NodeId(1), NodeId(3)};
    for (const bool sent : {false, true}) {
        ping();
        node.second->on_question = [&](const wire::Frame& frame) {
            node.second->reply(frame, wire::FrameKind::relay_failed, wire::encode(wire::RelayFailed{sent}));
        };
        EXPECT_EQ(ask_third(), sent ? "connection_reset" : "connection_refused");
        EXPECT_EQ(outcome, sent ? Outcome::unknown : Outcome::not_applied);
    }
}

TEST_F(PeerLinksTest, a_process_is_dead_once_nobody_listens_and_its_own_connection_is_silent) {
    node.hears = true;
    node.second.reset();
    world.run_for(Duration::seconds(5));
    News news = take_news();
    EXPECT_GT(std::erase(news, "lost 2"), 0u);
    EXPECT_EQ(news, News{});
    node.hears = false;
    links.session_ended(NodeId(2));
    links.session_ended(NodeId(2));
    EXPECT_EQ(take_news(), News{"gone 2"});  // reported once

    node.second.emplace(LinkedNode::of(world, "n2"), "n2", node.keys.current().peer);
    world.run_for(Duration::seconds(1));
    links.session_ended(NodeId(2));
    EXPECT_EQ(take_news(), News{"made 2"});
}

// A process that is being killed closes one connection after the other, and its port last.
TEST_F(PeerLinksTest, a_process_that_still_accepts_while_it_dies_is_soon_known_as_dead) {
    Env& dying = LinkedNode::of(world, "n2");
    node.second.reset();
    std::unique_ptr<Listener> port = std::move(*dying.network.listen(
        {"n2", 9}, [&](const std::unique_ptr<Connection>&) { dying.loop.post([&] { port.reset(); }); }));
    world.run_for(Duration::milliseconds(15));
    EXPECT_EQ(port, nullptr);
    const News news = take_news();
    EXPECT_EQ(std::count(news.begin(), news.end(), "gone 2"), 1);
}

TEST_F(PeerLinksTest, a_peer_that_connects_is_dialled_at_once) {
    for (int round = 0; round < 5; ++round) {
        node.second.reset();
        world.run_for(Duration::seconds(5));
        node.second.emplace(LinkedNode::of(world, "n2"), "n2", node.keys.current().peer);
        links.session_began(NodeId(2));
        world.run_for(Duration::milliseconds(20));
        EXPECT_NE(links.connected(NodeId(2)), nullptr) << round;
    }
}

TEST_F(PeerLinksTest, a_handshake_goes_on_however_often_the_peer_connects) {
    node.second.reset();
    world.run_for(Duration::seconds(5));
    node.second.emplace(LinkedNode::of(world, "n2"), "n2", node.keys.current().peer);
    for (int i = 0; i < 200; ++i) {
        links.session_began(NodeId(2));
        world.run_for(Duration::microseconds(100));
    }
    EXPECT_NE(links.connected(NodeId(2)), nullptr);
}

// Its port refuses connections, but it makes one itself. What it sends on that ends the doubt of the groups.
TEST_F(PeerLinksTest, a_peer_that_only_looked_dead_is_reported_again_when_it_dies) {
    node.second.reset();
    world.run_for(Duration::seconds(1));
    EXPECT_EQ(std::ranges::count(take_news(), "gone 2"), 1);
    node.hears = true;
    links.session_began(NodeId(2));
    world.run_for(Duration::seconds(1));
    EXPECT_EQ(std::ranges::count(take_news(), "gone 2"), 0);
    node.hears = false;
    links.session_ended(NodeId(2));
    EXPECT_EQ(take_news(), News{"gone 2"});
}

TEST_F(PeerLinksTest, a_new_process_is_not_taken_for_dead_because_of_the_old_one) {
    node.second.reset();
    world.run_for(Duration::seconds(1));
    take_news();
    node.second.emplace(LinkedNode::of(world, "n2"), "n2", node.keys.current().peer);
    node.second->process = 2;
    links.session_began(NodeId(2));
    links.session_ended(NodeId(2));
    world.run_for(Duration::seconds(1));
    EXPECT_EQ(take_news(), News{"made 2"});
}

TEST_F(PeerLinksTest, links_that_are_up_stay_whoever_connects) {
    for (const uint32_t id : {1, 2, 1001}) links.session_began(NodeId(id));  // we, a peer, a balancer
    world.run_for(Duration::seconds(1));
    EXPECT_EQ(take_news(), News{});
}

TEST_F(PeerLinksTest, a_peer_behind_a_cut_link_is_not_dead) {
    const auto [self, peer] = std::pair(world.find("n1")->index(), world.find("n2")->index());
    world.fabric().block(self, peer);
    world.fabric().block(peer, self);
    for (int i = 0; i < 10; ++i) {
        links.ping();
        world.run_for(Duration::milliseconds(500));
    }
    links.session_ended(NodeId(2));
    News news = take_news();
    EXPECT_GT(std::erase(news, "lost 2"), 0u);
    EXPECT_EQ(news, News{});
}

// The new process may have started so quickly that no connection was refused.
TEST_F(PeerLinksTest, another_process_that_answers_tells_that_the_first_is_dead) {
    for (const uint64_t process : {1, 2}) {
        node.second.reset();
        node.second.emplace(LinkedNode::of(world, "n2"), "n2", node.keys.current().peer);
        node.second->process = process;
        world.run_for(Duration::seconds(1));
        const News news = take_news();
        EXPECT_EQ(std::count(news.begin(), news.end(), "gone 2"), process == 1 ? 0 : 1);
        EXPECT_EQ(std::count(news.begin(), news.end(), "made 2"), 1);
    }
}

TEST_F(PeerLinksTest, who_does_not_answer_a_probe_is_dropped) {
    const Instant since = LinkedNode::of(world, "n1").clock.now();
    node.second->silent = true;
    links.probe();
    world.run_for(Duration::milliseconds(1900));
    EXPECT_EQ(links.silent_since(since), std::vector{NodeId(2)});
    EXPECT_EQ(take_news(), News{});
    world.run_for(Duration::milliseconds(200));
    EXPECT_EQ(take_news(), (News{"lost 2", "made 2"}));
}

TEST_F(PeerLinksTest, the_slowest_answer_is_that_of_the_slowest_peer_that_is_connected) {
    world.fabric().set_link(world.find("n2")->index(), world.find("n1")->index(),
                            {{Duration::milliseconds(40), {}, 0, {}}});
    for (int i = 0; i < 15; ++i) ping();
    EXPECT_GE(links.slowest_answer(), Duration::milliseconds(40));
    node.second.reset();
    world.run_for(Duration::milliseconds(100));
    EXPECT_LT(links.slowest_answer(), Duration::milliseconds(10));
}

TEST_F(PeerLinksTest, a_new_process_is_not_taken_for_slow_because_of_the_old_one) {
    const auto [peer, self] = std::pair(world.find("n2")->index(), world.find("n1")->index());
    world.fabric().set_link(peer, self, {{Duration::milliseconds(40), {}, 0, {}}});
    for (int i = 0; i < 15; ++i) ping();
    world.fabric().set_link(peer, self, {});
    for (const uint64_t process : {1, 2}) {
        node.second.reset();
        node.second.emplace(LinkedNode::of(world, "n2"), "n2", node.keys.current().peer);
        node.second->process = process;
        world.run_for(Duration::seconds(1));
        EXPECT_EQ(links.slowest_answer() >= Duration::milliseconds(40), process == 1);
    }
}

TEST_F(PeerLinksTest, the_answers_of_one_standstill_make_no_peer_slow) {
    world.find("n2")->pause();
    for (int i = 0; i < 14; ++i) ping();
    world.find("n2")->resume();
    for (int i = 0; i < 15; ++i) ping();
    EXPECT_EQ(take_news(), News{});
    EXPECT_LT(links.slowest_answer(), Duration::milliseconds(10));
}

TEST_F(PeerLinksTest, a_peer_cannot_say_how_long_its_answer_took) {
    node.second->echo_error = Duration::seconds(1'000'000);
    for (int i = 0; i < 15; ++i) ping();
    EXPECT_LT(links.slowest_answer(), Duration::milliseconds(10));
}

TEST_F(PeerLinksTest, a_distant_peer_is_slow_but_one_whose_pings_wait_behind_data_is_not) {
    const uint32_t own = world.find("n1")->index();
    world.fabric().set_link(own, world.find("n2")->index(), {.bytes_per_second = 3 << 20});
    const sim::LinkOptions distant{.latency = {Duration::milliseconds(200), {}, 0, {}}};
    world.fabric().set_link(own, world.find("n3")->index(), distant);
    wire::SnapshotChunk chunk;
    chunk.bytes = Buffer::copy_of(std::string(68 << 10, 'x'));
    const Clock& clock = LinkedNode::of(world, "n1").clock;
    for (int round = 0; round < 11; ++round) {
        links.ping();
        for (int i = 0; i < 25; ++i) {  // a little more than the link can carry
            links.ask(NodeId(2), wire::FrameKind::snapshot_chunk, wire::encode(chunk),
                      clock.now() + Duration::seconds(10), [](const Result<wire::Frame>&) {});
            world.run_for(Duration::milliseconds(20));
        }
    }
    EXPECT_GT(links.slowest_answer(), Duration::milliseconds(250)) << "the pings to node 2 waited";
    EXPECT_EQ(take_news(), News{});
    EXPECT_EQ(links.reachability().slow_peers(), std::vector{NodeId(3)});

    world.fabric().set_link(own, world.find("n2")->index(), distant);
    world.run_for(Duration::seconds(2));
    for (int i = 0; i < 5; ++i) ping();
    EXPECT_EQ(links.reachability().slow_peers(), (std::vector{NodeId(2), NodeId(3)})) << "earlier data does not count";
}

TEST_F(PeerLinksTest, new_keys_leave_links_as_they_are_unless_these_are_to_be_made_anew) {
    const std::vector<uint8_t> fresh(ClusterKeys::secret_bytes, 8);
    node.keys.replace({fresh});
    for (auto* peer : {&node.second, &node.third}) (*peer)->secret = node.keys.current().peer;
    links.keys_changed(false);
    world.run_for(Duration::seconds(1));
    EXPECT_EQ(take_news(), News{});
    links.keys_changed(true);
    world.run_for(Duration::seconds(1));
    EXPECT_EQ(take_news(), (News{"lost 2", "lost 3", "made 2", "made 3"}));
}

}  // namespace
}  // namespace quern::replica
