// Remembers who waits for commands that are in the log and not applied yet. Pure.
#pragma once

#include <map>
#include <utility>
#include <vector>

#include "system/base/assert.h"
#include "system/base/callback.h"
#include "system/base/ids.h"
#include "system/base/open_work.h"
#include "system/base/result.h"

namespace quern::replica {

template <typename Reply>
class ProposedEntries {
public:
    using Applied = Callback<void(Result<Reply>)>;

    // Notes the entry proposed at `index`. `applied` holds one callback for each of its commands, in their order.
    void add(LogIndex index, Term term, std::vector<Applied> applied) {
        QUERN_ASSERT(entries_.empty() || entries_.rbegin()->first < index);
        entries_.emplace(index, Entry{term, std::move(applied)});
    }
    bool empty() const { return entries_.empty(); }
    // True if an entry of this service was proposed at `index`. Must be asked for every applied entry, in their order.
    bool has(LogIndex index) const {
        QUERN_ASSERT(entries_.empty() || entries_.begin()->first >= index);
        return !entries_.empty() && entries_.begin()->first == index;
    }
    // Answers those who wait for the entry at `index`, which must have been proposed here. `term` is that of the entry
    // applied there. If it is the proposed one, each command gets its reply. If an entry of another term took its
    // place, the commands are gone for good, and `refuse` is called for each.
    template <typename Refuse>
    void resolve(LogIndex index, Term term, std::vector<Reply>& replies, Refuse refuse) {
        QUERN_ASSERT(has(index));
        Entry entry = std::move(entries_.begin()->second);
        entries_.erase(entries_.begin());
        QUERN_ASSERT(entry.term != term || entry.applied.size() == replies.size());
        for (size_t i = 0; i < entry.applied.size(); ++i) {
            if (entry.term == term) {
                entry.applied[i](std::move(replies[i]));
            } else {
                refuse(std::move(entry.applied[i]));
            }
        }
    }
    // Gives up all entries, since leadership was lost and nobody knows whether they will be applied. `tell` is called
    // for each command.
    template <typename Tell>
    void give_up(Tell tell) {
        for (auto& [index, entry] : std::exchange(entries_, {})) {
            for (Applied& applied : entry.applied) tell(std::move(applied));
        }
    }

    void list_work(OpenWork& work) const { work.add("proposed entries", entries_.size()); }

private:
    struct Entry {
        Term term;
        std::vector<Applied> applied;
    };
    std::map<LogIndex, Entry> entries_;
};

}  // namespace quern::replica
