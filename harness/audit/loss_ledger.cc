#include "harness/audit/loss_ledger.h"

#include <algorithm>

namespace quern::harness {

bool LossLedger::may_lose(const storage::Head& batch, const std::vector<NodeId>& sound) {
    return std::ranges::all_of(batch.records, [&](const storage::Record& record) {
        const auto* entry = record.as<storage::EntryRecord>();
        return entry != nullptr && is_spare_copy(record.group, *entry, sound);
    });
}

// True if another entry was committed in this one's place, or a majority has it on sound disks.
bool LossLedger::is_spare_copy(GroupId group, const storage::EntryRecord& entry, const std::vector<NodeId>& sound) {
    const Term committed = cluster_.rules().term_at(group, entry.index);
    if (committed && committed != entry.term) return true;
    const auto copies = std::ranges::count_if(sound, [&](NodeId node) {
        cluster_.disk(node).look();
        const DurableLog::Group* log = cluster_.disk(node).find(group);
        return log != nullptr && (entry.index <= log->snapshot || log->term_at(entry.index) == entry.term);
    });
    const size_t voters = group == metadata_group ? cluster_.node_count() : cluster_.shape().replication;
    return static_cast<size_t>(copies) > voters / 2;
}

void LossLedger::note_lost(NodeId node, const storage::Head& batch) {
    for (const storage::Record& record : batch.records) {
        const storage::EntryRecord& entry = *record.as<storage::EntryRecord>();
        const LogIndex kept = entry.index.prev();
        LogPosition& promised = cluster_.record(node, record.group).promised;
        if (promised.index <= kept) continue;
        // Only a committed entry shows that the log before it is the committed one, too.
        const bool committed = cluster_.is_truth(record.group, {entry.term, entry.index});
        promised = committed ? LogPosition{cluster_.rules().term_at(record.group, kept), kept} : LogPosition{};
    }
}

}  // namespace quern::harness
