#include "harness/campaign/watchdog.h"

#include <signal.h>
#include <sys/time.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cstdlib>

#include <fmt/format.h>

#include "harness/campaign/worker.h"
#include "harness/history/guarantees.h"

namespace quern::harness {

namespace {

constexpr int64_t watchdog_tick_ms = 100;
constexpr std::string_view hang_mark = "VIOLATION hang at ";
#if defined(__OPTIMIZE__) && !defined(__SANITIZE_ADDRESS__) && !defined(__SANITIZE_THREAD__)
constexpr int64_t usual_event_ms_max = 10'000;
#else
constexpr int64_t usual_event_ms_max = 120'000;
#endif

struct WatchdogState {
    WatchdogOptions options;
    RunProgress seen;
    int64_t stuck_ms = 0;
};
WatchdogState watchdog_state;

// Does not allocate, since the signal may have interrupted the allocator.
[[noreturn]] void report_stuck_event(const RunProgress& at) {
    std::array<char, 400> text{};
    const auto end = fmt::format_to_n(
        text.data(), text.size(),
        "\n{}{}.{:06}: event #{} has not returned after {} ms of CPU time\nbroken guarantee hang: {}\n", hang_mark,
        at.simulated_ns / 1'000'000'000, at.simulated_ns / 1'000 % 1'000'000, at.events,
        watchdog_state.options.event_ms_max, guarantee_in_words("hang"));
    [[maybe_unused]] const ssize_t written =
        write(watchdog_state.options.descriptor, text.data(), std::min(end.size, text.size()));
    _exit(exit_hung);
}

void on_watchdog_tick(int) {
    WatchdogState& state = watchdog_state;
    const RunProgress now = run_progress();
    const bool advanced = !now.in_events || now.simulated_ns != state.seen.simulated_ns;
    state.stuck_ms = advanced || now.events != state.seen.events ? 0 : state.stuck_ms + watchdog_tick_ms;
    state.seen = now;
    if (state.stuck_ms >= state.options.event_ms_max) report_stuck_event(now);
    if (advanced && wall_ns() > state.options.deadline_ns) _exit(exit_cut_off);
}

}  // namespace

void start_watchdog(const WatchdogOptions& options) {
    watchdog_state = {options, run_progress(), 0};
    if (options.event_ms_max == 0) watchdog_state.options.event_ms_max = usual_event_ms_max;
    struct sigaction action {};
    action.sa_handler = on_watchdog_tick;
    action.sa_flags = SA_RESTART;
    sigaction(SIGVTALRM, &action, nullptr);
    const itimerval ticks{{0, watchdog_tick_ms * 1'000}, {0, watchdog_tick_ms * 1'000}};
    setitimer(ITIMER_VIRTUAL, &ticks, nullptr);
}

std::optional<Violation> hang_in(const std::string& output) {
    const size_t mark = output.rfind(hang_mark);
    const size_t colon = output.find(": ", mark);
    if (colon == std::string::npos) return std::nullopt;
    const double at_s = std::strtod(output.c_str() + mark + hang_mark.size(), nullptr);
    return Violation{"hang", output.substr(colon + 2, output.find('\n', colon) - colon - 2),
                     static_cast<int64_t>(at_s * 1e9)};
}

}  // namespace quern::harness
