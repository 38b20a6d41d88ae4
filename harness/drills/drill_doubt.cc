// Drill 13 judges what a client is told of a send that may have been done. In other runs such a call is repeated until
// its outcome is known.
#include "harness/drills/group_drills.h"

namespace quern::harness {

namespace {

// Breaks the streams of one hop as soon as the leader has a send in its log, and lets no repetition through. The
// checkers demand that the client is not told "not applied" (Q13). Returns false if the call was not left in doubt.
bool break_hop(const GroupDrill& drill, sim::Machine& balancer, const sim::Machine& one,
               const std::vector<sim::Machine*>& others) {
    const LogIndex last = drill.status(drill.voters[0]).last;
    const auto accepted = drill.ground.begin_send({Duration::seconds(1), 0});
    const bool taken =
        drill.bed.clock().run_until([&] { return drill.status(drill.voters[0]).last > last; }, Duration::seconds(1));
    balancer.fault_points().set_cut_groups({drill.group});
    for (const sim::Machine* other : others) drill.bed.world().fabric().reset_streams(one.index(), other->index(), 0);
    drill.ground.expect("L2", "a call ends by its deadline", Duration::milliseconds(1'100),
                        [&] { return accepted->has_value(); });
    balancer.fault_points().set_cut_groups({});
    drill.supervisor.wait(Duration::seconds(2));
    return taken && !accepted->value_or(true);
}

}  // namespace

bool drill_doubt(const GroupDrill& drill) {
    if (drill.bed.cluster().balancer_machines().empty()) return false;
    sim::Machine& balancer = *drill.bed.cluster().balancer_machines().front();
    sim::Machine& leader = *drill.voters[0];
    bool judged = break_hop(drill, balancer, drill.bed.host().machine(drill.client.number()), {&balancer});
    judged &= break_hop(drill, balancer, balancer, {&leader});
    // From now on a follower relays.
    drill.cut(balancer, leader, true);
    drill.supervisor.wait(GroupDrill::link_noticed_within);
    const std::vector<sim::Machine*> followers(drill.voters.begin() + 1, drill.voters.end());
    judged &= break_hop(drill, balancer, balancer, followers);
    judged &= break_hop(drill, balancer, leader, followers);
    drill.cut(balancer, leader, false);
    return judged;
}

}  // namespace quern::harness
