// Tests that drills fail on nodes with wrong settings. group_drills_test.cc runs them with the right ones.
#include <gtest/gtest.h>

#include "tests/unit/harness/spoiled_cluster.h"

namespace quern::harness {
namespace {

constexpr Duration beyond_any_drill = Duration::seconds(3600);

void restart_nodes_with(SpoiledCluster& run, Duration node::Config::*setting, int64_t ms) {
    for (sim::Machine* machine : run.cluster.storage_machines()) {
        run.cluster.config_of(*machine).*setting = Duration::milliseconds(ms);
        machine->kill();
        machine->start();
    }
}

TEST(SpoiledDrills, a_balancer_retries_beyond_its_budget) {
    SpoiledCluster run("seed 1\ndrill outage\n");
    run.tuning().unpaid_retry_pause = Duration::milliseconds(5);
    run.tuning().calls_retried_freely_max = 1'000;
    for (sim::Machine* balancer : run.cluster.balancer_machines()) {
        balancer->kill();
        balancer->start();
    }
    run.drill();
    run.expect(true, "L26", "calls were asked");
}

TEST(SpoiledDrills, followers_wait_too_long_on_a_quick_network) {
    SpoiledCluster run("seed 1\ndrill succession\n");
    restart_nodes_with(run, &node::Config::heartbeat_interval, 160);
    run.drill();
    run.expect(true, "L27", "for a leader on a quick network");
}

TEST(SpoiledDrills, followers_give_up_too_soon_on_a_slow_network) {
    SpoiledCluster run("seed 1\ndrill succession\n");
    restart_nodes_with(run, &node::Config::election_timeout, 300);
    run.drill();
    run.expect(true, "L27", "for a leader on a slow network");
}

TEST(SpoiledDrills, a_poll_stays_with_the_old_leader) {
    SpoiledCluster run("seed 1\ndrill succession\n");
    run.tuning().probe_patience = run.tuning().pong_patience = beyond_any_drill;
    run.drill();
    run.expect(true, "L27", "a poll stays with a leader that stands still");
}

constexpr const char* snapshot_drill_plan = "seed 1\nsegment_kib 128\ndrill snapshots\n";

TEST(SpoiledDrills, a_snapshot_that_was_broken_off_never_arrives) {
    SpoiledCluster run("seed 5\nsegment_kib 128\ndrill snapshots\n");
    // The first kill leaves a follower behind. With this seed a second one breaks its snapshot off.
    run.interfere([&run] {
        if (run.cluster.nodes_ended() < 2) return false;
        run.tuning().chunk_answer_timeout = Duration::microseconds(1);
        return true;
    });
    run.drill();
    run.expect(true, "L28", "a follower catches up although its snapshot was broken off");
}

TEST(SpoiledDrills, no_snapshot_follows_one_that_met_a_full_disk) {
    SpoiledCluster run(snapshot_drill_plan);
    run.tuning().snapshot_retry_pause = beyond_any_drill;
    run.drill();
    run.expect(true, "L28", "although its disk was full during a snapshot");
}

TEST(SpoiledDrills, a_corrupt_body_fails_every_snapshot) {
    SpoiledCluster run(snapshot_drill_plan);
    run.tuning().repair_answer_timeout = Duration::microseconds(1);
    run.drill();
    run.expect(true, "L28", "although a body in it has rotted");
}

TEST(SpoiledDrills, a_deposed_leader_gets_no_snapshot) {
    SpoiledCluster run(snapshot_drill_plan);
    // The drill damages a body just before it deposes the leader.
    run.interfere([&run] {
        const bool is_damaged = std::ranges::any_of(
            run.cluster.storage_machines(), [&run](const sim::Machine* one) { return run.faults.damaged(*one); });
        if (is_damaged) run.tuning().chunk_answer_timeout = Duration::microseconds(1);
        return is_damaged;
    });
    run.drill();
    run.expect(true, "L28", "a deposed leader catches up by a snapshot");
}

TEST(SpoiledDrills, no_stop_is_approved) {
    SpoiledCluster run("seed 1\ndrill safe_stop\n");
    run.tuning().node_answer_patience = Duration::microseconds(1);
    run.drill();
    run.expect(true, "L36", "may not stop, although nothing is wrong");
}

TEST(SpoiledDrills, a_jump_of_the_clocks_expires_a_message) {
    SpoiledCluster run("seed 5\ndrill wrong_clocks\n");
    // With this seed the nodes start with clocks that are ahead by more than the retention.
    run.interfere([&run] {
        for (sim::Machine* machine : run.cluster.storage_machines())
            run.cluster.config_of(*machine).hold_expiry = false;
        return false;
    });
    run.drill();
    run.expect(true, "L37", "a jump of the clocks has taken a message away");
}

TEST(SpoiledDrills, a_lease_ends_early_after_a_jump_of_the_clocks) {
    SpoiledCluster run("seed 1\nping_ms 200\ndrill wrong_clocks\n");
    // Cluster time follows a jump as small as this one.
    run.interfere([&run] {
        const bool is_leased = std::ranges::any_of(run.cluster.groups(), [&run](GroupId group) {
            const replica::ReplicaHost* leader = group == metadata_group ? nullptr : run.cluster.leader_of(group);
            if (leader == nullptr) return false;
            const queue::GroupState& state = leader->data(group)->state();
            return std::ranges::any_of(state.queues(), [&](QueueId queue) { return state.counters(queue).leased > 0; });
        });
        for (sim::Machine* machine : run.cluster.storage_machines()) {
            if (is_leased) machine->clock().jump_wall(Duration::seconds(5));
        }
        return is_leased;
    });
    run.drill();
    run.expect(true, "L37", "a lease ends early");
}

}  // namespace
}  // namespace quern::harness
