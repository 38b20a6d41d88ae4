// The drills about space on disks and in memory (L7 to L9).
#include "harness/drills/run_drill.h"
#include "harness/invariants/liveness_rules.h"
#include "harness/testbed/footprint.h"

namespace quern::harness {

namespace {

// L7: what a node may keep although its messages are gone. Six segments of the log and those that are in use, spare
// or about to be removed; a group's two latest snapshots, mostly of answers to clients; a few segments of bodies.
constexpr uint64_t log_segments_max = 10;
constexpr uint64_t snapshot_bytes_max = 32 << 10;
constexpr uint64_t body_bytes_max = 256 << 10;
constexpr uint64_t memory_slack = 8 << 10;  // L8: pages of queues and messages
// Longer than the churn, so that the lease outlasts it, and shorter than a drain waits, in case the message cannot be
// released.
constexpr int64_t old_lease_ms = 45'000;
constexpr uint64_t sends_enough = 3;
constexpr uint64_t snapshots_kept = 2;

// Returns the size of the data groups' states, if these hold SQS calls or deduplication ids for minutes.
uint64_t remembered_by_groups(TestBed& bed) {
    if (!bed.plan().uses_sqs() && bed.plan().fifo == 0) return 0;
    uint64_t bytes = 0;
    for (const GroupId group : bed.cluster().groups()) {
        const replica::ReplicaHost* leader = group == metadata_group ? nullptr : bed.cluster().leader_of(group);
        if (leader != nullptr) bytes += leader->data(group)->state().memory_bytes();
    }
    return bytes;
}

}  // namespace

// Has the first client receive a message that it does not delete.
bool RunDrill::hold_one() {
    PlannedOperation send;
    send.queue = ground_.other();
    send.bodies.push_back({64, 0});
    PlannedOperation receive = DrillGround::receive(ground_.other(), old_lease_ms);
    held_ = ground_.ask(send) != 0 ? ground_.ask(receive) : 0;
    return held_ != 0;
}

void RunDrill::release_it() {
    PlannedOperation remove;
    remove.kind = OpKind::remove;
    remove.queue = ground_.other();
    remove.receipts.push_back({held_, 0});
    ground_.ask(remove);
}

void RunDrill::check_disks() {
    const uint64_t groups = bed_.cluster().shape().data_groups + 1;
    for (const sim::Machine* machine : bed_.cluster().storage_machines()) {
        const Footprint now = footprint_of(bed_.cluster(), *machine);
        auto judge = [&](const char* what, uint64_t retained, uint64_t fixed) {
            liveness_rules::disk({machine->name() + "'s " + what, retained, now.live_bytes, fixed}, bed_.now().ns,
                                 bed_.verdict());
        };
        judge("log", now.log_bytes, log_segments_max * bed_.cluster().shape().segment_bytes);
        judge("snapshots", now.snapshot_bytes, groups * snapshot_bytes_max + snapshots_kept * remembered_bytes_);
        judge("bodies", now.body_bytes, body_bytes_max);
    }
}

void RunDrill::churn() {
    if (!hold_one()) return;
    remembered_bytes_ = remembered_by_groups(bed_);
    for (const sim::Machine* machine : bed_.cluster().storage_machines()) {
        memory_before_.emplace_back(machine, footprint_of(bed_.cluster(), *machine).memory_bytes);
    }
    SteadyLoad& steady = ground_.load(ground_.calm(), Duration::milliseconds(2), 4'096);
    steady.start();
    supervisor_.wait(Duration::seconds(6));
    steady.stop();
    supervisor_.wait(bed_.cluster().shape().ping_interval * 5);
    judged_ = steady.sent() > 0;
    check_disks();
    release_it();
    SteadyLoad& backlog = ground_.load(ground_.calm(), Duration::milliseconds(1), 64, true);
    backlog.start();
    supervisor_.wait(Duration::seconds(1));
    backlog.stop();
    settling_.await_answers();
}

void RunDrill::judge() {
    for (const auto& [machine, before] : memory_before_) {
        const uint64_t now = footprint_of(bed_.cluster(), *machine).memory_bytes;
        if (before > 0 && now > 0) {
            liveness_rules::memory(machine->name(), before + memory_slack, now, bed_.now().ns, bed_.verdict());
        }
    }
}

// L9: sends must succeed soon after disks have room again. Only those asked after that count, since earlier ones may
// have waited for room.
void RunDrill::full_disks() {
    const auto& storage = bed_.cluster().storage_machines();
    SteadyLoad& steady = ground_.usual_load();
    SteadyLoad& beside = ground_.load(ground_.other(), Duration::milliseconds(40));
    beside.start();
    for (sim::Machine* machine : storage) machine->disk().set_full(true);
    supervisor_.wait(Duration::seconds(8));
    judged_ = steady.refused() + steady.under_way() > 0;
    for (sim::Machine* machine : storage) machine->disk().set_full(false);
    const int64_t freed_ns = bed_.now().ns;
    steady.mark();
    beside.mark();
    // Leaders may have stepped down for lack of room.
    const int64_t within_ns =
        (settling_.leaders().reach_time() + bed_.cluster().shape().election_timeout * 10 + Duration::seconds(2)).ns;
    const auto resumed = [&] {
        return steady.sent_since_mark() >= sends_enough && beside.sent_since_mark() >= sends_enough;
    };
    while (!resumed() && bed_.now().ns <= freed_ns + within_ns && bed_.clock().time_left()) {
        supervisor_.wait(Duration::milliseconds(20));
    }
    const int64_t resumed_ns = resumed() ? bed_.now().ns : INT64_MAX;
    if (bed_.clock().time_left()) liveness_rules::resumed(freed_ns, resumed_ns, within_ns, bed_.verdict());
    steady.stop();
    beside.stop();
    settling_.await_answers();
}

}  // namespace quern::harness
