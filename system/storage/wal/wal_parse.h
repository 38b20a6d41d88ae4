// Finds the batches in the bytes of one segment file. Pure; any bytes may come in.
#pragma once

#include "system/storage/wal/wal_format.h"

namespace quern::storage {

struct ParsedBatch {
    Head head;
    uint64_t hash = 0;
    // One per record: true if an entry's payload fails its checksum here.
    std::vector<bool> damaged;
    // True if part of the batch may never have reached the disk: the disk can read all of it, but more sectors are all
    // zeros (as in a segment that was not written yet) than were written so. False: all of it was written, so what
    // fails a checksum is damage.
    bool could_be_torn = false;
    bool whole() const;
};

struct ParsedSegment {
    uint64_t number = 0;
    Buffer bytes;
    std::vector<ParsedBatch> batches;  // sequences and offsets both rising; gaps are possible
    std::vector<DecodedHead> copies;   // of heads in this or other segments, in no order
    uint64_t used_bytes = 0;           // end of the last batch found
    // There are bytes behind the last batch. So one more write was begun, and the last batch had completed.
    bool more_follows = false;
    // Behind the last batch, perhaps with a lost one in between, stands something that was written completely and is
    // lost now: a head that has rotted, or a block that the disk cannot read.
    bool written_behind = false;
    bool foreign = false;  // holds a good batch of another node
};

// Finds the batches of a segment. `unreadable_end` is the end of the last block that the disk could not read, 0 if
// there is none.
ParsedSegment parse_segment(Buffer bytes, uint64_t number, uint64_t tag, uint64_t unreadable_end = 0);

// Makes a batch from its head, which may come from a copy, and checks the payloads in the segment's bytes.
ParsedBatch check_payloads(DecodedHead head, ByteSpan segment);

}  // namespace quern::storage
