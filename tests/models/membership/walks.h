// Random walks from the first state. They go deep, through several changes, where a search of all states cannot. The
// same seed gives the same walks. The setup and the judge outlive the walker.
#pragma once

#include <cstdint>

#include "tests/models/membership/ending.h"
#include "tests/models/membership/expansion.h"
#include "tests/models/search/finding.h"

namespace quern::models::membership {

struct WalkPlan {
    uint64_t walk_count = 0;
    uint64_t seed = 1;
    uint64_t ending_every = 0;  // One of so many states is shown to the judge of endings; with 0 none is.
};

class Walker {
public:
    Walker(const Setup& setup, const WalkPlan& plan, EndingJudge& endings);

    // Ends at the first harm. States that are met again count again.
    Finding run();

    // Counts the walks that ended settled at the last target.
    uint64_t arrival_count() const { return arrival_count_; }

private:
    void walk();
    const Successor<State, Step>& choose();
    Kind draw_kind();
    uint64_t draw(uint64_t end);

    const Setup& setup_;
    WalkPlan plan_;
    EndingJudge& endings_;
    uint64_t random_;
    Successors successors_;
    std::vector<Step> steps_;
    Finding finding_;
    uint64_t arrival_count_ = 0;
};

}  // namespace quern::models::membership
