// Drill 16 judges repair by itself (R21). In other runs a majority of disks is sound, so a leader sends whatever a
// replica lacks. Here each disk has lost another message, and no replica can lead before it has asked its peers.
#include <algorithm>
#include <span>

#include "harness/drills/group_drills.h"
#include "harness/plan/concerns.h"
#include "harness/testbed/resting_log.h"
#include "harness/testbed/rot.h"

namespace quern::harness {

namespace {

constexpr uint32_t body_bytes = 1'000;

bool is_whole(const GroupDrill& drill, const sim::Machine* voter) {
    replica::ReplicaHost* host = drill.bed.cluster().host_on(*voter);
    const raft::Status status = drill.status(voter);
    return status.leader && !status.recovering && host->node_storage()->missing_bodies(drill.group).empty();
}

// Lets all voters, none or some write a snapshot, which moves the bodies out of the log. Those that have written none
// may then be sent one that lacks a body which they have.
void cut_logs(const GroupDrill& drill) {
    const uint64_t random = draw(drill.bed.plan().seed, Concern::drill, 0, 9);
    const uint64_t chosen = random % 4 == 0 ? UINT64_MAX : random % 4 == 1 ? 0 : random >> 8;
    for (size_t i = 0; i < drill.voters.size(); ++i) {
        if ((chosen >> i & 1) == 0) continue;
        drill.bed.cluster().host_on(*drill.voters[i])->groups().at(drill.group)->take_snapshot();
    }
    drill.supervisor.wait(Duration::seconds(1));
}

// A node that went on could not know what its log holds.
bool stops_after_failed_sync(const GroupDrill& drill, FaultInjector& faults) {
    sim::Machine& follower = *drill.voters[1];
    const uint64_t stops = drill.bed.cluster().fatal_stops().size();
    faults.fail_sync(follower);
    drill.ground.send_one();
    return drill.ground.expect("R21", "a node whose sync failed stops", drill.ground.election_time(), [&] {
        return drill.bed.cluster().fatal_stops().size() > stops;
    }) && drill.ground.expect("R21", "it comes back", Duration::seconds(10), [&] {
        return is_whole(drill, &follower);
    });
}

// A follower that is down has the last good copy of a body, in its log. It comes back after an election, and is sent a
// snapshot without that body.
bool leave_one_copy(const GroupDrill& drill, const Buffer& content) {
    sim::Machine& keeper = *drill.voters.back();
    const std::span others(drill.voters.begin(), drill.voters.end() - 1);
    const Duration within = Duration::seconds(5) + drill.bed.cluster().shape().election_timeout * 10;
    const auto others_apply = [&](const char* what) {
        const LogIndex before = drill.status(others[0]).last;
        drill.ground.begin_send({within, std::nullopt}, body_bytes);
        return drill.ground.expect("R21", what, within, [&] {
            return std::ranges::all_of(others,
                                       [&](const sim::Machine* voter) { return drill.status(voter).applied > before; });
        });
    };
    keeper.kill();
    lower_watermark(keeper, {});  // or it would know that the entry is committed, and apply it at once
    if (!others_apply("a group goes on without one follower")) return false;
    for (const sim::Machine* voter : others) {
        drill.bed.cluster().host_on(*voter)->groups().at(drill.group)->take_snapshot();
    }
    drill.supervisor.wait(Duration::seconds(1));
    bool all_rotted = true;
    for (sim::Machine* voter : others) {
        voter->kill();
        all_rotted &= rot_copies(*voter, content.text().substr(0, 64)) > 0;
        voter->start();
    }
    drill.supervisor.wait(Duration::seconds(1));
    if (!others_apply("a group with a rotten body goes on")) return false;
    const LogIndex commit = drill.status(others[0]).commit;
    keeper.start();
    drill.ground.expect("R21", "each replica gets a body from the one that still has it", within, [&] {
        return drill.status(&keeper).applied >= commit &&
               std::ranges::all_of(drill.voters, [&](const sim::Machine* voter) { return is_whole(drill, voter); });
    });
    return all_rotted;
}

}  // namespace

bool drill_scattered_rot(const GroupDrill& drill) {
    if (!stops_after_failed_sync(drill, drill.faults)) return true;
    PlannedOperation send;
    send.queue = drill.ground.calm();
    send.bodies.push_back({body_bytes, 0});
    std::vector<Buffer> contents;
    for (size_t i = 0; i < drill.voters.size(); ++i) {
        const uint32_t ordinal = drill.ground.ask(send);
        if (ordinal == 0) return false;
        contents.push_back(drill.client.content(ordinal, 0, body_bytes));
    }
    drill.ground.send_one();
    drill.supervisor.wait(Duration::seconds(1));
    cut_logs(drill);
    bool all_rotted = true;
    for (size_t i = 0; i < drill.voters.size(); ++i) {
        drill.voters[i]->kill();
        drill.faults.note_damage(*drill.voters[i]);
        all_rotted &= rot_copies(*drill.voters[i], contents[i].text().substr(0, 64)) > 0;
    }
    // The first one finds nobody to ask, and has to try again.
    drill.voters[0]->start();
    drill.supervisor.wait(Duration::seconds(4));
    for (size_t i = 1; i < drill.voters.size(); ++i) drill.voters[i]->start();
    const Duration within = Duration::seconds(5) + drill.bed.cluster().shape().election_timeout * 10;
    drill.ground.expect("R21", "each replica gets from its peers what its disk has lost", within, [&] {
        return std::ranges::all_of(drill.voters, [&](const sim::Machine* voter) { return is_whole(drill, voter); });
    });
    const uint32_t last = drill.good() ? drill.ground.ask(send) : 0;
    drill.supervisor.wait(Duration::milliseconds(500));
    return last != 0 && leave_one_copy(drill, drill.client.content(last, 0, body_bytes)) && all_rotted;
}

}  // namespace quern::harness
