// All entries that the leaders of one group have ever appended, committed or not.
//
// One leader writes the entries of a term, after a log that it already has. So the logs form a tree, and the position
// of a log's last entry determines all its terms and configurations. Nothing here depends on what a replica believes.
#pragma once

#include <algorithm>
#include <map>
#include <vector>

#include "system/raft/types.h"

namespace quern::harness {

struct LogPosition {
    Term term;
    LogIndex index;
    auto operator<=>(const LogPosition&) const = default;
};

// True if `counts` holds for a majority of the voters, and of the old voters if there are any. Deliberately not the
// product's own function.
template <typename Predicate>
bool has_quorum(const raft::Configuration& members, Predicate counts) {
    const auto has_majority = [&](const std::vector<NodeId>& voters) {
        return 2 * std::ranges::count_if(voters, counts) > std::ssize(voters);
    };
    return has_majority(members.voters) && (members.voters_old.empty() || has_majority(members.voters_old));
}

class LogTree {
public:
    struct Change {
        LogIndex index;
        raft::Configuration members;
    };

    // Notes the entry that the leader of `term` appends to the log that ends at `end`. Returns the new end.
    LogPosition append(LogPosition end, Term term);
    // Notes that an entry is a configuration.
    void configure(LogPosition entry, raft::Configuration members);

    // Returns the entry at `index` of the log that ends at `end`. Its term is 0 if there is none.
    LogPosition at(LogPosition end, LogIndex index) const;
    bool includes(LogPosition end, LogPosition entry) const { return at(end, entry.index) == entry; }
    // Returns the entry before the first one of this term.
    LogPosition before(Term term) const;
    // Returns the last configuration of the log; one with index 0 if it has none.
    const Change& configuration(LogPosition end) const;

    // True if `holds` is true of the configuration in force at `from`, or of a later one in the log.
    template <typename Predicate>
    bool any_configuration(LogPosition end, LogIndex from, Predicate holds) const {
        for (const Change* change = &configuration(end); change->index;
             change = &configuration(at(end, change->index.prev()))) {
            if (holds(change->members)) return true;
            if (change->index <= from) break;
        }
        return false;
    }

private:
    struct Branch {
        LogPosition parent;  // of an earlier term
        LogIndex last{};
        std::vector<Change> changes{};  // the first is the parent's
    };

    std::map<Term, Branch> branches_;
    Change none_;
};

}  // namespace quern::harness
