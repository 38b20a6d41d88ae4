// Counts the answers to clients, and how long they took. The five kinds of operations keep the number of series small.
#pragma once

#include <array>

#include "system/base/telemetry/metrics.h"
#include "system/wire/client_messages.h"

namespace quern::balancer {

class RequestMeter {
public:
    explicit RequestMeter(Metrics& metrics);
    // `operation` is null if the request could not be read.
    void count(const wire::Operation* operation, ErrorCode code, Duration took = {});

private:
    struct Kind {
        std::array<Counter*, 4> results{};  // ok, refused, failed, unknown
        TimeBuckets* times = nullptr;       // null for receives, which the leader times
    };
    Metrics& metrics_;
    Counter& all_ok_;
    std::array<Kind, 5> kinds_;
};

}  // namespace quern::balancer
