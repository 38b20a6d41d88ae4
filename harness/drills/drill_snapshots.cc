// Drill 23 judges snapshots that fail or are broken off (L28). Faults seldom strike in the few milliseconds that one
// takes, and the next snapshot clears up what the last one has left.
#include <algorithm>

#include <fmt/format.h>

#include "harness/drills/group_drills.h"
#include "harness/plan/concerns.h"
#include "harness/testbed/footprint.h"
#include "harness/testbed/rot.h"

namespace quern::harness {

namespace {

constexpr uint32_t large_body_bytes = 32 * 1024;
// A node takes snapshots when its log has more than six segments.
constexpr uint64_t segments_until_snapshot_max = 16;

uint64_t segment_bytes(const GroupDrill& drill) { return drill.bed.cluster().shape().segment_bytes; }

// At each ping the groups that hold the oldest segment take snapshots, and the drill's group may come last.
Duration snapshot_time(const GroupDrill& drill) {
    const sim::ClusterShape& shape = drill.bed.cluster().shape();
    return Duration::seconds(5) + shape.ping_interval * (shape.data_groups + 1);
}

// Returns the sizes of the group's files of bodies on this machine.
std::vector<uint64_t> body_files(const GroupDrill& drill, const sim::Machine& machine) {
    const sim::Platter& platter = machine.disk().platter();
    const std::string prefix = fmt::format("bodies/g{:06}-", drill.group.value);
    std::vector<uint64_t> sizes;
    for (const std::string& path : platter.paths()) {
        if (path.starts_with(prefix)) sizes.push_back(platter.find(path)->size());
    }
    return sizes;
}

uint64_t stored_bytes(const GroupDrill& drill, const sim::Machine& machine) {
    uint64_t sum = 0;
    for (const uint64_t size : body_files(drill, machine)) sum += size;
    return sum;
}

// Sends messages that stay, until `done` holds or they would fill so many segments.
template <typename Done>
void send_until(const GroupDrill& drill, uint64_t segments, Done done) {
    for (uint64_t sent = 0; sent < segments * segment_bytes(drill) && drill.good(); sent += large_body_bytes) {
        drill.ground.begin_send({}, large_body_bytes);
        if (drill.bed.clock().run_until(done, Duration::milliseconds(10))) return;
    }
}

void expect_snapshot(const GroupDrill& drill, const sim::Machine& voter, const std::string& although) {
    const auto is_cut = [&, last = drill.status(&voter).last] { return drill.status(&voter).first > last; };
    send_until(drill, segments_until_snapshot_max, is_cut);
    if (!drill.good()) return;
    drill.ground.expect("L28", fmt::format("{} cuts its log although {}", voter.name(), although), snapshot_time(drill),
                        is_cut);
}

// What the receiver has stored of a snapshot that failed would keep its disk full.
void fill_the_receivers_disk(const GroupDrill& drill, sim::Machine& receiver, uint64_t allowed_bytes) {
    const LogIndex first = drill.status(&receiver).first;
    receiver.disk().set_full(true);
    drill.ground.expect("L28", "the bodies of a snapshot that failed are dropped", Duration::seconds(15), [&] {
        return drill.status(&receiver).first > first || stored_bytes(drill, receiver) <= allowed_bytes;
    });
    receiver.disk().set_full(false);
}

bool break_off_a_transfer(const GroupDrill& drill) {
    sim::Machine& sender = *drill.voters[0];
    sim::Machine& receiver = *drill.voters[1];
    // The receiver keeps the bodies of its own, older state, and the garbage in their files.
    const uint64_t own_bytes = stored_bytes(drill, receiver) +
                               2 * footprint_of(drill.bed.cluster(), receiver).live_bytes + 2 * segment_bytes(drill);
    receiver.kill();
    send_until(drill, 6, [] { return false; });
    expect_snapshot(drill, sender, "a follower is gone");
    const LogIndex last = drill.status(&sender).commit;
    receiver.start();
    const auto half_done = [&] { return stored_bytes(drill, receiver) > own_bytes; };
    if (!drill.good() || !drill.bed.clock().run_until(half_done, Duration::seconds(10))) return false;
    const uint64_t way = draw(drill.bed.plan().seed, Concern::drill, 0, 11) % 6;
    if (way < 2) {
        sim::Machine& victim = way == 0 ? sender : receiver;
        victim.kill();
        victim.start();
    } else if (way == 2) {
        drill.cut_off(receiver, true);
        drill.supervisor.wait(GroupDrill::link_noticed_within);
        drill.cut_off(receiver, false);
    } else {
        fill_the_receivers_disk(drill, receiver, own_bytes);
    }
    drill.ground.expect("L28", "a follower catches up although its snapshot was broken off", Duration::seconds(15),
                        [&] { return drill.status(&receiver).applied >= last; });
    return true;
}

bool fill_the_disk_under_a_snapshot(const GroupDrill& drill) {
    sim::Machine& victim = *drill.voters[2];
    drill.supervisor.wait(Duration::seconds(1));
    const auto carries = [&, before = stored_bytes(drill, victim)] { return stored_bytes(drill, victim) > before; };
    send_until(drill, segments_until_snapshot_max, carries);
    if (!drill.bed.clock().run_until(carries, snapshot_time(drill))) return false;
    victim.disk().set_full(true);
    drill.supervisor.wait(Duration::seconds(1));
    victim.disk().set_full(false);
    drill.supervisor.wait(Duration::seconds(2));
    expect_snapshot(drill, victim, "its disk was full during a snapshot");
    return true;
}

// Nobody receives the message, so only the snapshot can find the damage.
bool rot_before_a_snapshot(const GroupDrill& drill, FaultInjector& faults, const WorkClient& client) {
    sim::Machine& victim = *drill.voters[2];
    PlannedOperation send;
    send.queue = drill.ground.calm();
    send.bodies.push_back({1'000, 0});
    const uint32_t ordinal = drill.ground.ask(send);
    drill.supervisor.wait(Duration::milliseconds(500));
    if (ordinal == 0 || !drill.good()) return false;
    faults.note_damage(victim);
    if (rot_copies(victim, client.content(ordinal, 0, 1'000).text().substr(0, 64)) == 0) return false;
    expect_snapshot(drill, victim, "a body in it has rotted");
    return true;
}

// The leader is parted from its followers while it takes messages that will never be committed. It comes back when the
// others have cut their logs. The auditor judges what it keeps of its own (R15).
bool replace_a_deposed_leaders_log(const GroupDrill& drill) {
    std::vector<sim::Machine*> others = drill.voters;
    const auto leader = std::find_if(others.begin(), others.end(), [&drill](const sim::Machine* voter) {
        return drill.status(voter).role == raft::Role::leader;
    });
    if (leader == others.end()) return false;
    sim::Machine& deposed = **leader;
    others.erase(leader);
    // At first balancers still reach it.
    for (const sim::Machine* other : others) drill.cut(deposed, *other, true);
    drill.ground.begin_send({}, 1'000);
    drill.supervisor.wait(drill.bed.cluster().shape().election_timeout / 2);
    drill.cut_off(deposed, true);
    for (const sim::Machine* other : others) drill.cut(deposed, *other, false);
    drill.supervisor.wait(GroupDrill::link_noticed_within + drill.bed.cluster().shape().election_timeout * 4);
    for (const sim::Machine* other : others) expect_snapshot(drill, *other, "its leader was deposed");
    const LogIndex last = drill.status(others[0]).commit;
    // Without a restart, appends that wait in its old connections would replace its entries.
    deposed.kill();
    deposed.start();
    drill.cut_off(deposed, false);
    drill.ground.expect("L28", "a deposed leader catches up by a snapshot", Duration::seconds(15),
                        [&] { return drill.status(&deposed).applied >= last; });
    return true;
}

// Garbage is given back file by file, so one large file would keep all of it.
void check_sizes_of_files(const GroupDrill& drill) {
    // The bodies of one step go into one file, and a step has at least one.
    const uint64_t step_bytes = drill.bed.cluster().shape().tuning.carry_step_bytes +
                                std::max<uint64_t>(large_body_bytes, drill.bed.plan().body_bytes_max);
    for (const uint64_t size : body_files(drill, *drill.voters[0])) {
        if (size <= 2 * segment_bytes(drill) + step_bytes) continue;
        return drill.bed.found("L28", fmt::format("a file of bodies has grown to {} bytes", size));
    }
}

}  // namespace

bool drill_snapshots(const GroupDrill& drill) {
    if (segment_bytes(drill) > 256 << 10) return false;
    const bool broken_off = break_off_a_transfer(drill);
    const bool filled = drill.good() && fill_the_disk_under_a_snapshot(drill);
    const bool rotted = drill.good() && rot_before_a_snapshot(drill, drill.faults, drill.client);
    const bool replaced = drill.good() && replace_a_deposed_leaders_log(drill);
    check_sizes_of_files(drill);
    return broken_off && filled && rotted && replaced;
}

}  // namespace quern::harness
