#include "system/replica/host/peer_port.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <memory>
#include <optional>
#include <vector>

#include "sim/world/world.h"
#include "system/base/limits.h"
#include "system/link/link.h"
#include "system/link/node_name.h"
#include "tests/unit/metadata/catalogue_fixture.h"
#include "tests/unit/replica/fake_node.h"

namespace quern::replica {
namespace {

using Groups = std::vector<wire::Leading::Group>;
using Nodes = std::vector<NodeId>;

// Another node, which connects to the port.
struct Dialler final : link::LinkHandler {
    Dialler(Env& env, const std::string& name, const std::vector<uint8_t>& secret)
        : link(env, options(name, secret), *this) {
        link.start();
    }
    static link::Link::Options options(const std::string& name, const std::vector<uint8_t>& secret) {
        link::Link::Options options;
        options.endpoint = {"node", 9};
        options.port = wire::Port::peer;
        options.name = name;
        options.secret = secret;
        options.frame_bytes_max = limits::frame_bytes_max_peer;
        return options;
    }
    void on_link_up(link::Link&, const wire::HelloReply&) override {}
    void on_link_down(link::Link&, const Error& reason) override { downs.push_back(reason); }
    void on_link_frame(link::Link&, wire::Frame frame) override { told.push_back(wire::decode_leading(frame)->groups); }
    void forward() {
        wire::Forward forward;
        forward.header.kind = wire::ForwardHeader::Kind::drop_queue;
        link.request(wire::FrameKind::forward, wire::encode(forward), Instant::never(),
                     [](const Result<wire::Frame>&) {});
    }
    std::vector<Error> downs;
    std::vector<Groups> told;
    link::Link link;
};

struct PeerPortTest : testing::Test {
    void SetUp() override {
        options.peer_at = {"node", 9};
        options.keys = &keys;
        port.emplace(env, options, view, node,
                     PeerPort::SessionEvents{.on_began = [this](NodeId id) { came.push_back(id); },
                                             .on_ended = [this](NodeId id) { left.push_back(id); }});
        ASSERT_TRUE(port->open());
    }
    static std::vector<uint8_t> secret(uint8_t byte) { return std::vector<uint8_t>(ClusterKeys::secret_bytes, byte); }
    static std::string name_of(uint32_t id, uint64_t disk) { return link::to_string({NodeId(id), NodeUuid{77, disk}}); }
    // Returns once the node is in or was refused.
    std::unique_ptr<Dialler> dial(const std::string& name, uint8_t secret_byte = 1) {
        auto dialler = std::make_unique<Dialler>(there, name, ClusterKeys({secret(secret_byte)}).current().peer);
        world.run_until([&] { return dialler->link.up() || !dialler->downs.empty(); }, Duration::seconds(5));
        return dialler;
    }
    std::unique_ptr<Dialler> dial(uint32_t id) { return dial(name_of(id, id)); }
    void lead(uint32_t group, uint64_t term) {
        raft::Status status;
        status.term = Term(term);
        status.leader_ready = true;
        port->status_changed(GroupId(group), status);
        wait();
    }
    // Tells the port of a newer record of node 2.
    void learn(metadata::NodeStateKind state, NodeId certificate = {}) {
        metadata::NodeRecord record = metadata::make_node(2);
        record.state = state;
        record.certificate = certificate;
        record.version = view.node(record.id) == nullptr ? CatalogueVersion(1) : view.node(record.id)->version.next();
        view.take(std::vector{record});
        port->nodes_changed();
        wait();
    }
    void wait() { world.run_for(Duration::milliseconds(100)); }

    sim::World world{{.seed = 4}};
    Env& env = world.add_machine({.name = "node"}).env();
    Env& there = world.add_machine({.name = "there"}).env();
    ClusterKeys keys{{secret(1), secret(2)}};
    HostOptions options;
    ClusterView view;
    FakeNode node;
    Nodes came;
    Nodes left;
    std::optional<PeerPort> port;
};

// --- who may come in

TEST_F(PeerPortTest, nodes_come_in_by_any_secret_of_the_cluster_and_nobody_else) {
    for (const uint8_t known : {uint8_t{1}, uint8_t{2}}) EXPECT_TRUE(dial(name_of(2, 2), known)->link.up());
    for (const auto& stranger : {dial(name_of(2, 2), 3), dial("QKROOT", 1)}) {
        ASSERT_FALSE(stranger->downs.empty());
        EXPECT_EQ(stranger->downs[0].code, ErrorCode::unauthenticated);
    }
    EXPECT_EQ(came, (Nodes{NodeId(2), NodeId(2)}));
}

// It has forgotten what it promised.
TEST_F(PeerPortTest, a_node_whose_disk_is_another_one_than_the_catalogue_knows_is_refused) {
    metadata::Catalogue catalogue;
    catalogue.begin_entry(LogIndex(1), ClusterTime{1});
    catalogue.apply(metadata::Command{{}, UserId(1), metadata::make_bootstrap(3)});
    ASSERT_EQ(catalogue.find_node(NodeId(2))->uuid, (NodeUuid{77, 2}));
    view.take(catalogue);
    EXPECT_TRUE(dial(name_of(2, 2))->link.up());
    const auto wiped = dial(name_of(2, 5));
    ASSERT_FALSE(wiped->downs.empty());
    EXPECT_NE(wiped->downs[0].detail.find("another disk"), std::string::npos) << wiped->downs[0].detail;
    EXPECT_TRUE(dial(name_of(4, 4))->link.up()) << "the catalogue does not know this node yet";
}

TEST_F(PeerPortTest, a_removed_node_loses_its_session_and_is_told_why_when_it_comes_again) {
    const auto before = dial(2);
    learn(metadata::NodeStateKind::lost);
    EXPECT_TRUE(before->downs.empty());
    learn(metadata::NodeStateKind::removed);
    EXPECT_EQ(left, Nodes{NodeId(2)});
    const auto again = dial(2);
    ASSERT_FALSE(again->downs.empty());
    EXPECT_EQ(again->downs[0].code, ErrorCode::data_foreign);
    EXPECT_EQ(again->downs[0].detail, was_removed(NodeId(2)).detail);
    EXPECT_EQ(came, Nodes{NodeId(2)});
}

// It may be the last disk of another cluster with the same id.
TEST_F(PeerPortTest, another_disk_than_the_removed_one_is_not_told_that_it_was_removed) {
    learn(metadata::NodeStateKind::removed);
    const auto other = dial(name_of(2, 5));
    ASSERT_FALSE(other->downs.empty());
    EXPECT_EQ(other->downs[0].detail, has_another_disk(NodeId(2)).detail);
}

TEST_F(PeerPortTest, a_node_comes_in_only_with_the_certificate_that_its_record_names) {
    learn(metadata::NodeStateKind::active, NodeId(7));
    EXPECT_TRUE(dial(link::to_string({NodeId(2), NodeUuid{77, 2}, NodeId(7)}))->link.up());
    for (const NodeId other : {NodeId{}, NodeId(8)}) {
        const auto refused = dial(link::to_string({NodeId(2), NodeUuid{77, 2}, other}));
        ASSERT_FALSE(refused->downs.empty());
        EXPECT_EQ(refused->downs[0].code, ErrorCode::certificate_refused);
    }
}

TEST_F(PeerPortTest, a_balancer_is_not_taken_for_the_node_that_has_its_number) {
    learn(metadata::NodeStateKind::removed);
    const Instant before = env.clock.now();
    const auto balancer = dial(link::to_string({NodeId(2), NodeUuid{}}));
    EXPECT_TRUE(balancer->link.up());
    EXPECT_FALSE(port->heard_from(NodeId(2), before));
    balancer->link.stop();
    wait();
    EXPECT_TRUE(came.empty() && left.empty());
}

// --- news

TEST_F(PeerPortTest, all_who_are_connected_hear_which_groups_the_node_leads) {
    std::vector<Groups> beside;  // what the balancer in the same process hears
    port->watch_leading([&](const wire::Leading& news) { beside.push_back(news.groups); });
    lead(1, 4);
    const auto second = dial(2);
    lead(2, 5);
    const auto third = dial(3);
    wait();
    const Groups first_news{{GroupId(1), Term(4)}};
    const Groups second_news{{GroupId(2), Term(5)}};
    EXPECT_EQ(beside, (std::vector<Groups>{first_news, second_news}));
    EXPECT_EQ(second->told, (std::vector<Groups>{first_news, second_news}));
    EXPECT_EQ(third->told, (std::vector<Groups>{{first_news[0], second_news[0]}}));
}

TEST_F(PeerPortTest, a_node_is_heard_when_it_sends_something) {
    const Instant before = env.clock.now();
    const auto second = dial(2);
    EXPECT_TRUE(port->heard_from(NodeId(2), before));
    EXPECT_FALSE(port->heard_from(NodeId(3), before));
    wait();
    const Instant later = env.clock.now();
    EXPECT_FALSE(port->heard_from(NodeId(2), later));
    second->forward();
    wait();
    EXPECT_TRUE(port->heard_from(NodeId(2), later));
}

// --- the end of sessions

TEST_F(PeerPortTest, what_a_lost_node_has_asked_for_is_cancelled_a_slice_each_turn) {
    const auto second = dial(2);
    for (int i = 0; i < 300; ++i) second->forward();
    ASSERT_TRUE(world.run_until([&] { return node.forwards.size() == 300; }, Duration::seconds(5)));
    second->link.stop();
    size_t most = 0;
    size_t before = 0;
    const sim::SimTime until = world.now() + Duration::seconds(1);
    while (world.scheduler().step_until(until)) {
        most = std::max(most, node.cancelled.size() - before);
        before = node.cancelled.size();
    }
    EXPECT_EQ(node.cancelled.size(), 300u);
    EXPECT_LE(most, 128u);
    EXPECT_EQ(left, Nodes{NodeId(2)});
}

TEST_F(PeerPortTest, all_nodes_hear_why_their_sessions_end) {
    const auto second = dial(2);
    const auto third = dial(3);
    port->end_sessions(Error(ErrorCode::unavailable, "the node stops"));
    wait();
    for (const Dialler* each : {second.get(), third.get()}) {
        ASSERT_FALSE(each->downs.empty());
        EXPECT_EQ(each->downs[0].code, ErrorCode::unavailable);
    }
    EXPECT_EQ(left, (Nodes{NodeId(2), NodeId(3)}));
}

TEST_F(PeerPortTest, that_is_destroyed_cancels_each_request_once) {
    const auto second = dial(2);
    const auto third = dial(3);
    for (Dialler* each : {second.get(), third.get()}) {
        for (int i = 0; i < 2; ++i) each->forward();
        wait();
    }
    ASSERT_EQ(node.forwards.size(), 4u);
    second->link.stop();
    ASSERT_TRUE(world.run_until([&] { return !left.empty(); }, Duration::seconds(1)));
    EXPECT_TRUE(node.cancelled.empty());  // this would follow in the next turn
    port.reset();
    wait();
    std::sort(node.cancelled.begin(), node.cancelled.end());
    EXPECT_EQ(node.cancelled, (std::vector<uint64_t>{101, 102, 103, 104}));
    EXPECT_EQ(left, Nodes{NodeId(2)});
}

}  // namespace
}  // namespace quern::replica
