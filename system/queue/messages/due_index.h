// Knows when the leases and delays of a queue end: it holds the leased and delayed messages in the order of (time,
// message). They lie in short sorted runs, so that no change moves more than one of them, however many messages wait.
#pragma once

#include <map>
#include <memory>
#include <vector>

#include "system/queue/messages/message_table.h"

namespace quern::queue {

struct DueMessage {
    int64_t due_ms = 0;
    MessageSeq seq;
    auto operator<=>(const DueMessage&) const = default;
};

class DueIndex {
public:
    explicit DueIndex(size_t run_max) : run_max_(run_max) {}

    void add(int64_t due_ms, MessageSeq seq);
    void remove(int64_t due_ms, MessageSeq seq);
    // Returns the message that is due first, and of several the oldest; nullptr if none waits.
    const DueMessage* first() const { return runs_ ? &runs_->begin()->second.front() : nullptr; }
    // Builds the index of a table that was restored.
    void rebuild(const MessageTable& table);
    void clear() { runs_.reset(); }
    // Counts the messages. O(runs).
    size_t size() const;
    size_t memory_bytes() const;
    // True if the index holds exactly the leased and delayed messages of the table. O(messages).
    bool matches(const MessageTable& table) const;

private:
    using Run = std::vector<DueMessage>;     // sorted, never empty
    using Runs = std::map<DueMessage, Run>;  // by a key at or before the run's first, after all earlier ones

    // Returns the run in which the item stands or would stand. At least one run must exist.
    Runs::iterator run_of(const DueMessage& item);
    // Puts a run that has become short into the one before it.
    void merge_into_previous(Runs::iterator run);

    size_t run_max_;
    std::unique_ptr<Runs> runs_;  // null rather than empty, since most queues are idle
};

}  // namespace quern::queue
