#include "harness/plan/plan_reference.h"

#include <algorithm>

#include <fmt/format.h>

namespace quern::harness {

namespace {

std::string reference_table(ReferenceSection section) {
    section.rows.insert(section.rows.begin(), {"NAME", "DEFAULT", "RANGE", "MEANING"});
    size_t name_width = 0;
    size_t default_width = 0;
    size_t range_width = 0;
    for (const ReferenceRow& row : section.rows) {
        name_width = std::max(name_width, row.name.size());
        default_width = std::max(default_width, row.default_value.size());
        range_width = std::max(range_width, row.range.size());
    }
    std::string text = fmt::format("{}:\n", section.title);
    for (const ReferenceRow& row : section.rows) {
        text += fmt::format("  {:<{}}  {:<{}}  {:<{}}  {}\n", row.name, name_width, row.default_value, default_width,
                            row.range, range_width, row.meaning);
    }
    return text;
}

}  // namespace

std::string settings_reference() {
    std::string text;
    for (const ReferenceSection& section : setting_sections()) {
        if (!text.empty()) text += '\n';
        text += reference_table(section);
    }
    return text;
}

std::string limits_reference() {
    return reference_table(
        {"Limits (0 selects the default; a turn is one iteration of a node's event loop)", limit_rows()});
}

}  // namespace quern::harness
