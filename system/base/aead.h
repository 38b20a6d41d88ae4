// Authenticated encryption with AES-256, from OpenSSL.
#pragma once

#include <optional>

#include "system/base/mac.h"

namespace quern {

constexpr size_t gcm_tag_bytes = 16;

struct GcmParameters {
    Key key{};
    std::array<uint8_t, 12> nonce{};  // one key and nonce must never encrypt two different texts
    ByteSpan associated{};            // is authenticated, but not part of the result
};

// Fills `sealed` with the ciphertext and its tag. It has gcm_tag_bytes more than `clear`.
void gcm_encrypt(const GcmParameters& parameters, ByteSpan clear, std::span<uint8_t> sealed);
// The reverse. Returns false, and wipes `clear`, if the tag does not match.
[[nodiscard]] bool gcm_decrypt(const GcmParameters& parameters, ByteSpan sealed, std::span<uint8_t> clear);

// AES Key Wrap (RFC 3394), which is deterministic and needs no nonce.
using WrappedDigest = std::array<uint8_t, 40>;
WrappedDigest wrap_digest(const Key& key, const Digest& digest);
// Returns nothing unless it was wrapped under this key.
std::optional<Digest> unwrap_digest(const Key& key, ByteSpan wrapped);

}  // namespace quern
