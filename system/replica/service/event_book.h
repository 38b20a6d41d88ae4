// Keeps what has happened lately, for `quern events`. It is in memory alone; the log and the audit log have all.
#pragma once

#include <deque>

#include "system/metadata/catalogue.h"
#include "system/metadata/observation.h"

namespace quern::replica {

class EventBook {
public:
    // Of each of two kinds. Those of queues have a ring of their own, since every user can make many of them.
    static constexpr size_t events_max = 5'000;

    void add(metadata::Event event);
    // Adds an event if the command has changed something that people care about. The catalogue has just applied it.
    void add(const metadata::Command& command, const metadata::Reply& reply, const metadata::Catalogue& catalogue);
    // Returns those that the look asks for, and perhaps as many others. The balancer sorts and cuts them.
    std::vector<metadata::Event> find(const metadata::Look& look) const;

private:
    std::array<std::deque<metadata::Event>, 2> rings_;  // each by time
};

}  // namespace quern::replica
