#include "harness/plan/drill.h"

#include "harness/plan/concerns.h"
#include "harness/plan/run_plan.h"

namespace quern::harness {

bool hand_over_fills_disk(const RunPlan& plan) {
    return plan.drill == static_cast<int64_t>(Drill::hand_over) && draw(plan.seed, Concern::drill, 0, 4) % 2 == 1;
}

}  // namespace quern::harness
