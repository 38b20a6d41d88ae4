// Keeps the watermark in the superblock up to date, in two slots.
//
// The durable slot is synced before the first batch of a segment is acknowledged, so a lost segment is always noticed.
// The recent slot follows every batch within milliseconds. Nobody waits for it, and it is synced only once a second: it
// survives a crash of the process, but a power loss may set it back by that second.
#pragma once

#include <map>
#include <memory>

#include "system/base/open_work.h"
#include "system/io/env.h"
#include "system/storage/watermark.h"

namespace quern::storage {

class WatermarkWriter {
public:
    using Done = Callback<void(Result<void>)>;

    // `failed` runs if the recent slot cannot be written or synced. A full disk is no failure.
    WatermarkWriter(Env& env, const Uuid& node_uuid, Callback<void(const Error&)> failed);

    // Opens the superblock, and stores the watermark from which the node starts.
    void start(const Watermark& watermark, Done done);
    // Writes the durable slot.
    void store(const WalEnd& end, Done done);
    // These two update the recent slot soon.
    void note_end(const WalEnd& end);
    void note_committed(const CommittedEntry& entry);
    // Writes and syncs the recent slot, to show that the disk works. One call at a time.
    void probe(Callback<void()> done);
    // Returns the last entry of the group that is known to be committed; index 0 if there is none.
    CommittedEntry committed(GroupId group) const;

    void list_work(OpenWork& work) const { work.add("watermarks being written", writing_); }

private:
    struct Noted {
        CommittedEntry entry;
        uint64_t order = 0;
    };

    BufferChain encode() const;
    void flush();
    void write_recent();
    void on_written(const Result<void>& written);
    void sync_recent(Callback<void()> done = {});

    Env& env_;
    Uuid node_uuid_;
    Callback<void(const Error&)> failed_;
    WalEnd end_;
    std::map<GroupId, Noted> committed_;
    uint64_t notes_ = 0;
    // Two handles, so that a durable write never waits behind a write of the recent slot.
    std::shared_ptr<File> durable_file_;
    std::shared_ptr<File> recent_file_;
    Callback<void()> probe_;  // waits for the next write
    bool outdated_ = false;
    bool writing_ = false;
    OwnedTimer pause_;
    OwnedTimer sync_timer_;
    LifeGuard guard_;
};

}  // namespace quern::storage
