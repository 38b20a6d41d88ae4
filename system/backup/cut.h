// One cut of a running cluster, from the side of who takes the backup (docs/adr/0018). While this object lives, the
// groups keep their messages as they were at that moment, and no queue moves.
#pragma once

#include "system/backup/calls.h"

namespace quern::backup {

class Cut {
public:
    // `calls` outlives this object. `cutter` tells this backup from those of others.
    Cut(Calls& calls, int64_t cutter) : calls_(calls), cutter_(cutter) {}
    // Ends the cut. If the cluster cannot be reached, it ends by itself after ten minutes.
    ~Cut();

    // Announces a cut so far ahead, and returns when every group has reached it. Here and below, not_found means that
    // this cut is lost, but another one may succeed.
    Result<void> take(Duration lead);
    // Tells the cluster from time to time that the cut is still needed. Call it between reads.
    Result<void> keep();
    Result<wire::CutResponse> catalogue_piece(uint64_t number);

    ClusterTime time() const { return time_; }
    const std::vector<GroupId>& groups() const { return groups_; }  // the data groups
    wire::Request step(wire::CutRequest::Step step, GroupId group, QueueId queue = {}, uint64_t number = 0,
                       QueueId source = {}) const {
        return request_of(wire::CutRequest{step, group, time_, queue, number, source});
    }

private:
    Result<void> announce(Duration lead);
    // Returns how many groups have reached the cut.
    Result<size_t> tell_groups(wire::CutRequest::Step step);
    Result<void> tell_catalogue(metadata::ChangeUpkeep::Step step);

    Calls& calls_;
    const int64_t cutter_;
    ClusterTime time_;
    bool announced_ = false;  // or it may be
    std::vector<GroupId> groups_;
    Instant due_;
    Instant kept_;
};

}  // namespace quern::backup
