// Judges how much memory hostile clients can make the cluster use: all nodes together, and each node for its clients
// and for reads of bodies (H4).
#pragma once

#include "harness/testbed/test_bed.h"

namespace quern::harness {

class MemoryWatch {
public:
    // `bed` must outlive this object. What is held at the first look() counts as the normal state.
    explicit MemoryWatch(TestBed& bed) : bed_(bed) {}

    void look();
    // Returns the most bytes that were held at a look, beyond those at the first one.
    uint64_t most() const { return most_; }

private:
    void look_at(sim::Machine& machine);

    TestBed& bed_;
    bool node_told_ = false;  // one report is enough
    uint64_t before_ = 0;
    uint64_t most_ = 0;
};

}  // namespace quern::harness
