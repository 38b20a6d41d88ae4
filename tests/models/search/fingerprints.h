// The states that a search has seen, each as 64 bits (hash compaction: Wolper and Leroy, "Reliable Hashing without
// Collision Detection", 1993). Two states with the same fingerprint count as one. Among 30 million states that happens
// in about one search of 40,000.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <type_traits>
#include <vector>

namespace quern::models {

template <typename State>
std::span<const uint8_t> bytes_of(const State& state) {
    static_assert(std::has_unique_object_representations_v<State>, "padding would make equal states differ");
    return {reinterpret_cast<const uint8_t*>(&state), sizeof state};
}

// The result is never 0.
uint64_t fingerprint(std::span<const uint8_t> bytes);

class Fingerprints {
public:
    // Returns false if these bytes were inserted before.
    bool insert(std::span<const uint8_t> bytes);

private:
    uint64_t& slot_for(uint64_t wanted);
    void grow();

    // The size is a power of two, and a free slot holds 0.
    std::vector<uint64_t> slots_ = std::vector<uint64_t>(64);
    size_t count_ = 0;
};

}  // namespace quern::models
