// Decides from one status of the cluster whether some nodes may be stopped now, for a while. Pure.
#pragma once

#include "system/wire/client_messages.h"

namespace quern::cli {

struct StopTurn {
    std::string wait_for;       // empty: they may stop, once they have the reservation
    bool are_down = false;      // they do not answer, so they need none
    bool stops_queues = false;  // a group has no majority without them
    // Set if all nodes want to stop. From then on they may, since the one that went first will not come back.
    std::optional<ClusterTime> all_stop_at{};
    std::string warning{};  // names expired certificates
};

// `nodes` is sorted. The status has an observation, unless it is of an earlier version.
StopTurn judge_stop(const wire::ClusterStatusResponse& status, ClusterTime now, const metadata::Nodes& nodes);

}  // namespace quern::cli
