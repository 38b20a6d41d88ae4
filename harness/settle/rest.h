// Checks that a healed cluster which nobody asks comes to rest (L20).
#pragma once

#include <vector>

#include "harness/testbed/supervisor.h"
#include "harness/workload/work_client.h"

namespace quern::harness {

// Soon these machines write nothing to their logs for a while, and make no new connection to each other.
// `leaders_may_move`: the links of a node outside them come and go. Leadership then follows whoever reaches that node,
// and each new leader writes. Connections are judged all the same.
void check_rest(TestBed& bed, Supervisor& supervisor, const std::vector<sim::Machine*>& machines,
                bool leaders_may_move);
// Each balancer among these machines hears from each storage node among them. Requests find other ways, so a connection
// may be dead for long without anybody noticing. `client` is an administrator's.
void check_reach(TestBed& bed, client::Client& client, const std::vector<sim::Machine*>& machines);
// L24: whatever these nodes have begun comes to an end (system/base/open_work.h).
void check_work_ends(TestBed& bed, Supervisor& supervisor, const std::vector<sim::Machine*>& machines);

}  // namespace quern::harness
