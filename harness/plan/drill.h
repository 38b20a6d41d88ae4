// The drills. A run ends with one of them if its plan's knob `drill` says so (run_drill.h).
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <string_view>

namespace quern::harness {

enum class Drill : uint8_t {
    none,
    overload,
    hot_queue,
    slow_node,
    churn,
    full_disks,
    hostile,
    leader_dies,
    hand_over,
    sleep,
    lost_head,
    rotten_body,
    paths,
    doubt,
    stale_cache,
    thrift,
    scattered_rot,
    count
};

constexpr size_t drill_count = static_cast<size_t>(Drill::count);

constexpr std::string_view drill_name(Drill drill) {
    constexpr std::array<std::string_view, drill_count> names = {
        "none",    "overload",    "hot queue",   "slow node", "churn",        "full disks",
        "hostile", "leader dies", "hand-over",   "sleep",     "lost head",    "rotten body",
        "paths",   "doubt",       "stale cache", "thrift",    "scattered rot"};
    return names[static_cast<size_t>(drill)];
}

}  // namespace quern::harness
