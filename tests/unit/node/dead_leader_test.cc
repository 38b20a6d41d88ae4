// A leader whose process dies is replaced at once. One that lives stays leader, whatever happens to its connections.
#include <algorithm>

#include "system/link/node_name.h"
#include "system/replica/group/group_replica.h"
#include "system/wire/peer_messages.h"
#include "tests/unit/node/cluster_fixture.h"

namespace quern::sim {
namespace {

constexpr GroupId group{1};

struct DeadLeader : ClusterFixture {
    DeadLeader() : ClusterFixture({.data_groups = 1}) {}
    raft::Status status() { return cluster.leader_of(group)->groups().at(group)->status(); }
    Duration time_without_leader() {
        const SimTime began = world.now();
        EXPECT_TRUE(world.run_until([&] { return cluster.leader_of(group) != nullptr; }, Duration::seconds(10)));
        return world.now() - began;
    }
    // Closes the leader's port and half of its connections, and the others 3 ms later. Returns for how long nobody
    // leads then.
    enum class Process { dead, running };  // in these 3 ms
    Duration die_slowly(uint64_t round, Process process) {
        if (round == 0) world.run_for(Duration::seconds(1));  // the first leader names its successor
        send("next");
        Machine& machine = leading_machine();
        if (process == Process::dead) machine.pause();
        world.fabric().set_refusing(machine.index(), true);
        for (const Machine* other : cluster.storage_machines()) {
            if (other != &machine) world.fabric().reset_streams(machine.index(), other->index(), round, 50);
        }
        world.run_for(Duration::milliseconds(3));
        machine.kill();
        const Duration gap = time_without_leader();
        world.fabric().set_refusing(machine.index(), false);
        machine.start();
        world.run_for(Duration::seconds(3));
        return gap;
    }
    void kill_and_start(Machine& machine) {
        machine.kill();
        time_without_leader();
        machine.start();
        world.run_for(Duration::seconds(3));
    }
};

TEST_F(DeadLeader, is_replaced_within_thirty_milliseconds) {
    for (int round = 0; round < 6; ++round) {
        send("next");
        world.run_for(round % 2 == 0 ? Duration::seconds(2) : Duration::seconds(12));  // then the group sleeps
        EXPECT_EQ(status().hibernating, round % 2 != 0);
        Machine& machine = leading_machine();
        machine.kill();
        EXPECT_LT(time_without_leader(), Duration::milliseconds(30)) << round;
        machine.start();
        world.run_for(Duration::seconds(3));
    }
}

// The kernel closes the connections of a dead process one after the other, which takes time if there are many.
TEST_F(DeadLeader, is_replaced_as_soon_if_its_connections_end_one_by_one) {
    for (uint64_t round = 0; round < 50; ++round) {
        EXPECT_LT(die_slowly(round, Process::dead), Duration::milliseconds(30)) << round;
    }
}

// It connects again, and ends the doubt of a follower. It may also name another successor, who does not hear of it: then
// all wait until the head start is over.
TEST_F(DeadLeader, is_replaced_without_a_timeout_if_it_spoke_after_it_looked_dead) {
    for (uint64_t round = 0; round < 50; ++round) {
        EXPECT_LT(die_slowly(round, Process::running), Duration::milliseconds(100)) << round;
    }
}

// The node was down a while ago and refused connections then. Now some of its connections break, often only those
// that it opened.
TEST_F(DeadLeader, is_not_one_whose_connections_break) {
    Machine& leader = leading_machine();
    const NodeId self = cluster.host_on(leader)->self();
    for (uint64_t round = 0; round < 60; ++round) {
        kill_and_start(leader);
        ASSERT_TRUE(cluster.leader_of(group)->groups().at(group)->transfer_leadership(self));
        world.run_for(Duration::seconds(1));
        ASSERT_EQ(&leading_machine(), &leader);
        const Term term = status().term;
        for (const Machine* other : cluster.storage_machines()) {
            if (other != &leader) world.fabric().reset_streams(leader.index(), other->index(), round, 50);
        }
        world.run_for(Duration::milliseconds(300));
        ASSERT_NE(cluster.leader_of(group), nullptr) << round;
        ASSERT_EQ(status().term, term) << round;
    }
}

// The followers doubt the leader one after the other. When the second one does, the first has heard the leader again.
TEST_F(DeadLeader, is_not_one_that_looked_dead_to_each_in_turn) {
    const raft::Status before = status();
    Machine& leader = leading_machine();
    for (uint64_t round = 0; round < 4; ++round) {
        for (const Machine* other : cluster.storage_machines()) {
            if (other == &leader) continue;
            world.fabric().set_refusing(leader.index(), true);
            world.fabric().reset_streams(leader.index(), other->index(), 0);
            world.run_for(Duration::milliseconds(100));
            world.fabric().set_refusing(leader.index(), false);
            world.run_for(Duration::milliseconds(1'500));
            ASSERT_NE(cluster.leader_of(group), nullptr) << round;
            ASSERT_EQ(status().term, before.term) << round;
        }
    }
}

TEST_F(DeadLeader, is_not_one_that_stood_still_with_all_others) {
    const raft::Status before = status();
    for (int round = 0; round < 10; ++round) {
        send("next");
        for (Machine* machine : cluster.storage_machines()) machine->pause();
        world.run_for(Duration::seconds(3));
        for (Machine* machine : cluster.storage_machines()) machine->resume();
        world.run_for(Duration::milliseconds(1'130));
        ASSERT_NE(cluster.leader_of(group), nullptr) << round;
        EXPECT_EQ(status().term, before.term) << round;
    }
}

// For example, a balancer that connects after an election.
struct LateListener final : link::LinkHandler {
    LateListener(World& world, const replica::ReplicaHost& host) {
        Machine& machine = world.add_machine({.name = "late"});
        world.fabric().set_certificate(machine.index(),
                                       {link::certificate_name(host.catalogue().cluster(), NodeId(9))});
        link::Link::Options options;
        options.endpoint = host.peer_endpoint();
        options.port = wire::Port::peer;
        options.name = link::to_string({NodeId(9), Uuid{9, 9}});
        options.secret = ClusterKeys({std::vector<uint8_t>(32, 0x51)}).current().peer;  // as in sim/cluster.cc
        options.frame_bytes_max = limits::frame_bytes_max_peer;
        link = std::make_unique<link::Link>(machine.env(), options, *this);
        link->start();
    }
    void on_link_up(link::Link&, const wire::HelloReply&) override {}
    void on_link_down(link::Link&, const Error&) override {}
    void on_link_frame(link::Link&, wire::Frame frame) override {
        if (const Result<wire::Leading> news = wire::decode_leading(frame)) told = news->groups;
    }
    std::vector<wire::Leading::Group> told;
    std::unique_ptr<link::Link> link;
};

TEST_F(DeadLeader, who_leads_is_told_to_those_who_connect_later) {
    world.run_for(Duration::seconds(5));
    const LateListener listener(world, *cluster.leader_of(group));
    world.run_for(Duration::seconds(1));
    EXPECT_TRUE(
        std::any_of(listener.told.begin(), listener.told.end(), [](const auto& one) { return one.id == group; }));
}

}  // namespace
}  // namespace quern::sim
