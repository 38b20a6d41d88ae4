// Runs small plans, and looks at which calls their faults excuse.
#include "harness/testbed/disturbance_log.h"

#include <gtest/gtest.h>

#include <string>

#include "harness/testbed/fault_injector.h"
#include "harness/testbed/supervisor.h"
#include "harness/workload/client_crew.h"

namespace quern::harness {
namespace {

// A cluster with the queues q0 and q1, and no calls.
class DisturbedCluster {
public:
    explicit DisturbedCluster(const std::string& lines)
        : plan_(RunPlan::parse("queues 2\nweight_send 1\n" + lines).value()),
          bed_(plan_, options_),
          faults_(bed_, options_),
          supervisor_(bed_, faults_),
          crew_(bed_.host(), plan_, bed_.recorder(),
                {bed_.cluster().client_endpoints(), sim::admin_key_id, sim::admin_secret, {}}) {
        EXPECT_TRUE(bed_.cluster().wait_healthy(Duration::seconds(10)) && crew_.create_queues());
        begun_ns_ = bed_.now().ns;
        faults_.start({&bed_.host().machine(1)});
    }

    TestBed& bed() { return bed_; }
    FaultInjector& faults() { return faults_; }
    void wait(int64_t seconds) { supervisor_.wait(Duration::seconds(seconds)); }
    GroupId group_of(const std::string& queue) {
        return bed_.cluster()
            .leader_of(metadata_group)
            ->catalogue()
            .find_queue({metadata::default_account, queue})
            ->group;
    }
    // True if a call at that instant would be excused.
    bool excuses(int64_t at_ms, Excuse excuse = Excuse::delay, const std::string& queue = "q0") {
        return bed_.disturbances().until_barrier().excuse(call_at(at_ms, queue), excuse);
    }
    bool rates(int64_t at_ms) {
        return excuses(at_ms) && !bed_.disturbances().until_recovery().excuse(call_at(at_ms, "q0"), Excuse::service);
    }
    void pass_barrier() {
        ASSERT_TRUE(bed_.disturbances().awaits_barrier());
        bed_.disturbances().pass_barrier(bed_.now());
    }
    Operation call_at(int64_t at_ms, const std::string& queue) const {
        Operation op;
        op.queue = queue;
        op.invoked_ns = op.returned_ns = begun_ns_ + Duration::milliseconds(at_ms).ns;
        return op;
    }

private:
    RunPlan plan_;
    RunOptions options_;
    TestBed bed_;
    FaultInjector faults_;
    Supervisor supervisor_;
    ClientCrew crew_;
    int64_t begun_ns_ = 0;
};

TEST(DisturbanceLog, after_a_crash_calls_are_rated_until_the_barrier_and_strict_behind_it) {
    DisturbedCluster cluster("fault 1 kill at=3 for=2 a=@leader\n");
    cluster.wait(15);
    EXPECT_FALSE(cluster.excuses(1'500));
    EXPECT_TRUE(cluster.excuses(3'001));
    EXPECT_FALSE(cluster.excuses(4'000, Excuse::storage));
    EXPECT_FALSE(cluster.rates(7'000));
    EXPECT_TRUE(cluster.rates(16'000));
    EXPECT_FALSE(cluster.excuses(16'000, Excuse::service));  // which safety checks ask for
    cluster.pass_barrier();
    EXPECT_TRUE(cluster.rates(14'000));
    EXPECT_FALSE(cluster.excuses(15'000));
}

TEST(DisturbanceLog, a_storage_node_may_stay_down_behind_the_barrier_but_no_balancer) {
    DisturbedCluster cluster("fault 1 kill at=1 for=60 a=s1\nfault 2 kill at=12 for=60 a=b1\n");
    cluster.wait(10);
    cluster.pass_barrier();
    cluster.wait(3);
    EXPECT_FALSE(cluster.excuses(11'000));
    EXPECT_TRUE(cluster.excuses(50'000));
    EXPECT_FALSE(cluster.bed().disturbances().awaits_barrier());
}

TEST(DisturbanceLog, damage_excuses_only_the_groups_of_its_node) {
    DisturbedCluster cluster("storage_nodes 5\n");
    ASSERT_NE(cluster.group_of("q0"), cluster.group_of("q1"));
    sim::Cluster& nodes = cluster.bed().cluster();
    const auto holds = [&](const sim::Machine& machine, const std::string& queue) {
        return nodes.host_on(machine)->groups().contains(cluster.group_of(queue));
    };
    for (sim::Machine* machine : nodes.storage_machines()) {
        if (holds(*machine, "q0") == holds(*machine, "q1") ||
            nodes.host_on(*machine) == nodes.leader_of(metadata_group)) {
            continue;
        }
        const bool first = holds(*machine, "q0");
        cluster.bed().disturbances().data_lost(*machine);
        cluster.wait(5);
        EXPECT_EQ(cluster.excuses(4'000, Excuse::damage, "q0"), first);
        EXPECT_EQ(cluster.excuses(4'000, Excuse::damage, "q1"), !first);
        return;
    }
    FAIL() << "no follower of the catalogue holds just one of the queues";
}

TEST(DisturbanceLog, the_heal_ends_the_faults_of_the_core_and_no_other_ever_ends) {
    DisturbedCluster cluster("fault 1 disk_full at=1 for=60 a=s1\nfault 2 corrupt_bytes at=1 for=5 a=b1 b=b2\n");
    cluster.wait(2);
    cluster.faults().heal(cluster.bed().cluster().storage_machines());
    EXPECT_TRUE(cluster.excuses(1'500, Excuse::storage, ""));
    EXPECT_FALSE(cluster.excuses(30'000, Excuse::storage, ""));
    EXPECT_FALSE(cluster.rates(30'000));
    EXPECT_TRUE(cluster.excuses(30'000, Excuse::protocol));
}

TEST(DisturbanceLog, the_last_look_comes_before_the_first_fault) {
    DisturbedCluster cluster("fault 1 pause at=1 for=1 a=s1\nfault 2 pause at=2 for=1 a=s2\n");
    int looks = 0;
    cluster.bed().disturbances().before_next([&] {
        ++looks;
        EXPECT_FALSE(cluster.bed().world().find("s1")->paused());
    });
    cluster.wait(3);
    EXPECT_EQ(looks, 1);
}

}  // namespace
}  // namespace quern::harness
