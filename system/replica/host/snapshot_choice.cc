#include "system/replica/host/snapshot_choice.h"

#include <algorithm>

namespace quern::replica {

std::vector<GroupId> choose_snapshots(std::vector<SnapshotCandidate> candidates, SnapshotBudget budget) {
    std::ranges::stable_sort(candidates, {}, &SnapshotCandidate::unneeded_bytes);
    std::vector<GroupId> groups;
    size_t best_count = 0;
    uint64_t gain_to_beat = budget.gain_bytes_min;
    uint64_t written = 0;
    uint64_t unneeded = UINT64_MAX;  // by all of `groups` after their snapshots
    for (const SnapshotCandidate& candidate : candidates) {
        written += candidate.written_bytes;
        if (candidate.unneeded_after_bytes <= candidate.unneeded_bytes || written > budget.free_bytes) break;
        groups.push_back(candidate.group);
        unneeded = std::min(unneeded, candidate.unneeded_after_bytes);
        const bool is_last = groups.size() == candidates.size();
        const uint64_t freed = is_last ? unneeded : std::min(unneeded, candidates[groups.size()].unneeded_bytes);
        if (freed < written + gain_to_beat) continue;
        best_count = groups.size();
        gain_to_beat = freed - written + 1;
    }
    groups.resize(best_count);
    return groups;
}

}  // namespace quern::replica
