// Tests a whole cluster in the simulator, from the outside.
#include "system/client/client.h"
#include "system/replica/service/queue_service.h"
#include "tests/unit/node/cluster_fixture.h"
#include "tests/unit/node/quiet_observer.h"

namespace quern::sim {
namespace {

// One of the three nodes leads nothing.
struct TwoGroups : ClusterFixture {
    TwoGroups() : ClusterFixture({.data_groups = 1}) {}
};

TEST_F(ClusterFixture, a_message_is_sent_received_and_deleted) {
    send("hello");
    auto messages = receive(0);
    ASSERT_EQ(messages.size(), 1u);
    EXPECT_EQ(messages[0].content.text(), "hello");
    wire::DeleteRequest deletion;
    deletion.receipts.push_back(messages[0].receipt);
    auto deleted = client.call("orders", deletion);
    ASSERT_TRUE(deleted.has_value());
    EXPECT_EQ(std::get<wire::DeleteResponse>(deleted->body).results[0], ErrorCode::ok);
    EXPECT_TRUE(receive(0).empty());
}

// scenarios.md O4: the leader has room, but a majority has none.
TEST_F(ClusterFixture, sends_are_refused_while_no_majority_has_room) {
    send("before");
    auto status = client.call("orders", wire::QueueStatusRequest{});
    ASSERT_TRUE(status.has_value());
    const NodeId leader = std::get<wire::QueueStatusResponse>(status->body).leader;
    auto set_full = [&](size_t count, bool full) {
        for (size_t i = 0; count > 0 && i < cluster.storage_machines().size(); ++i) {
            if (i + 1 == leader.value) continue;
            cluster.storage_machines()[i]->disk().set_full(full);
            --count;
        }
        // Nodes need less time to notice a full disk and to report it.
        world.run_for(Duration::seconds(8));
    };
    set_full(1, true);
    send("one full follower");
    set_full(2, true);
    auto refused = client.call("orders", send_request("no room"));
    ASSERT_TRUE(refused.has_value());
    EXPECT_EQ(refused->error.code, ErrorCode::insufficient_storage) << refused->error.to_string();
    EXPECT_EQ(refused->error.outcome, Outcome::not_applied);
    // Requests that free room are served.
    EXPECT_EQ(receive(0).size(), 2u);
    set_full(2, false);
    send("after");
}

TEST_F(ClusterFixture, sends_are_refused_while_a_majority_needs_the_full_follower) {
    send("before");
    const auto status = client.call("orders", wire::QueueStatusRequest{});
    ASSERT_TRUE(status.has_value());
    const uint32_t leader = std::get<wire::QueueStatusResponse>(status->body).leader.value;
    Machine& dead = *cluster.storage_machines()[leader % 3];
    dead.kill();
    world.run_for(Duration::seconds(3));
    send("with one node down");
    cluster.storage_machines()[(leader + 1) % 3]->disk().set_full(true);
    world.run_for(Duration::seconds(8));
    const auto refused = client.call("orders", send_request("no room"));
    ASSERT_TRUE(refused.has_value());
    EXPECT_EQ(refused->error.code, ErrorCode::insufficient_storage) << refused->error.to_string();
    EXPECT_EQ(refused->error.outcome, Outcome::not_applied);
    EXPECT_NE(refused->error.detail.find("unreachable"), std::string::npos) << refused->error.detail;
    EXPECT_GT(refused->error.actual, refused->error.limit);
    dead.start();
    world.run_for(Duration::seconds(8));
    send("after");
}

TEST_F(ClusterFixture, a_leader_whose_disk_alone_is_full_gives_up_its_office) {
    send("before");
    for (const GroupId group : {GroupId(1), GroupId(2)}) {
        Machine& full = leading_machine(group);
        full.disk().set_full(true);
        world.run_for(Duration::seconds(8));  // nodes need less time to notice, to report and to transfer leadership
        EXPECT_NE(&leading_machine(group), &full);
        send("the others have room");
        full.disk().set_full(false);
        world.run_for(Duration::seconds(8));
    }
}

TEST_F(ClusterFixture, leadership_is_never_handed_to_a_full_disk) {
    send("before");
    Machine& leader = leading_machine();
    Machine* full = cluster.storage_machines()[0];
    if (full == &leader) full = cluster.storage_machines()[1];
    full->disk().set_full(true);
    world.run_for(Duration::seconds(8));
    leader.disk().set_stuck(true);
    client.begin("orders", send_request("which its disk never finishes"));
    for (int i = 0; i < 800; ++i) {
        world.run_for(Duration::milliseconds(10));
        ASSERT_NE(cluster.leader_of(GroupId(1)), cluster.host_on(*full)) << i;
    }
    EXPECT_NE(&leading_machine(), &leader);
}

TEST_F(ClusterFixture, a_leader_whose_disk_is_stuck_gives_up_its_office) {
    send("before");
    const auto leader = [this] {
        auto status = client.call("orders", wire::QueueStatusRequest{});
        return status ? std::get<wire::QueueStatusResponse>(status->body).leader : NodeId{};
    };
    const NodeId stuck = leader();
    ASSERT_TRUE(stuck);
    cluster.storage_machines()[stuck.value - 1]->disk().set_stuck(true);
    send("the others have disks");  // the disks of the others are a majority, so the message is kept
    world.run_for(Duration::seconds(8));
    EXPECT_NE(leader(), stuck);
    EXPECT_EQ(receive(0).size(), 2u);
    cluster.storage_machines()[stuck.value - 1]->disk().set_stuck(false);
    send("after");
}

TEST_F(ClusterFixture, an_acknowledged_message_survives_the_death_of_the_leader) {
    send("precious");
    auto status = client.call("orders", wire::QueueStatusRequest{});
    ASSERT_TRUE(status.has_value());
    const NodeId leader = std::get<wire::QueueStatusResponse>(status->body).leader;
    cluster.storage_machines()[leader.value - 1]->power_loss();
    auto messages = receive(5000);
    ASSERT_EQ(messages.size(), 1u);
    EXPECT_EQ(messages[0].content.text(), "precious");
}

TEST_F(ClusterFixture, everything_survives_a_power_loss_of_all_nodes) {
    for (int i = 0; i < 20; ++i) send("message " + std::to_string(i));
    for (Machine* machine : cluster.machines()) machine->power_loss();
    world.run_for(Duration::seconds(1));
    for (Machine* machine : cluster.machines()) machine->start();
    ASSERT_TRUE(cluster.wait_healthy(Duration::seconds(20)));
    ASSERT_TRUE(cluster.start_failures().empty()) << cluster.start_failures()[0].error.to_string();
    // The client's old connection is half open, which the first call finds out.
    client.call("orders", wire::QueueStatusRequest{});
    ASSERT_TRUE(client.connect());
    EXPECT_EQ(receive(1000).size() + receive(1000).size(), 20u);
}

TEST_F(ClusterFixture, a_waiting_receive_gets_a_message_that_is_sent_later) {
    DirectClient other(world, "c2", cluster.client_endpoints()[1]);
    ASSERT_TRUE(other.connect());
    wire::ReceiveRequest request;
    request.wait_ms = 3000;
    auto poll = other.begin("orders", request);
    world.run_for(Duration::milliseconds(700));
    ASSERT_FALSE(poll->done);
    const SimTime before = world.now();
    send("at last");
    ASSERT_TRUE(world.run_until([&] { return poll->done; }, Duration::seconds(1)));
    EXPECT_LT(world.now() - before, Duration::milliseconds(200));
    ASSERT_TRUE(poll->answer.has_value());
    const auto& messages = std::get<wire::ReceiveResponse>(poll->answer->body).messages;
    ASSERT_EQ(messages.size(), 1u);
    EXPECT_EQ(messages[0].content.text(), "at last");
}

// A snapshot brings many large bodies. They must not go in one frame, which no peer would accept.
struct LargeBodies : ClusterFixture {
    LargeBodies() : ClusterFixture({.data_groups = 1, .snapshot_entries = 50, .segment_bytes = 4u << 20}) {}
};
TEST_F(LargeBodies, come_with_a_snapshot) {
    auto status = client.call("orders", wire::QueueStatusRequest{});
    ASSERT_TRUE(status.has_value());
    const NodeId leader = std::get<wire::QueueStatusResponse>(status->body).leader;
    Machine& behind = *cluster.storage_machines()[leader.value % 3];
    behind.kill();
    const std::string body(240'000, 'x');
    for (int i = 0; i < 180; ++i) send(body);
    behind.start();
    const auto index_on = [this](const Machine& machine) {
        const auto* host = cluster.host_on(machine);
        const auto* data = host != nullptr ? host->data(GroupId(1)) : nullptr;
        return data != nullptr ? data->index() : LogIndex{};
    };
    const LogIndex last = index_on(*cluster.storage_machines()[leader.value - 1]);
    EXPECT_GE(last, LogIndex(180));
    EXPECT_TRUE(world.run_until([&] { return index_on(behind) >= last; }, Duration::seconds(20)));
}

// A peer that was away needs snapshots of all groups. They must not all be sent at once, which would fill its link.
struct SnapshotsCounted final : QuietObserver {
    void activity(NodeId self, GroupId group, replica::Activity activity, bool on) override {
        if (activity != replica::Activity::sending_snapshot) return;
        if (on) {
            sending[self].insert(group);
        } else {
            sending[self].erase(group);
        }
        most = std::max(most, sending[self].size());
    }
    std::map<NodeId, std::set<GroupId>> sending;
    size_t most = 0;
};
struct WithSnapshotsCounted {
    SnapshotsCounted counted;
};
struct ManyGroups : WithSnapshotsCounted, ClusterFixture {
    ManyGroups() : ClusterFixture({.data_groups = 16, .snapshot_entries = 20, .observer = &counted}) {}
};
TEST_F(ManyGroups, send_a_peer_four_snapshots_at_a_time) {
    Machine& behind = *cluster.storage_machines()[2];
    behind.kill();
    for (int queue = 0; queue < 16; ++queue) {
        const std::string name = "q" + std::to_string(queue);
        ASSERT_TRUE(client.call(name, wire::CreateQueueRequest{}).has_value());
        for (int i = 0; i < 60; ++i) ASSERT_TRUE(client.call(name, send_request("x")).has_value());
    }
    const auto all_have_caught_up = [&] {
        for (uint32_t g = 1; g <= 16; ++g) {
            const auto* there = cluster.host_on(behind);
            const auto* leads = cluster.leader_of(GroupId(g));
            if (there == nullptr || leads == nullptr || there->data(GroupId(g)) == nullptr) return false;
            if (there->data(GroupId(g))->index() < leads->data(GroupId(g))->index()) return false;
        }
        return true;
    };
    behind.start();
    EXPECT_TRUE(world.run_until(all_have_caught_up, Duration::seconds(20)));
    EXPECT_EQ(counted.most, 4u);
}

TEST_F(ClusterFixture, a_waiting_receive_ends_empty_when_its_time_is_over) {
    wire::ReceiveRequest request;
    request.wait_ms = 3000;
    const SimTime before = world.now();
    auto empty = client.call("orders", request, Duration::seconds(10));
    ASSERT_TRUE(empty.has_value());
    EXPECT_TRUE(std::get<wire::ReceiveResponse>(empty->body).messages.empty());
    const int64_t waited_ms = (world.now() - before).to_milliseconds();
    EXPECT_NEAR(static_cast<double>(waited_ms), 3000.0, 50.0);
}

TEST_F(ClusterFixture, a_queue_made_anew_sees_nothing_of_the_old_one) {
    send("old");
    auto deleted = client.call("orders", wire::DeleteQueueRequest{});
    ASSERT_TRUE(deleted.has_value());
    EXPECT_EQ(deleted->error.code, ErrorCode::ok) << deleted->error.to_string();
    auto gone = client.call("orders", send_request("to nobody"));
    ASSERT_TRUE(gone.has_value());
    EXPECT_EQ(gone->error.code, ErrorCode::queue_does_not_exist) << gone->error.to_string();
    auto created = client.call("orders", wire::CreateQueueRequest{});
    ASSERT_TRUE(created.has_value());
    EXPECT_EQ(created->error.code, ErrorCode::ok) << created->error.to_string();
    EXPECT_TRUE(receive(0).empty());
}

// The balancer dies before it told the group of the queue. Then a newer version of the queue is dropped there.
struct OneGroup : ClusterFixture {
    OneGroup() : ClusterFixture({.data_groups = 1}) {}
};
TEST_F(OneGroup, a_queue_its_group_never_heard_of_is_served_after_the_deletion_of_another) {
    const auto made = client.begin("unheard", wire::CreateQueueRequest{});
    replica::ReplicaHost* host = cluster.leader_of(metadata_group);
    ASSERT_NE(host, nullptr);
    const auto known = [host] {
        return host->catalogue().find_queue(metadata::QueueName{std::string(metadata::default_account), "unheard"}) !=
               nullptr;
    };
    ASSERT_TRUE(world.run_until(known, Duration::seconds(5)));
    cluster.balancer_machines()[0]->power_loss();
    DirectClient other(world, "c2", cluster.client_endpoints()[1]);
    ASSERT_TRUE(other.connect());
    auto deleted = other.call("orders", wire::DeleteQueueRequest{});
    ASSERT_TRUE(deleted.has_value());
    ASSERT_EQ(deleted->error.code, ErrorCode::ok) << deleted->error.to_string();
    auto sent = other.call("unheard", send_request("first"));
    ASSERT_TRUE(sent.has_value()) << other.last_error.to_string();
    EXPECT_EQ(sent->error.code, ErrorCode::ok) << sent->error.to_string();
}

TEST_F(ClusterFixture, a_node_with_a_wiped_disk_is_not_let_in_under_its_old_id) {
    world.run_for(Duration::seconds(5));  // by then every node has registered its disk with the catalogue
    Machine& wiped = *cluster.storage_machines()[2];
    wiped.power_loss();
    wiped.disk().platter().wipe();
    wiped.start();
    world.run_for(Duration::seconds(10));
    replica::ReplicaHost* host = cluster.host_on(wiped);
    ASSERT_NE(host, nullptr);
    EXPECT_EQ(host->self(), NodeId(4));
    send("the cluster goes on");
}

// scenarios.md S45, S44: a majority hears the leader, so it stays leader. A follower that does not hear it would get no
// entries.
TEST_F(ClusterFixture, leadership_goes_to_where_all_replicas_are_in_reach) {
    const auto leader_now = [this](GroupId id) {
        for (const Machine* machine : cluster.storage_machines()) {
            const raft::Status status = cluster.host_on(*machine)->groups().at(id)->status();
            if (status.role == raft::Role::leader) return status.leader;
        }
        return NodeId{};
    };
    const auto machine_of = [this](NodeId node) { return cluster.storage_machines()[node.value - 1]; };
    for (const bool both_ways : {false, true}) {
        const GroupId group(1);
        const NodeId leader = leader_now(group);
        ASSERT_TRUE(leader);
        const NodeId starving(leader.value % 3 + 1);
        const HostIndex from = machine_of(leader)->index();
        const HostIndex to = machine_of(starving)->index();
        world.fabric().block(from, to);
        if (both_ways) world.fabric().block(to, from);
        world.run_for(Duration::seconds(15));
        const NodeId middle(6 - leader.value - starving.value);
        EXPECT_EQ(leader_now(group), middle) << both_ways;
        send("to all");
        world.run_for(Duration::seconds(5));
        EXPECT_EQ(leader_now(group), middle) << both_ways;  // leadership stays there
        const auto applied = [&](NodeId node) {
            return cluster.host_on(*machine_of(node))->groups().at(group)->status().applied;
        };
        EXPECT_EQ(applied(starving), applied(middle));
        world.fabric().unblock(from, to);
        if (both_ways) world.fabric().unblock(to, from);
        world.run_for(Duration::seconds(5));
    }
}

// A machine stands still. The leader notices that first, but the others are no better connected, so leadership must
// stay.
TEST_F(TwoGroups, leadership_stays_when_a_node_is_gone_for_all) {
    const auto leaders = [this] {
        std::map<GroupId, std::pair<NodeId, Term>> found;
        for (const Machine* machine : cluster.storage_machines()) {
            replica::ReplicaHost* host = cluster.host_on(*machine);
            if (host == nullptr) continue;
            for (const auto& [id, group] : host->groups()) {
                const raft::Status status = group->status();
                if (status.role == raft::Role::leader) found[id] = {status.leader, status.term};
            }
        }
        return found;
    };
    for (int round = 0; round < 6; ++round) {
        const auto before = leaders();
        ASSERT_FALSE(before.empty());
        std::set<NodeId> leading;
        for (const auto& [group, leader] : before) leading.insert(leader.first);
        const auto gone =
            std::find_if(cluster.storage_machines().begin(), cluster.storage_machines().end(),
                         [&](const Machine* machine) { return !leading.contains(cluster.host_on(*machine)->self()); });
        ASSERT_NE(gone, cluster.storage_machines().end());
        world.run_for(Duration::milliseconds(170));  // at another time between two pings
        if (round % 2 == 0) {
            (*gone)->pause();
        } else {
            (*gone)->kill();
        }
        world.run_for(Duration::seconds(12));
        EXPECT_EQ(leaders(), before) << round;
        if (round % 2 == 0) {
            (*gone)->resume();
        } else {
            (*gone)->start();
        }
        world.run_for(Duration::seconds(12));
    }
}

// One node reaches the third, then the other one does. Leadership follows a few times, and then only seldom. With
// twelve seeds there were 19 to 33 new terms. When nodes always waited equally long there were 71 to 73.
TEST_F(ClusterFixture, leadership_does_not_follow_links_that_come_and_go) {
    const auto terms = [this] {
        uint64_t sum = 0;
        for (const auto& [id, group] : cluster.host_on(*cluster.storage_machines()[0])->groups()) {
            sum += group->status().term.value;
        }
        return sum;
    };
    const auto& machines = cluster.storage_machines();
    const uint64_t before = terms();
    constexpr int rounds = 24;
    for (int round = 0; round < rounds; ++round) {
        Machine* cut = machines[static_cast<size_t>(round % 2)];
        world.fabric().block(cut->index(), machines[2]->index());
        world.fabric().block(machines[2]->index(), cut->index());
        world.run_for(Duration::seconds(9));
        world.fabric().unblock(cut->index(), machines[2]->index());
        world.fabric().unblock(machines[2]->index(), cut->index());
    }
    const uint64_t groups = cluster.host_on(*machines[0])->groups().size();
    EXPECT_GT(terms(), before);
    EXPECT_LE(terms() - before, groups * rounds / 2);
}

// scenarios.md S121: the nodes agree on a leader that this balancer does not reach.
TEST_F(ClusterFixture, a_balancer_cut_off_from_the_leader_goes_through_another_node) {
    send("before");
    std::set<uint32_t> cut;
    for (const Machine* machine : cluster.storage_machines()) {
        for (const GroupId group : {GroupId(0), GroupId(1)}) {
            const auto& groups = cluster.host_on(*machine)->groups();
            if (groups.at(group)->status().role == raft::Role::leader) cut.insert(machine->index());
        }
    }
    ASSERT_LT(cut.size(), cluster.storage_machines().size());
    const uint32_t balancer = cluster.balancer_machines()[0]->index();
    for (const uint32_t node : cut) {
        world.fabric().block(balancer, node);
        world.fabric().block(node, balancer);
    }
    world.run_for(Duration::seconds(10));
    send("through another");
    ASSERT_EQ(receive(0).size(), 2u);
    EXPECT_TRUE(receive(1'000).empty());
    auto created = client.call("others", wire::CreateQueueRequest{});
    ASSERT_TRUE(created.has_value());
    EXPECT_EQ(created->error.code, ErrorCode::ok) << created->error.to_string();
}

// There are more storage nodes than replicas of a group, so some hold only the catalogue. One of them may lead it.
TEST(Cluster, more_nodes_than_replicas) {
    for (uint64_t seed = 1; seed <= 4; ++seed) {
        World world({.seed = seed});
        ClusterShape shape;
        shape.storage_nodes = 5;
        shape.data_groups = 1;
        Cluster cluster(world, shape);
        EXPECT_TRUE(cluster.wait_healthy(Duration::seconds(20))) << seed;
    }
}

// The expiry of a request is computed from the time that the connection reported.
TEST(Cluster, a_client_that_comes_after_a_quiet_time_is_served_at_once) {
    World world({.seed = 12});
    Cluster cluster(world, ClusterShape{});
    ASSERT_TRUE(cluster.wait_healthy(Duration::seconds(20)));
    world.run_for(Duration::seconds(60));
    Machine& machine = world.add_machine({.name = "c1"});
    client::Options options;
    options.endpoints = cluster.client_endpoints();
    options.key_id = admin_key_id;
    options.secret = admin_secret;
    options.request_timeout = Duration::milliseconds(500);
    client::Client client(machine.env(), options);
    std::optional<Result<metadata::QueueRecord>> created;
    client.create_queue("orders", {}, [&](Result<metadata::QueueRecord> record) { created = std::move(record); });
    world.run_until([&] { return created.has_value(); }, Duration::seconds(10));
    ASSERT_TRUE(created.has_value());
    EXPECT_TRUE(created->has_value()) << created->error().to_string();
}

TEST(Cluster, the_same_seed_gives_the_same_run) {
    auto run = [](uint64_t seed) {
        World world({.seed = seed});
        Cluster cluster(world, ClusterShape{});
        DirectClient client(world, "c1", cluster.client_endpoints()[0]);
        cluster.wait_healthy(Duration::seconds(20));
        client.connect();
        client.call("orders", wire::CreateQueueRequest{});
        for (int i = 0; i < 10; ++i) client.call("orders", send_request("x"));
        return world.hash();
    };
    EXPECT_EQ(run(5), run(5));
    EXPECT_NE(run(5), run(6));
}

}  // namespace
}  // namespace quern::sim
