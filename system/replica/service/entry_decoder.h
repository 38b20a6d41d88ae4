// Decodes the committed entries of a data group, always into the same memory, and measures how much work they bring.
#pragma once

#include "system/wire/command_codec.h"

namespace quern::replica {

class EntryDecoder {
public:
    // The result is valid until the next call.
    wire::CommandBatch& decode(const Buffer& payload) {
        const Result<void> decoded = wire::decode_commands(payload, batch_);
        QUERN_ASSERT_MSG(decoded.has_value(), "a committed entry does not decode");
        work_ += batch_.commands.size() + payload.size() / 1024;
        return batch_;
    }
    // Returns the commands so far, plus their KiB.
    uint64_t work() const { return work_; }

private:
    wire::CommandBatch batch_;
    uint64_t work_ = 0;
};

}  // namespace quern::replica
