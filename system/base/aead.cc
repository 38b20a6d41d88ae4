#include "system/base/aead.h"

#include <openssl/err.h>
#include <openssl/evp.h>

#include <algorithm>
#include <climits>
#include <cstdint>
#include <memory>

#include "system/base/assert.h"
#include "system/base/wipe.h"

namespace quern {

namespace {

class Cipher {
public:
    enum Direction : uint8_t { decrypts = 0, encrypts = 1 };

    Cipher(const EVP_CIPHER* kind, const Key& key, const uint8_t* nonce, Direction direction) {
        const bool ready =
            context_ && EVP_CipherInit_ex2(context_.get(), kind, key.data(), nonce, direction, nullptr) == 1;
        QUERN_ASSERT(ready);
    }
    // Without `output`, the input is associated data.
    bool update(ByteSpan input, uint8_t* output) {
        QUERN_ASSERT(input.size() <= INT_MAX);
        int written = 0;
        return input.empty() ||
               EVP_CipherUpdate(context_.get(), output, &written, input.data(), static_cast<int>(input.size())) == 1;
    }
    bool finish() {
        std::array<uint8_t, EVP_MAX_BLOCK_LENGTH> rest{};
        int written = 0;
        return EVP_CipherFinal_ex(context_.get(), rest.data(), &written) == 1 && written == 0;
    }
    bool pass_tag(int request, uint8_t* tag) {
        return EVP_CIPHER_CTX_ctrl(context_.get(), request, gcm_tag_bytes, tag) == 1;
    }

private:
    std::unique_ptr<EVP_CIPHER_CTX, decltype(&EVP_CIPHER_CTX_free)> context_{EVP_CIPHER_CTX_new(), EVP_CIPHER_CTX_free};
};

}  // namespace

void gcm_encrypt(const GcmParameters& parameters, ByteSpan clear, std::span<uint8_t> sealed) {
    QUERN_ASSERT(sealed.size() == clear.size() + gcm_tag_bytes);
    Cipher cipher(EVP_aes_256_gcm(), parameters.key, parameters.nonce.data(), Cipher::encrypts);
    const bool done = cipher.update(parameters.associated, nullptr) && cipher.update(clear, sealed.data()) &&
                      cipher.finish() && cipher.pass_tag(EVP_CTRL_GCM_GET_TAG, sealed.data() + clear.size());
    QUERN_ASSERT(done);
}

bool gcm_decrypt(const GcmParameters& parameters, ByteSpan sealed, std::span<uint8_t> clear) {
    QUERN_ASSERT(sealed.size() == clear.size() + gcm_tag_bytes);
    std::array<uint8_t, gcm_tag_bytes> tag{};
    std::ranges::copy(sealed.last(gcm_tag_bytes), tag.begin());
    Cipher cipher(EVP_aes_256_gcm(), parameters.key, parameters.nonce.data(), Cipher::decrypts);
    const bool done = cipher.update(parameters.associated, nullptr) &&
                      cipher.update(sealed.first(clear.size()), clear.data()) &&
                      cipher.pass_tag(EVP_CTRL_GCM_SET_TAG, tag.data()) && cipher.finish();
    if (!done) wipe(clear);
    return done;
}

WrappedDigest wrap_digest(const Key& key, const Digest& digest) {
    WrappedDigest wrapped{};
    const bool done = Cipher(EVP_aes_256_wrap(), key, nullptr, Cipher::encrypts).update(digest, wrapped.data());
    QUERN_ASSERT(done);
    return wrapped;
}

std::optional<Digest> unwrap_digest(const Key& key, ByteSpan wrapped) {
    std::array<uint8_t, sizeof(WrappedDigest) + EVP_MAX_BLOCK_LENGTH> output{};  // as much as OpenSSL may write
    if (wrapped.size() != sizeof(WrappedDigest) ||
        !Cipher(EVP_aes_256_wrap(), key, nullptr, Cipher::decrypts).update(wrapped, output.data())) {
        ERR_clear_error();  // TLS on this thread would take the error for its own
        return std::nullopt;
    }
    Digest digest{};
    std::copy_n(output.begin(), digest.size(), digest.begin());
    return digest;
}

}  // namespace quern
