#include "harness/drawn/drawn_report.h"

#include <sstream>

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <nlohmann/json.hpp>

namespace quern::harness {

namespace {

enum Ending : uint8_t { not_met, changes_nothing, harmless, escaped, caught };
constexpr std::array<std::string_view, 5> ending_names = {"not met", "changes nothing", "harmless", "escaped",
                                                          "caught"};

Ending ending_of(const HuntedBug& one) {
    if (one.matters()) return one.fate.caught() ? caught : escaped;
    if (one.fate.changes_runs) return harmless;
    return one.fate.seeds_met > 0 ? changes_nothing : not_met;
}

std::string_view kind_name(const DrawnBug& bug) { return bug_kind_names[static_cast<size_t>(bug.kind)]; }

struct Row {
    std::array<size_t, ending_names.size()> counts{};
    size_t drawn = 0;

    void add(const HuntedBug& one) {
        ++counts[ending_of(one)];
        ++drawn;
    }
    size_t matter() const { return counts[caught] + counts[escaped]; }
    size_t per_cent() const { return matter() == 0 ? 0 : counts[caught] * 100 / matter(); }
    std::string to_string(std::string_view name) const {
        return fmt::format("| {:<20} | {:>7} | {:>7} | {:>15} | {:>8} | {:>7} | {:>6} | {:>5} |\n", name, drawn,
                           counts[not_met], counts[changes_nothing], counts[harmless], counts[escaped], counts[caught],
                           matter() == 0 ? "-" : fmt::format("{} %", per_cent()));
    }
};

std::string table(std::string_view title, const std::map<std::string_view, Row>& rows, const Row& all) {
    std::string text = fmt::format("| {:<20} | mutants | {} | share |\n", title, fmt::join(ending_names, " | "));
    text += "| -------------------- | ------: | ------: | --------------: | -------: | ------: | -----: | ----: |\n";
    for (const auto& [name, row] : rows) text += row.to_string(name);
    return text + all.to_string("all");
}

}  // namespace

HarmlessBugs parse_harmless(const std::string& text) {
    HarmlessBugs reasons;
    std::istringstream lines(text);
    for (std::string line; std::getline(lines, line);) {
        const size_t space = line.find(' ');
        if (space != line.npos && !line.starts_with("#")) reasons[line.substr(0, space)] = line.substr(space + 1);
    }
    return reasons;
}

std::string drawn_tables(const std::vector<HuntedBug>& bugs) {
    std::map<std::string_view, Row> rooms, kinds;
    Row all;
    for (const HuntedBug& one : bugs) {
        for (Row* row : {&rooms[one.bug.room], &kinds[kind_name(one.bug)], &all}) row->add(one);
    }
    return table("module", rooms, all) + "\n" + table("rule", kinds, all);
}

std::string mutation_scores(const std::vector<HuntedBug>& bugs) {
    Row all;
    for (const HuntedBug& one : bugs) all.add(one);
    const size_t found = all.counts[caught];
    const auto score = [found](size_t of, std::string_view what) {
        return fmt::format("Caught {} of {} {} ({} %).\n", found, of, what, of == 0 ? 0 : found * 100 / of);
    };
    return score(all.drawn, "mutants") + score(all.matter() + all.counts[harmless], "that change behaviour");
}

std::string drawn_escapes(const std::vector<HuntedBug>& bugs) {
    std::multimap<std::pair<std::string_view, uint32_t>, const HuntedBug*> by_place;
    for (const HuntedBug& one : bugs) {
        if (ending_of(one) == escaped) by_place.emplace(std::pair(std::string_view(one.bug.file), one.bug.line), &one);
    }
    std::string text;
    for (const auto& [place, one] : by_place) {
        const DrawnBug& bug = one->bug;
        text += fmt::format("{} {}:{}: {}: {:.80} (met in {} seeds)\n", bug.name, bug.file, bug.line, kind_name(bug),
                            bug.words, one->fate.seeds_met);
    }
    return text;
}

std::string drawn_to_json(const std::vector<HuntedBug>& bugs) {
    std::string text;
    for (const HuntedBug& one : bugs) {
        const nlohmann::ordered_json object = {{"name", one.bug.name},
                                               {"file", one.bug.file},
                                               {"line", one.bug.line},
                                               {"kind", kind_name(one.bug)},
                                               {"code", one.bug.words},
                                               {"result", ending_names[ending_of(one)]},
                                               {"seeds_met", one.fate.seeds_met},
                                               {"failures_in_company", one.fate.failures_in_company},
                                               {"checker", one.fate.checker},
                                               {"failing_seed", one.fate.failing_seed}};
        text += object.dump() + "\n";
    }
    return text;
}

size_t caught_per_cent(const std::vector<HuntedBug>& bugs) {
    Row all;
    for (const HuntedBug& one : bugs) all.add(one);
    return all.per_cent();
}

}  // namespace quern::harness
