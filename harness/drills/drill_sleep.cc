// Drill 9 judges a group that hibernates. No client asks anything after the first step, so the group helps itself.
#include <algorithm>

#include <fmt/format.h>

#include "harness/drills/group_drills.h"
#include "harness/plan/concerns.h"

namespace quern::harness {

namespace {

// A group hibernates after four idle election timeouts. Leases and delays that are left over may keep it awake at first.
constexpr Duration falls_asleep_within = Duration::seconds(30);

bool falls_asleep(const GroupDrill& drill) {
    return drill.ground.expect("L17", "all replicas hibernate", falls_asleep_within, [&] {
        return std::ranges::all_of(drill.voters, [&](const auto* voter) { return drill.status(voter).hibernating; });
    });
}

void expect_successor(const GroupDrill& drill, const char* fate, Duration noticed, Term term) {
    const auto succeeds = [&](const sim::Machine* voter) {
        return drill.status(voter).leader_ready && drill.status(voter).term > term;
    };
    drill.ground.expect("L17", fmt::format("a leader that {} in its sleep is replaced", fate),
                        noticed + drill.ground.election_time(),
                        [&] { return std::ranges::any_of(drill.voters, succeeds); });
}

void expect_same_term(const GroupDrill& drill, const char* trouble, Term term) {
    if (!falls_asleep(drill) || drill.status(drill.voters[0]).term == term) return;
    drill.bed.found("L17", fmt::format("a group that hibernated held an election, only because {}", trouble));
}

// Links to the dead node fail again and again, which is no business of the group.
void sleep_through_a_strangers_death(const GroupDrill& drill, Term term) {
    for (sim::Machine* machine : drill.bed.cluster().storage_machines()) {
        if (std::ranges::count(drill.voters, machine) > 0 || drill.bed.cluster().host_on(*machine) == nullptr) continue;
        machine->kill();
        drill.supervisor.wait(drill.bed.cluster().shape().election_timeout * 2);
        expect_same_term(drill, "a node outside it died", term);
        return machine->start();
    }
}

}  // namespace

bool drill_sleep(const GroupDrill& drill) {
    const sim::ClusterShape& shape = drill.bed.cluster().shape();
    if (!falls_asleep(drill)) return true;
    sim::Machine& leader = *drill.voters[0];
    sim::Machine& follower = *drill.voters[1];
    if (!drill.status(&leader).leader_ready) return false;
    const Term term = drill.status(&leader).term;
    drill.ground.send_one();
    expect_same_term(drill, "a client woke it", term);
    if (!drill.good()) return true;
    const uint64_t way = draw(drill.bed.plan().seed, Concern::drill, 0, 5) % 4;
    if (way == 0) {
        leader.kill();
        expect_successor(drill, "is killed", {}, term);
        leader.start();
    } else if (way == 1) {
        // A ping leaves and is awaited; then the group wakes, and waits again.
        leader.pause();
        expect_successor(drill, "stands still",
                         shape.ping_interval + shape.election_timeout * 2 + DrillGround::head_start, term);
        leader.resume();
    } else if (way == 2) {
        drill.restart(follower);
        expect_same_term(drill, "a follower restarted", term);
    } else {
        follower.pause();
        drill.supervisor.wait(shape.election_timeout * 2);
        follower.resume();
        drill.supervisor.wait(shape.ping_interval * 2);
        expect_same_term(drill, "a follower stood still", term);
        if (drill.good()) sleep_through_a_strangers_death(drill, term);
    }
    return true;
}

}  // namespace quern::harness
