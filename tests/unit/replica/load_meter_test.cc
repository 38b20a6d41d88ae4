#include "system/replica/host/membership/load_meter.h"

#include "system/base/tuning.h"
#include "tests/unit/replica/node_parts.h"

namespace quern::replica {
namespace {

using LoadMeterTest = NodeParts;

// Otherwise the planner would move the group back to the node that it has just left.
TEST_F(LoadMeterTest, a_peer_with_slow_links_is_not_offered_to_the_planner_as_a_leader) {
    build(3);
    bootstrap();
    parts->place_groups();
    lead(1);
    ClusterView view;
    PlacementWatch watch(*parts, parts->groups, parts->calls, view, [](bool) {});
    const SnapshotExchange snapshots(env, parts->links, with.self, Duration::seconds(1));
    const ReplicaMoves moves(*parts, parts->options, parts->groups, parts->calls, watch, view, snapshots);
    const LoadMeter meter(*parts, parts->groups, parts->links, moves);

    const Instant rested = env.clock.now() + env.tuning.leader_rest;
    while (env.clock.now() < rested) ping();
    EXPECT_EQ(meter.report().led.back().fit_to_lead, (metadata::Nodes{NodeId(2), NodeId(3)}));
    followers[3]->slow_peers = {NodeId(1), NodeId(2)};
    ping();
    EXPECT_EQ(meter.report().led.back().fit_to_lead, (metadata::Nodes{NodeId(2)}));
}

}  // namespace
}  // namespace quern::replica
