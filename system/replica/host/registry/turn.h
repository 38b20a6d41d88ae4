// The end of a turn of the loop. An input marks its group dirty, and the flush at the end of the turn collects the
// outputs of all dirty groups. Their entries go into one write of the node's log, and their messages leave at the same
// time. Large payloads get a write of their own, so that no other group waits for them.
#pragma once

#include <vector>

#include "system/base/open_work.h"
#include "system/replica/group/group_replica.h"
#include "system/replica/host/registry/disk_progress.h"

namespace quern::replica {

class Turn {
public:
    // `failed` runs when a write has failed.
    Turn(Env& env, Outbox& outbox, Callback<void(const Error&)> failed)
        : env_(env), outbox_(outbox), failed_(std::move(failed)), disk_(env) {}
    // `write` makes changes of the groups' logs durable, as NodeStorage::write() does. Must be called before the first
    // group is dirty.
    using WriteLog = Callback<void(std::vector<storage::GroupChange>, Callback<void(Result<void>)>)>;
    void set_log(WriteLog write) { write_log_ = std::move(write); }

    // Has this group's output collected at the end of this turn.
    void mark_dirty(GroupReplica& group);
    // Has the outbox sent at the end of this turn.
    void schedule_flush();
    // Stops the node's work: nothing is written, sent or applied any more.
    void stop() { stopped_ = true; }
    bool stopped() const { return stopped_; }
    DiskProgress& disk() { return disk_; }

    void list_work(OpenWork& work) const { disk_.list_work(work); }

private:
    struct Write {
        std::vector<storage::GroupChange> changes;
        std::vector<Completion> completions;
        uint64_t payload_bytes = 0;
        void add(Write other);
    };
    Write collect(GroupReplica& group);
    void flush();
    void write(Write write);

    Env& env_;
    Outbox& outbox_;
    Callback<void(const Error&)> failed_;
    DiskProgress disk_;
    WriteLog write_log_;
    std::vector<GroupReplica*> dirty_;
    std::vector<GroupReplica*> flushed_;  // always empty; keeps its memory for the next turn
    bool flush_posted_ = false;
    bool stopped_ = false;
    LifeGuard guard_;
};

}  // namespace quern::replica
