// Writes of the log that wait for the disk: which of them leave with the next batch, and what the log will hold after
// all of them. Pure.
//
// Writes of one group leave in their order. Writes of other groups may pass them in two cases: small ones pass large
// ones, which keep the disk busy for long, and on a full disk votes and snapshot markers pass what needs room.
#pragma once

#include <deque>
#include <functional>
#include <map>
#include <set>
#include <vector>

#include "system/base/callback.h"
#include "system/base/open_work.h"
#include "system/base/tuning.h"
#include "system/storage/wal/wal_groups.h"

namespace quern::storage {

class WriteQueue {
public:
    using Durable = Callback<void(Result<void>)>;

    // `groups`: the logs as written so far. Both arguments must outlive this object.
    WriteQueue(const GroupLogs& groups, const Tuning& tuning) : groups_(groups), tuning_(tuning) {}

    // Queues the changes as one write. Returns invalid_argument, and queues nothing, if one of them does not follow on
    // the log with all that waits.
    Result<void> add(const std::vector<GroupChange>& changes, Durable& durable);
    bool empty() const { return writes_.empty(); }

    // What the queued writes say about one index. `decides`: one of them replaces what the log and the cache hold
    // there. Until its write begins, neither the log nor the cache knows of an entry, though a majority may have
    // committed it without us.
    struct Entry {
        bool decides = false;
        const Buffer* payload = nullptr;  // null: the index is cut off
        Term term = {};
    };
    Entry entry(GroupId group, LogIndex index) const;
    // True if a queued write truncates a log or overwrites an entry. Otherwise the queue only appends.
    bool cuts() const { return cuts_ > 0; }
    // True if something of the group is not durable yet.
    bool pending(GroupId group) const { return ends_.contains(group); }
    // Forgets the ends of the logs. Called when nothing is queued and everything that was is durable.
    void all_durable();

    // How many of the first writes the next batch may take, and must.
    struct Eligible {
        size_t least = 0;
        size_t most = 0;
    };
    Eligible all() const { return {1, writes_.size()}; }
    // Moves light writes ahead of heavy ones. They go alone once, then with the first heavy one, so that none waits for
    // ever.
    Eligible let_light_pass();
    // Moves the writes that free space, or need next to none, ahead of all others.
    Eligible let_urgent_pass();

    uint64_t payload_bytes() const {
        uint64_t bytes = 0;
        for (const Write& write : writes_) bytes += write.payload_bytes;
        return bytes;
    }

    struct Choice {
        size_t count = 0;
        uint64_t bytes = 0;  // of the batch, at most; 0: not even an empty one fits
    };
    // Chooses as many of the first writes as fit into `bytes_max` and, beyond the least, into the usual size of a batch.
    // `fixed_bytes`: of an empty batch.
    Choice choose(uint64_t fixed_bytes, uint64_t bytes_max, const Eligible& next) const;

    struct Taken {
        ChangeRecords content;
        std::vector<Durable> durable;
    };
    // Takes out the first `count` writes.
    Taken take(size_t count);

    void list_work(OpenWork& work) const {
        work.add("writes that wait for a batch", writes_.size() + cuts_);
        work.add("ends of logs that are not durable", ends_.size());
    }

private:
    struct Write {
        size_t cuts = 0;  // records that end entries of a log
        ChangeRecords content;
        uint64_t payload_bytes = 0;
        bool heavy = false;  // it lets others pass, unless they change the same groups
        bool has_entries = false;
        std::vector<GroupId> groups;  // of its changes; one without records waits for those before it
        Durable durable;

        bool has_any_of(const std::set<GroupId>& some) const;
    };
    // Says whether a write may go first. `passed`: the groups of those that stay behind and stood before it.
    using MayPass = std::function<bool(const Write&, const std::set<GroupId>& passed)>;

    bool any_heavy() const;
    // Moves the writes that may go first to the front and returns their number; all others keep their order.
    size_t move_forward(const MayPass& may_pass);
    bool is_urgent(const Write& write, const std::set<GroupId>& passed) const;

    const GroupLogs& groups_;
    const Tuning& tuning_;
    std::deque<Write> writes_;
    // The ends of the logs with everything applied that is queued or on its way, of groups that have any.
    std::map<GroupId, LogEnds> ends_;
    size_t cuts_ = 0;
    bool heavy_waited_ = false;  // the last batch let light writes pass a heavy one
};

}  // namespace quern::storage
