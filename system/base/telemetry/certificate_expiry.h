// What a node reports about the expiry of its certificates, from the gauges that the daemon keeps.
#pragma once

#include "system/base/telemetry/metrics.h"

namespace quern {

// Returns when the first one expires, in milliseconds since 1970; 0 while none is due for renewal.
inline int64_t reported_certificate_expiry_ms(const Metrics& metrics, int64_t wall_ns) {
    const bool is_due = wall_ns / 1'000'000'000 >= metrics.gauge_value("certificate_renewal_due_seconds");
    return is_due ? metrics.gauge_value("certificate_expires_seconds") * 1000 : 0;
}

}  // namespace quern
