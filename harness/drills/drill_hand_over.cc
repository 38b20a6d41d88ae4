// Drill 8 judges where leadership goes.
#include <algorithm>

#include <fmt/format.h>

#include "harness/drills/group_drills.h"
#include "harness/plan/concerns.h"
#include "harness/plan/drill.h"

namespace quern::harness {

namespace {

// True if the group is led by a voter that is none of these.
bool led_by_another(const GroupDrill& drill, std::initializer_list<const sim::Machine*> these) {
    return std::ranges::any_of(drill.voters, [&](const sim::Machine* voter) {
        return drill.status(voter).leader_ready && std::ranges::count(these, voter) == 0;
    });
}

// Three pings show that a node is gone, one more tells the others, and four must agree that another would lead better.
void cut_one_link(const GroupDrill& drill, const sim::Machine& leader, const sim::Machine& follower) {
    drill.cut(leader, follower, true);
    const Duration within = drill.bed.cluster().shape().ping_interval * 10 + drill.ground.election_time();
    const std::string what = fmt::format("a node leads that reaches both {} and {}", leader.name(), follower.name());
    drill.ground.expect("L16", what, within, [&] { return led_by_another(drill, {&leader, &follower}); });
    drill.cut(leader, follower, false);
}

void fill_disk(const GroupDrill& drill, sim::Machine& leader) {
    const sim::ClusterShape& shape = drill.bed.cluster().shape();
    const Duration within = shape.tuning.space_look_interval + shape.ping_interval * 2 + drill.ground.election_time();
    if (drill.voters.size() == 3) {
        // While only one disk has room, no leader could take a message.
        drill.voters[2]->disk().set_full(true);
        drill.supervisor.wait(within);
        leader.disk().set_full(true);
        drill.supervisor.wait(within);
        if (drill.status(drill.voters[0]).leader_ready)
            drill.bed.found("L16", "leadership moves though no majority has room");
        drill.voters[2]->disk().set_full(false);
    }
    leader.disk().set_full(true);
    drill.ground.expect("L16", fmt::format("{}, which has no room, hands over", leader.name()), within,
                        [&] { return led_by_another(drill, {&leader}); });
    leader.disk().set_full(false);
}

}  // namespace

bool drill_hand_over(const GroupDrill& drill) {
    // Each hand-over makes a node wait longer before the next one. A restart makes it forget them.
    sim::Machine& next = *drill.voters[1];
    drill.restart(next);
    drill.ground.usual_load();
    drill.supervisor.wait(drill.bed.cluster().shape().ping_interval * 4);
    if (!drill.bed.cluster().healthy()) return false;
    wire::Request request;
    request.operation = wire::TransferLeaderRequest{drill.group, drill.node(&next)};
    const sim::SimTime asked = drill.bed.now();
    const bool answered = drill.administrator.ask(request).has_value();
    const Duration patience = drill.bed.cluster().shape().election_timeout * 2 + drill.ground.election_time();
    if ((!answered || drill.bed.now() - asked > patience) && drill.bed.clock().time_left()) {
        drill.bed.found("L16", "the request to hand over is not answered in time");
    }
    const auto leads = [&] { return drill.status(&next).leader_ready; };
    if (!drill.ground.expect("L16", next.name() + " leads, as it was told", drill.ground.election_time(), leads)) {
        return true;
    }
    hand_over_fills_disk(drill.bed.plan()) ? fill_disk(drill, next) : cut_one_link(drill, next, *drill.voters[0]);
    return true;
}

}  // namespace quern::harness
