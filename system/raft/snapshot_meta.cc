#include <algorithm>

#include "system/base/planted/planted_bug.h"
#include "system/raft/types.h"

namespace quern::raft {

void SnapshotMeta::advance(Term of_entry, size_t terms_kept) {
    if (index && of_entry != term) {
        earlier_terms.push_back({term, index});
        while (earlier_terms.size() > terms_kept) earlier_terms.erase(earlier_terms.begin());
    }
    index = index.next();
    term = of_entry;
}

bool SnapshotMeta::includes(LogIndex entry_index, Term entry_term) const {
    if (entry_term == term) return entry_index <= index;
    if (PLANTED(earlier_terms_ignored)) return false;
    return std::any_of(earlier_terms.begin(), earlier_terms.end(),
                       [&](const TermEnd& end) { return end.term == entry_term && entry_index <= end.index; });
}

}  // namespace quern::raft
