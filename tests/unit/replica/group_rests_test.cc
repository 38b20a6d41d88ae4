#include "system/replica/host/membership/group_rests.h"

#include <gtest/gtest.h>

namespace quern::replica {
namespace {

TEST(GroupRests, transfers_that_fail_become_rare_until_one_succeeds) {
    const NodeId slow(1);
    const GroupId group(5);
    GroupRests rests;
    metadata::Loads loads;
    loads.groups[group].leader = NodeId(2);
    const auto is_offered = [&](int minute) {
        const Instant now = Instant{} + Duration::seconds(60) * minute;
        metadata::PlannerInput input;
        rests.note_leaders(loads);
        rests.add_to(input, now, Tuning{});
        if (input.failed_to_lead.contains(slow)) return false;
        for (const GroupId each : {GroupId(4), group}) rests.changes_leader(each, slow, now);
        return true;
    };
    std::vector<int> offers;
    for (int minute = 0; minute < 100; ++minute) {
        if (is_offered(minute)) offers.push_back(minute);
    }
    EXPECT_EQ(offers, (std::vector{0, 1, 2, 3, 5, 9, 17, 33, 65, 97}));
    loads.groups[group].leader = slow;
    EXPECT_TRUE(is_offered(100));
}

}  // namespace
}  // namespace quern::replica
