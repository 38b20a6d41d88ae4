// Judges what must happen eventually, as far as clients can tell: L2, L10, L12, L13, L14.
#include <algorithm>

#include <fmt/format.h>

#include "harness/checkers/checkers.h"
#include "harness/checkers/checkers_internal.h"

namespace quern::harness {

namespace {

// An answer may come this long after its deadline, since frames travel and loops are busy.
constexpr int64_t grace_ns = 5'000 * ms_ns;

// --- phases -----------------------------------------------------------------------------------------

const Phase* find_phase(const History& history, std::string_view name) {
    for (const Phase& phase : history.phases) {
        if (phase.name == name && phase.until_ns > phase.from_ns) return &phase;
    }
    return nullptr;
}

// Figures of the calls of a phase, without those on the queue `without`: how many succeeded up to `in_time_ns` after
// the phase, how many that is per second, and the time within which 99 of 100 were answered. A call that fails or
// never returns counts as taking for ever.
struct Figures {
    uint64_t done = 0;
    int64_t per_million_s = 0;
    int64_t p99_ns = never_ns;
};

constexpr int64_t in_time_ns = 1'000 * ms_ns;

Figures figures_of(const History& history, const Phase& phase, const std::string& without) {
    std::vector<int64_t> times;
    Figures figures;
    for (const Operation& op : history.operations) {
        if (op.invoked_ns < phase.from_ns || op.invoked_ns >= phase.until_ns) continue;
        if (!without.empty() && op.queue == without) continue;
        if (op.hostile) continue;
        if (op.kind == OpKind::receive && op.wait_ms > 0) continue;
        const bool done = op.ok() && op.returned();
        times.push_back(done ? op.returned_ns - op.invoked_ns : never_ns);
        // A delete follows only a receive that got something, so their number varies at an equal offered load.
        if (op.kind == OpKind::remove) continue;
        figures.done += done && op.returned_ns <= phase.until_ns + in_time_ns ? 1 : 0;
    }
    if (times.empty()) return figures;
    std::sort(times.begin(), times.end());
    figures.p99_ns = times[(times.size() - 1) * 99 / 100];
    const int64_t length_ms = std::max<int64_t>(1, (phase.until_ns - phase.from_ns) / ms_ns);
    figures.per_million_s = static_cast<int64_t>(figures.done) * 1'000'000 / length_ms;
    return figures;
}

std::string time_text(int64_t ns) { return ns == never_ns ? "no time" : fmt::format("{} us", ns / 1'000); }

constexpr int64_t fair_factor = 5;             // L13: how much slower others may become
constexpr int64_t fair_floor_ns = 20 * ms_ns;  // times below this never count as slow (L14, too)

void check_slower(const History& history, const char* invariant, const char* calm_name, const char* hot_name,
                  int64_t factor, int64_t floor_ns, Verdict& verdict) {
    const Phase* calm = find_phase(history, calm_name);
    const Phase* hot = find_phase(history, hot_name);
    if (calm == nullptr || hot == nullptr) return;
    const Figures before = figures_of(history, *calm, hot->subject);
    const Figures after = figures_of(history, *hot, hot->subject);
    if (before.p99_ns == never_ns) return;  // nothing to compare with; whoever makes the phases counts that
    const int64_t bound = std::max(before.p99_ns * factor, floor_ns);
    if (after.p99_ns <= bound) return;
    verdict.add(invariant,
                fmt::format("99 of 100 calls were done within {} in the phase {}, and within {} in {} "
                            "({} done)",
                            time_text(before.p99_ns), calm_name, time_text(after.p99_ns), hot_name, after.done),
                hot->until_ns);
}

}  // namespace

void check_answered(const HistoryIndex& index, Verdict& verdict) {
    for (const Operation& op : index.history().operations) {
        if (op.deadline_ns == never_ns) continue;
        const int64_t bound = op.deadline_ns + grace_ns;
        const bool late = op.returned() ? op.returned_ns > bound : index.history().ended_ns > bound;
        const bool membership = op.kind == OpKind::change_members;
        const bool unsure = membership && op.returned() && op.outcome == OpOutcome::info;
        if (!late && !unsure) continue;
        verdict.add(membership ? "L10" : "L2",
                    fmt::format("{} {}", late ? "not answered in time:" : "neither done nor undone:", to_string(op)),
                    bound);
    }
}

bool phases_tell(const History& history) {
    for (const auto& [first, second] : {std::pair{"before", "after"},
                                        {"calm", "hot"},
                                        {"sound", "one_slow"},
                                        {"unharmed", "attacked"},
                                        {"at_rest", "growing"}}) {
        const Phase* calm = find_phase(history, first);
        const Phase* then = find_phase(history, second);
        if (calm == nullptr || then == nullptr) continue;
        return figures_of(history, *calm, then->subject).p99_ns != never_ns;
    }
    return false;
}

void check_phases(const HistoryIndex& index, Verdict& verdict) {
    const History& history = index.history();
    const Phase* before = find_phase(history, "before");
    const Phase* after = find_phase(history, "after");
    if (before != nullptr && after != nullptr) {
        const int64_t usual = figures_of(history, *before, "").per_million_s;
        const int64_t now = figures_of(history, *after, "").per_million_s;
        if (now < usual / 10 * 9) {
            verdict.add("L12",
                        fmt::format("{} answers a second before the overload, {} after it", usual / 1'000, now / 1'000),
                        after->until_ns);
        }
    }
    check_slower(history, "L13", "calm", "hot", fair_factor, fair_floor_ns, verdict);
    check_slower(history, "L31", "at_rest", "growing", 2, fair_floor_ns, verdict);
    check_slower(history, "L31", "at_rest", "twice_the_load", 2, fair_floor_ns, verdict);
    check_slower(history, "L14", "sound", "one_slow", 2, fair_floor_ns, verdict);
    check_slower(history, "H5", "unharmed", "attacked", 2, fair_floor_ns, verdict);
}

}  // namespace quern::harness
