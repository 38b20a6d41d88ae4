// Retries, elections and new connections hide many bugs: the cluster gets over them as over a fault. So nothing of that
// kind may happen without a cause (L19).
#pragma once

#include <string>
#include <vector>

#include "harness/run/test_bed.h"

namespace quern::harness {

class CalmWatch {
public:
    // Begins to watch a cluster that has come up. `bed` must outlive this object.
    explicit CalmWatch(TestBed& bed);
    // To be called while nothing has disturbed the cluster yet.
    void judge();

private:
    TestBed& bed_;
    std::vector<uint64_t> warnings_;  // of each machine of the cluster, at the beginning
};

}  // namespace quern::harness
