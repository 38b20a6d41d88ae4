// Reads a whole file in large pieces and gets past blocks the disk cannot read.
#pragma once

#include <memory>

#include "system/io/env.h"

namespace quern::storage {

constexpr size_t read_block_bytes = 4096;
// Unreadable blocks are filled with this byte. No checksum holds over it, and it does not look like a block that was
// never written.
constexpr uint8_t unreadable_fill = 0xee;

struct WholeFile {
    Buffer bytes;
    uint64_t unreadable_end = 0;  // of the last block that was filled; 0: all could be read
};

// Reads the file, up to `bytes_max`. A piece that gives io_failed is read again block by block; blocks that still fail
// are filled. io_failed only if the file's size cannot be read. `file` is kept alive.
void read_whole(const Env& env, std::shared_ptr<File> file, uint64_t bytes_max, Callback<void(Result<WholeFile>)> done);

}  // namespace quern::storage
