// Drill 7 judges how long sends are interrupted when the leader of their group is lost.
#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "harness/drills/run_drill.h"
#include "harness/invariants/liveness_rules.h"
#include "harness/plan/concerns.h"
#include "harness/testbed/disturbance_log.h"

namespace quern::harness {

namespace {

constexpr Duration send_interval = Duration::milliseconds(2);
constexpr Duration absence = Duration::seconds(3);

}  // namespace

// Returns the longest time between two sends that were accepted.
Duration RunDrill::longest_pause(const SteadyLoad& steady, Duration length) {
    const sim::SimTime end = bed_.now() + length;
    sim::SimTime moved = bed_.now();
    Duration longest;
    uint64_t sent = steady.sent();
    while (bed_.now() < end && bed_.clock().time_left()) {
        supervisor_.wait(Duration::milliseconds(1));
        if (std::exchange(sent, steady.sent()) != steady.sent()) moved = bed_.now();
        longest = std::max(longest, bed_.now() - moved);
    }
    return longest;
}

void RunDrill::leader_dies() {
    if (!bed_.cluster().healthy()) return;
    SteadyLoad& steady = ground_.load(ground_.calm(), send_interval, 64, true);
    steady.start();
    // Waits until no leader finds another node better placed to lead.
    supervisor_.wait(bed_.cluster().shape().ping_interval * 8);
    const GroupId group = ground_.group_of_calm();
    const std::vector<sim::Machine*> voters = ground_.leader_and_followers();
    if (voters.size() >= 3) {
        const uint64_t way = draw(bed_.plan().seed, Concern::drill, 0, 3) % 3;
        bed_.disturbances().open("drill");
        way == 0 ? look_dead_to_one(group, *voters[0], *voters[1]) : lose_the_leader(steady, *voters[0], way == 1);
        judged_ = true;
    }
    steady.stop();
    settling_.await_answers();
}

void RunDrill::lose_the_leader(const SteadyLoad& steady, sim::Machine& leader, bool dies) {
    bed_.tell("drill", fmt::format("{}, which leads, {}", leader.name(), dies ? "is killed" : "stands still"));
    dies ? leader.kill() : leader.pause();
    // A process that is back at once refuses no connection, so the others have to notice that it is a new one.
    const bool back_at_once = dies && draw(bed_.plan().seed, Concern::drill, 0, 8) % 3 == 0;
    if (back_at_once) leader.start();
    const Duration pause = longest_pause(steady, absence);
    if (!back_at_once) dies ? leader.start() : leader.resume();
    const Duration noticed = dies ? Duration{} : bed_.cluster().shape().election_timeout + DrillGround::head_start;
    // election_time() counts 16 messages at the least latency. On average a message takes half as long again.
    const Duration spread = Duration::microseconds(16 * bed_.plan().latency_us / 2);
    const Duration bound = noticed + ground_.election_time() + spread;
    bed_.tell("drill", fmt::format("sends stood still for {} ms, {} are the most", pause.to_milliseconds(),
                                   bound.to_milliseconds()));
    liveness_rules::sends_go_on(pause.ns, bound.ns, bed_.now().ns, bed_.verdict());
}

// Makes the leader look dead to one follower: connections end, and new ones are refused. The other followers still
// reach it.
void RunDrill::look_dead_to_one(GroupId group, sim::Machine& leader, sim::Machine& follower) {
    const replica::ReplicaHost* host = bed_.cluster().leader_of(group);
    const Term term = host->groups().at(group)->status().term;
    bed_.tell("drill", fmt::format("{} looks dead to {} alone", leader.name(), follower.name()));
    sim::Fabric& fabric = bed_.world().fabric();
    fabric.set_refusing(leader.index(), true);
    fabric.reset_streams(leader.index(), follower.index(), 0);
    supervisor_.wait(Duration::milliseconds(300));
    fabric.set_refusing(leader.index(), false);
    const replica::ReplicaHost* after = bed_.cluster().leader_of(group);
    if (after == host && host->groups().at(group)->status().term == term) return;
    bed_.found("L1", "a leader lost its leadership though only one follower could not reach it");
}

}  // namespace quern::harness
