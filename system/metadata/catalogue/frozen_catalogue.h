// The catalogue as it was at one entry, as bytes (docs/formats/catalogue.md). They are made a chunk
// at a time, while the live catalogue goes on: a large one takes seconds.
#pragma once

#include <optional>

#include "system/base/result.h"
#include "system/metadata/catalogue/record_map.h"
#include "system/metadata/session_codec.h"

namespace quern::metadata {

class FrozenCatalogue {
public:
    using Users = RecordMap<std::string, UserRecord>::Frozen;
    using Queues = RecordMap<QueueId, QueueRecord>::Frozen;

    // All that stands before the users.
    struct Head {
        ByteWriter writer;
        // The same in earlier formats, if `writer` has what they lack.
        std::optional<ByteWriter> without_totals;
        std::optional<ByteWriter> without_extensions;
        QueueSettings settings;
        bool uses_topics = false;  // now or earlier
    };

    FrozenCatalogue(Head head, Users users, Queues queues, SessionImage sessions);
    // Leaves out the totals of removed partitions and the replies that may hold them. No restore uses either, and
    // programs from before evidence_level cannot read them. Call it before the first chunk.
    void leave_out_totals();
    // Fails with protocol_version if a record has something that programs without topics cannot read. Call it before
    // the first chunk.
    Result<void> check_without_topics() const;
    // Makes the chunks readable for a backup by a program from before lossless_level. They then lack the remembered
    // replies, which no restore uses. Fails with protocol_version, and changes nothing, if they would lack anything
    // else. Call it before the first chunk.
    Result<void> leave_out_extensions();
    // Returns the next chunk, of the writer's chunk size (the last one may be shorter); empty when there are no more.
    Buffer next_chunk();
    // Returns all chunks that were not read yet.
    std::vector<Buffer> chunks();

private:
    enum class Part : uint8_t { head, users, queues, sessions, done };

    void write_next();

    Head head_;
    bool has_totals_ = true;
    bool has_extensions_ = true;
    Users users_;
    Queues queues_;
    SessionImage sessions_;
    size_t session_at_ = 0;
    Part part_ = Part::head;
};

}  // namespace quern::metadata
