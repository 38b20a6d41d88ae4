#include "harness/testbed/run_clock.h"

#include <fmt/format.h>

namespace quern::harness {

namespace {

constexpr uint64_t events_between_checks = 16'384;
constexpr int64_t progress_ns_min = 1'000'000;

}  // namespace

EventBounds event_bounds_of(const RunPlan& plan) {
    constexpr int64_t events_of_any_plan = 10'000'000;  // half of all runs have fewer than 150,000
    const int64_t machines = plan.storage_nodes + plan.balancers;
    const int64_t idle_per_second = machines * (plan.data_groups + machines) * 20'000 / plan.heartbeat_ms;
    const int64_t calls_per_second = plan.clients * plan.hands * 10'000 / (10 * plan.think_ms + 1);
    const int64_t length_s = std::max(plan.chaos_ms, plan.stop_ms) / 1'000 + 1;
    const int64_t planned = (length_s + 120) * idle_per_second + length_s * calls_per_second * 500 +
                            static_cast<int64_t>(plan.operations.size()) * 500;
    int64_t hostile = 0;
    for (const hostile::Attack& attack : plan.attacks) hostile += 2'000'000 + int64_t{attack.acts} * 20'000;
    return {2'000'000, static_cast<uint64_t>(events_of_any_plan + planned + hostile)};
}

RunClock::RunClock(sim::World& world, Verdict& verdict, RunOptions& options)
    : world_(world), verdict_(verdict), options_(options) {
    follow_story();
    if (options_.event) world_.scheduler().set_observer(std::move(options_.event));
}

void RunClock::follow_story() {
    if (!options_.until_word.empty() && !options_.story) options_.story = [](const std::string&) {};
    if (!options_.story) return;
    world_.trace().keep(1);
    world_.trace().set_level(options_.verbose ? LogLevel::debug : LogLevel::info);
    world_.trace().set_sink([this](const std::string& line) {
        const bool wanted = !options_.until_word.empty();
        if (wanted && line.find(options_.until_word) != std::string::npos) until_word_seen_ = true;
        const size_t after_machine = line.find(' ', line.find(' ') + 1);
        if (line.find(" disk ") != after_machine || options_.verbose) options_.story(line);
    });
}

void RunClock::bound_events(const EventBounds& bounds) {
    bounds_ = bounds;
    next_check_ = 0;
}

bool RunClock::check_progress() {
    if (hung_) return true;
    const uint64_t events = world_.scheduler().executed();
    if (world_.now().ns - progress_ns_ >= progress_ns_min) {
        progress_ns_ = world_.now().ns;
        events_at_progress_ = events;
    }
    const bool stuck = events - events_at_progress_ > bounds_.at_one_instant;
    hung_ = stuck || events > bounds_.in_all;
    if (!hung_) {
        // Checks fall on the same events however often the clock is asked.
        next_check_ = (events / events_between_checks + 1) * events_between_checks;
        return false;
    }
    std::string text = stuck ? fmt::format("simulated time stood still for {} events", bounds_.at_one_instant)
                             : fmt::format("the run has not ended after {} events", bounds_.in_all);
    world_.trace().line("run", "hang", text);
    verdict_.add("hang", std::move(text), world_.now().ns);
    return true;
}

bool RunClock::stopped() {
    if (hangs()) return true;
    while (instants_passed_ < options_.instants_ns.size() &&
           world_.now().ns >= options_.instants_ns[instants_passed_]) {
        if (options_.at_instant(instants_passed_++)) ended_at_instant_ = true;
    }
    if (ended_at_instant_) return true;
    if (until_word_seen_ || world_.scheduler().executed() >= options_.until_event) return true;
    if (options_.stop_at.empty() || verdict_.good()) return false;
    return options_.stop_at == any_invariant || verdict_.names(options_.stop_at);
}

}  // namespace quern::harness
