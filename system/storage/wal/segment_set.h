// The WAL's segment files: those in use, oldest first, and spares, preallocated and zero-filled,
// whose room is the reserve for a full disk.
//
// A file gets its final name only when it has its full size on disk (`N.new`, allocate, sync,
// rename, sync_directory), so a short `N.seg` has been damaged.
//
// A segment that is not needed any more goes the same way back: it is named `N.new`, and then filled with zeros in
// place to be a spare again. To free a large file's blocks and to find others holds up durable writes for long.
#pragma once

#include <deque>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "system/base/open_work.h"
#include "system/io/env.h"
#include "system/storage/expected_file.h"

namespace quern::storage {

constexpr const char* wal_folder = "wal";
std::string segment_path(uint64_t number);      // wal/NNNNNNNNNN.seg
std::string segment_new_path(uint64_t number);  // wal/NNNNNNNNNN.new
// Returns the number in a file name with this ending, or 0.
uint64_t segment_number(const std::string& file_name, const std::string& ending);

struct Segment {
    uint64_t number = 0;
    std::shared_ptr<File> file;  // shared with reads under way, which outlive the removal
    uint64_t bytes = 0;
    // The last batch that has become durable here since the node started; sequence 0: none.
    uint64_t batch_sequence = 0;
    uint64_t batch_offset_bytes = 0;
    bool distrusted = false;  // its name may lead to another file
    bool has_slack = false;   // its file is longer than `bytes`
};

class SegmentSet {
public:
    class Listener {
    public:
        virtual ~Listener() = default;
        // Called when a spare segment is ready, or could not be made. After no_space the set tries again by itself.
        virtual void on_spare(Result<void> made) = 0;
    };

    SegmentSet(Env& env, uint64_t segment_bytes, uint32_t reserve_segments, Listener& listener);

    // Add the segments that recovery found, in the order of their numbers.
    void add_used(Segment segment);
    void add_spare(Segment segment);

    // Makes spares up to the reserve, one at a time.
    void fill_reserve();
    bool has_spare() const { return !spares_.empty(); }
    size_t spare_count() const { return spares_.size(); }
    bool making_spare() const { return making_; }
    // True if the last attempt to make a spare found no space, and none has succeeded since.
    bool short_of_space() const { return short_of_space_; }
    uint64_t spare_bytes() const { return segment_bytes_; }
    const Segment& next_spare() const { return spares_.front(); }
    // Makes the first spare the current segment, `bytes` long.
    void promote_spare(uint64_t bytes);
    // A segment that begins on a full disk leaves so much of its file unused. This slack can be given back to the file
    // system, for the snapshots without which no segment is ever freed.
    uint64_t slack_bytes() const { return segment_bytes_ / 8 / log_block_bytes * log_block_bytes; }
    bool has_slack() const;
    // Returns false if there was none to give back yet.
    bool release_slack();

    bool empty() const { return used_.empty(); }
    const Segment& current() const { return used_.back(); }
    uint64_t oldest_number() const { return used_.empty() ? 0 : used_.front().number; }
    std::shared_ptr<File> file_of(uint64_t number) const;  // null if it is gone
    // Gives up segments below `number`, never the current one. Their files lose their names in order, each only when
    // that of the one before it is gone for good: whatever a power loss brings back, the log has no gap.
    void remove_below(uint64_t number);
    // Sets whether old files are kept to be used again. If not, they are removed, since others need the room.
    void keep_old(bool keep);
    // Notes that this batch of the current segment is durable.
    void note_batch(uint64_t sequence, uint64_t offset_bytes);
    void list_files(std::vector<ExpectedFile>& files) const;
    // Uses no open file again, since its name may lead to another. The spares are made again from the files that have
    // their names by now, so that the reserve keeps its space.
    void distrust_files();
    uint64_t used_bytes() const;
    // Returns the bytes that remove_below(number) would give up.
    uint64_t bytes_below(uint64_t number) const;
    // Returns the bytes of the segments that the log does not use: spares, and those that wait to become one.
    uint64_t unused_bytes() const {
        uint64_t bytes = making_ ? segment_bytes_ : 0;
        for (const std::deque<Segment>* segments : {&spares_, &doomed_, &old_, &suspects_, &hidden_}) {
            for (const Segment& segment : *segments) bytes += segment.bytes;
        }
        return bytes;
    }

    void list_work(OpenWork& work) const {
        work.add("segments to remove", doomed_.size() + removing_);
        work.add("spares being made", making_);
    }

private:
    void make_spare();
    void hide_suspect();
    void on_reopened(Result<std::unique_ptr<File>> file);
    void blank_next(Result<void> done);
    void on_opened(Result<std::unique_ptr<File>> file);
    void on_allocated(Result<void> done);
    void on_synced(Result<void> done);
    void on_renamed(Result<void> done);
    void on_folder_synced(Result<void> done);
    void give_up(Error error);
    void remove_next();
    void on_removals_durable(Result<void> done);
    bool is_reusable(const Segment& segment) const;

    Env& env_;
    uint64_t segment_bytes_;
    uint32_t reserve_segments_;
    Listener& listener_;
    std::deque<Segment> used_;
    std::deque<Segment> spares_;
    uint64_t highest_number_ = 0;
    std::deque<Segment> doomed_;      // lowest number first
    std::optional<Segment> renamed_;  // not durably yet
    std::deque<Segment> old_;         // named N.new, to be filled with zeros
    std::deque<Segment> suspects_;    // distrusted spares, closed
    std::deque<Segment> hidden_;      // the same, once they are named N.new
    bool keeps_old_ = true;
    bool removing_ = false;
    bool making_ = false;
    bool short_of_space_ = false;
    Segment in_making_;
    std::string path_in_making_;
    uint64_t blanked_bytes_ = 0;  // of in_making_, if it is used again
    OwnedTimer retry_;
    LifeGuard guard_;
};

}  // namespace quern::storage
