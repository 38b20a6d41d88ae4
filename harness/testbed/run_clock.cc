#include "harness/testbed/run_clock.h"

namespace quern::harness {

RunClock::RunClock(sim::World& world, const Verdict& verdict, RunOptions& options)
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
        const bool disk = line.find(" disk ") != std::string::npos;
        if (!disk || options_.verbose) options_.story(line);
    });
}

bool RunClock::stopped() {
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
