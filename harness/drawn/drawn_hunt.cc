#include "harness/drawn/drawn_hunt.h"

#include <algorithm>
#include <tuple>

#include "system/base/prng.h"

namespace quern::harness {

DrawnHunt::DrawnHunt(size_t count, std::vector<size_t> hunted, size_t company_max, Runner runner)
    : fates_(count),
      company_(count, 1),
      hunted_(std::move(hunted)),
      company_max_(company_max),
      runner_(std::move(runner)) {}

void DrawnHunt::try_seeds(const std::vector<uint64_t>& seeds) {
    std::vector<DrawnRun> plain;
    for (const uint64_t seed : seeds) plain.push_back({seed, {}, 0});
    runs_ += plain.size();
    const std::vector<DrawnOutcome> usual = runner_(plain);
    for (size_t i = 0; i < seeds.size(); ++i) {
        if (usual[i].checker.empty()) {
            try_seed(seeds[i], usual[i]);
        } else {
            failing_anyway_.push_back(seeds[i]);
        }
    }
}

void DrawnHunt::try_seed(uint64_t seed, const DrawnOutcome& usual) {
    const std::vector<Company> all = companies(seed, usual);
    const std::vector<DrawnOutcome> outcomes = run(seed, usual, all);
    for (size_t i = 0; i < all.size(); ++i) {
        for (const size_t bug : all[i]) {
            ++fates_[bug].seeds_met;
            const bool suspect = fates_[bug].failures_in_company > 0;
            company_[bug] = std::min(suspect ? company_[bug] + 1 : company_[bug] * 2, company_max_);
        }
        look_into(seed, usual, all[i], outcomes[i]);
    }
    std::erase_if(hunted_, [this](size_t bug) { return fates_[bug].caught(); });
}

// Bugs that have changed no run so far keep to themselves, so that a new trace hash shows when one of them does. The
// companies differ from seed to seed, so that no bug hides another for long.
std::vector<DrawnHunt::Company> DrawnHunt::companies(uint64_t seed, const DrawnOutcome& usual) {
    std::vector<std::tuple<bool, size_t, uint64_t, size_t>> line;
    for (const size_t bug : hunted_) {
        if (!std::binary_search(usual.met.begin(), usual.met.end(), bug)) continue;
        line.emplace_back(fates_[bug].changes_runs, company_[bug], mix64(mix64(seed) + bug), bug);
    }
    std::sort(line.begin(), line.end());
    std::vector<Company> all;
    for (const auto& [changes_runs, size, lot, bug] : line) {
        // The first of a company allows the fewest.
        const bool joins = !all.empty() && fates_[all.back().front()].changes_runs == changes_runs &&
                           all.back().size() < company_[all.back().front()];
        if (!joins) all.emplace_back();
        all.back().push_back(bug);
    }
    return all;
}

std::vector<DrawnOutcome> DrawnHunt::run(uint64_t seed, const DrawnOutcome& usual,
                                         const std::vector<Company>& companies) {
    std::vector<DrawnRun> runs;
    for (const Company& company : companies) runs.push_back({seed, company, usual.cpu_ns});
    runs_ += runs.size();
    return runner_(runs);
}

// A bug that needs the right timing fails in one company and not in the next. But this seed has what it needs, such as
// a drill or a small limit, so it may well fail alone.
void DrawnHunt::try_each_alone(uint64_t seed, const DrawnOutcome& usual, const Company& company) {
    std::vector<Company> singles;
    for (const size_t bug : company) singles.push_back({bug});
    const std::vector<DrawnOutcome> outcomes = run(seed, usual, singles);
    for (size_t i = 0; i < singles.size(); ++i) {
        if (!outcomes[i].checker.empty()) look_into(seed, usual, singles[i], outcomes[i]);
    }
}

void DrawnHunt::look_into(uint64_t seed, const DrawnOutcome& usual, const Company& company,
                          const DrawnOutcome& outcome) {
    const bool failed = !outcome.checker.empty();
    DrawnFate& first = fates_[company.front()];
    if (!failed && (first.changes_runs || outcome.trace_hash == usual.trace_hash)) return;
    if (company.size() == 1) {
        first.changes_runs = true;
        if (!failed) return;
        first.checker = outcome.checker;
        first.failing_seed = seed;
        return;
    }
    const auto middle = company.begin() + static_cast<std::ptrdiff_t>(company.size() / 2);
    const std::vector<Company> halves = {{company.begin(), middle}, {middle, company.end()}};
    const std::vector<DrawnOutcome> outcomes = run(seed, usual, halves);
    if (failed && outcomes[0].checker.empty() && outcomes[1].checker.empty()) {
        for (const size_t bug : company) {
            ++fates_[bug].failures_in_company;
            company_[bug] = company.size() / 2;
        }
        try_each_alone(seed, usual, company);
    }
    for (size_t half = 0; half < halves.size(); ++half) look_into(seed, usual, halves[half], outcomes[half]);
}

}  // namespace quern::harness
