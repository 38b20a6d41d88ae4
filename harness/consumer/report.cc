#include "harness/consumer/report.h"

#include <algorithm>
#include <map>
#include <set>

#include <fmt/format.h>

#include "harness/campaign/seconds.h"
#include "harness/consumer/words.h"

namespace quern::harness::consumer {

namespace {

constexpr size_t timeline_lines_max = 30;
constexpr size_t body_lines_max = 5;
constexpr size_t output_lines_max = 10;
constexpr size_t output_line_bytes_max = 300;

// Programs' output must not control the user's terminal.
std::string without_controls(std::string text) {
    std::ranges::replace_if(
        text, [](unsigned char c) { return (c < ' ' && c != '\n' && c != '\t') || c == 0x7f; }, '?');
    return text;
}

// Returns "kill before delete" or "expire at point charged".
std::string fault_label(const Rule& rule) {
    std::string action = rule.action.to_string();
    if (rule.action.kind == ActionKind::fault) action = "cluster " + action.substr(0, action.find(' ', 6));
    if (rule.action.delay > Duration::zero()) return fmt::format("{} in the handler", action_name(rule.action.kind));
    if (rule.event == EventKind::point) return fmt::format("{} at point {}", action, rule.point);
    std::string call(event_name(rule.event));
    if (rule.event == EventKind::dependency) call = (rule.command.empty() ? call : rule.command) + " to " + rule.point;
    return fmt::format("{} {} {}", action, rule.phase == Phase::before ? "before" : "after", call);
}

std::string fault_lists(const std::vector<Case>& cases) {
    std::map<std::string, size_t> fired;
    std::map<std::string, size_t> unfired;
    for (const Case& ran : cases) {
        for (size_t i = 0; i < ran.rules.size(); ++i)
            ++(ran.result.fired.at(i) ? fired : unfired)[fault_label(ran.rules[i])];
    }
    if (fired.empty() && unfired.empty()) return {};
    const auto list = [](std::string_view title, const std::map<std::string, size_t>& counts) {
        std::string text = fmt::format("{}:{}\n", title, counts.empty() ? " none" : "");
        for (const auto& [label, count] : counts) text += fmt::format("{:7} {}\n", count, label);
        return text;
    };
    return list("Faults that fired", fired) + list("Faults that did not fire", unfired);
}

// Shows the programs whose names begin with `prefix`.
std::string output_tails(const RunResult& result, std::string_view prefix = "") {
    std::string text;
    for (const ProgramOutput& output : result.output) {
        std::vector<std::string_view> lines;
        for (std::string_view rest = output.text; !rest.empty();) lines.push_back(take_line(rest));
        if (lines.empty() || !output.name.starts_with(prefix)) continue;
        text += fmt::format("Last output of {}:\n", output.name);
        for (size_t i = lines.size() - std::min(lines.size(), output_lines_max); i < lines.size(); ++i)
            text += fmt::format("    {}\n", lines[i].substr(0, output_line_bytes_max));
    }
    return text;
}

// Shows the messages that the faults concern, or else the first ones.
std::string body_lines(const RunResult& result) {
    std::set<MessageName> names;
    for (const TimelineEntry& entry : result.timeline) {
        if (entry.kind == EntryKind::fault) names.insert(entry.messages.begin(), entry.messages.end());
    }
    std::string text;
    size_t shown = 0;
    for (const auto& [name, body] : result.bodies) {
        if (!names.empty() && !names.contains(name) && result.bodies.size() > body_lines_max) continue;
        if (++shown > body_lines_max) break;
        std::string line = shortened(body, output_line_bytes_max);
        std::ranges::replace(line, '\n', ' ');
        text += fmt::format("Body of {}: {}\n", name.to_string(), line);
    }
    return text;
}

std::string reproduction_line(const Counterexample& failure) {
    const Scenario& scenario = failure.scenario;
    const std::string rate = fmt::format("{} of {}", failure.reproduced, count_of(failure.reruns, "time"));
    if (!failure.shrunk) return failure.reruns == 0 ? "" : "Reproduced " + rate + ".\n";
    return fmt::format("Shrunk to {}{}{}.\n",
                       scenario.messages.empty() ? "" : count_of(scenario.messages.size(), "message") + " and ",
                       count_of(scenario.rules.size(), "fault"), failure.reruns == 0 ? "" : "; reproduced " + rate);
}

std::string failure_text(const Counterexample& failure) {
    const bool is_ours = failure.result.status == Status::quern_bug;
    std::string text = fmt::format("{} {}: {}\n{}{}", is_ours ? "QUERN BUG" : "FAILED", failure.scenario.name,
                                   failure.result.reason, failure.result.details, short_timeline_text(failure));
    text += body_lines(failure.result) + output_tails(failure.result, "worker");
    if (is_ours) text += "This is a bug in Quern, not in your consumer. Please report it with the scenario.\n";
    if (!is_ours && failure.scenario.rules.empty()) text += "It failed without any fault being injected.\n";
    text += reproduction_line(failure);
    if (failure.file.empty()) {
        for (const Rule& rule : failure.scenario.rules) text += "Rule: " + rule.to_string() + "\n";
    }
    if (!failure.page.empty()) text += "Timeline: " + failure.page + "\n";
    if (!failure.replay_command.empty()) text += "Replay: " + failure.replay_command + "\n";
    return text;
}

std::string inconclusive_text(const Report& report) {
    std::string text = "INCONCLUSIVE " + report.reason + "\n";
    const auto is_inconclusive = [](const Case& ran) { return ran.result.status == Status::inconclusive; };
    const auto first = std::ranges::find_if(report.cases, is_inconclusive);
    if (first != report.cases.end()) text += first->result.details + output_tails(first->result);
    if (const auto count = static_cast<size_t>(std::ranges::count_if(report.cases, is_inconclusive)); count > 1)
        text += fmt::format("{} of {} scenarios were inconclusive.\n", count, report.cases.size());
    return text + fault_lists(report.cases);
}

}  // namespace

int Report::exit_status() const {
    switch (status) {
        case Status::passed: return 0;
        case Status::failed: return 1;
        case Status::setup_error: return 2;
        case Status::inconclusive:
        case Status::quern_bug: return 3;
        case Status::interrupted: return 130;
    }
    return 2;
}

std::string Report::to_text() const {
    const std::string extent = fmt::format("{} in {:.1f} s", count_of(cases.size(), "scenario"), seconds(took.ns));
    std::string text;
    if (status == Status::passed) text = "PASSED " + extent + "\n" + fault_lists(cases);
    if (status == Status::inconclusive) text = inconclusive_text(*this);
    if (status == Status::setup_error) text = "ERROR " + reason + "\n";
    if (status == Status::interrupted) text = "INTERRUPTED after " + extent + "\n";
    if (failure) text += failure_text(*failure);
    for (const std::string& note : notes) text += note + "\n";
    return without_controls(std::move(text));
}

std::string timeline_text(const std::vector<TimelineEntry>& timeline) {
    std::string text;
    for (const TimelineEntry& entry : timeline) {
        text += fmt::format("{:7.2f} {}{}\n", seconds(entry.at.ns),
                            entry.worker == 0 ? "" : fmt::format("worker {} ", entry.worker), entry.text);
    }
    return without_controls(std::move(text));
}

std::string short_timeline_text(const Counterexample& failure) {
    const auto is_named = [&failure](const MessageName& name) {
        return std::ranges::count(failure.scenario.rules, name, &Rule::message) > 0;
    };
    std::vector<TimelineEntry> shown = failure.result.timeline;
    if (shown.size() > timeline_lines_max && !failure.scenario.rules.empty()) {
        std::erase_if(shown, [&](const TimelineEntry& entry) {
            return entry.kind == EntryKind::call && std::ranges::none_of(entry.messages, is_named);
        });
    }
    shown.resize(std::min(shown.size(), timeline_lines_max));
    const size_t hidden = failure.result.timeline.size() - shown.size();
    return timeline_text(shown) +
           (hidden == 0 ? "" : fmt::format("        ({} not shown)\n", count_of(hidden, "other event")));
}

}  // namespace quern::harness::consumer
