#include "harness/invariants/log_tree.h"

#include <utility>

namespace quern::harness {

LogPosition LogTree::append(LogPosition end, Term term) {
    if (end.term < term) branches_.try_emplace(term, Branch{end, {}, {configuration(end)}});
    branches_[term].last = end.index.next();
    return {term, end.index.next()};
}

void LogTree::configure(LogPosition entry, raft::Configuration members) {
    branches_[entry.term].changes.push_back({entry.index, std::move(members)});
}

LogPosition LogTree::at(LogPosition end, LogIndex index) const {
    while (index <= end.index) {
        const auto branch = branches_.find(end.term);
        if (branch == branches_.end() || end.index > branch->second.last) break;
        if (index > branch->second.parent.index) return {end.term, index};
        end = branch->second.parent;
    }
    return {{}, index};
}

LogPosition LogTree::before(Term term) const {
    const auto branch = branches_.find(term);
    return branch == branches_.end() ? LogPosition{} : branch->second.parent;
}

const LogTree::Change& LogTree::configuration(LogPosition end) const {
    const auto branch = branches_.find(end.term);
    if (branch == branches_.end()) return none_;
    const std::vector<Change>& changes = branch->second.changes;
    const auto later = std::ranges::upper_bound(changes, end.index, {}, &Change::index);
    return later == changes.begin() ? none_ : *std::prev(later);
}

}  // namespace quern::harness
