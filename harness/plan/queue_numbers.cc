#include "harness/plan/queue_numbers.h"

#include <array>

#include "harness/plan/parse_number.h"

namespace quern::harness {

namespace {

constexpr std::array<std::string_view, 5> feature_queue_names = {"q-a.fifo", "q-b.fifo", "q-dead", "q-dead.fifo",
                                                                 "q-probe"};

}  // namespace

std::string queue_name(uint64_t number) {
    if (!is_feature_queue(number)) return "q" + std::to_string(number);
    return std::string(feature_queue_names[number - queue_numbers::first_of_features]);
}

std::optional<uint64_t> queue_number(std::string_view name) {
    for (size_t i = 0; i < feature_queue_names.size(); ++i) {
        if (name == feature_queue_names[i]) return queue_numbers::first_of_features + i;
    }
    uint64_t number = 0;
    if (!name.starts_with('q') || !parse_number(name.substr(1), number)) return std::nullopt;
    return number;
}

}  // namespace quern::harness
