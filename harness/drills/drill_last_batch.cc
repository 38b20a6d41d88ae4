// Drill 20 judges starts under hard conditions (R22). Faults seldom strike the very last batch of a log, and peers
// mend what recovery gets wrong before anybody looks.
#include <fmt/format.h>

#include "harness/drills/group_drills.h"
#include "harness/plan/concerns.h"
#include "harness/testbed/footprint.h"
#include "harness/testbed/resting_log.h"

namespace quern::harness {

namespace {

constexpr uint32_t last_body_bytes = 12'000;  // its middle is in another block than the head

// Kills the victim as soon as it has stored an entry, so that no later batch proves that this one was whole.
raft::Status kill_after_entry(const GroupDrill& drill, sim::Machine& victim) {
    const LogIndex before = drill.status(&victim).last;
    drill.ground.begin_send({}, last_body_bytes);
    drill.bed.clock().run_until([&] { return drill.status(&victim).persisted > before; }, Duration::seconds(1));
    const raft::Status stored = drill.status(&victim);
    victim.kill();
    return stored;
}

// Returns a sector in the middle of a large entry of the last batch.
std::optional<uint64_t> sector_of_entry(const RestingLog& log) {
    const storage::Head& head = log.segment.batches.back().head;
    for (const storage::Record& record : head.records) {
        const auto* entry = record.as<storage::EntryRecord>();
        if (entry == nullptr || entry->size_bytes < last_body_bytes) continue;
        return (head.offset_bytes + entry->offset_bytes + entry->size_bytes / 2) / sim::sector_bytes;
    }
    return {};
}

// The entry may have been acknowledged, so the node must not take it for a torn write and forget it.
bool damage_last_entry(const GroupDrill& drill, FaultInjector& faults, bool unreadable) {
    sim::Machine& victim = *drill.voters[1];
    const raft::Status stored = kill_after_entry(drill, victim);
    const std::optional<RestingLog> log = RestingLog::of(victim);
    const std::optional<uint64_t> sector = log ? sector_of_entry(*log) : std::nullopt;
    if (sector) {
        faults.note_damage(victim);
        std::array<uint8_t, sim::sector_bytes> noise{};
        noise.fill(0x5a);
        unreadable ? log->file->make_unreadable(*sector) : log->file->replace_sector(*sector, noise);
    }
    drill.cut_off(victim, true);
    victim.start();
    const char* how = !sector ? "sound" : unreadable ? "unreadable" : "rotten";
    drill.ground.expect("R22", fmt::format("{} knows of its last entry, which is {}", victim.name(), how),
                        Duration::seconds(5), [&] {
                            const raft::Status status = drill.status(&victim);
                            return sector ? status.recovering : status.last >= stored.persisted;
                        });
    drill.cut_off(victim, false);
    drill.ground.expect("R22", "it gets the entry back", Duration::seconds(10), [&] {
        const raft::Status status = drill.status(&victim);
        return !status.recovering && status.persisted >= stored.persisted && status.leader;
    });
    return sector.has_value();
}

// No later batch has a copy of this head, so the node cannot know what it has promised. It starts when the bit is right
// again.
bool rot_last_head(const GroupDrill& drill, FaultInjector& faults) {
    sim::Machine& victim = *drill.voters[1];
    kill_after_entry(drill, victim);
    const std::optional<RestingLog> log = RestingLog::of(victim);
    if (!log || log->segment.batches.back().head.records.empty() || log->segment.batches.size() == 1) {
        victim.start();
        return false;
    }
    const storage::Head& head = log->segment.batches.back().head;
    const uint64_t random = draw(drill.bed.plan().seed, Concern::drill, 0, 10);
    const uint64_t record_bits = 8 * (storage::head_bytes(head.records) - storage::head_fixed_bytes);
    const uint64_t bit = 8 * (head.offset_bytes + storage::head_fixed_bytes) + bounded(random, record_bits);
    faults.excuse_stops(victim);
    log->flip(bit);
    const size_t failures = drill.bed.cluster().start_failures().size();
    victim.start();
    drill.ground.expect("R22", "a node whose last head has rotted refuses to start", Duration::seconds(1),
                        [&] { return drill.bed.cluster().start_failures().size() > failures; });
    if (!drill.bed.verdict().good()) return true;
    log->flip(bit);
    drill.ground.expect("R22", "it starts with that head as it was", Duration::seconds(5),
                        [&] { return static_cast<bool>(drill.status(&victim).leader); });
    return true;
}

// Each start begins a segment. It takes a spare as long as there is one.
void start_again_and_again(const GroupDrill& drill, sim::Machine& victim) {
    const uint64_t segment_bytes = drill.bed.cluster().shape().segment_bytes;
    const uint64_t before = footprint_of(drill.bed.cluster(), victim).log_bytes;
    drill.cut_off(victim, true);
    for (int start = 0; start < 4; ++start) drill.restart(victim);
    drill.supervisor.wait(Duration::milliseconds(200));
    const uint64_t after = footprint_of(drill.bed.cluster(), victim).log_bytes;
    const std::string text = fmt::format("four starts take the log of {} from {} to {} bytes, with segments of {}",
                                         victim.name(), before, after, segment_bytes);
    drill.bed.tell("drill", text);
    if (after > before + 2 * segment_bytes) drill.bed.found("R22", text);
    victim.disk().set_full(true);
    for (int start = 0; start < 6 && drill.bed.verdict().good(); ++start) drill.restart(victim);
    const LogIndex last = drill.status(&victim).last;
    victim.disk().set_full(false);
    drill.cut_off(victim, false);
    drill.ground.send_one();
    drill.ground.expect("R22", "a node that started on a full disk writes again when there is room",
                        Duration::seconds(10), [&] { return drill.status(&victim).persisted > last; });
}

// Another batch may be under way when the victim is killed, so each kind of damage may take some attempts.
bool in_some_attempts(const GroupDrill& drill, Callback<bool()> damage) {
    for (int attempt = 0; attempt < 8; ++attempt) {
        drill.supervisor.wait(Duration::seconds(1));
        if (!drill.good()) return false;
        if (damage()) return true;
    }
    return false;
}

}  // namespace

bool drill_last_batch(const GroupDrill& drill) {
    start_again_and_again(drill, *drill.voters[1]);
    const bool head = in_some_attempts(drill, [&] { return rot_last_head(drill, drill.faults); });
    const bool unreadable = in_some_attempts(drill, [&] { return damage_last_entry(drill, drill.faults, true); });
    const bool rotten = in_some_attempts(drill, [&] { return damage_last_entry(drill, drill.faults, false); });
    return head && unreadable && rotten;
}

}  // namespace quern::harness
