// A file that a running node relies on.
#pragma once

#include <string>

#include "system/base/ids.h"

namespace quern::storage {

struct ExpectedFile {
    enum class Kind : uint8_t { superblock, current_segment, older_segment, spare, snapshot, bodies };

    Kind kind = Kind::superblock;
    std::string path;
    uint64_t bytes_min = 0;
    uint64_t number = 0;  // of a WAL segment or a body segment
    GroupId group{};      // of a snapshot or a body segment
    // A durable batch of a WAL segment, which an older copy of the same size would lack. Sequence 0: none is known.
    uint64_t batch_sequence = 0;
    uint64_t batch_offset_bytes = 0;
};

}  // namespace quern::storage
