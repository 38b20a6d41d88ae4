// Asks all nodes for their loads, in rounds, and keeps the answers for the planner. It has nothing of earlier terms.
#pragma once

#include <map>

#include "system/metadata/planner/planner.h"
#include "system/replica/host/membership/load_meter.h"

namespace quern::replica {

class LoadReports {
public:
    // `complete` runs when all nodes of a round have answered, or failed to.
    LoadReports(GroupHost& host, PeerLinks& links, const LoadMeter& own, Callback<void()> complete)
        : host_(host), links_(links), own_(own), complete_(std::move(complete)) {}

    // Begins a round every few pings, or `at_once`, unless one is under way.
    void every_ping(bool at_once);
    // Forgets all answers, also those that are on their way.
    void clear();
    // The answers of the last round. A group has the last report that any leader gave; if that was in an earlier
    // round, it names no leader.
    const metadata::Loads& loads() const { return loads_; }

private:
    void take(uint64_t round, NodeId node, const Result<wire::Frame>& frame);
    void end_round();

    GroupHost& host_;
    PeerLinks& links_;
    const LoadMeter& own_;
    Callback<void()> complete_;
    metadata::Loads loads_;
    std::map<NodeId, metadata::NodeLoad> answers_;
    uint64_t round_ = 0;
    size_t awaited_ = 0;
    size_t pings_left_ = 0;  // until the next round
    LifeGuard guard_;
};

}  // namespace quern::replica
