// Tests the disk that loses its last syncs without a trace.
#include <fmt/format.h>
#include <gtest/gtest.h>

#include "harness/testbed/resting_log.h"
#include "sim/cluster.h"
#include "tests/unit/harness/story.h"

namespace quern::harness {
namespace {

// Runs the plan, and fails the test at each violation.
Story tell(const std::string& plan) {
    Story story = story_of(*RunPlan::parse(plan));
    for (const Violation& violation : story.result.violations) ADD_FAILURE() << violation.text << "\n" << plan;
    return story;
}

// Returns a plan in which clients send all the time.
std::string sending(uint64_t seed, const std::string& more) {
    return fmt::format("seed {}\nchaos_ms 1500\nthink_ms 20\nweight_send 100\nplain_queues 1\n{}", seed, more);
}

// The leader stays, and goes on believing what the node had acknowledged.
TEST(LostSyncs, strike_one_machine_whose_peers_repair_it) {
    for (uint64_t seed = 1; seed <= 3; ++seed) {
        for (const int per_cent : {0, 100}) {
            size_t liars = 0;
            for (const char* machine : {"s1", "s2", "s3"}) {
                const std::string lines =
                    fmt::format("core_size 3\nlost_syncs {}\nfault 1 kill at=0.4 for=0.1 a={}\n", per_cent, machine);
                liars += tell(sending(seed, lines)).count("has lost its last");
            }
            EXPECT_EQ(liars, per_cent == 0 ? 0u : 1u) << seed;
        }
    }
}

// While s3 is away, both other disks are needed for each majority.
TEST(LostSyncs, spare_entries_that_a_majority_needs) {
    const std::string plan = R"(lost_syncs 100
fault 1 kill at=0.1 for=1.3 a=s3
fault 2 kill at=1.2 for=0.1 a=s1,s2
)";
    for (uint64_t seed = 1; seed <= 8; ++seed) {
        for (const std::string& line : tell(sending(seed, plan)).lines) {
            const bool needed = line.find("s3 has lost") == std::string::npos;
            if (!needed || line.find("has lost its last") == std::string::npos) continue;
            EXPECT_NE(line.find("with 0 entries"), std::string::npos) << "seed " << seed << ": " << line;
        }
    }
}

TEST(LostSyncs, spare_a_segment_whose_name_is_not_durable) {
    sim::World world{{.seed = 1}};
    sim::Cluster cluster(world, {});
    ASSERT_TRUE(cluster.wait_healthy(Duration::seconds(20)));
    world.run_for(Duration::seconds(2));
    sim::Machine& machine = *cluster.storage_machines()[0];
    machine.kill();
    ASSERT_TRUE(RestingLog::of(machine));
    ASSERT_TRUE(machine.disk().platter().rename("wal/0000000001.seg", "wal/0000000009.seg"));
    EXPECT_FALSE(RestingLog::of(machine));
}

}  // namespace
}  // namespace quern::harness
