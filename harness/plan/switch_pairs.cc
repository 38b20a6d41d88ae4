// Pairs of switches: which have occurred, and how to make all of them occur.
#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "harness/plan/switch_table.h"

namespace quern::harness {

namespace {

using SwitchPair = std::pair<Switch, Switch>;

std::vector<SwitchPair> legal_pairs() {
    std::vector<SwitchPair> pairs;
    for (const Switch first : switches_in(all_switches)) {
        for (const Switch second : switches_in(all_switches)) {
            if (first < second && is_legal_with(first, bit_of(second))) pairs.emplace_back(first, second);
        }
    }
    return pairs;
}

bool is_costly(Switch which) { return info_of(which).per_cent <= 20; }

// Greedy: each set starts with a pair that is still missing, and takes the cheap switches that add another. Costly
// pairs go first, so that the cheap ones come along. Those with partitions lead, since a cheap switch needs partitions
// anyway, and a third costly switch would multiply the time of the largest sets.
std::vector<uint64_t> make_covering_sets() {
    std::vector<SwitchPair> pairs = legal_pairs();
    const auto costly_end = std::stable_partition(
        pairs.begin(), pairs.end(), [](SwitchPair pair) { return is_costly(pair.first) && is_costly(pair.second); });
    std::stable_partition(pairs.begin(), costly_end,
                          [](SwitchPair pair) { return is_on(bits_of(pair.first, pair.second), Switch::partitions); });
    std::array<uint64_t, switch_count> partners{};
    const auto partners_of = [&partners](Switch which) -> uint64_t& { return partners[static_cast<size_t>(which)]; };
    std::vector<uint64_t> sets;
    for (const auto& [first, second] : pairs) {
        if (is_on(partners_of(first), second)) continue;
        uint64_t set = bits_of(first, second);
        for (const Switch more : switches_in(all_switches)) {
            if (!is_costly(more) && is_legal_with(more, set) && (set & ~partners_of(more)) != 0) set |= bit_of(more);
        }
        for (const Switch member : switches_in(set)) partners_of(member) |= set;
        sets.push_back(set);
    }
    return sets;
}

}  // namespace

const std::vector<uint64_t>& covering_sets() {
    static const std::vector<uint64_t> sets = make_covering_sets();
    return sets;
}

void PairCoverage::add(uint64_t switches) {
    const std::vector<Switch> on = switches_in(switches);
    for (const Switch first : on) {
        for (const Switch second : on) ++runs_[static_cast<size_t>(first)][static_cast<size_t>(second)];
    }
}

size_t PairCoverage::legal() const { return legal_pairs().size(); }

size_t PairCoverage::met() const { return legal() - missing().size(); }

std::vector<std::string> PairCoverage::missing() const {
    std::vector<std::string> names;
    for (const auto& [first, second] : legal_pairs()) {
        if (runs_[static_cast<size_t>(first)][static_cast<size_t>(second)] > 0) continue;
        names.push_back(fmt::format("{} + {}", info_of(first).name, info_of(second).name));
    }
    return names;
}

std::string PairCoverage::table() const {
    constexpr uint64_t shown_max = 999;
    std::string text =
        "Runs with both switches on (>: more than 999; -: not a legal pair). Columns are numbered like "
        "rows.\n";
    text += fmt::format("{:21} {:>7}", "", "runs");
    for (size_t column = 1; column < switch_count; ++column) text += fmt::format("{:4}", column);
    for (const Switch row : switches_in(all_switches)) {
        const auto at = static_cast<size_t>(row);
        text += fmt::format("\n{:2} {:18} {:7}", at + 1, info_of(row).name, runs_[at][at]);
        for (size_t column = 0; column < at; ++column) {
            const uint64_t runs = runs_[at][column];
            if (runs == 0 && !is_legal_with(row, bit_of(static_cast<Switch>(column)))) {
                text += "   -";
            } else {
                text += runs > shown_max ? "   >" : fmt::format("{:4}", runs);
            }
        }
    }
    text += "\n";
    for (const IllegalPair& pair : illegal_pairs()) {
        text += fmt::format("{} + {}: {}\n", info_of(pair.first).name, info_of(pair.second).name, pair.reason);
    }
    return text;
}

}  // namespace quern::harness
