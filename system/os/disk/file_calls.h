// Blocking file calls, made on disk lanes. All handle EINTR and short transfers.
#pragma once

#include <cstdint>
#include <span>

#include "system/base/buffer.h"
#include "system/base/result.h"

namespace quern::os {

enum class Durability : uint8_t {
    none,         // the page cache, or the cache of the device
    these_bytes,  // the bytes written, with what is needed to read them back
    whole_file,   // and everything written to the file before
};

// The bytes of one write, in order.
using Parts = std::span<const ByteSpan>;

Result<void> write_all(int file, uint64_t offset_bytes, Parts parts, Durability durability);

// Fills `into` from the file. Returns the count read, which is less than asked only at the end of the file.
Result<size_t> read_all(int file, uint64_t offset_bytes, std::span<uint8_t> into);

// Reads without blocking, on any thread: true if all of `into` was in the page cache.
bool read_cached(int file, uint64_t offset_bytes, std::span<uint8_t> into);

Result<void> sync_data(int file);
Result<uint64_t> size_of(int file);
Result<void> set_size(int file, uint64_t size_bytes);

// Reserves blocks below size_bytes and extends the file to it. Does nothing where the file system cannot reserve: there
// writing zeros has to do it.
Result<void> reserve(int file, uint64_t size_bytes);

}  // namespace quern::os
