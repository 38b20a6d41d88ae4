// The items of a snapshot that hold a topic's backlogs (docs/formats/group_state.md). They are the last of its extras.
#pragma once

#include "system/queue/encoding.h"
#include "system/queue/transfer/backlogs.h"

namespace quern::queue {

// An item whose first byte is this or higher belongs here.
constexpr uint8_t first_backlogs_part = 11;

class BacklogsWriter {
public:
    // Writes the body of the next item. Returns false after the last. The backlogs must not change meanwhile.
    bool write_next(const Backlogs& backlogs, ByteWriter& out);

private:
    bool has_totals_ = false;
    SubscriptionId subscription_;  // the earlier ones are done
    uint64_t block_ = 0;           // likewise, in that one's backlog
};

// Reads the rest of an item that began with `part`. Returns false if it is malformed.
bool read_backlogs_item(ByteReader& in, uint8_t part, Backlogs& backlogs);

}  // namespace quern::queue
