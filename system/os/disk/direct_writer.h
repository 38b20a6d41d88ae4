// Writes whole blocks past the page cache (O_DIRECT), which saves the kernel the work of finding pages for them
// (docs/adr/0007). Private to this room.
//
// Each lane that writes has one writer, and uses it on its own thread alone.
#pragma once

#include <cstdint>
#include <cstdlib>
#include <memory>

#include "system/io/disk.h"
#include "system/os/disk/file_calls.h"

namespace quern::os {

// The descriptors of one open file.
struct FileDescriptors {
    int cached = -1;  // for everything but direct writes; reads use it so that the kernel reads ahead
    int direct = -1;  // opened with O_DIRECT; -1: there is none

    void close() const;
};

class DirectWriter {
public:
    static constexpr size_t buffer_bytes = 2 * 1024 * 1024;  // a huge page, which a device takes in one piece

    // True if this write would go past the page cache: the file has a direct descriptor, the write consists of whole
    // blocks, and the file system has not refused one before.
    bool is_direct(FileDescriptors file, uint64_t offset_bytes, Parts parts) const;
    // Works as write_all() does, with whichever descriptor fits. Consecutive writes of Buffer::zeros() copy nothing.
    Result<void> write(FileDescriptors file, uint64_t offset_bytes, Parts parts, Durability durability);

private:
    Result<void> write_in_pieces(int file, uint64_t offset_bytes, Parts parts, Durability durability);

    struct Free {
        void operator()(uint8_t* bytes) const { std::free(bytes); }
    };
    std::unique_ptr<uint8_t, Free> buffer_;  // direct writes need aligned memory; made for the first one
    size_t zeroed_bytes_ = 0;                // the length of a prefix of the buffer that is known to be zeros
    bool refused_ = false;
};

}  // namespace quern::os
