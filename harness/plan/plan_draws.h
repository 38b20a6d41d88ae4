// The random choices of a plan's generator. Each is keyed by a number, so a new one leaves the others as they were.
#pragma once

#include <cstdint>
#include <initializer_list>

#include "harness/plan/concerns.h"

namespace quern::harness {

class PlanDraws {
public:
    PlanDraws(uint64_t seed, Concern concern) : seed_(seed), concern_(concern) {}

    int64_t one_of(uint64_t key, std::initializer_list<int64_t> values) const {
        return values.begin()[bounded(draw(seed_, concern_, key, 0), values.size())];
    }
    int64_t between(uint64_t key, int64_t low, int64_t high) const {
        const auto span = static_cast<uint64_t>(high - low) + 1;
        return low + static_cast<int64_t>(bounded(draw(seed_, concern_, key, 0), span));
    }
    bool chance(uint64_t key, int64_t per_cent) const { return between(key, 1, 100) <= per_cent; }

private:
    uint64_t seed_;
    Concern concern_;
};

}  // namespace quern::harness
