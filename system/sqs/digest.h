// The digests that the protocol asks for. MD5 only lets a client see that a message has arrived unchanged.
#pragma once

#include <string>
#include <string_view>

namespace quern::sqs {

// Both return lower-case hexadecimal digits.
std::string sha256_hex(std::string_view bytes);
std::string md5_hex(std::string_view bytes);

}  // namespace quern::sqs
