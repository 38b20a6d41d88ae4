// Adds up the counters of a group's open queues as they change, so that nobody has to walk over a million queues for a
// sum. No snapshot holds it, and no decision rests on it.
#pragma once

#include "system/queue/types.h"

namespace quern::queue {

struct Totals {
    MessageCounts counts;
    MessageEvents events;

    // These note that a queue opens here, or closes. What happened to it elsewhere does not count.
    void add(const Counters& queue) { recount({}, queue); }
    void remove(const Counters& queue) { recount(queue, {}); }

    void change(const Counters& before, const Counters& after, bool by_transfer = false) {
        recount(before, after);
        events.sent += after.sent - before.sent;
        events.received += after.received - before.received;
        (by_transfer ? events.moved : events.deleted) += after.deleted - before.deleted;
        events.expired += after.expired - before.expired;
        events.purged += after.purged - before.purged;
        events.dropped += after.dropped - before.dropped;
    }

private:
    void recount(const Counters& before, const Counters& after) {
        counts.ready += after.ready - before.ready;
        counts.delayed += after.delayed - before.delayed;
        counts.leased += after.leased - before.leased;
    }
};

}  // namespace quern::queue
