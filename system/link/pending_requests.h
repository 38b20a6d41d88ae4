// The requests on one connection that have no answer yet, found by number and by deadline, and the frames of those that
// wait for room: there the users take turns. To end one, the others need not be searched. Pure; owned by a Link.
#pragma once

#include <map>
#include <optional>
#include <utility>

#include "system/base/callback.h"
#include "system/base/fair_queue.h"
#include "system/base/ids.h"
#include "system/io/deadlines.h"
#include "system/wire/frame.h"

namespace quern::link {

class PendingRequests {
public:
    struct Request {
        Instant sent;
        Instant deadline;
        Callback<void(Result<wire::Frame>)> done;
        UserId user;
        bool probe = false;  // drop the connection if nothing comes until the deadline, however short
        uint64_t waits = 0;  // its number among those that wait for room; 0: it was sent
    };

    Request& add(uint64_t id, Request request);
    // Returns the request; null if it is not outstanding.
    Request* find(uint64_t id) {
        const auto found = by_id_.find(id);
        return found == by_id_.end() ? nullptr : &found->second;
    }
    // Removes a request, which is then no longer outstanding. If its frame still waits, it is never sent.
    std::optional<Request> take(uint64_t id);
    size_t size() const { return by_id_.size(); }
    // Returns the request that was added next after `id`; none if that was the last.
    const std::pair<const uint64_t, Request>* after(uint64_t id) const {
        const auto next = by_id_.upper_bound(id);
        return next == by_id_.end() ? nullptr : &*next;
    }
    std::optional<uint64_t> first_due(Instant now) const { return deadlines_.first_due(now); }
    Instant earliest_deadline() const { return deadlines_.earliest(); }

    // Keeps the frame of this request until there is room to send it.
    void wait(uint64_t id, BufferChain frame);
    bool any_waits() const { return !waiting_.empty(); }
    // Returns the request whose turn it is, and its frame. There must be one. It no longer waits.
    std::pair<Request&, BufferChain> next_to_send();

private:
    struct Waiting {
        uint64_t id = 0;
        BufferChain frame;
    };
    std::map<uint64_t, Request> by_id_;
    Deadlines<uint64_t> deadlines_;
    FairQueue<UserId, Waiting> waiting_;
};

}  // namespace quern::link
