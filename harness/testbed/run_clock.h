// Lets the simulated time of a run pass, and decides when the run is over. The options name the end: a time, an
// event, a line of the story, a violation, or an instant. A run that hangs is over as well.
#pragma once

#include <algorithm>
#include <utility>

#include "harness/audit/run_options.h"
#include "harness/audit/turn_steps.h"
#include "harness/history/verdict.h"
#include "sim/world/world.h"

namespace quern::harness {

struct EventBounds {
    uint64_t at_one_instant = UINT64_MAX;  // within a millisecond of simulated time, to be exact
    uint64_t in_all = UINT64_MAX;
};
// Returns bounds that no sound run of the plan comes near.
EventBounds event_bounds_of(const RunPlan& plan);

// The scheduler whose events this process is executing; null between them and outside runs. A signal handler reads it.
inline const sim::Scheduler* volatile running_scheduler = nullptr;

class RunClock {
public:
    // All must outlive this object. It passes the story and the events to the callbacks of the options.
    RunClock(sim::World& world, Verdict& verdict, RunOptions& options);

    // Ends the run with the violation "hang" once it exceeds a bound. Without this call there are none.
    void bound_events(const EventBounds& bounds);

    // Calls `what` at the moment the run is cut short. Scripts go on to their ends after that, without time passing.
    void when_stopped(Callback<void()> what) { when_stopped_ = std::move(what); }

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
    // This is on the path of every event, so it only compares two numbers.
    bool hangs() { return world_.scheduler().executed() >= next_check_ && check_progress(); }
    bool check_progress();

    sim::World& world_;
    Verdict& verdict_;
    RunOptions& options_;
    Callback<void()> when_stopped_;
    bool until_word_seen_ = false;  // the text that ends the run was in the story
    size_t instants_passed_ = 0;
    bool ended_at_instant_ = false;
    EventBounds bounds_;
    uint64_t next_check_ = UINT64_MAX;  // in events
    uint64_t events_at_progress_ = 0;   // when a check last found that time had advanced
    int64_t progress_ns_ = 0;
    bool hung_ = false;
};

template <typename Predicate>
bool RunClock::run_until(Predicate done, Duration within) {
    const int64_t left = options_.until_ns - world_.now().ns;
    const Duration most{std::min(within.ns, std::max<int64_t>(0, left))};
    const bool watched = !options_.stop_at.empty() || !options_.until_word.empty() ||
                         options_.until_event != UINT64_MAX || !options_.instants_ns.empty();
    running_scheduler = &world_.scheduler();
    const auto ends = [&] {
        const bool is_done = done();
        turn_steps = 0;  // what the harness computes between events is no turn of a node
        return is_done || (watched ? stopped() : hangs());
    };
    const bool met = world_.run_until(ends, most);
    running_scheduler = nullptr;
    if (when_stopped_ && !time_left()) std::exchange(when_stopped_, nullptr)();
    return met && !stopped();
}

}  // namespace quern::harness
