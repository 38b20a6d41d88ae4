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
    bool excuses(int64_t at_ms, Excuse excuse = Excuse::service, const std::string& queue = "q0", uint32_t client = 1) {
        Operation op;
        op.client = client;
        op.queue = queue;
        op.invoked_ns = op.returned_ns = begun_ns_ + Duration::milliseconds(at_ms).ns;
        return bed_.disturbances().resolve().excuse(op, excuse);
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

TEST(DisturbanceLog, a_crash_excuses_calls_until_its_node_is_back_and_has_recovered) {
    DisturbedCluster cluster("fault 1 kill at=3 for=2 a=@leader\n");
    cluster.wait(10);
    EXPECT_FALSE(cluster.excuses(1'500));
    EXPECT_TRUE(cluster.excuses(3'001));
    EXPECT_TRUE(cluster.excuses(7'000));
    EXPECT_FALSE(cluster.excuses(8'000));
    EXPECT_FALSE(cluster.excuses(4'000, Excuse::storage));
}

TEST(DisturbanceLog, one_node_that_stays_down_soon_excuses_nothing_but_two_do) {
    DisturbedCluster cluster("fault 1 kill at=1 for=60 a=s1\nfault 2 kill at=12 for=60 a=s2\n");
    cluster.wait(11);
    EXPECT_TRUE(cluster.excuses(8'000));
    EXPECT_FALSE(cluster.excuses(10'000));
    cluster.wait(2);
    EXPECT_TRUE(cluster.excuses(50'000));
}

TEST(DisturbanceLog, a_node_excuses_only_the_groups_that_it_holds) {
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
        machine->kill();
        cluster.wait(5);
        EXPECT_EQ(cluster.excuses(4'000, Excuse::service, "q0"), first);
        EXPECT_EQ(cluster.excuses(4'000, Excuse::service, "q1"), !first);
        return;
    }
    FAIL() << "no follower of the catalogue holds just one of the queues";
}

TEST(DisturbanceLog, a_link_to_one_client_excuses_no_other) {
    DisturbedCluster cluster("fault 1 corrupt_bytes at=1 for=1 a=b1 b=c1\n");
    cluster.wait(3);
    EXPECT_TRUE(cluster.excuses(1'500, Excuse::protocol, "q0", 1));
    EXPECT_FALSE(cluster.excuses(1'500, Excuse::service, "q0", 2));
}

TEST(DisturbanceLog, the_heal_ends_the_faults_of_the_core_and_no_other_ever_ends) {
    DisturbedCluster cluster("fault 1 disk_full at=1 for=60 a=s1\nfault 2 corrupt_bytes at=1 for=5 a=b1 b=b2\n");
    cluster.wait(2);
    cluster.faults().heal(cluster.bed().cluster().storage_machines());
    EXPECT_TRUE(cluster.excuses(1'500, Excuse::storage, ""));
    EXPECT_FALSE(cluster.excuses(30'000, Excuse::storage, ""));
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
