// Private to the checkers: the documented reasons to reject a request. Each certainly holds, certainly does not, or may
// hold. An error needs a reason that may hold, and a success needs all of them to be doubtful or false.
#pragma once

#include <algorithm>
#include <cstdint>
#include <string_view>

#include "harness/history/attribute_timeline.h"

namespace quern::harness {

// Three-valued logic over all instants of a call and all orders of events.
enum class Truth : uint8_t { no, maybe, yes };

constexpr Truth operator&(Truth a, Truth b) { return std::min(a, b); }
constexpr Truth operator|(Truth a, Truth b) { return std::max(a, b); }
constexpr Truth operator!(Truth a) { return a == Truth::maybe ? a : a == Truth::no ? Truth::yes : Truth::no; }
constexpr Truth certainly(bool holds) { return holds ? Truth::yes : Truth::no; }
constexpr Truth possibly(bool may_hold) { return may_hold ? Truth::maybe : Truth::no; }

// Says whether `test` accepts a register's value. Without a value, as for an unknown queue, that is doubtful.
template <typename Value, typename Test>
Truth truth_of(const Register<Value>& source, Interval when, Test test) {
    const bool may_hold = source.any(when, test);
    const bool may_not_hold = source.any(when, [&test](const Value& value) { return !test(value); });
    return may_hold == may_not_hold ? Truth::maybe : certainly(may_hold);
}

inline Truth queue_exists(const QueueTimeline& queue, Interval when) {
    return truth_of(queue.existence(), when, [](bool exists) { return exists; });
}

// True if the queue may have had partitions by the end of `op`. They outlast the attribute that allowed them.
inline bool may_have_partitions(const QueueTimeline& queue, const Operation& op) {
    return queue.most(Attribute::partitions, {0, op.returned_ns}) > 1;
}

// Compares the reasons against a call, or against one of its entries, with its result.
class Objections {
public:
    explicit Objections(ErrorCode result) : result_(result) {}

    // `reason` completes the phrase "accepted although", and must be a literal.
    void add(ErrorCode code, Truth holds, std::string_view reason = {}) {
        if (holds != Truth::no && code == result_) explained_ = true;
        if (holds != Truth::yes || due_ != ErrorCode::ok) return;
        due_ = code;
        reason_ = reason;
    }

    // True if the result is an error whose reason may hold.
    bool explained() const { return explained_; }
    // The error of the first reason that certainly holds, or ok.
    ErrorCode due() const { return due_; }
    std::string_view reason() const { return reason_; }

private:
    ErrorCode result_;
    bool explained_ = false;
    ErrorCode due_ = ErrorCode::ok;
    std::string_view reason_;
};

// Adds the reasons against a create, a set, or a change of tags or permissions. Ignores other operations.
void object_to_change(const AttributeTimeline& timeline, const Operation& op, Objections& objections);

}  // namespace quern::harness
