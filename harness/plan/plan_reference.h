// The lists that `quern-sim plan --settings` and `--limits` print. They come from the parser's own tables, in
// plan_settings.cc and small_limits.cc.
#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace quern::harness {

// Values are written as a plan would have them.
struct ReferenceRow {
    std::string name;
    std::string default_value;
    std::string range;
    std::string meaning;
};

struct ReferenceSection {
    std::string_view title;
    std::vector<ReferenceRow> rows;
};

// Returns every setting but the limits, by topic.
std::vector<ReferenceSection> setting_sections();
// Returns the limits by name, with their production values as defaults.
std::vector<ReferenceRow> limit_rows();

// These return tables with one indented line per name, and at least two spaces between columns.
std::string settings_reference();
std::string limits_reference();

}  // namespace quern::harness
