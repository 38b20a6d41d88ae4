// Limits how many lines one source can write to the audit log, however often it does something or is refused. A source
// is an access key that proved itself, or an address. In each interval the first lines of a kind are written, for a
// bounded number of kinds of each source. Further lines are only counted, and the count is written when the interval
// ends. When there are too many sources, the further ones are counted together, without a name.
//
// The first line of a kind about an object is always written. So a source that works on one object all the time cannot
// hide by that what it does to others. The number of objects remembered is bounded, for each source and for all
// together.
//
// Pure. A kind is any text; equal texts are the same kind.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "system/base/time.h"

namespace quern::balancer {

class LineCounter {
public:
    // How many lines may be written in one interval, and how much is remembered for that.
    struct Bounds {
        uint64_t written_max = 1;  // of each kind
        size_t kinds_max = 10;
        size_t sources_max = 200;
        size_t objects_max = 0;      // of each source
        size_t objects_all_max = 0;  // of all
    };
    struct Counted {
        std::string kind;  // empty: several kinds, beyond kinds_max
        std::string source;
        uint64_t count = 0;  // of lines that were not written
    };

    LineCounter(Duration interval, const Bounds& bounds) : interval_(interval), bounds_(bounds) {}

    // Returns true if a line of this kind is to be written now; otherwise counts it. `object` is what the line is
    // about; empty if that does not matter.
    bool first(Instant now, const std::string& source, const std::string& kind, const std::string& object = {});
    // Returns what was counted in intervals that have ended by `now`, and forgets it.
    std::vector<Counted> take_ended(Instant now);
    // Returns when the next interval ends, if there is one.
    std::optional<Instant> next_end() const;

private:
    struct Lines {
        uint64_t written = 0;
        uint64_t counted = 0;
        std::set<std::string> objects;
    };
    struct Kinds {
        Instant end;
        std::map<std::string, Lines> lines;
        size_t objects = 0;
        uint64_t others = 0;
    };
    bool is_new(Kinds& kinds, Lines& lines, const std::string& object);

    const Duration interval_;
    const Bounds bounds_;
    std::map<std::string, Kinds> sources_;
    size_t objects_ = 0;
};

}  // namespace quern::balancer
