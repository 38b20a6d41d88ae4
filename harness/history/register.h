// Which values a variable may have had during an interval, given writes of which only the intervals are known. A value
// is possible from the start of its write until the end of the first write that certainly came later.
#pragma once

#include <algorithm>
#include <cstdint>
#include <map>
#include <utility>
#include <vector>

#include "harness/history/history.h"

namespace quern::harness {

// A closed interval of a history's time.
struct Interval {
    int64_t from_ns = 0;
    int64_t until_ns = never_ns;

    bool overlaps(Interval other) const { return from_ns <= other.until_ns && other.from_ns <= until_ns; }
};

// Returns the time from an operation's request to its response.
inline Interval during(const Operation& op) { return {op.invoked_ns, op.returned_ns}; }
inline Interval just_before(const Operation& op) { return {op.invoked_ns - 1, op.invoked_ns - 1}; }

// Add all writes, in any order, then call finish() once, then ask.
template <typename Value>
class Register {
public:
    // The value may have been written at some instant of `when`.
    void may_write(Value value, Interval when) { writes_.emplace_back(std::move(value), when); }
    // Whatever was written before `when` is gone at its end.
    void overwrite(Interval when) { overwrites_.push_back(when); }

    void finish() {
        std::ranges::sort(overwrites_, {}, &Interval::from_ns);
        for (size_t i = overwrites_.size(); i > 1; --i) {
            overwrites_[i - 2].until_ns = std::min(overwrites_[i - 2].until_ns, overwrites_[i - 1].until_ns);
        }
        std::ranges::sort(writes_, {}, [](const auto& write) { return write.second.from_ns; });
        for (const auto& [value, when] : writes_) {
            const auto next = std::ranges::upper_bound(overwrites_, when.until_ns, {}, &Interval::from_ns);
            const int64_t until_ns = next == overwrites_.end() ? never_ns : next->until_ns;
            std::vector<Interval>& times = possible_[value];
            if (times.empty() || times.back().until_ns < when.from_ns) times.push_back({when.from_ns, until_ns});
            times.back().until_ns = std::max(times.back().until_ns, until_ns);
        }
        writes_ = {};
        overwrites_ = {};
    }

    bool may_be(const Value& value, Interval when) const {
        const auto found = possible_.find(value);
        return found != possible_.end() && meets(found->second, when);
    }
    // True if `test` accepts a value that is possible at some instant of `when`. It sees them in ascending order.
    template <typename Test>
    bool any(Interval when, Test test) const {
        return std::ranges::any_of(possible_,
                                   [&](const auto& entry) { return meets(entry.second, when) && test(entry.first); });
    }
    // Returns the values that are possible at some instant of `when`, in ascending order.
    std::vector<Value> values(Interval when) const {
        std::vector<Value> found;
        for (const auto& [value, times] : possible_) {
            if (meets(times, when)) found.push_back(value);
        }
        return found;
    }
    // Returns the parts of `when` in which the value is possible, in order.
    std::vector<Interval> times_of(const Value& value, Interval when) const {
        std::vector<Interval> parts;
        const auto found = possible_.find(value);
        if (found == possible_.end()) return parts;
        const std::vector<Interval>& times = found->second;
        for (auto at = std::ranges::lower_bound(times, when.from_ns, {}, &Interval::until_ns);
             at != times.end() && at->from_ns <= when.until_ns; ++at) {
            parts.push_back({std::max(at->from_ns, when.from_ns), std::min(at->until_ns, when.until_ns)});
        }
        return parts;
    }

private:
    static bool meets(const std::vector<Interval>& times, Interval when) {
        const auto first = std::ranges::lower_bound(times, when.from_ns, {}, &Interval::until_ns);
        return first != times.end() && first->from_ns <= when.until_ns;
    }

    std::vector<std::pair<Value, Interval>> writes_;
    std::vector<Interval> overwrites_;
    std::map<Value, std::vector<Interval>> possible_;  // disjoint and in order
};

}  // namespace quern::harness
