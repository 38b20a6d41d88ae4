#include "system/replica/host/registry/turn.h"

#include <algorithm>
#include <utility>

#include "system/base/tuning.h"

namespace quern::replica {

namespace {
// How long all groups together may apply entries in one turn. Each applies at least one. Heartbeats and clients wait
// meanwhile.
constexpr Duration apply_per_turn = Duration::microseconds(250);
}  // namespace

void Turn::mark_dirty(GroupReplica& group) {
    dirty_.push_back(&group);
    schedule_flush();
}

void Turn::schedule_flush() {
    if (flush_posted_) return;
    flush_posted_ = true;
    env_.loop.post(guard_.wrap([this] { flush(); }));
}

void Turn::flush() {
    flush_posted_ = false;
    if (stopped_) return;
    std::vector<GroupReplica*> dirty = std::exchange(dirty_, std::move(flushed_));
    std::vector<Write> light;
    std::vector<Write> heavy;
    for (GroupReplica* group : dirty) {
        group->clear_dirty();
        if (!group->started()) continue;
        Write own = collect(*group);
        if (own.changes.empty()) continue;
        const uint64_t bytes_max = env_.tuning.light_write_bytes_max;
        if (own.payload_bytes > bytes_max) {
            heavy.push_back(std::move(own));
        } else if (light.empty() || light.back().payload_bytes + own.payload_bytes > bytes_max) {
            light.push_back(std::move(own));
        } else {
            light.back().add(std::move(own));
        }
    }
    // Followers get the entries while this node's own disk is still writing (thesis 10.2.1).
    outbox_.flush();
    for (Write& one : light) write(std::move(one));
    for (Write& one : heavy) write(std::move(one));
    const Duration slice = apply_per_turn / static_cast<int64_t>(std::max<size_t>(dirty.size(), 1));
    for (GroupReplica* group : dirty) {
        if (group->started()) group->apply_some(env_.clock.now() + slice);
    }
    dirty.clear();
    flushed_ = std::move(dirty);
}

Turn::Write Turn::collect(GroupReplica& group) {
    Write write;
    group.collect(write.changes, write.completions);
    QUERN_ASSERT(write.changes.size() == write.completions.size());
    for (const storage::GroupChange& change : write.changes) {
        for (const storage::WalEntry& entry : change.entries) write.payload_bytes += entry.payload.size();
    }
    return write;
}

void Turn::Write::add(Write other) {
    std::move(other.changes.begin(), other.changes.end(), std::back_inserter(changes));
    std::move(other.completions.begin(), other.completions.end(), std::back_inserter(completions));
    payload_bytes += other.payload_bytes;
}

void Turn::write(Write write) {
    QUERN_ASSERT(write.changes.size() == write.completions.size());
    disk_.write_begun();
    write_log_(std::move(write.changes),
               guard_.wrap([this, completions = std::move(write.completions)](Result<void> written) mutable {
                   disk_.write_ended();
                   if (!written) return failed_(written.error());
                   for (Completion& completion : completions) completion.group->persisted(completion);
                   schedule_flush();
               }));
}

}  // namespace quern::replica
