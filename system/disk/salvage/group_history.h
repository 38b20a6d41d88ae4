// The history of one group, pieced together from its surviving replicas: the newest snapshot that can be read, and then
// the most advanced log by Raft's rule, with its uncommitted end. What is damaged in one replica is taken from another,
// if Raft's log matching shows that it has the same entry.
#pragma once

#include "system/base/time.h"
#include "system/disk/salvage/survivor.h"

namespace quern::disk {

// A state machine that can go on after entries that are lost.
class Replayed {
public:
    virtual ~Replayed() = default;
    // Returns false, and stays empty, if the chunks are no snapshot.
    virtual bool start_from(const std::vector<Buffer>& chunks) = 0;
    // The payload is empty unless the entry has commands. Returns false if they are of an unknown format.
    virtual bool apply(LogIndex index, const Buffer& payload) = 0;
    // Entries are lost between the last one applied and the next.
    virtual void skip() = 0;
    virtual ClusterTime time() const = 0;
};

class GroupHistory {
public:
    explicit GroupHistory(GroupId group) : group_(group) {}
    // `replica` outlives this object.
    void add(const Replica& replica) { sources_.push_back({&replica}); }

    // To be called once, before the functions below. Reports the entries that it skips.
    Result<void> replay(Replayed& machine, Report& report);
    bool has_gaps() const { return !gaps_.empty(); }
    // Returns nothing if no replica has an intact copy.
    std::optional<Buffer> body(const BodyRef& ref);
    // Returns the stored bodies of the skipped entries, oldest first. Nothing says to which queues they belong.
    std::vector<BodyRef> orphans();

private:
    struct StoredBody {
        BodyRef ref;
        uint32_t file = 0;  // in Replica::body_files
        uint32_t unit = 0;
    };
    struct BodyFiles {
        std::vector<uint32_t> tags;
        std::vector<StoredBody> bodies;  // sorted
    };
    struct Source {
        const Replica* replica = nullptr;
        LogIndex trusted{};  // its entries up to here are those of the history
        // These two are read when they are first needed.
        std::optional<std::map<LogIndex, storage::Position>> covered{};
        std::optional<BodyFiles> stored{};
    };
    struct Gap {
        LogIndex first;
        LogIndex last;
        ClusterTime after{};  // the times of the entries around it; 0: there is none
        ClusterTime before{};
    };

    raft::SnapshotMeta start(Replayed& machine, const Report& report);
    LogIndex match_logs(const raft::SnapshotMeta& base);
    std::optional<Buffer> entry(LogIndex index);
    LogIndex next_candidate(LogIndex from);
    static const storage::Position* position(Source& source, LogIndex index);
    static const std::map<LogIndex, storage::Position>& covered(Source& source);
    static const BodyFiles& stored(Source& source);
    static std::optional<Buffer> body_in_log(Source& source, const BodyRef& ref);
    static std::optional<Buffer> body_in_files(Source& source, const BodyRef& ref);
    std::string describe(const Gap& gap) const;

    GroupId group_;
    std::vector<Source> sources_;
    std::vector<Gap> gaps_;
};

}  // namespace quern::disk
