// Keeps retries from making an overload worse (scenarios.md O7). Pure.
//
// The first retry of a call is free, and so are all while few calls are under way. Beyond that each
// costs one unit of a bucket that gains a tenth of a unit with every call begun (so retries add at most
// 10 % to a steady load), ten units a second (so that a cluster coming back is noticed), and one unit
// with every retried call that succeeds (so that a backlog then drains at the speed of the cluster).
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>

#include "system/base/time.h"

namespace quern {

class RetryBudget {
public:
    struct Bounds {
        size_t calls_free_max = 16;
        size_t saved_max = 100;  // units in the bucket
    };
    RetryBudget() : RetryBudget(Bounds{}) {}
    explicit RetryBudget(const Bounds& bounds)
        : calls_free_max_(bounds.calls_free_max),
          tenths_max_(static_cast<int64_t>(bounds.saved_max) * 10),
          tenths_(std::min<int64_t>(100, tenths_max_)) {}

    void call_begun() { gain(1); }
    void retried_call_succeeded() { gain(10); }
    // Pays for one more retry of a call that was retried `retries` times before. False if the budget does not suffice:
    // wait and ask again.
    bool take(size_t retries, size_t calls_under_way, Instant now) {
        if (retries == 0 || calls_under_way <= calls_free_max_) return true;
        refill(now);
        if (tenths_ < 10) return false;
        tenths_ -= 10;
        return true;
    }

private:
    void gain(int64_t tenths) { tenths_ = std::min(tenths_max_, tenths_ + tenths); }
    void refill(Instant now) {
        const int64_t due = (now - refilled_).to_milliseconds() / 10;  // a tenth every 10 ms
        if (due <= 0) return;
        gain(std::min(due, tenths_max_));
        refilled_ = refilled_ + Duration::milliseconds(due * 10);
    }

    size_t calls_free_max_;
    int64_t tenths_max_;
    int64_t tenths_;
    Instant refilled_;
};

}  // namespace quern
