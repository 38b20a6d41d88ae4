// A campaign's result for scripts and for people.
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <nlohmann/json.hpp>

#include "harness/campaign/campaign.h"
#include "harness/campaign/seconds.h"
#include "harness/history/guarantees.h"

namespace quern::harness {

using nlohmann::ordered_json;

namespace {

std::string hash_text(const CampaignResult& result) { return fmt::format("{:016x}", result.trace_hash.value()); }

}  // namespace

namespace {

void add_drills_and_attacks(ordered_json& out, const RunResult& total) {
    ordered_json drills;
    for (size_t i = 1; i < drill_count; ++i) {
        drills[std::string(drill_name(static_cast<Drill>(i)))] = {{"begun", total.drills[i]},
                                                                  {"judged", total.drills_judged[i]}};
    }
    out["drills"] = drills;
    ordered_json attacks;
    for (size_t i = 0; i < hostile::habit_count; ++i) {
        attacks[std::string(hostile::habit_name(static_cast<hostile::Habit>(i)))] = {{"acts", total.attacks[i][0]},
                                                                                     {"done", total.attacks[i][1]}};
    }
    out["attacks"] = attacks;
}

void add_coverage_of_workload(ordered_json& out, const CampaignResult& r) {
    for (size_t i = 0; i < protocol_count; ++i) {
        const std::string name(protocol_name(static_cast<Protocol>(i)));
        out["operations_by_protocol"][name] = r.tally("operations." + name);
    }
    out["sqs_actions"] = sqs_action_count - r.missing_sqs_actions().size();
    out["sqs_actions_missing"] = r.missing_sqs_actions();
    out["calls"] = r.tally("calls");
    out["calls_strict"] = r.tally("calls.strict");
    out["pairs_legal"] = r.pairs.legal();
    out["pairs_met"] = r.pairs.met();
    out["pairs_missing"] = r.pairs.missing();
    out["tallies"] = r.total.tallies;
}

void add_verdict(ordered_json& out, const CampaignResult& r) {
    out["failures"] = ordered_json::array();
    out["failure_details"] = ordered_json::array();
    for (size_t i = 0; i < r.failed.size() && i < failures_shown_max; ++i) {
        const SeedFailure& failed = r.failed[i];
        out["failures"].push_back(failed.text);
        out["failure_details"].push_back({{"seed", failed.seed},
                                          {"invariant", failed.violation.invariant},
                                          {"guarantee", guarantee_in_words(failed.violation.invariant)},
                                          {"text", failed.violation.text},
                                          {"replay", failed.replay}});
    }
    if (!r.shrunk.plan.empty()) out["shrunk"] = {{"plan", r.shrunk.plan}, {"file", r.shrunk.file}};
    if (!r.plan_file.empty()) out["plan_file"] = r.plan_file;
    out["cut_off_seeds"] = r.cut_off;
    out["seeds_not_started"] = r.not_started;
    out["verdict"] = r.good() ? "passed" : r.has_failed() ? "failed" : "void";
    if (!r.why_it_is_too_slow().empty()) out["too_slow"] = r.why_it_is_too_slow();
    for (const auto& [calls, seed] : r.slowest) out["slowest_seeds"].push_back({{"seed", seed}, {"calls", calls}});
    if (!r.late_seeds.empty()) out["late_seeds"] = r.late_seeds;
    if (!r.retried_seeds.empty()) out["retried_seeds"] = r.retried_seeds;
    if (!r.why_it_is_void().empty()) out["void_because"] = r.why_it_is_void();
}

}  // namespace

std::string CampaignResult::to_json() const {
    ordered_json out;
    out["seeds"] = seeds;
    out["violations"] = violations;
    out["failed_seeds"] = failed_seeds;
    out["simulated_seconds"] = seconds(simulated_ns);
    out["cpu_seconds"] = seconds(cpu_ns);
    out["wall_seconds"] = seconds(wall_ns);
    out["events"] = events;
    out["verified_seeds"] = verified;
    out["operations"] = total.operation_count();
    out["trace_hash"] = hash_text(*this);
    ordered_json kinds;
    for (size_t k = 0; k < op_kind_count; ++k) {
        ordered_json outcomes;
        for (size_t o = 0; o < op_outcome_count; ++o) {
            outcomes[std::string(op_outcome_name(static_cast<OpOutcome>(o)))] = total.operations[k][o];
        }
        kinds[std::string(op_kind_name(static_cast<OpKind>(k)))] = outcomes;
    }
    out["operations_by_kind"] = kinds;
    ordered_json fired;
    ordered_json never = ordered_json::array();
    for (size_t i = 0; i < sim::fault_kind_count; ++i) {
        const std::string name(sim::fault_kind_name(static_cast<sim::FaultKind>(i)));
        if (total.faults[i] > 0)
            fired[name] = total.faults[i];
        else
            never.push_back(name);
    }
    out["faults"] = fired;
    out["faults_never"] = never;
    ordered_json points;
    ordered_json points_never = ordered_json::array();
    for (size_t i = 0; i < total.fault_points.size(); ++i) {
        const std::string name(fault_point_name(static_cast<FaultPoint>(i)));
        if (total.fault_points[i] > 0)
            points[name] = total.fault_points[i];
        else
            points_never.push_back(name);
    }
    out["fault_points"] = points;
    out["fault_points_never"] = points_never;
    ordered_json coverage;
    for (const CoverageCell& cell : possible_cells()) {
        const std::string kind(sim::fault_kind_name(cell.kind));
        coverage[kind][std::string(protocol_state_name(cell.state))] = total.coverage.at(cell);
    }
    out["coverage"] = coverage;
    ordered_json empty = ordered_json::array();
    for (const CoverageCell& cell : empty_cells(total.coverage)) empty.push_back(cell.to_string());
    out["coverage_empty"] = empty;
    ordered_json began;
    for (size_t s = 1; s < protocol_state_count; ++s) {
        began[std::string(protocol_state_name(static_cast<ProtocolState>(s)))] = total.coverage.began[s];
    }
    out["states"] = began;
    out["aims_met"] = total.aims_met;
    add_drills_and_attacks(out, total);
    out["longest_turn"] = total.longest_turn;
    out["most_memory"] = total.most_memory;
    out["elections"] = total.elections;
    out["promises_checked"] = total.promises_checked;
    out["deep_checks"] = total.deep_checks;
    out["commands_judged"] = total.commands_judged;
    add_coverage_of_workload(out, *this);
    add_verdict(out, *this);
    return out.dump(2, ' ', true, ordered_json::error_handler_t::replace);
}

namespace {

// Lists the drills that were judged, and those that often begin and never come to their end.
std::string drills_text(const RunResult& total) {
    constexpr uint64_t often = 20;
    std::string text;
    std::string vain;
    for (size_t i = 1; i < drill_count; ++i) {
        const std::string_view name = drill_name(static_cast<Drill>(i));
        if (total.drills[i] == 0) continue;
        text += fmt::format("{} {} {} of {}", text.empty() ? "drills judged:" : ",", name, total.drills_judged[i],
                            total.drills[i]);
        if (total.drills[i] >= often && total.drills_judged[i] == 0) vain += fmt::format(" {}", name);
    }
    if (!text.empty()) text += "\n";
    if (!vain.empty()) text += "drills that never came to what they test:" + vain + "\n";
    return text;
}

std::string attacks_text(const RunResult& total) {
    std::string text;
    for (size_t i = 0; i < hostile::habit_count; ++i) {
        const auto& [acts, done] = total.attacks[i];
        if (acts == 0) continue;
        text += fmt::format("{} {} {}/{}", text.empty() ? "hostile clients:" : ",",
                            hostile::habit_name(static_cast<hostile::Habit>(i)), acts, done);
    }
    if (!text.empty()) {
        text += fmt::format(" (acts/requests done); at most {} MiB held meanwhile\n", total.most_memory >> 20);
    }
    if (total.longest_turn > 0) text += fmt::format("longest turn of a loop: {} steps\n", total.longest_turn);
    return text;
}

}  // namespace

std::string CampaignResult::details_text() const {
    std::string text = fmt::format("{} operations:", total.operation_count());
    for (size_t k = 0; k < op_kind_count; ++k) {
        const auto& n = total.operations[k];
        if (n[0] + n[1] + n[2] == 0) continue;
        text += fmt::format("  {} {}/{}/{}", op_kind_name(static_cast<OpKind>(k)), n[0], n[1], n[2]);
    }
    text += " (ok/fail/info)\n";
    const std::vector<OpKind> vain = total.kinds_without_success();
    if (!vain.empty()) text += "operations without success:";
    for (const OpKind kind : vain) text += fmt::format(" {}", op_kind_name(kind));
    text += vain.empty() ? "faults:" : "\nfaults:";
    std::string never;
    for (size_t i = 0; i < sim::fault_kind_count; ++i) {
        const auto name = sim::fault_kind_name(static_cast<sim::FaultKind>(i));
        if (total.faults[i] > 0)
            text += fmt::format(" {} {}", name, total.faults[i]);
        else
            never += fmt::format(" {}", name);
    }
    if (!never.empty()) text += "; never:" + never;
    text += "\nfault points:";
    never.clear();
    for (size_t i = 0; i < total.fault_points.size(); ++i) {
        const auto name = fault_point_name(static_cast<FaultPoint>(i));
        if (total.fault_points[i] > 0)
            text += fmt::format(" {} {}", name, total.fault_points[i]);
        else
            never += fmt::format(" {}", name);
    }
    if (!never.empty()) text += "; never:" + never;
    text += "\n\n" + coverage_table(total.coverage);
    if (total.aims_met > 0) text += fmt::format("aims met: {}\n", total.aims_met);
    text += drills_text(total) + attacks_text(total);
    text += fmt::format("\nchecks: {} promises at the disk, {} commands against the model, {} deep; {} leaders\n",
                        total.promises_checked, total.commands_judged, total.deep_checks, total.elections);
    for (const auto& [name, count] : total.tallies) text += fmt::format("{:>12} {}\n", count, name);
    if (const std::vector<std::string> missing = missing_sqs_actions(); !missing.empty()) {
        text += fmt::format("SQS actions that never succeeded: {}\n", fmt::join(missing, ", "));
    }
    if (total.switches == 0 || !plan_file.empty()) return text;
    text += "\n" + pairs.table();
    if (const std::vector<std::string> missing = pairs.missing(); !missing.empty()) {
        text += fmt::format("pairs that did not occur: {}\n", fmt::join(missing, ", "));
    }
    return text;
}

}  // namespace quern::harness
