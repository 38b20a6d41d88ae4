// Drill 15 judges what a healthy cluster spends (L23). A cache that never hits, or garbage that stays, gives every
// client the right answer.
#include <algorithm>

#include <fmt/format.h>

#include "harness/drills/group_drills.h"
#include "harness/scenarios/calm_watch.h"
#include "harness/testbed/footprint.h"
#include "harness/testbed/resting_log.h"

namespace quern::harness {

namespace {

// These count work that a steady load does not need.
constexpr const char* needless[] = {"wal_read_bytes_total", "balancer_catalogue_reads_total"};

uint64_t sum_of(const GroupDrill& drill, const char* counter) {
    uint64_t sum = 0;
    for (sim::Machine* machine : drill.bed.cluster().machines()) sum += machine->env().metrics.counter(counter).value;
    return sum;
}

// Asks each balancer for the queues' records, which it has to look up.
void ask_for_records(const GroupDrill& drill) {
    PlannedOperation status;
    status.kind = OpKind::status;
    // The other queue is the catalogue's latest change.
    for (const uint64_t queue : {drill.ground.calm(), drill.ground.other()}) {
        status.queue = queue;
        for (size_t i = 0; i < drill.bed.cluster().client_endpoints().size(); ++i) drill.ground.ask(status, {{}, i});
    }
}

// Without an empty batch behind it, damage to the last batch would pass for a write that never ended.
void check_log_is_closed(const GroupDrill& drill) {
    const auto is_open = [](sim::Machine* voter) {
        const std::optional<RestingLog> log = RestingLog::of(*voter);
        return log && !log->segment.batches.back().head.records.empty() &&
               log->segment.used_bytes < log->file->size() / 2;
    };
    const auto all_closed = [&] { return std::ranges::none_of(drill.voters, is_open); };
    drill.ground.expect("R18", "each log at rest ends with an empty batch", Duration::seconds(1), all_closed);
}

// A snapshot has to read the messages that earlier clients left in the log, if they are no longer cached.
void carry_over_old_messages(const GroupDrill& drill) {
    for (const sim::Machine* machine : drill.bed.cluster().storage_machines()) {
        const replica::ReplicaHost* host = drill.bed.cluster().host_on(*machine);
        if (host == nullptr) continue;
        for (const auto& [group, replica] : host->groups()) {
            if (replica->started()) replica->take_snapshot();
        }
    }
}

void judge_steady_load(const GroupDrill& drill) {
    carry_over_old_messages(drill);
    // Faults may have emptied a cache. The next look at an idle client then reads its user once.
    drill.supervisor.wait(drill.bed.cluster().shape().tuning.progress_interval);
    SteadyLoad& steady = drill.ground.load(drill.ground.calm(), DrillGround::usual_interval, 256);
    steady.start();
    ask_for_records(drill);
    drill.supervisor.wait(DrillGround::warm_up);
    CalmWatch calm(drill.bed);
    const uint64_t retries = drill.retries();
    std::vector<uint64_t> before;
    for (const char* counter : needless) before.push_back(sum_of(drill, counter));
    drill.supervisor.wait(Duration::seconds(4));
    steady.stop();
    // Connections and caches must outlast two looks at idle clients.
    drill.supervisor.wait(drill.bed.cluster().shape().tuning.progress_interval * 2);
    check_log_is_closed(drill);
    ask_for_records(drill);
    if (!drill.bed.clock().time_left()) return;
    calm.judge();
    if (drill.retries() > retries) drill.bed.found("L23", "a balancer repeats calls of a steady load");
    for (size_t i = 0; i < before.size(); ++i) {
        const uint64_t more = sum_of(drill, needless[i]) - before[i];
        if (more > 0) drill.bed.found("L23", fmt::format("a steady load adds {} to {}", more, needless[i]));
    }
}

// Notes the names of the log's segments by their files. Returns true if a file has had another name before.
bool reuses_segments(const sim::Machine& machine, std::map<uint64_t, std::string>& names) {
    const sim::Platter& platter = machine.disk().platter();
    bool reuses = false;
    for (const std::string& path : platter.paths()) {
        if (!path.starts_with("wal/") || !path.ends_with(".seg")) continue;
        reuses |= names.try_emplace(platter.find(path)->identity(), path).first->second != path;
    }
    return reuses;
}

// Sends so much that the log is cut, in batches of sixteen messages of which the last one is delayed. Returns how many
// batches there were.
uint64_t fill_the_log(const GroupDrill& drill) {
    constexpr uint32_t body_bytes = 4'096;
    const uint64_t segment_bytes = drill.bed.cluster().shape().segment_bytes;
    PlannedOperation send;
    send.queue = drill.ground.calm();
    send.bodies.assign(15, {body_bytes, 0});
    send.bodies.push_back({body_bytes, 30'000});
    uint64_t batches = 0;
    std::map<uint64_t, std::string> names;
    bool reused = false;
    const auto fill_up_to = [&](uint64_t segments) {
        for (; batches * 16 * body_bytes < segments * segment_bytes; ++batches) {
            drill.ground.ask(send);
            drill.supervisor.wait(Duration::milliseconds(100));
            reused |= reuses_segments(*drill.voters[0], names);
        }
    };
    fill_up_to(16);
    if (!reused) {
        // A node cuts its log at its next ping, and uses the files again only for the segments after that.
        drill.supervisor.wait(drill.bed.cluster().shape().ping_interval);
        fill_up_to(18);
    }
    if (!reused && drill.bed.clock().time_left()) drill.bed.found("L23", "no file of the log is used a second time");
    return batches;
}

void judge_garbage(const GroupDrill& drill) {
    PlannedOperation receive = DrillGround::receive(drill.ground.calm(), -1);
    receive.messages_max = 15;
    receive.wait_ms = 0;
    for (uint64_t batches = fill_the_log(drill); batches > 0; --batches) {
        PlannedOperation remove;
        remove.kind = OpKind::remove;
        remove.queue = drill.ground.calm();
        const uint32_t received = drill.ground.ask(receive);
        for (uint32_t part = 0; part < receive.messages_max; ++part) remove.receipts.push_back({received, part});
        drill.ground.ask(remove);
    }
    // Each segment is at least half alive, except the one that is being filled.
    const auto is_lean = [&](const sim::Machine* voter) {
        const Footprint footprint = footprint_of(drill.bed.cluster(), *voter);
        return footprint.body_bytes <= footprint.live_bytes * 9 / 4 + drill.bed.cluster().shape().segment_bytes;
    };
    drill.ground.expect("L23", "files of bodies that are mostly garbage are rewritten", Duration::seconds(5),
                        [&] { return std::ranges::all_of(drill.voters, is_lean); });
}

// Each call says which replies its client has, also while other calls are under way.
void judge_kept_replies(const GroupDrill& drill) {
    constexpr uint64_t calls = 400;
    constexpr uint64_t reply_bytes_min = 32;
    const RunPlan& plan = drill.bed.plan();
    const auto kept_bytes = [&] {
        return drill.bed.cluster().host_on(*drill.voters[0])->data(drill.group)->state().session_memory_bytes();
    };
    const uint64_t before = kept_bytes();
    // A slow sync lets calls pile up for a moment, so the least of the second half counts.
    uint64_t least = UINT64_MAX;
    for (uint64_t call = 0; call < calls; ++call) {
        drill.ground.begin_send({});
        drill.bed.clock().run_for(Duration::microseconds(100 + plan.latency_us + plan.sync_us / 2));
        if (call >= calls / 2) least = std::min(least, kept_bytes());
    }
    if (least <= before + calls / 2 * reply_bytes_min || !drill.good()) return;
    drill.bed.found("L23", fmt::format("calls that overlap take the kept replies from {} to {} bytes", before, least));
}

}  // namespace

bool drill_thrift(const GroupDrill& drill) {
    judge_steady_load(drill);
    if (drill.bed.cluster().shape().segment_bytes <= 256 << 10) judge_garbage(drill);
    if (drill.good()) judge_kept_replies(drill);
    drill.supervisor.wait(Duration::milliseconds(200));
    drill.restart(*drill.voters[1]);
    return true;
}

}  // namespace quern::harness
