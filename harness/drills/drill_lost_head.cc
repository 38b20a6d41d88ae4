// Drill 10 judges recovery by itself. In other runs peers repair whatever it gets wrong, before anybody can see it.
#include <algorithm>

#include <fmt/format.h>

#include "harness/drills/group_drills.h"
#include "harness/plan/concerns.h"
#include "harness/testbed/resting_log.h"

namespace quern::harness {

namespace {

// Returns the batches that hold entries of the group, and whose heads a later batch repeats.
std::vector<const storage::Head*> batches_with_copies(const storage::ParsedSegment& segment, GroupId group) {
    std::vector<const storage::Head*> heads;
    for (const storage::ParsedBatch& batch : segment.batches) {
        const auto is_copy = [&](const storage::DecodedHead& copy) { return copy.hash == batch.hash; };
        const auto is_entry = [&](const storage::Record& r) {
            return r.group == group && r.is<storage::EntryRecord>();
        };
        if (std::ranges::any_of(batch.head.records, is_entry) && std::ranges::any_of(segment.copies, is_copy)) {
            heads.push_back(&batch.head);
        }
    }
    return heads;
}

}  // namespace

bool drill_lost_head(const GroupDrill& drill) {
    sim::Machine& victim = *drill.voters[1];
    drill.ground.usual_load().stop();
    drill.supervisor.wait(Duration::seconds(1));
    const raft::Status before = drill.status(&victim);
    victim.kill();
    const std::optional<RestingLog> log = RestingLog::of(victim);
    const auto heads = log ? batches_with_copies(log->segment, drill.group) : std::vector<const storage::Head*>{};
    if (heads.empty()) {
        if (log && log->segment.batches.size() > 10 && log->segment.copies.empty()) {
            drill.bed.found("R18", victim.name() + " would find no copy of any head in its log");
        }
        victim.start();
        return false;
    }
    const storage::Head& head = *heads[bounded(draw(drill.bed.plan().seed, Concern::drill, 0, 6), heads.size())];
    // Only the fixed part of the head goes, since payloads may follow in the same sector.
    log->blank(head.offset_bytes, storage::head_fixed_bytes);
    drill.cut_off(victim, true);
    victim.start();
    const std::string what =
        fmt::format("{} has its whole log again, without the head of batch {}", victim.name(), head.sequence);
    drill.ground.expect("R18", what, Duration::seconds(5), [&] {
        const raft::Status status = drill.status(&victim);
        return status.last >= before.persisted && !status.recovering;
    });
    drill.cut_off(victim, false);
    return true;
}

}  // namespace quern::harness
