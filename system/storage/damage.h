// Reports damage to a node's files, whether or not it can be repaired.
#pragma once

#include "system/base/telemetry/log.h"
#include "system/io/env.h"

namespace quern::storage {

inline Counter& damage_counter(Env& env) { return env.metrics.counter("damage_found_total"); }

// Logs a warning, and counts `items` in the metric.
inline void report_damage(Env& env, const LogEvent& event, std::string_view text, uint64_t items = 1) {
    damage_counter(env).add(items);
    env.log.write(LogLevel::warning, event, text);
}

}  // namespace quern::storage
