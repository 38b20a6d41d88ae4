// Decides whose bodies are read next. A bounded number of bytes is read at a time, and requests that find no room wait.
// The user with the fewest bytes under way goes first; of several, the one who has waited longest. So somebody who
// comes back to a huge backlog holds others up for the length of one of his reads, not of all of them.
//
// Pure: who is given a turn is decided by the order of the calls alone.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <set>
#include <tuple>

#include "system/base/callback.h"
#include "system/base/ids.h"
#include "system/base/open_work.h"

namespace quern::storage {

class ReadTurns {
public:
    explicit ReadTurns(uint64_t bytes_max) : bytes_max_(bytes_max) {}

    void wait(UserId reader, uint64_t bytes, Callback<void()> start);
    // Begins the next one's turn and gives its `start`; null if nobody waits or there is no room. A request that is
    // larger than the bound starts when no other is under way.
    Callback<void()> next();
    // Ends a turn that next() began.
    void ended(UserId reader, uint64_t bytes);
    uint64_t bytes_under_way() const { return under_way_; }

    void list_work(OpenWork& work) const { work.add("readers of bodies", readers_.size() + line_.size() + under_way_); }

private:
    struct Waiting {
        uint64_t ordinal = 0;
        uint64_t bytes = 0;
        Callback<void()> start;
    };
    struct Reader {
        uint64_t under_way = 0;
        std::deque<Waiting> waiting;
    };
    using Readers = std::map<UserId, Reader>;
    // Under way, since when the first one waits, who.
    using Place = std::tuple<uint64_t, uint64_t, UserId>;
    static Place place(const Readers::value_type& reader) {
        return {reader.second.under_way, reader.second.waiting.front().ordinal, reader.first};
    }

    uint64_t bytes_max_;
    uint64_t under_way_ = 0;
    uint64_t next_ordinal_ = 0;
    Readers readers_;
    std::set<Place> line_;  // of readers who wait
};

}  // namespace quern::storage
