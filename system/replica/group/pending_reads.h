// Reads of a group's state at its leader. Each waits for the core's proof that this node still leads, and then until
// the state is as new as it was when the read came. All reads of one turn of the loop share a number, and so the core
// has to prove it only once for them. Pure.
#pragma once

#include <deque>
#include <map>
#include <optional>
#include <utility>

#include "system/base/callback.h"
#include "system/base/ids.h"
#include "system/base/open_work.h"
#include "system/base/result.h"

namespace quern::replica {

class PendingReads {
public:
    using Done = Callback<void(Result<void>)>;

    // Adds a read. Returns the number to ask the core about, or nothing if the core was already asked in this turn.
    std::optional<uint64_t> add(Done done) {
        const bool joins = std::exchange(open_, true);
        if (!joins) ++last_;
        unproved_.emplace(last_, std::move(done));
        return joins ? std::nullopt : std::optional(last_);
    }
    // Ends the turn: the core's question leaves now, so later reads need a new number.
    void end_turn() { open_ = false; }

    // Notes the proof that this node led when the reads of this number came. They may run once entry `index` is
    // applied.
    void proved(uint64_t number, LogIndex index) {
        const auto [first, last] = unproved_.equal_range(number);
        for (auto one = first; one != last; ++one) proved_.emplace(index, std::move(one->second));
        unproved_.erase(first, last);
    }
    // Notes that this node no longer leads. The reads of this number will fail in run_next().
    void refused(uint64_t number) {
        const auto [first, last] = unproved_.equal_range(number);
        for (auto one = first; one != last; ++one) refused_.push_back(std::move(one->second));
        unproved_.erase(first, last);
    }
    bool empty() const { return unproved_.empty() && proved_.empty() && refused_.empty(); }
    // True if run_next() has a read to run or to refuse.
    bool any_ready(LogIndex applied) const {
        return !refused_.empty() || (!proved_.empty() && proved_.begin()->first <= applied);
    }
    // Runs one read that is ready, or fails it with not_leader. There must be one.
    void run_next() {
        if (!refused_.empty()) {
            Done done = std::move(refused_.front());
            refused_.pop_front();
            return done(fail(ErrorCode::not_leader));
        }
        Done done = std::move(proved_.begin()->second);
        proved_.erase(proved_.begin());
        done({});
    }

    void list_work(OpenWork& work) const {
        work.add("reads at their barrier", unproved_.size() + proved_.size() + refused_.size());
    }

private:
    std::multimap<uint64_t, Done> unproved_;  // by number
    std::multimap<LogIndex, Done> proved_;
    std::deque<Done> refused_;
    uint64_t last_ = 0;
    bool open_ = false;  // others may still join the last number
};

}  // namespace quern::replica
