#include "tests/models/search/fingerprints.h"

#include <cstring>

namespace quern::models {

namespace {

// The factor is one of the finaliser of MurmurHash3.
uint64_t mix(uint64_t hash, uint64_t word) {
    hash = (hash ^ word) * 0xff51afd7ed558ccd;
    return hash ^ hash >> 32;
}

}  // namespace

uint64_t fingerprint(std::span<const uint8_t> bytes) {
    uint64_t hash = 0x9e3779b97f4a7c15;
    uint64_t word = 0;
    size_t offset = 0;
    for (; offset + sizeof word <= bytes.size(); offset += sizeof word) {
        std::memcpy(&word, bytes.data() + offset, sizeof word);
        hash = mix(hash, word);
    }
    word = 0;
    for (const uint8_t byte : bytes.subspan(offset)) word = word << 8 | byte;
    hash = mix(mix(hash, word), 0);
    return hash == 0 ? 1 : hash;
}

bool Fingerprints::insert(std::span<const uint8_t> bytes) {
    if (count_ * 10 > slots_.size() * 7) grow();
    const uint64_t wanted = fingerprint(bytes);
    uint64_t& slot = slot_for(wanted);
    if (slot == wanted) return false;
    slot = wanted;
    ++count_;
    return true;
}

uint64_t& Fingerprints::slot_for(uint64_t wanted) {
    const size_t mask = slots_.size() - 1;
    size_t index = wanted & mask;
    while (slots_[index] != 0 && slots_[index] != wanted) index = (index + 1) & mask;
    return slots_[index];
}

void Fingerprints::grow() {
    std::vector<uint64_t> old(slots_.size() * 2);
    old.swap(slots_);
    for (const uint64_t kept : old) {
        if (kept != 0) slot_for(kept) = kept;
    }
}

}  // namespace quern::models
