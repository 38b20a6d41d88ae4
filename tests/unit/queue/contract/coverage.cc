#include "tests/unit/queue/contract/coverage.h"

#include <bit>

namespace quern::queue::contract {

namespace {

constexpr auto feature_names = std::to_array<const char*>({"fifo",
                                                           "deduplication",
                                                           "priority",
                                                           "tenant",
                                                           "full_queue",
                                                           "drop_oldest",
                                                           "oversized",
                                                           "delay",
                                                           "redelivery",
                                                           "visibility_change",
                                                           "retention",
                                                           "lease_limit",
                                                           "pause",
                                                           "dead_letter",
                                                           "dead_letter_chain",
                                                           "revival",
                                                           "redrive",
                                                           "cancelled_redrive",
                                                           "attempt_id",
                                                           "last_error",
                                                           "stale_receipt",
                                                           "retry",
                                                           "late_step",
                                                           "attribute_change",
                                                           "purge",
                                                           "queue_deletion",
                                                           "move",
                                                           "snapshot",
                                                           "restore",
                                                           "backup_send"});
static_assert(feature_names.size() == feature_count);

// One message never meets features of both types of queue.
bool can_meet(size_t a, size_t b) {
    constexpr FeatureSet of_fifo = bit_of(Feature::fifo) | bit_of(Feature::deduplication) | bit_of(Feature::attempt_id);
    constexpr FeatureSet of_standard = bit_of(Feature::priority) | bit_of(Feature::tenant);
    const FeatureSet pair = FeatureSet{1} << a | FeatureSet{1} << b;
    return (pair & of_fifo) == 0 || (pair & of_standard) == 0;
}

}  // namespace

const char* name_of(Departure departure) {
    constexpr std::array<const char*, departure_count> names = {"deleted",       "expired",       "dropped", "purged",
                                                                "queue_deleted", "dead_lettered", "redriven"};
    return names[static_cast<size_t>(departure)];
}

void Coverage::add_message(FeatureSet features) {
    for (FeatureSet outer = features; outer != 0;) {
        const auto a = std::bit_width(outer) - 1;
        for (FeatureSet inner = outer; inner != 0; inner &= inner - 1) ++pairs_[a][std::countr_zero(inner)];
        outer ^= FeatureSet{1} << a;
    }
}

std::vector<std::string> Coverage::gaps() const {
    std::vector<std::string> gaps;
    for (size_t i = 0; i < departure_count; ++i) {
        if (departures_[i] == 0) gaps.emplace_back(name_of(static_cast<Departure>(i)));
    }
    for (size_t a = 0; a < feature_count; ++a) {
        for (size_t b = 0; b < a; ++b) {
            if (pairs_[a][b] == 0 && can_meet(a, b))
                gaps.push_back(std::string(feature_names[b]) + " with " + feature_names[a]);
        }
    }
    return gaps;
}

std::string Coverage::report() const {
    std::string text = "Messages that left a queue:";
    for (size_t i = 0; i < departure_count; ++i) {
        text += std::string(" ") + name_of(static_cast<Departure>(i)) + "=" + std::to_string(departures_[i]);
    }
    text += "\nMessages that met two features, as the count's number of digits; columns are ordered like rows:\n";
    for (size_t a = 0; a < feature_count; ++a) {
        for (size_t b = 0; b <= a; ++b) {
            text += pairs_[a][b] == 0 ? ". " : std::to_string(std::to_string(pairs_[a][b]).size()) + " ";
        }
        text += std::string(feature_names[a]) + "\n";
    }
    return text;
}

}  // namespace quern::queue::contract
