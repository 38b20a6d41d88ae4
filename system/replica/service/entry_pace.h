// Decides when the next entry of a group's log may leave its leader. While few entries are under way, it leaves at
// once. Beyond that, commands gather for the next entry (group commit). But an entry that misses the next write to the
// disk has to wait for a whole further one. So while writes take long, entries still leave, a few milliseconds apart:
// otherwise a few small commands, each in an entry of its own, would hold up everything behind them.
//
// Each entry costs every replica messages, wake-ups and a sync, more CPU time than several commands. So while many
// commands are in flight, the next entry waits briefly until it has a good share of them.
//
// If followers are far away, a command waits for only a small part of a round trip, for either reason. Pure.
#pragma once

#include <algorithm>
#include <cstddef>
#include <deque>

#include "system/base/assert.h"
#include "system/base/open_work.h"
#include "system/base/time.h"
#include "system/base/tuning.h"

namespace quern::replica {

class EntryPace {
public:
    struct Load {
        size_t bytes = 0;
        size_t messages = 0;
        size_t commands = 0;
    };
    // `tuning` must outlive this object.
    explicit EntryPace(const Tuning& tuning = usual_tuning) : tuning_(tuning) {}

    // An entry of at most this size may leave all the same. All such entries under way together cost no more than one
    // that is held back.
    Load light() const {
        return {tuning_.busy_entry_bytes / tuning_.entries_under_way_max,
                tuning_.busy_entry_messages / tuning_.entries_under_way_max};
    }

    void left(Instant now, const Load& entry) {
        QUERN_ASSERT(entries_.size() < under_way_max());
        // If the wait has run out with nothing in flight, the load has gone.
        if (entries_.empty() && entry.commands < commands_wanted()) peak_commands_ = 0;
        load_.commands += entry.commands;
        peak_commands_ = std::max(load_.commands, peak_commands_ - (peak_commands_ + 15) / 16);
        last_ = now;
        entries_.push_back({entry, now});
        load_.bytes += entry.bytes;
        load_.messages += entry.messages;
    }
    // Notes that the oldest entry under way was applied. Returns when it left.
    Instant ended() {
        QUERN_ASSERT(!entries_.empty());
        const auto [entry, left_at] = entries_.front();
        load_.bytes -= entry.bytes;
        load_.messages -= entry.messages;
        load_.commands -= entry.commands;
        entries_.pop_front();
        return left_at;
    }
    // Forgets all entries under way, since leadership was lost.
    void forget_all() {
        entries_.clear();
        load_ = {};
        peak_commands_ = 0;
    }
    size_t under_way() const { return entries_.size(); }
    // The size of all entries under way together.
    const Load& load() const { return load_; }
    // Returns when the next entry may leave. never(): only when one of those under way has ended. `round_trip` is the
    // network's, to a majority.
    Instant next(Duration round_trip = {}) const {
        if (entries_.size() < tuning_.entries_at_once) return Instant{};
        if (entries_.size() >= under_way_max()) return Instant::never();
        // More entries than these are waiting for disks after all.
        const bool travel = entries_.size() < tuning_.entries_at_once + tuning_.entries_per_round_trip;
        return last_ + (travel ? shortened(tuning_.entry_distance, round_trip) : tuning_.entry_distance);
    }
    // Returns until when so many commands should wait for more, if their entry has room.
    Instant gathers_until(size_t commands, Duration round_trip = {}) const {
        return commands >= commands_wanted() ? Instant{} : last_ + shortened(tuning_.gathering_time, round_trip);
    }
    // True if only a light entry may leave before one of those under way has ended.
    bool only_light() const {
        return entries_.size() >= tuning_.entries_at_once &&
               (load_.bytes >= tuning_.busy_entry_bytes || load_.messages >= tuning_.busy_entry_messages);
    }

    void list_work(OpenWork& work) const { work.add("entries under way", entries_.size() + load_.bytes); }

private:
    // If a majority is at least so far away, entries wait for the network and not for a disk.
    static constexpr Duration distant_round_trip = Duration::milliseconds(1);

    Duration shortened(Duration pause, Duration round_trip) const {
        if (round_trip < distant_round_trip) return pause;
        return std::min(pause, round_trip / static_cast<int64_t>(tuning_.entries_per_round_trip));
    }
    // Less than the peak, so that an entry does not wait for the slowest clients.
    size_t commands_wanted() const {
        return peak_commands_ < tuning_.gathering_commands_min ? 0 : peak_commands_ - peak_commands_ / 7;
    }
    // Entries that leave early while users wait for each other have room, too.
    size_t under_way_max() const {
        return std::max(tuning_.entries_under_way_max, tuning_.entries_at_once + tuning_.entries_extra_max);
    }

    const Tuning& tuning_;
    Instant last_;
    std::deque<std::pair<Load, Instant>> entries_;
    Load load_;
    size_t peak_commands_ = 0;  // the most that were in flight lately; it fades with each entry
};

}  // namespace quern::replica
