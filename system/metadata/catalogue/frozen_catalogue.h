// The catalogue as it was at one entry, as bytes (docs/formats/catalogue.md). They are made a chunk
// at a time, while the live catalogue goes on: a large one takes seconds.
#pragma once

#include "system/metadata/catalogue/record_map.h"
#include "system/metadata/session_codec.h"

namespace quern::metadata {

class FrozenCatalogue {
public:
    using Users = RecordMap<std::string, UserRecord>::Frozen;
    using Queues = RecordMap<QueueId, QueueRecord>::Frozen;

    // `writer` has all that stands before the users.
    FrozenCatalogue(ByteWriter writer, Users users, Queues queues, SessionImage sessions);
    // Returns the next chunk, of the writer's chunk size (the last one may be shorter); empty when there are no more.
    Buffer next_chunk();
    // Returns all chunks that were not read yet.
    std::vector<Buffer> chunks();

private:
    enum class Part : uint8_t { users, queues, sessions, done };

    void write_next();

    ByteWriter writer_;
    Users users_;
    Queues queues_;
    SessionImage sessions_;
    size_t session_at_ = 0;
    Part part_ = Part::users;
};

}  // namespace quern::metadata
