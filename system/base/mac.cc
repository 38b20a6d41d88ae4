#include "system/base/mac.h"

#include <algorithm>
#include <array>

#include <openssl/crypto.h>
#include <openssl/sha.h>

namespace quern {

namespace {

// OpenSSL 3 deprecates these functions, but its EVP interface allocates and wipes two contexts for each digest. That
// takes longer than hashing the short inputs of a signature.
#pragma GCC diagnostic push
#pragma GCC diagnostic ignored "-Wdeprecated-declarations"
Digest sha256_of(ByteSpan first, ByteSpan second) {
    Digest digest{};
    SHA256_CTX context;
    const bool good = SHA256_Init(&context) == 1 && SHA256_Update(&context, first.data(), first.size()) == 1 &&
                      SHA256_Update(&context, second.data(), second.size()) == 1 &&
                      SHA256_Final(digest.data(), &context) == 1;
    QUERN_ASSERT(good);
    return digest;
}
#pragma GCC diagnostic pop

}  // namespace

Digest sha256_digest(ByteSpan message) { return sha256_of(message, {}); }

// RFC 2104. EVP_MAC (OpenSSL 3.0) takes several times as long for short inputs, for the same reason.
Digest hmac_sha256(ByteSpan key, ByteSpan message) {
    constexpr size_t hash_block_bytes = 64;
    std::array<uint8_t, hash_block_bytes> inner{};
    if (key.size() > inner.size()) {
        const Digest shorter = sha256_of(key, {});
        std::copy(shorter.begin(), shorter.end(), inner.begin());
    } else {
        std::copy(key.begin(), key.end(), inner.begin());
    }
    std::array<uint8_t, hash_block_bytes> outer = inner;
    for (uint8_t& byte : inner) byte ^= 0x36;
    for (uint8_t& byte : outer) byte ^= 0x5c;
    const Digest digest = sha256_of(outer, sha256_of(inner, message));
    OPENSSL_cleanse(inner.data(), inner.size());
    OPENSSL_cleanse(outer.data(), outer.size());
    return digest;
}

Key derive_key(ByteSpan secret, std::string_view label) { return hmac_sha256(secret, as_bytes(label)); }

bool equal_constant_time(ByteSpan a, ByteSpan b) {
    return a.size() == b.size() && CRYPTO_memcmp(a.data(), b.data(), a.size()) == 0;
}

namespace {

uint64_t load64(const uint8_t* p) {
    uint64_t v = 0;
    for (int i = 7; i >= 0; --i) v = (v << 8) | p[i];
    return v;
}

struct SipState {
    uint64_t v0, v1, v2, v3;

    static uint64_t rotate(uint64_t x, int k) { return (x << k) | (x >> (64 - k)); }
    void round() {
        v0 += v1;
        v1 = rotate(v1, 13) ^ v0;
        v0 = rotate(v0, 32);
        v2 += v3;
        v3 = rotate(v3, 16) ^ v2;
        v0 += v3;
        v3 = rotate(v3, 21) ^ v0;
        v2 += v1;
        v1 = rotate(v1, 17) ^ v2;
        v2 = rotate(v2, 32);
    }
    uint64_t fold() const { return v0 ^ v1 ^ v2 ^ v3; }
};

}  // namespace

// Runs for every receipt that is issued or checked. On a receipt's 24 bytes EVP_MAC (OpenSSL 3.0) takes 1.7 times as
// long even with a reused context, and 2.7 to 3.7 times with a context per call.
Tag128 siphash128(const Key& key, ByteSpan message) {
    const uint64_t k0 = load64(key.data());
    const uint64_t k1 = load64(key.data() + 8);
    SipState s{k0 ^ 0x736f6d6570736575ULL, k1 ^ 0x646f72616e646f6dULL ^ 0xee, k0 ^ 0x6c7967656e657261ULL,
               k1 ^ 0x7465646279746573ULL};
    const uint8_t* p = message.data();
    size_t left = message.size();
    for (; left >= 8; left -= 8, p += 8) {
        const uint64_t m = load64(p);
        s.v3 ^= m;
        s.round();
        s.round();
        s.v0 ^= m;
    }
    uint64_t last = static_cast<uint64_t>(message.size()) << 56;
    for (size_t i = 0; i < left; ++i) last |= static_cast<uint64_t>(p[i]) << (8 * i);
    s.v3 ^= last;
    s.round();
    s.round();
    s.v0 ^= last;
    s.v2 ^= 0xee;
    for (int i = 0; i < 4; ++i) s.round();
    Tag128 tag;
    tag.low = s.fold();
    s.v1 ^= 0xdd;
    for (int i = 0; i < 4; ++i) s.round();
    tag.high = s.fold();
    return tag;
}

}  // namespace quern
