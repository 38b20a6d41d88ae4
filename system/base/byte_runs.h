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
    const auto found_from = [&](size_t offset) {
        Bytes bytes;
        std::memcpy(&bytes, text.data() + offset, sizeof(bytes));
        return reinterpret_cast<Words>(ends_run(bytes));
    };
    size_t at = 0;
    while (text.size() - at >= sizeof(Bytes)) {
        const Words found = found_from(at);
        if ((found[0] | found[1]) != 0)
            return at + (found[0] != 0 ? std::countr_zero(found[0]) : 64 + std::countr_zero(found[1])) / 8;
        at += sizeof(Bytes);
        // A run that has come this far is probably long.
        for (const bool is_long = at == 2 * sizeof(Bytes); is_long && text.size() - at >= 64; at += 64) {
            const Words any = found_from(at) | found_from(at + 16) | found_from(at + 32) | found_from(at + 48);
            if ((any[0] | any[1]) != 0) break;
        }
    }
    while (at < text.size() && !ends_run(static_cast<uint8_t>(text[at]))) ++at;
    return at;
}

}  // namespace quern
