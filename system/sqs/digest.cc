#include "system/sqs/digest.h"

#include <openssl/evp.h>

#include <array>

#include "system/sqs/text.h"

namespace quern::sqs {

namespace {

std::string digest_hex(const EVP_MD* algorithm, std::string_view bytes) {
    std::array<uint8_t, EVP_MAX_MD_SIZE> digest{};
    unsigned size = 0;
    const int done = EVP_Digest(bytes.data(), bytes.size(), digest.data(), &size, algorithm, nullptr);
    QUERN_ASSERT(done == 1);
    return hex({digest.data(), size});
}

}  // namespace

std::string sha256_hex(std::string_view bytes) {
    static const EVP_MD* const algorithm = EVP_MD_fetch(nullptr, "SHA256", nullptr);
    return digest_hex(algorithm, bytes);
}

std::string md5_hex(std::string_view bytes) {
    // It protects nothing, so it is used also where the system prefers certified algorithms.
    static const EVP_MD* const algorithm = EVP_MD_fetch(nullptr, "MD5", "-fips");
    return digest_hex(algorithm, bytes);
}

}  // namespace quern::sqs
