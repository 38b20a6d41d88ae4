#include "system/sqs/digest.h"

#include <openssl/evp.h>

#include <array>

#include "system/base/mac.h"
#include "system/sqs/text.h"

namespace quern::sqs {

std::string sha256_hex(std::string_view bytes) { return hex(sha256_digest(as_bytes(bytes))); }

std::string md5_hex(std::string_view bytes) {
    // It protects nothing, so it is used also where the system prefers certified algorithms.
    static const EVP_MD* const algorithm = EVP_MD_fetch(nullptr, "MD5", "-fips");
    std::array<uint8_t, 16> digest{};
    const int done = EVP_Digest(bytes.data(), bytes.size(), digest.data(), nullptr, algorithm, nullptr);
    QUERN_ASSERT(done == 1);
    return hex(digest);
}

}  // namespace quern::sqs
