// Retries, elections and new connections hide many bugs: the cluster gets over them as over a fault. So nothing of that
// kind may happen without a cause (L19).
#pragma once

#include <map>
#include <string>
#include <vector>

#include "harness/testbed/test_bed.h"

namespace quern::harness {

class CalmWatch {
public:
    // False if the plan makes the cluster work around something from the start: small limits, or the planner.
    static bool applies(TestBed& bed);

    // Begins to watch a cluster that has come up. `bed` must outlive this object.
    explicit CalmWatch(TestBed& bed);
    // To be called if nothing has disturbed the cluster since then.
    void judge();

private:
    TestBed& bed_;
    // At the beginning: the warnings of each machine of the cluster, and how often any machine had connected to each.
    std::vector<uint64_t> warnings_;
    std::map<std::pair<uint32_t, uint32_t>, uint64_t> connects_;
};

}  // namespace quern::harness
