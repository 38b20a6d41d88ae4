// The default campaign hands messages to parked polls, so the model judges those entries under faults.
#include <gtest/gtest.h>

#include "harness/run/runner.h"

namespace quern::harness {
namespace {

TEST(HandOffCoverage, default_seeds_reach_it_in_standard_and_fifo_queues) {
    // In a standard queue a send and a receive also meet in an entry by chance. In a FIFO queue they hardly ever do.
    constexpr uint64_t enough = 20;
    uint64_t standard = 0;
    uint64_t fifo = 0;
    for (uint64_t seed = 1; seed <= 30 && std::min(standard, fifo) < enough; ++seed) {
        RunResult result = run(swarm_plan(seed));
        EXPECT_EQ(result.violation_count, 0u) << seed;
        standard += result.tallies["hand_offs.standard"];
        fifo += result.tallies["hand_offs.fifo"];
    }
    EXPECT_GE(standard, enough);
    EXPECT_GE(fifo, enough);
}

}  // namespace
}  // namespace quern::harness
