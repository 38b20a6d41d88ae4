// Applies committed entries to a group's state machine, in order, a slice in each turn of the loop. Payloads that the
// core no longer holds are read from the log first.
#pragma once

#include <deque>

#include "system/base/open_work.h"
#include "system/io/env.h"
#include "system/raft/raft.h"
#include "system/replica/group/group_host.h"
#include "system/replica/group/state_machine.h"

namespace quern::replica {

class Applier {
public:
    // `wake` runs when missing payloads were read, so that apply() can go on.
    Applier(GroupHost& host, GroupId group, StateMachine& machine, raft::Configuration initial, Callback<void()> wake)
        : host_(host), group_(group), machine_(machine), wake_(std::move(wake)), applied_{{}, {}, std::move(initial)} {}

    void add(std::vector<raft::Entry> committed);
    // Applies one entry, and more until the time `until`. Returns false if it has to wait for payloads from the log.
    bool apply(Instant until);
    // Notes that the state machine's state was replaced by this snapshot. Entries that it covers will not be applied.
    void restored(const raft::SnapshotMeta& meta);

    StateMachine& machine() const { return machine_; }
    // The index of the last applied entry, and the configuration that holds after it.
    LogIndex applied() const { return applied_.index; }
    const raft::Configuration& configuration() const { return applied_.configuration; }
    // Returns the name that a snapshot of the present state has.
    const raft::SnapshotMeta& meta() const { return applied_; }
    bool waits() const { return !entries_.empty(); }
    bool loading() const { return loading_; }

    void list_work(OpenWork& work) const {
        work.add("entries to apply", entries_.size());
        work.add("loads of entries to apply", loading_);
    }

private:
    void load_payloads();

    GroupHost& host_;
    GroupId group_;
    StateMachine& machine_;
    Callback<void()> wake_;
    raft::SnapshotMeta applied_;
    std::deque<raft::Entry> entries_;  // committed, not applied yet
    bool loading_ = false;
    LifeGuard guard_;
};

}  // namespace quern::replica
