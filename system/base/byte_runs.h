// Finds the end of a run of ordinary bytes, sixteen at a time, with the vector types of GCC and clang.
#pragma once

#include <bit>
#include <cstdint>
#include <cstring>
#include <string_view>

namespace quern {

static_assert(std::endian::native == std::endian::little, "the first byte of a vector is the lowest of a word");

// Returns how many bytes come before the first one that `ends_run` accepts. That is called with one uint8_t and with a
// vector of them, so it must be a generic lambda of comparisons that are joined by | and &.
template <typename Predicate>
size_t run_length(std::string_view text, Predicate ends_run) {
    using Bytes = uint8_t __attribute__((vector_size(16)));
    using Words = uint64_t __attribute__((vector_size(16)));
    size_t at = 0;
    for (Bytes bytes{}; text.size() - at >= sizeof(bytes); at += sizeof(bytes)) {
        std::memcpy(&bytes, text.data() + at, sizeof(bytes));
        const auto found = reinterpret_cast<Words>(ends_run(bytes));
        if ((found[0] | found[1]) == 0) continue;
        return at + (found[0] != 0 ? std::countr_zero(found[0]) : 64 + std::countr_zero(found[1])) / 8;
    }
    while (at < text.size() && !ends_run(static_cast<uint8_t>(text[at]))) ++at;
    return at;
}

}  // namespace quern
