// Tests that the scenarios on members and partitions fail in a cluster that breaks their rules, and pass otherwise.
#include <gtest/gtest.h>

#include "harness/scenarios/cluster_operator.h"
#include "harness/scenarios/hot_queue.h"
#include "harness/scenarios/scripts.h"
#include "system/metadata/validate.h"
#include "system/replica/host/registry/catalogue_calls.h"
#include "tests/unit/harness/spoiled_cluster.h"

namespace quern::harness {
namespace {

// Three founders, and a fourth node that has joined.
struct GrownCluster : SpoiledCluster {
    GrownCluster() : SpoiledCluster("seed 1\nstorage_nodes 4\nfounders 3\nreplace_after_ms 5000\n") {
        cluster.put_into_service(fourth);
        EXPECT_TRUE(members.prepare() && members.await_targets());
    }
    bool drain() { return members.set_state(NodeId(4), metadata::NodeStateKind::draining) && members.await_targets(); }

    sim::Machine& fourth = *cluster.storage_machines().back();
    ClusterOperator members{script};
};

TEST(SpoiledMembers, a_node_in_service_does_not_join) {
    SpoiledCluster run("seed 1\nstorage_nodes 4\nfounders 3\nreplace_after_ms 5000\n");
    run.cut_off(*run.cluster.storage_machines().back());
    run.cluster.put_into_service(*run.cluster.storage_machines().back());
    ClusterOperator(run.script).settle();
    run.expect(true, "L29", "s4 has not joined");
}

TEST(SpoiledMembers, a_running_node_stays_lost) {
    for (const bool spoiled : {false, true}) {
        GrownCluster run;
        if (spoiled) run.cut_off(run.fourth);
        run.members.settle();
        run.expect(spoiled, "L29", "s4 runs, and counts as lost");
    }
}

TEST(SpoiledMembers, a_removed_node_does_not_stop) {
    for (const bool spoiled : {false, true}) {
        GrownCluster run;
        ASSERT_TRUE(run.drain());
        if (spoiled) run.cut_off(run.fourth);
        run.members.settle();
        run.expect(spoiled, "L29", "s4 was removed, and goes on running");
    }
}

TEST(SpoiledMembers, a_drained_node_keeps_a_file) {
    for (const std::string path : {"bodies/left", "snapshots/left"}) {
        GrownCluster run;
        ASSERT_TRUE(run.drain() && run.fourth.disk().platter().open(path, OpenMode::create_new));
        run.members.settle();
        run.expect(true, "L29", "s4 is drained, but still has " + path);
    }
}

TEST(SpoiledMembers, the_removal_of_a_drained_node_fails) {
    GrownCluster run;
    ASSERT_TRUE(run.drain());
    for (sim::Machine* balancer : run.cluster.balancer_machines()) balancer->kill();
    run.members.settle();
    run.expect(true, "L29", "node 4 is drained, but cannot be removed");
}

TEST(SpoiledMembers, the_placement_keeps_changing) {
    GrownCluster run;
    run.interfere([&run, ticks = 0]() mutable {
        if (++ticks % 500 == 0) run.members.begin_setting(metadata::Setting::replace_after_ms, 5'000 + ticks);
        return false;
    });
    run.members.settle();
    run.expect(true, "L30", "the planner does not come to rest");
}

struct PartitionedCluster : SpoiledCluster {
    explicit PartitionedCluster(const std::string& lines) : SpoiledCluster("data_groups 3\n" + lines) {}

    const metadata::QueueRecord* record(const std::string& name) {
        const replica::ReplicaHost* leader = cluster.leader_of(metadata_group);
        return leader == nullptr ? nullptr : leader->catalogue().find_queue({metadata::default_account, name});
    }
    // Acts in the planner's place.
    void propose(const auto& step) {
        cluster.leader_of(metadata_group)->catalogue_calls().change(step, [](const Result<void>&) {});
    }
    void heat_a_queue() {
        HotQueue hot(script);
        ASSERT_TRUE(hot.prepare());
        hot.start(Duration::seconds(1));
        supervisor.wait(Duration::seconds(1));
        hot.stop();
        hot.check(Stage::serving);
    }
};

// With this seed the hot queue has to keep a minimum of partitions, and then to merge.
constexpr const char* merging_hot_queue = "seed 8\nhot_queue on\n";

TEST(SpoiledPartitions, a_sound_cluster_passes) {
    PartitionedCluster run(merging_hot_queue);
    run.heat_a_queue();
    try_partitions_ahead(run.script);
    run.expect(false, "", "");
}

TEST(SpoiledPartitions, a_hot_queue_does_not_spread) {
    for (const std::string hardware : {"", "latency_us 1000\nsync_us 4000\n"}) {
        PartitionedCluster run(merging_hot_queue + hardware);
        run.tuning().part_work_max = run.tuning().part_load_max = 1'000'000'000;
        run.heat_a_queue();
        run.expect(true, "L34", "the hot queue has got no further part");
    }
}

// The last storage node stays outside the core, or has a full disk, or both.
struct LastNode {
    bool unhealed = true;
    bool full = true;
};

void heat_a_queue_beside(PartitionedCluster& run, LastNode state) {
    sim::Machine* last = run.cluster.storage_machines().back();
    std::vector<sim::Machine*> core = run.cluster.machines();
    if (state.unhealed) std::erase(core, last);
    run.supervisor.keep_up(core);
    last->disk().set_full(state.full);
    run.supervisor.wait(Duration::seconds(10));  // until the planner knows
    run.heat_a_queue();
}

TEST(SpoiledPartitions, a_hot_queue_need_not_spread_to_groups_of_a_full_node) {
    for (const bool unhealed : {true, false}) {
        PartitionedCluster run(merging_hot_queue);
        heat_a_queue_beside(run, {.unhealed = unhealed});
        run.expect(!unhealed, "L34", "the hot queue has got no further part");
    }
}

TEST(SpoiledPartitions, a_hot_queue_does_not_spread_although_a_group_has_space) {
    for (const bool full : {false, true}) {
        SCOPED_TRACE(full);
        // Of six nodes, the last is in only one of the two other groups.
        PartitionedCluster run(merging_hot_queue + std::string(full ? "storage_nodes 6\n" : ""));
        run.tuning().part_work_max = run.tuning().part_load_max = 1'000'000'000;
        heat_a_queue_beside(run, {.full = full});
        run.expect(true, "L34", "the hot queue has got no further part");
    }
}

TEST(SpoiledPartitions, a_hot_queue_keeps_messages) {
    PartitionedCluster run(merging_hot_queue);
    std::optional<AwaitedCall> pause;
    run.interfere([&] {
        const metadata::QueueRecord* queue = run.record(HotClient::queue);
        if (queue == nullptr || queue->parts.all.size() < 2) return false;
        const wire::SetAttributesRequest change{{.paused = receives_paused}, metadata::attribute_bit("paused")};
        pause.emplace(run.crew.first().library(), request_by_name(HotClient::queue, change));
        return true;
    });
    run.heat_a_queue();
    run.expect(true, "L34", "the hot queue does not give up all its messages");
}

TEST(SpoiledPartitions, an_idle_queue_does_not_merge) {
    PartitionedCluster run("seed 4\nhot_queue on\n");
    run.tuning().moved_group_rest = Duration::seconds(3600);
    run.heat_a_queue();
    run.expect(true, "L34", "the idle queue keeps its parts");
}

TEST(SpoiledPartitions, an_idle_queue_falls_below_its_minimum) {
    PartitionedCluster run(merging_hot_queue);
    run.interfere([&run, ticks = 0]() mutable {
        const metadata::QueueRecord* queue = run.record(HotClient::queue);
        if (queue == nullptr || queue->policies->min_partitions != 2 || queue->parts.all.size() != 2) return false;
        if (++ticks < 500) return false;
        run.propose(metadata::ClosePart{queue->parts.all.back().id, true, queue->parts.version});
        return true;
    });
    run.heat_a_queue();
    run.expect(true, "L34", "the idle queue does not stay at its minimum");
}

TEST(SpoiledPartitions, an_empty_queue_keeps_a_partition_that_it_may_not_have) {
    for (const bool spoiled : {false, true}) {
        PartitionedCluster run("seed 4\nqueues 1\npartitions on\n");
        if (spoiled) run.tuning().part_closing_time = Duration::seconds(3600);
        const metadata::QueueRecord queue = *run.record("q0");
        run.propose(metadata::AddPart{queue.id, GroupId(queue.group.value % 3 + 1), queue.parts.version});
        ASSERT_TRUE(run.supervisor.poll([&run] { return run.record("q0")->parts.all.size() == 2; }));
        run.settling.drain(1);
        run.settling.await_partitions();
        run.expect(spoiled, "L34", "the empty queue q0 keeps its partitions");
    }
}

TEST(SpoiledPartitions, an_idle_queue_does_not_get_its_minimum) {
    PartitionedCluster run("seed 1\n");
    // The planner uses no group without a leader.
    run.interfere([&run] {
        const metadata::QueueRecord* queue = run.record("ahead");
        if (queue == nullptr) return false;
        for (sim::Machine* machine : run.cluster.storage_machines())
            machine->fault_points().set_cut_groups({GroupId(queue->group.value % 3 + 1)});
        return true;
    });
    try_partitions_ahead(run.script);
    run.expect(true, "L34", "an idle queue does not get its minimum of partitions");
}

TEST(SpoiledPartitions, two_partitions_share_a_group) {
    PartitionedCluster run("seed 1\n");
    run.interfere([&run] {
        const metadata::QueueRecord* queue = run.record("ahead");
        if (queue != nullptr) run.propose(metadata::AddPart{queue->id, queue->group, queue->parts.version});
        return queue != nullptr;
    });
    try_partitions_ahead(run.script);
    run.expect(true, "L34", "partitions share a group although another has none");
}

// With this seed the first partition loses its majority.
TEST(SpoiledPartitions, a_read_of_the_record_waits_for_a_leader) {
    for (const bool spoiled : {false, true}) {
        PartitionedCluster run("seed 1\n");
        if (spoiled) run.tuning().leaderless_patience = Duration::seconds(3600);
        try_partitions_ahead(run.script);
        run.expect(spoiled, "L35", "the record of a queue cannot be read");
    }
}

}  // namespace
}  // namespace quern::harness
