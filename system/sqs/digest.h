// The digests that the protocol asks for. MD5 only lets a client see that a message has arrived unchanged.
#pragma once

#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace quern::sqs {

// Both return lower-case hexadecimal digits.
std::string sha256_hex(std::string_view bytes);
std::string md5_hex(std::string_view bytes);
// Returns md5_hex() of each message. For a batch of similar lengths it takes a fraction of the time.
std::vector<std::string> md5_hex_of_each(std::span<const std::string_view> messages);

}  // namespace quern::sqs
