// Looks for damage before anybody needs the data. Once in an interval it reads the superblock, and of each group the
// snapshot, the log's entries and the stored bodies. It has one read under way at a time, and rests after each.
//
// A damaged body is fetched from a peer. A damaged entry or snapshot is replaced by a new snapshot, which gets from peers
// what it lacks. The scrub reads the same thing again until it is sound, or gives it up and says so. After
// that the next round comes within an hour.
//
// The file `scrub` says when the last round ended, and with which group this one goes on after a restart.
#pragma once

#include <deque>

#include "system/replica/host/registry/hosted_groups.h"

namespace quern::replica {

class Scrubber {
public:
    // All arguments outlive this object.
    Scrubber(GroupHost& host, const HostedGroups& groups, const ScrubOptions& options)
        : host_(host), groups_(groups), options_(options), timer_(host.env().timers) {}

    // Called once the groups have started.
    void start();
    // These are of the last round that has ended.
    int64_t finished_ms() const { return record_.finished_ms; }
    int64_t damage_left() const { return record_.damage_left; }

private:
    enum class Part : uint8_t { superblock, snapshot, log, bodies };
    // What the file holds.
    struct Record {
        int64_t finished_ms = 0;  // since 1970; 0: never
        int64_t damage_left = 0;  // at that time
        int64_t next_group = 0;   // its id plus 1; 0: no round is under way
        int64_t given_up = 0;     // in this round
    };
    // How far the check of the present group's bodies is.
    struct Bodies {
        BodyRef checked;  // the last one
        std::deque<BodyRef> next;
        size_t missing = 0;  // at the last look
    };

    void on_record(const Result<Buffer>& bytes);
    void save();
    void wait_for_round();
    void begin_group(GroupId from);
    void step();
    void check_superblock();
    void check_snapshot();
    void check_entry();
    void check_body();
    void await_bodies();
    // Goes on after a read of the present thing. `repair` runs if that is damaged.
    void checked(const Result<Buffer>& read, Callback<void(GroupReplica&)> repair);
    void advance();
    std::string thing() const;

    GroupHost& host_;
    const HostedGroups& groups_;
    const ScrubOptions& options_;
    Record record_;
    std::unique_ptr<File> file_;

    Part part_ = Part::superblock;
    GroupId group_;
    std::unique_ptr<storage::SnapshotReader> snapshot_;
    LogIndex index_;  // of the snapshot or the entry that is being read
    LogIndex last_;   // where the log ended when its turn came; later entries and their bodies are for the next round
    Bodies bodies_;
    unsigned repairs_ = 0;  // of the present thing
    Instant read_at_;
    OwnedTimer timer_;
    LifeGuard guard_;
};

}  // namespace quern::replica
