#include "system/metadata/secret_box.h"

#include <openssl/crypto.h>

#include "system/base/aead.h"
#include "system/base/limits.h"

namespace quern::metadata {

namespace {

constexpr uint8_t sealed_format = 1;
constexpr size_t header_bytes = 1 + nonce_bytes;
static_assert(header_bytes + limits::secret_bytes_max + gcm_tag_bytes <= limits::secret_sealed_bytes_max);

// Draws `count` characters of an alphabet of 2^bits characters.
std::string draw_text(const RandomSource& random, std::string_view alphabet, int bits, size_t count) {
    std::string text;
    while (text.size() < count) {
        uint64_t word = random();
        for (int used = 0; used + bits <= 60 && text.size() < count; used += bits) {
            text += alphabet[word & (alphabet.size() - 1)];
            word >>= bits;
        }
    }
    return text;
}

}  // namespace

GeneratedKey generate_access_key(const RandomSource& random) {
    constexpr std::string_view base32 = "ABCDEFGHIJKLMNOPQRSTUVWXYZ234567";
    constexpr std::string_view base64 = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/";
    return {"QK" + draw_text(random, base32, 5, 18), draw_text(random, base64, 6, 40)};
}

Nonce generate_nonce(const RandomSource& random) {
    const uint64_t words[2] = {random(), random()};
    Nonce nonce{};
    for (size_t i = 0; i < nonce.size(); ++i) {
        nonce[i] = static_cast<uint8_t>(words[i / 8] >> (8 * (i % 8)));
    }
    return nonce;
}

Result<Buffer> seal_secret(const Key& key_encryption_key, const Nonce& nonce, std::string_view key_id,
                           std::string_view secret) {
    if (secret.empty() || secret.size() > limits::secret_bytes_max) {
        return fail(Error(ErrorCode::invalid_argument, "a secret has 1 to 128 characters", limits::secret_bytes_max,
                          static_cast<int64_t>(secret.size())));
    }
    MutableBuffer sealed(header_bytes + secret.size() + gcm_tag_bytes);
    uint8_t* out = sealed.data();
    out[0] = sealed_format;
    std::copy(nonce.begin(), nonce.end(), out + 1);
    gcm_encrypt({key_encryption_key, nonce, as_bytes(key_id)}, as_bytes(secret),
                {out + header_bytes, secret.size() + gcm_tag_bytes});
    return std::move(sealed).freeze();
}

Result<std::string> unseal_secret(const Key& key_encryption_key, std::string_view key_id, ByteSpan sealed) {
    const Failure damaged = fail(ErrorCode::corrupt, "the encrypted secret cannot be decrypted");
    if (sealed.size() <= header_bytes + gcm_tag_bytes || sealed[0] != sealed_format ||
        sealed.size() > limits::secret_sealed_bytes_max) {
        return damaged;
    }
    GcmParameters parameters{key_encryption_key, {}, as_bytes(key_id)};
    std::copy_n(sealed.begin() + 1, nonce_bytes, parameters.nonce.begin());
    std::string secret(sealed.size() - header_bytes - gcm_tag_bytes, '\0');
    if (!gcm_decrypt(parameters, sealed.subspan(header_bytes),
                     {reinterpret_cast<uint8_t*>(secret.data()), secret.size()}))
        return damaged;
    return secret;
}

Result<std::string> unseal_secret(const ClusterKeys& keys, std::string_view key_id, ByteSpan sealed) {
    Result<std::string> secret = fail(ErrorCode::corrupt);
    for (const ClusterKeys::Keys& each : keys.all()) {
        secret = unseal_secret(each.key_encryption, key_id, sealed);
        if (secret) break;
    }
    return secret;
}

void wipe(std::string& secret) {
    OPENSSL_cleanse(secret.data(), secret.size());
    secret.clear();
}

}  // namespace quern::metadata
