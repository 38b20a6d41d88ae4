// Where a client's receives wait for messages of a queue with parts. A receive cannot wait at one part, since the next
// message may come to another; nor at all of them, since it would get messages from several. So the desk keeps one
// question at each part, for all who wait. A question takes nothing. When a part answers it, the first in line receive
// from there.
#pragma once

#include <map>
#include <set>

#include "system/client/part_calls.h"

namespace quern::client {

class ReceiveDesk {
public:
    using Woken = Callback<void(QueueId part)>;
    // What a receive from one part has brought.
    enum class Yield : uint8_t { full, less, refused };

    // All must outlive this object.
    ReceiveDesk(PartCalls& calls, const std::string& name, const metadata::Parts& parts)
        : calls_(calls), name_(name), parts_(parts), pause_timer_(calls.env().timers) {}
    ~ReceiveDesk();

    // Returns a part that seems to have messages; 0 if there is none. They take turns, but one that closes comes first
    // every other time. Asks the rest, so that a part which is always full hides none of them.
    QueueId choose(uint32_t messages_max);
    // Puts a receive in line. `woken` runs from the loop, and must lead to received(). Returns a ticket for leave().
    uint64_t wait(uint32_t messages_max, Woken woken);
    void leave(uint64_t ticket) { line_.erase(ticket); }
    void received(QueueId part, Yield yield);
    void parts_changed();
    // The first receive tries this partition, rather than the one that responds fastest.
    void start_at(QueueId part) { promising_.insert(part); }

private:
    struct Waiting {
        uint32_t messages_max = 0;
        Woken woken;
    };

    void ask_all(uint32_t messages_max);
    void ask_for_the_line();
    void answered(QueueId part, const Result<wire::Response>& response);
    void wake(QueueId part, uint64_t messages);
    void pause(QueueId part);

    PartCalls& calls_;
    const std::string& name_;
    const metadata::Parts& parts_;
    std::map<uint64_t, Waiting> line_;
    uint64_t last_ticket_ = 0;
    std::map<QueueId, uint64_t> questions_;  // calls under way
    std::set<QueueId> promising_;            // they have spoken, or their last answer was full
    std::set<QueueId> paused_;               // they have refused; they are not asked until the timer has run out
    QueueId chosen_last_;
    size_t choices_ = 0;
    OwnedTimer pause_timer_;
    LifeGuard guard_;
};

}  // namespace quern::client
