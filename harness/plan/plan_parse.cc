// Reads the text of a plan (docs/formats/plan.md).
#include <algorithm>
#include <cstdlib>
#include <map>
#include <set>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "harness/plan/oddities.h"
#include "harness/plan/parse_number.h"
#include "harness/plan/plan_lines.h"
#include "harness/plan/roles.h"
#include "harness/plan/switches.h"
#include "system/base/telemetry/log.h"

namespace quern::harness {

namespace {

struct PlanLine {
    size_t number = 0;
    std::string_view text;
    std::string keyword;
    PlanWords words;  // behind the keyword
};

Failure plan_error(std::string why) { return fail(ErrorCode::invalid_argument, std::move(why)); }

Failure error_at(const PlanLine& line, const std::string& why) {
    std::string shown(line.text);
    std::ranges::replace(shown, '\t', ' ');
    return plan_error(fmt::format("line {}: {}\n    {}", line.number, why, printable(shown, 160)));
}

// A comment begins with a word that begins with '#', so c2#7 holds none.
PlanLine split_plan_line(size_t number, std::string_view text) {
    constexpr std::string_view blanks = " \t\v\f";
    PlanLine line{number, text, {}, {}};
    for (size_t begin = text.find_first_not_of(blanks); begin < text.size() && text[begin] != '#';) {
        const size_t end = std::min(text.find_first_of(blanks, begin), text.size());
        (line.keyword.empty() ? line.keyword : line.words.emplace_back()) = text.substr(begin, end - begin);
        begin = text.find_first_not_of(blanks, end);
    }
    return line;
}

Result<std::vector<PlanLine>> split_plan(std::string_view text) {
    constexpr size_t lines_max = 1'000'000;
    constexpr size_t line_bytes_max = 1 << 20;
    if (text.starts_with("\xFF\xFE") || text.starts_with("\xFE\xFF"))
        return plan_error("the file is UTF-16; save it as UTF-8");
    if (text.find('\0') != std::string_view::npos)
        return plan_error("the file is binary or UTF-16; a plan is UTF-8 text");
    if (text.starts_with("\xEF\xBB\xBF")) text.remove_prefix(3);
    std::vector<PlanLine> lines;
    for (size_t number = 1; !text.empty(); ++number) {
        const size_t end = std::min(text.find_first_of("\r\n"), text.size());
        if (end > line_bytes_max) return plan_error(fmt::format("line {}: it is longer than 1 MiB", number));
        if (lines.size() == lines_max) return plan_error("the plan has more than a million lines");
        PlanLine line = split_plan_line(number, text.substr(0, end));
        if (!line.keyword.empty()) lines.push_back(std::move(line));
        text.remove_prefix(std::min(text.size(), end + (text.substr(end).starts_with("\r\n") ? 2 : 1)));
    }
    if (lines.empty()) return plan_error("the plan is empty, so it tests nothing");
    return lines;
}

bool takes_number(const PlanLine& line) {
    return line.keyword == "fault" || line.keyword == "aim" || line.keyword == "attack";
}

// Gives the lines without a number the lowest ones that are free.
void number_lines(std::vector<PlanLine>& lines) {
    std::set<int64_t> taken;
    std::vector<PlanLine*> unnumbered;
    for (PlanLine& line : lines) {
        if (!takes_number(line)) continue;
        int64_t number = 0;
        if (!line.words.empty() && parse_number(std::string_view(line.words[0]), number)) {
            taken.insert(number);
        } else {
            unnumbered.push_back(&line);
        }
    }
    int64_t next = 1;
    for (PlanLine* line : unnumbered) {
        while (taken.contains(next)) ++next;
        line->words.insert(line->words.begin(), std::to_string(next++));
    }
}

// A client may be gone from a shrunk plan, or belong to a scenario, so any client's name passes.
bool is_machine_of(const RunPlan& plan, const std::string& name) {
    int64_t number = 0;
    if (!parse_number(std::string_view(name).substr(1), number) || number < 1 || name[1] == '0') return false;
    return name[0] == 'c' || number <= (name[0] == 's' ? plan.storage_nodes : name[0] == 'b' ? plan.balancers : 0);
}

// A campaign's summary names these switches, but no setting has their names. Returns empty for other words.
std::string_view how_to_switch_on(std::string_view name) {
    if (name == "redrives") return "the default workload has them with 'dead_letters on'";
    if (name == "tags") return "the default workload has them";
    if (name == "permissions" || name == "bad_requests") return "the default workload has them with 'sqs_json on'";
    if (name == "scrubbing") return "set scrub_ms";
    if (name == "small_limits") return "set limits with limit_NAME lines";
    return {};
}

class PlanReader {
public:
    // The line must outlive this object.
    Result<void> add(const PlanLine& line) {
        const Result<void> added = line.keyword == "op" || takes_number(line) ? add_element(line) : set_knob(line);
        if (added && drift_ppb_ > drift_ppb_sum_max) {
            return error_at(line, fmt::format("the plan's clock drifts add up to more than {} ppb", drift_ppb_sum_max));
        }
        return added ? added : error_at(line, added.error().detail);
    }

    Result<RunPlan> finish(bool may_add_workload) {
        if (const Result<void> checked = check_settings().and_then([this] { return check_machines(); }); !checked) {
            return fail(checked.error());
        }
        const auto weight = lines_.lower_bound("weight_");
        const bool has_weights = weight != lines_.end() && weight->first.starts_with("weight_");
        if (may_add_workload && !has_weights && lacks_workload(plan_)) use_default_workload(plan_);
        expand_features(plan_);
        plan_.faults.sort();
        return std::move(plan_);
    }

private:
    Result<void> add_element(const PlanLine& line) {
        if (line.keyword == "op") {
            lines_.emplace("op", &line);
            return parse_operation_line(line.words).map([this](PlannedOperation op) {
                plan_.operations.push_back(std::move(op));
            });
        }
        if (line.words.size() < 2) return plan_error(fmt::format("the kind of {} is missing", line.keyword));
        if (line.keyword == "aim") {
            return parse_aim_line(line.words).map([this](Aim aim) {
                drift_ppb_ += std::abs(aim.fault.parameter("ppb", 0));
                plan_.aims.push_back(std::move(aim));
            });
        }
        if (line.keyword == "attack") {
            return parse_attack_line(line.words).map([this](hostile::Attack attack) {
                plan_.attacks.push_back(attack);
            });
        }
        Result<sim::Fault> fault = parse_fault_line(line.words);
        if (!fault) return fail(fault.error());
        const auto [first, is_new] = fault_lines_.emplace(fault->id, &line);
        if (!is_new) return plan_error(fmt::format("the fault in line {} has this number too", first->second->number));
        drift_ppb_ += std::abs(fault->parameter("ppb", 0));
        plan_.faults.faults.push_back(std::move(*fault));
        return {};
    }

    Result<void> set_knob(const PlanLine& line) {
        const std::string& name = line.keyword;
        const std::string text = fmt::format("{}", fmt::join(line.words, " "));
        if (name == "reaches") {
            plan_.reaches.push_back(text);
            return text.empty() ? plan_error("reaches: give text from a line of the trace") : Result<void>();
        }
        const auto knob = std::ranges::find(knobs_, name, &Knob::name);
        if (name.find('=') != std::string::npos || text.starts_with('='))
            return plan_error("write a setting as NAME VALUE, without '='");
        if (knob == knobs_.end() && name != "seed") {
            if (const std::string_view how = how_to_switch_on(name); !how.empty())
                return plan_error(fmt::format("{} is not a setting; {}", name, how));
            std::vector<std::string> valid = {"seed", "fault", "aim", "attack", "op", "reaches"};
            for (const Knob& each : knobs_) valid.push_back(each.name);
            return plan_error(unknown_word("setting", name, valid));
        }
        const auto [first, is_new] = lines_.emplace(name, &line);
        if (!is_new) return plan_error(fmt::format("{} is already set in line {}", name, first->second->number));
        if (knob == knobs_.end()) {
            if (parse_number(std::string_view(text), plan_.seed)) return {};
            return plan_error("seed: give a whole number of at most 64 bits");
        }
        const Result<int64_t> value = parse_value(text, knob->range);
        if (!value) return plan_error(name + ": " + value.error().detail);
        *knob->value = *value;
        return {};
    }

    // Blames the later of the two lines. The defaults are consistent, so the plan has at least one.
    Failure conflict(const std::string& one, const std::string& other, const std::string& why) const {
        const PlanLine* latest = nullptr;
        for (const auto& [name, line] : lines_) {
            if ((name == one || name == other) && (latest == nullptr || line->number > latest->number)) latest = line;
        }
        return latest != nullptr ? error_at(*latest, why) : plan_error(why);
    }

    Result<void> check_settings() const {
        const RunPlan& p = plan_;
        for (const auto& [name, value] : {std::pair{"replication", p.replication}, {"founders", p.founders}}) {
            if (value <= p.storage_nodes) continue;
            return conflict(name, "storage_nodes",
                            fmt::format("{} ({}) must not exceed storage_nodes ({})", name, value, p.storage_nodes));
        }
        if (p.heartbeat_ms >= p.election_ms) {
            return conflict(
                "heartbeat_ms", "election_ms",
                fmt::format("heartbeat_ms ({}) must be less than election_ms ({})", p.heartbeat_ms, p.election_ms));
        }
        if (p.native == 0 && !p.uses_sqs() && p.features == 0) {
            return conflict("native", "native", "no protocol is on; turn on native, sqs_json or sqs_query");
        }
        if (p.scripted == 0 && !p.operations.empty()) {
            return conflict("op", "scripted", "op lines run only in a plan with 'scripted on'");
        }
        return {};
    }

    Result<void> check_machines() const {
        for (const sim::Fault& fault : plan_.faults.faults) {
            for (const auto* side : {&fault.a, &fault.b}) {
                for (const std::string& name : *side) {
                    if (is_role(name) || is_machine_of(plan_, name)) continue;
                    const std::string balancers =
                        plan_.balancers > 0 ? fmt::format("b1 to b{}, ", plan_.balancers) : "";
                    return error_at(*fault_lines_.at(fault.id),
                                    fmt::format("the cluster has no machine '{}'. Valid: s1 to s{}, {}c1 to c{}, {}",
                                                printable(name, 60), plan_.storage_nodes, balancers, plan_.clients,
                                                fmt::join(fault_roles, ", ")));
                }
            }
        }
        return {};
    }

    RunPlan plan_;
    std::vector<Knob> knobs_ = knobs_of(plan_);
    std::map<std::string, const PlanLine*> lines_;  // of each setting, and of the first operation
    std::map<uint32_t, const PlanLine*> fault_lines_;
    int64_t drift_ppb_ = 0;
};

// Earlier releases of `shrink` left out the weights if all of them were 0. Their second line gives such a file away.
bool is_shrunk_and_unscripted(std::string_view text) {
    const std::string_view second = text.substr(text.find('\n') + 1);
    return text.starts_with("# ") && second.starts_with("# ") &&
           second.substr(0, second.find('\n')).find(" faults, drawn operations") != std::string_view::npos;
}

}  // namespace

Result<RunPlan> RunPlan::parse(const std::string& text) {
    Result<std::vector<PlanLine>> lines = split_plan(text);
    if (!lines) return fail(lines.error());
    number_lines(*lines);
    PlanReader reader;
    for (const PlanLine& line : *lines) {
        if (const Result<void> added = reader.add(line); !added) return fail(added.error());
    }
    return reader.finish(!is_shrunk_and_unscripted(text));
}

}  // namespace quern::harness
