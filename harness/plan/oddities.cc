#include "harness/plan/oddities.h"

#include <algorithm>

#include <fmt/format.h>

#include "harness/plan/parse_number.h"
#include "harness/plan/roles.h"

namespace quern::harness {

namespace {

bool exists(const RunPlan& plan, const std::string& name) {
    int64_t number = 0;
    if (name.empty() || !parse_number(std::string_view(name).substr(1), number) || number < 1) return false;
    return name[0] == 'c' || number <= (name[0] == 's' ? plan.storage_nodes : name[0] == 'b' ? plan.balancers : 0);
}

bool needs_group(const std::string& name) { return name == "@leader" || name == "@followers" || name == "@majority"; }

bool has_two_sides(sim::FaultKind kind) {
    using enum sim::FaultKind;
    return kind <= corrupt_bytes || kind == reset || kind == half_open;
}

// Returns what is odd about the fault; empty if nothing.
std::string oddity(const RunPlan& plan, const sim::Fault& fault) {
    for (const auto* side : {&fault.a, &fault.b}) {
        for (const std::string& name : *side) {
            if (!is_role(name) && !exists(plan, name)) return "names no machine of this cluster: " + name;
            if (needs_group(name) && !fault.parameters.contains("group"))
                return "has no group=, so it means the catalogue";
        }
    }
    if (fault.parameter("group", 0) > plan.data_groups) return "names a group that this cluster lacks";
    if (has_two_sides(fault.kind) && fault.b.empty()) return "is one of links, and needs the other side: b=";
    if (fault.at.ns > plan.chaos_ms * 1'000'000) return "would begin after chaos_ms, when faults are over";
    return {};
}

}  // namespace

std::vector<std::string> oddities(const RunPlan& plan) {
    std::vector<std::string> found;
    for (const sim::Fault& fault : plan.faults.faults) {
        if (const std::string odd = oddity(plan, fault); !odd.empty())
            found.push_back(fmt::format("fault {} {}", fault.id, odd));
    }
    const std::vector<std::string_view> names = limit_names();
    const LimitValues least = least_limits();
    for (size_t i = 0; i < names.size(); ++i) {
        if (plan.limits[i] == 0 || plan.limits[i] >= least[i]) continue;
        found.push_back(fmt::format("limit_{} is below {}, the least with which a run can pass", names[i], least[i]));
    }
    return found;
}

}  // namespace quern::harness
