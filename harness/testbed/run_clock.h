// Lets the simulated time of a run pass, and decides when the run is over. The options name the end: a time, an
// event, a line of the story, a violation, or an instant.
#pragma once

#include <algorithm>

#include "harness/audit/run_options.h"
#include "harness/history/verdict.h"
#include "sim/world/world.h"

namespace quern::harness {

class RunClock {
public:
    // All must outlive this object. It passes the story and the events to the callbacks of the options.
    RunClock(sim::World& world, const Verdict& verdict, RunOptions& options);

    // Returns whether the run may go on.
    bool time_left() { return world_.now().ns < options_.until_ns && !stopped(); }
    // Runs the world until done() holds. Returns false if that took longer than `within`, or the run is over.
    template <typename Predicate>
    bool run_until(Predicate done, Duration within);
    void run_for(Duration length) {
        run_until([] { return false; }, length);
    }

private:
    void follow_story();
    bool stopped();

    sim::World& world_;
    const Verdict& verdict_;
    RunOptions& options_;
    bool until_word_seen_ = false;  // the text that ends the run was in the story
    size_t instants_passed_ = 0;
    bool ended_at_instant_ = false;
};

template <typename Predicate>
bool RunClock::run_until(Predicate done, Duration within) {
    const int64_t left = options_.until_ns - world_.now().ns;
    const Duration most{std::min(within.ns, std::max<int64_t>(0, left))};
    const bool watched = !options_.stop_at.empty() || !options_.until_word.empty() ||
                         options_.until_event != UINT64_MAX || !options_.instants_ns.empty();
    if (!watched) return world_.run_until(std::move(done), most);
    return world_.run_until([&] { return done() || stopped(); }, most) && !stopped();
}

}  // namespace quern::harness
