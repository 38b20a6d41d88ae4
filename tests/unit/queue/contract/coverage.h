// Counts what the runs of the contract property have exercised: which two features met in the life of one message, and
// why messages left their queues.
#pragma once

#include <array>
#include <cstdint>
#include <string>
#include <vector>

namespace quern::queue::contract {

// A feature counts for a message when it takes effect on the message or on the queue that holds it. Setting an
// attribute is not enough.
enum class Feature : uint8_t {
    fifo,
    deduplication,
    priority,
    tenant,
    full_queue,
    drop_oldest,
    oversized,  // carried into a queue that would not accept it from a producer
    delay,
    redelivery,
    visibility_change,
    retention,
    lease_limit,
    pause,
    dead_letter,
    dead_letter_chain,
    revival,
    redrive,
    cancelled_redrive,
    attempt_id,
    last_error,
    stale_receipt,
    retry,
    late_step,
    attribute_change,
    purge,
    queue_deletion,
    move,
    snapshot,
    restore,
    backup_send,
};
constexpr size_t feature_count = static_cast<size_t>(Feature::backup_send) + 1;
using FeatureSet = uint32_t;
constexpr FeatureSet bit_of(Feature feature) { return FeatureSet{1} << static_cast<size_t>(feature); }

enum class Departure : uint8_t { deleted, expired, dropped, purged, queue_deleted, dead_lettered, redriven };
constexpr size_t departure_count = static_cast<size_t>(Departure::redriven) + 1;
const char* name_of(Departure departure);

class Coverage {
public:
    void add_message(FeatureSet features);
    void add_departure(Departure departure) { ++departures_[static_cast<size_t>(departure)]; }

    // Names the reasons for leaving and the pairs of features that never occurred.
    std::vector<std::string> gaps() const;
    std::string report() const;

private:
    std::array<std::array<uint64_t, feature_count>, feature_count> pairs_{};  // [a][b] with b <= a
    std::array<uint64_t, departure_count> departures_{};
};

}  // namespace quern::queue::contract
