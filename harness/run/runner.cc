#include "harness/run/runner.h"

#include <algorithm>
#include <deque>

#include <fmt/format.h>

#include "harness/run/run.h"
#include "harness/testbed/poisoned_memory.h"

namespace quern::harness {

constexpr uint64_t poisoned_one_in = 8;  // of the seeds, since it takes time

namespace {

bool shows_event(std::string_view line, std::string_view event) {
    while (!event.empty()) {
        const std::string_view part = event.substr(0, event.find('*'));
        const size_t at = line.find(part);
        if (at == std::string_view::npos) return false;
        line.remove_prefix(at + part.size());
        event.remove_prefix(std::min(event.size(), part.size() + 1));
    }
    return true;
}

}  // namespace

RunResult run(const RunPlan& plan, RunOptions options) {
    poison_freed_memory = plan.seed % poisoned_one_in == 0;
    const bool may_fork = !options.instants_ns.empty();
    size_t reached = 0;
    if (!plan.reaches.empty()) {
        options.story = [&plan, &reached, story = std::move(options.story)](const std::string& line) mutable {
            if (reached < plan.reaches.size() && shows_event(line, plan.reaches[reached])) ++reached;
            if (story) story(line);
        };
    }
    RunResult result = Run(plan, std::move(options)).execute();
    if (!may_fork && !result.was_stopped && result.violation_count == 0 && reached < plan.reaches.size()) {
        ++result.violation_count;
        result.violations.push_back(
            {"missed",
             fmt::format("the run does not reach '{}'{}; `quern-sim reseed FILE` finds a seed that does",
                         plan.reaches[reached], reached == 0 ? "" : " after '" + plan.reaches[reached - 1] + "'"),
             result.simulated_ns});
    }
    return result;
}

RunProgress run_progress() {
    const sim::Scheduler* scheduler = running_scheduler;
    return scheduler != nullptr ? RunProgress{true, scheduler->executed(), scheduler->now().ns} : RunProgress{};
}

namespace {

std::string describe(const sim::EventRecord& event) {
    return fmt::format("t={:.9f} {} of machine {} identity {:016x}", static_cast<double>(event.time.ns) / 1e9,
                       sim::event_kind_name(event.kind), event.owner, event.identity);
}

std::vector<sim::EventRecord> events_of(const RunPlan& plan) {
    std::vector<sim::EventRecord> events;
    RunOptions options;
    options.event = [&events](const sim::EventRecord& event) { events.push_back(event); };
    run(plan, std::move(options));
    return events;
}

// Returns the last lines of the story, up to and with that event.
std::string story_up_to(const RunPlan& plan, uint64_t event) {
    constexpr size_t lines_shown = 4;
    std::deque<std::string> lines;
    RunOptions options;
    options.verbose = true;
    options.until_event = event;
    options.story = [&lines](const std::string& line) {
        lines.push_back(line);
        if (lines.size() > lines_shown) lines.pop_front();
    };
    run(plan, std::move(options));
    std::string text;
    for (const std::string& line : lines) text += "    " + line + "\n";
    return text;
}

}  // namespace

std::string first_difference(const RunPlan& one, const RunPlan& other) {
    const std::vector<sim::EventRecord> first = events_of(one);
    const std::vector<sim::EventRecord> second = events_of(other);
    constexpr size_t shown_before = 5;
    for (size_t i = 0; i < std::max(first.size(), second.size()); ++i) {
        if (i < first.size() && i < second.size() && first[i] == second[i]) continue;
        std::string text = fmt::format("event {} of {} and {} differs:\n", i, first.size(), second.size());
        for (size_t j = i - std::min(i, shown_before); j < i; ++j) {
            text += "  both:   " + describe(first[j]) + "\n";
        }
        text += "  first:  " + (i < first.size() ? describe(first[i]) : "the end") + "\n";
        text += "  second: " + (i < second.size() ? describe(second[i]) : "the end") + "\n";
        text += "  the first run's last words up to there:\n" + story_up_to(one, i + 1);
        text += "  the second's:\n" + story_up_to(other, i + 1);
        return text;
    }
    return {};
}

}  // namespace quern::harness
