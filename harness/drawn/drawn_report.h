// Says what became of drawn bugs.
#pragma once

#include <map>

#include "harness/drawn/drawn_bug.h"
#include "harness/drawn/drawn_hunt.h"

namespace quern::harness {

// Why bugs that change runs break no promise, by their names.
using HarmlessBugs = std::map<std::string, std::string>;
// Reads lines of a name and a reason. Lines that begin with # are comments.
HarmlessBugs parse_harmless(const std::string& text);

struct HuntedBug {
    DrawnBug bug;
    DrawnFate fate;
    std::string harmless;  // the reason, if it is listed as harmless

    // True if it changes runs and is not known to be harmless, or was caught all the same.
    bool matters() const { return fate.caught() || (fate.changes_runs && harmless.empty()); }
};

// Returns two tables in Markdown: by room and by kind.
std::string drawn_tables(const std::vector<HuntedBug>& bugs);
// Returns two lines: the share caught of all mutants, and of those with which some run differed.
std::string mutation_scores(const std::vector<HuntedBug>& bugs);
// Returns a line for each bug that matters and was not caught.
std::string drawn_escapes(const std::vector<HuntedBug>& bugs);
// Returns a line for each bug, with a JSON object.
std::string drawn_to_json(const std::vector<HuntedBug>& bugs);
// Returns how many of a hundred bugs that matter were caught, rounded down; 0 if none matters.
size_t caught_per_cent(const std::vector<HuntedBug>& bugs);

}  // namespace quern::harness
