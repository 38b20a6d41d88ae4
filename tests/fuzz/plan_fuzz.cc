// Fuzzes the texts of fault plans and run plans. What was read must be the same after it was printed and read again.
#include <cstdlib>
#include <string>

#include "harness/plan/oddities.h"
#include "harness/plan/run_plan.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
    using namespace quern;
    const std::string text(reinterpret_cast<const char*>(data), size);
    if (const auto plan = sim::FaultPlan::parse(text)) {
        const auto again = sim::FaultPlan::parse(plan->to_string());
        if (!again || *again != *plan) std::abort();
    }
    if (const auto plan = harness::RunPlan::parse(text)) {
        for (const std::string& printed : {plan->to_string(), plan->to_short_string()}) {
            const auto again = harness::RunPlan::parse(printed);
            if (!again || again->to_string() != plan->to_string()) std::abort();
        }
        (void)harness::oddities(*plan);
        (void)harness::why_nothing_is_tested(*plan);
    }
    using enum harness::Unit;
    for (const harness::Unit unit : {count, seconds, ms, us, bytes, kib, mib, per_cent, per_million}) {
        const harness::ValueRange range{unit, -(int64_t{1} << 40), int64_t{1} << 40};
        const auto value = harness::parse_value(text, range);
        if (!value) continue;
        const auto again = harness::parse_value(harness::value_text(*value, unit), range);
        if (!again || *again != *value) std::abort();
    }
    return 0;
}
