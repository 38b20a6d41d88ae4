// Tests that the drills on one group get far enough to judge anything.
#include <fmt/format.h>
#include <gtest/gtest.h>

#include "harness/plan/drill.h"
#include "tests/unit/harness/story.h"

namespace quern::harness {
namespace {

TEST(GroupDrills, come_to_what_they_judge) {
    for (const Drill drill :
         {Drill::hand_over, Drill::sleep, Drill::lost_head, Drill::rotten_body, Drill::paths, Drill::doubt,
          Drill::stale_cache, Drill::thrift, Drill::scattered_rot, Drill::lost_balancer, Drill::outage,
          Drill::late_answers, Drill::last_batch, Drill::succession, Drill::repetitions, Drill::snapshots,
          Drill::safe_stop, Drill::wrong_clocks}) {
        const auto number = static_cast<size_t>(drill);
        const char* segments = drill == Drill::snapshots ? "segment_kib 128\n" : "";
        for (uint64_t seed = 1; seed <= 6; ++seed) {
            const Story story = story_of(*RunPlan::parse(
                fmt::format("seed {}\nchaos_ms 100\nweight_send 1\ndrill {}\n{}", seed, number, segments)));
            for (const Violation& violation : story.result.violations) ADD_FAILURE() << violation.text;
            EXPECT_EQ(story.result.drills_judged[number], 1u) << drill_name(drill) << ", seed " << seed;
        }
    }
}

}  // namespace
}  // namespace quern::harness
