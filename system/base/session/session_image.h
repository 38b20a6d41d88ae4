// The remembered replies of a group as a value, for its snapshot. What they are for:
// session_table.h.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "system/base/ids.h"
#include "system/base/shared.h"
#include "system/base/state_bounds.h"
#include "system/base/time.h"

namespace quern {

// Returns until when a token that expires at `expires` is accepted: at most limits::request_horizon_ms_max after `now`.
ClusterTime within_horizon(ClusterTime expires, ClusterTime now);

struct StoredResult {
    uint64_t seq = 0;
    uint64_t fingerprint = 0;  // of the command; 0: unknown, from an old snapshot
    std::string reply;         // as the state machine encodes it

    uint64_t bytes() const { return reply.size() + 48; }
};

// A session's results, by their numbers. A session of an SDK's call has only one, for which a deque would allocate
// 600 bytes.
class StoredResults {
public:
    using Iterator = std::vector<StoredResult>::const_iterator;

    Iterator begin() const { return all_.begin() + static_cast<ptrdiff_t>(dropped_); }
    Iterator end() const { return all_.end(); }
    size_t size() const { return all_.size() - dropped_; }
    bool empty() const { return size() == 0; }
    const StoredResult& operator[](size_t at) const { return all_[dropped_ + at]; }
    const StoredResult& front() const { return *begin(); }
    const StoredResult& back() const { return all_.back(); }

    void insert(Iterator before, StoredResult result) { all_.insert(before, std::move(result)); }
    void push_back(StoredResult result) { all_.push_back(std::move(result)); }
    void pop_front();

private:
    std::vector<StoredResult> all_;
    size_t dropped_ = 0;  // the first ones, whose replies are freed
};

struct SessionData {
    uint32_t references = 1;
    SessionId id;
    UserId user;
    uint64_t low = 0;  // tokens below are forgotten
    // Tokens without a result that expire by then are refused: they may be from an earlier session with this id.
    ClusterTime floor{0};
    ClusterTime last_used;
    ClusterTime expires_max{0};  // of its tokens, those that never expire aside
    StoredResults results;

    SessionData() = default;
    SessionData(const SessionData& o)
        : id(o.id),
          user(o.user),
          low(o.low),
          floor(o.floor),
          last_used(o.last_used),
          expires_max(o.expires_max),
          results(o.results) {}
    SessionData* duplicate() const { return new SessionData(*this); }
    void destroy() { delete this; }

    // How many of SessionBounds::bytes_max the session uses.
    uint64_t bytes() const;
};

// The table as a value, for snapshots.
struct SessionImage {
    ClusterTime floor{0};
    std::map<UserId, ClusterTime> floors;       // of single users
    std::vector<Shared<SessionData>> sessions;  // least recently used first

    // True if a table can look like this at `now`: everything is in order and within bounds.
    bool valid(ClusterTime now, const SessionBounds& bounds = {}) const;
    // Makes images valid that earlier versions wrote, which did not keep all bounds: forgets the least recently used
    // sessions, and cuts expiry times to the horizon.
    void keep_bounds(ClusterTime now, const SessionBounds& bounds = {});
};

}  // namespace quern
