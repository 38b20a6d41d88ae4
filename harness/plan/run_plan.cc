#include "harness/plan/run_plan.h"

#include <vector>

#include <fmt/format.h>

#include "harness/plan/oddities.h"

namespace quern::harness {

namespace {

std::string text_of(RunPlan plan, const RunPlan* defaults) {
    std::string text = fmt::format("seed {}\n", plan.seed);
    RunPlan other = defaults != nullptr ? *defaults : plan;
    // Without any weight line the plan would get the default workload when it is read again.
    if (lacks_workload(plan)) other.weights[static_cast<size_t>(OpKind::send)] = -1;
    const std::vector<Knob> theirs = knobs_of(other);
    const std::vector<Knob> knobs = knobs_of(plan);
    for (size_t i = 0; i < knobs.size(); ++i) {
        if (defaults != nullptr && *knobs[i].value == *theirs[i].value) continue;
        if (*knobs[i].value == 0 && knobs[i].name.starts_with("limit_")) continue;
        text += fmt::format("{} {}\n", knobs[i].name, *knobs[i].value);
    }
    for (const PlannedOperation& op : plan.operations) text += "op " + op.to_string() + "\n";
    for (const sim::Fault& fault : plan.faults.faults) text += "fault " + fault.to_string() + "\n";
    for (const Aim& aim : plan.aims) text += "aim " + aim.to_string() + "\n";
    for (const hostile::Attack& attack : plan.attacks) text += "attack " + attack.to_string() + "\n";
    for (const std::string& event : plan.reaches) text += "reaches " + event + "\n";
    return text;
}

}  // namespace

void add_aim(RunPlan& plan, const CoverageCell& cell) {
    for (const Aim& aim : plan.aims) {
        if (aim.cell() == cell) return;
    }
    plan.aims.push_back(make_aim(plan.seed, cell));
    for (Aim& aim : make_paired_aims(plan.seed, cell)) plan.aims.push_back(std::move(aim));
}

std::string RunPlan::to_string() const { return text_of(*this, nullptr); }

std::string RunPlan::to_short_string() const {
    const RunPlan defaults;
    return text_of(*this, &defaults);
}

}  // namespace quern::harness
