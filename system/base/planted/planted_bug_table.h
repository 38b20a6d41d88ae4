// The planted bugs (planted_bug.h) as a table, for the harness.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <string_view>

#include "system/base/planted/planted_bugs.h"

namespace quern {

enum class PlantedBug : uint16_t {
    none,
#define X(name, room, story) name,
    QUERN_PLANTED_BUG_LIST(X)
#undef X
};

struct PlantedBugInfo {
    PlantedBug bug;
    std::string_view name;
    std::string_view room;   // where it is planted
    std::string_view story;  // what it does wrong
};

inline constexpr auto planted_bugs = std::to_array<PlantedBugInfo>({
#define X(name, room, story) {PlantedBug::name, #name, room, story},
    QUERN_PLANTED_BUG_LIST(X)
#undef X
});

// Returns the bug of that name, or `none`.
constexpr PlantedBug planted_bug_named(std::string_view name) {
    for (const PlantedBugInfo& info : planted_bugs) {
        if (info.name == name) return info.bug;
    }
    return PlantedBug::none;
}

}  // namespace quern
