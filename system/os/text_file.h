// Reads small files that people write or name, with a bound on their size.
//
// A regular file that is too large is refused before it is read. A pipe or a device is read only up to the bound. The
// errors name the file: not_found (also a directory), permission_denied, invalid_argument (too large, UTF-16), io_failed.
#pragma once

#include <chrono>
#include <string>

#include "system/base/result.h"

namespace quern::os {

// Returns the bytes as they are.
Result<std::string> read_bounded_file(const std::string& path, size_t bytes_max);

// Returns the text without a byte order mark and with LF line ends (base/text_encoding.h).
Result<std::string> read_text_file(const std::string& path, size_t bytes_max);

// Does the same for standard input.
Result<std::string> read_text_input(size_t bytes_max);

// From now on the calling thread gives a pipe or a device so long to deliver all its bytes, and then fails.
void limit_stream_reads_of_this_thread(std::chrono::milliseconds limit);

}  // namespace quern::os
