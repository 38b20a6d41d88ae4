// Steps of the drill *hard moves* in which a newcomer gets its copy of a group over a bad link. Each begins with
// three voters in every group, and returns false if the drill cannot go on.
#pragma once

#include "harness/drills/group_drills.h"
#include "harness/scenarios/cluster_operator.h"

namespace quern::harness {

// L32: sends a backlog. Each time that another quarter of it has been copied, the links of the newcomer break. Groups
// have four voters afterwards.
bool copy_over_breaking_links(const GroupDrill& drill, ClusterOperator& members);
// L31: the copy of that backlog leaves a thin link free for at least half of the time.
bool copy_over_thin_links(const GroupDrill& drill, ClusterOperator& members);
// R23: the offer of a snapshot arrives when its newcomer has been erased and added again. Needs five nodes.
bool hold_an_offer_back(const GroupDrill& drill, ClusterOperator& members);

}  // namespace quern::harness
