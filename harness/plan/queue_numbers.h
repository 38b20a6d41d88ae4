// Operations refer to queues by number. The standard queues count from 0 and are named q0, q1, …; those that exist
// only with a feature have the fixed numbers below.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace quern::harness {

namespace queue_numbers {
constexpr uint64_t first_of_features = 1'000'000;
constexpr uint64_t fifo_a = first_of_features;         // q-a.fifo
constexpr uint64_t fifo_b = first_of_features + 1;     // q-b.fifo
constexpr uint64_t dead = first_of_features + 2;       // q-dead
constexpr uint64_t dead_fifo = first_of_features + 3;  // q-dead.fifo
constexpr uint64_t probe = first_of_features + 4;      // q-probe, for the SQS probes after the heal
}  // namespace queue_numbers

constexpr bool is_feature_queue(uint64_t number) {
    return number >= queue_numbers::fifo_a && number <= queue_numbers::probe;
}
constexpr bool is_dead_letter_queue(uint64_t number) {
    return number == queue_numbers::dead || number == queue_numbers::dead_fifo;
}
constexpr bool is_fifo_queue(uint64_t number) {
    return number == queue_numbers::fifo_a || number == queue_numbers::fifo_b || number == queue_numbers::dead_fifo;
}

std::string queue_name(uint64_t number);
// The inverse of queue_name().
std::optional<uint64_t> queue_number(std::string_view name);

}  // namespace quern::harness
