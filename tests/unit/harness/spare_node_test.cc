// Tests the check that a restored cluster can do without a node when it says so (Q34).
#include <gtest/gtest.h>

#include "harness/backups/aftercare.h"

namespace quern::harness {
namespace {

// Runs the check on three nodes. As soon as the spare is off, `strike` happens to a second one.
bool spare_check_passes(const char* faults, void (*strike)(sim::World&, sim::Machine&)) {
    const RunPlan plan = RunPlan::parse(std::string("storage_nodes 4\n") + faults).value();
    RunOptions options;
    TestBed bed(plan, options);
    Prng prng(3);
    while (Prng(prng).chance(1, 3)) (void)prng.next();  // or the site would have a single node
    RestoreSite site(bed, prng);
    const std::vector<sim::Machine*>& nodes = site.cluster().storage_machines();
    EXPECT_EQ(nodes.size(), 3U);
    const auto created = request_to<wire::QueueResponse>(site.calls(), "q", wire::CreateQueueRequest{}).value();

    // The check first draws a node to restart, and then the spare.
    for (Prng next = prng; next.below(3) != 0 || next.below(3) != 1; next = prng) (void)prng.next();
    std::function<void()> watch = [&] {
        if (!nodes[1]->running()) return strike(bed.world(), *nodes[2]);
        bed.world().scheduler().after(Duration::microseconds(50), sim::world_owner, sim::EventKind::user, 0,
                                      [&watch] { watch(); });
    };
    watch();
    return check_spare_node(site, {&created.record}).has_value();
}

// The pause keeps the queue from responding before the node has noticed.
void lose_superblock(sim::World& world, sim::Machine& node) {
    EXPECT_TRUE(node.disk().platter().remove("superblock").has_value());
    node.pause();
    world.scheduler().after(Duration::seconds(10), sim::world_owner, sim::EventKind::user, 1,
                            [&node] { node.resume(); });
}

TEST(SpareNode, is_needed_again_only_if_another_node_stops_because_of_a_fault) {
    const char* fault = "fault file_lost at=1 a=s1";
    EXPECT_TRUE(spare_check_passes(fault, lose_superblock));
    EXPECT_FALSE(spare_check_passes("", lose_superblock));
    EXPECT_FALSE(spare_check_passes(fault, [](sim::World&, sim::Machine& node) { node.kill(); }));
}

}  // namespace
}  // namespace quern::harness
