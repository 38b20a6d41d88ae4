// Tests that tours get far enough to judge anything.
#include <gtest/gtest.h>

#include "tests/unit/harness/story.h"

namespace quern::harness {
namespace {

TEST(Tours, come_to_their_ends) {
    const Story story = story_of(*RunPlan::parse("chaos_ms 60000\nclients 2\nthink_ms 2000\nweight_send 1\ntours 1\n"));
    for (const Violation& violation : story.result.violations) ADD_FAILURE() << violation.text;
    for (const char* late_step : {"unauthenticated", "access_denied", "tour set_owner", "tour purge",
                                  "tour cluster_status", "batch_too_large"}) {
        EXPECT_GT(story.count(late_step), 0u) << late_step;
    }
}

}  // namespace
}  // namespace quern::harness
