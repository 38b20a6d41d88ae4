// The items of a snapshot that hold a queue's rules and extras (docs/formats/group_state.md). They follow its pages.
#pragma once

#include "system/queue/encoding.h"
#include "system/queue/messages/queue_state.h"
#include "system/queue/snapshot/backlogs_codec.h"

namespace quern::queue {

class ExtrasWriter {
public:
    // Writes the body of the queue's next item. Returns false after the last. The queue must not change meanwhile.
    bool write_next(const QueueData& data, ByteWriter out);

private:
    template <typename Map, typename Write>
    bool write_item_of(const Map& map, Write write);
    bool write_part(const QueueExtras& extras, ByteWriter& out);

    uint8_t part_ = 0;
    const void* last_ = nullptr;  // the item of this part's map that was written last
    size_t redrives_ = 0;
    BacklogsWriter backlogs_;
};

// Reads one such item. Returns false if it is malformed. Whether all fit together is checked after the last one.
bool read_extra(ByteReader& in, QueueData& data);

}  // namespace quern::queue
