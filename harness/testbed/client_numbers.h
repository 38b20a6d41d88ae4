// The numbers of client machines beside those of the workload, which count from 1. No two parts of a run share one.
#pragma once

#include <cstdint>

namespace quern::harness::client_numbers {

constexpr uint32_t accounts = 195;
constexpr uint32_t backups = 196;
constexpr uint32_t guest = 198;  // of the drill *stale cache*
constexpr uint32_t tours = 199;
constexpr uint32_t listings = 200;
constexpr uint32_t first_of_library = 201;
constexpr uint32_t first_of_hot_queue = 301;
constexpr uint32_t subscriber = 401;
constexpr uint32_t first_of_policies = 501;
constexpr uint32_t first_of_topics = 601;
constexpr uint32_t newcomers = 997;
constexpr uint32_t thief = 998;
constexpr uint32_t victim = 999;
constexpr uint32_t first_hostile = 1'000;

}  // namespace quern::harness::client_numbers
