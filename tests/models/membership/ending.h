// Judges whether a change that is under way can end once faults stop: with all nodes, and without any one node whose
// loss leaves majorities of the old and the new voters. That a way to the end exists does not show that each run takes
// it. The setup outlives the judge.
#pragma once

#include <cstdint>
#include <string>

#include "tests/models/membership/setup.h"

namespace quern::models::membership {

class EndingJudge {
public:
    explicit EndingJudge(const Setup& setup) : setup_(setup) {}

    // Returns the harm in words, or nothing if the change can end. The record of `state` is not settled.
    std::string judge(const State& state);

    // Counts the ways to an end that were found.
    uint64_t ending_count() const { return ending_count_; }

private:
    const Setup& setup_;
    uint64_t ending_count_ = 0;
};

}  // namespace quern::models::membership
