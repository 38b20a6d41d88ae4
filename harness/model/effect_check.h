// Private to check_effects(): checks the operations on one queue name against the journals of all its incarnations and
// partitions.
#pragma once

#include <algorithm>
#include <cstdint>
#include <map>
#include <set>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "harness/model/check_effects.h"

namespace quern::harness {

// Returns the records that were applied during `when`.
template <typename Record>
std::span<const Record> applied_during(const std::vector<Record>& records, Interval when) {
    return {std::ranges::lower_bound(records, when.from_ns, {}, &Record::at_ns),
            std::ranges::upper_bound(records, when.until_ns, {}, &Record::at_ns)};
}

// Returns the states that a queue had during `when`.
std::span<const QueueJournal::State> states_during(const QueueJournal& journal, Interval when);

class EffectCheck {
public:
    // All must outlive this object.
    EffectCheck(const HistoryIndex& index, const std::string& name, const std::vector<const QueueJournal*>& journals,
                const EffectOptions& options, Verdict& verdict);

    // Takes each operation on the name, and then finish() once.
    void check(const Operation& op);
    void finish();

private:
    // Finds a journal's records by a number: a hash, or a message's.
    template <typename Record>
    class Finder {
    public:
        void add(uint64_t key, const Record& record) { records_.emplace_back(key, &record); }
        void finish() { std::ranges::stable_sort(records_, {}, &Entry::first); }
        // Returns them in the order of the log.
        std::vector<const Record*> find(uint64_t key, Interval when) const {
            const auto place = [](const Entry& entry) { return std::pair{entry.first, entry.second->at_ns}; };
            std::vector<const Record*> found;
            for (auto at = std::ranges::lower_bound(records_, std::pair{key, when.from_ns}, {}, place);
                 at != records_.end() && at->first == key && at->second->at_ns <= when.until_ns; ++at) {
                found.push_back(at->second);
            }
            return found;
        }

    private:
        using Entry = std::pair<uint64_t, const Record*>;
        std::vector<Entry> records_;
    };
    struct Partition {
        const QueueJournal* journal = nullptr;
        Finder<QueueJournal::Send> sends{};
        Finder<QueueJournal::Receive> receives{};
        Finder<QueueJournal::Use> uses{};
        std::vector<bool> claimed{};    // for each of the journal's sends: a response accounts for it
        std::vector<bool> delivered{};  // for each of its receives: a response shows its leases
        // For each version of the attributes, of the calls that it served: the first to return and the last to begin.
        std::map<size_t, std::pair<const Operation*, const Operation*>> served{};
    };
    // For each entry of a send, where it was stored without a response that says so.
    using Homes = std::map<std::pair<const Operation*, size_t>, std::vector<const QueueJournal*>>;

    void report(const char* invariant, const std::string& what, const Operation& op) const;
    void report_at(const char* invariant, const std::string& what, int64_t at_ns) const;
    Partition* partition(QueueId id);
    static void note_served(Partition& partition, size_t attributes, const Operation& op);
    void check_attributes(const QueueAttributes& attributes, const Operation& op) const;
    void check_status(const Operation& op) const;
    void check_purge(const Operation& op) const;
    void check_purges_were_asked(const QueueJournal& journal) const;
    // effect_check_sends.cc
    void check_send(const Operation& op);
    void check_accepted(const Operation& op, const SentMessage& sent, const QueueJournal::Send*& previous);
    bool has_cause(const Operation& op, const SentMessage& sent, ErrorCode error) const;
    void check_was_sent(const QueueJournal& journal, const QueueJournal::Send& send, Homes& homes) const;
    // effect_check_leases.cc
    bool may_leave_out(const Operation& op) const;
    static bool may_be_gone(const Partition& own, const QueueJournal::Receive& logged, const Operation& op,
                            std::span<const SeenMessage> returned);
    void check_receive(const Operation& op);
    void check_wait(const Operation& op) const;
    void check_lease_limit(const Operation& op) const;
    void check_were_delivered() const;
    void check_content(const QueueJournal& journal, const Operation& op, const SeenMessage& seen) const;
    void check_receipt(const Operation& op, const ReceiptUse& use);
    void check_was_used(const QueueJournal::Use& use) const;

    const HistoryIndex& index_;
    const std::string& name_;
    const QueueStory& story_;
    const QueueTimeline& timeline_;
    const EffectOptions& options_;
    Verdict& verdict_;
    std::map<QueueId, Partition> partitions_;
    std::map<QueueId, std::vector<const QueueJournal*>> incarnations_;  // by first partition
};

}  // namespace quern::harness
