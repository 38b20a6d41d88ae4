// Decodes the committed entries of a data group, always into the same memory, and measures how much work they bring.
#pragma once

#include "system/replica/service/queue_meter.h"
#include "system/wire/command_codec.h"

namespace quern::replica {

class EntryDecoder {
public:
    // The result is valid until the next call.
    wire::CommandBatch& decode(const Buffer& payload) {
        const Result<void> decoded = wire::decode_commands(payload, batch_);
        QUERN_ASSERT_MSG(decoded.has_value(), "a committed entry does not decode");
        work_ += batch_.commands.size() + payload.size() / 1024;
        for (const queue::Command& command : batch_.commands) queues_.add(command.queue, work_of(command));
        return batch_;
    }
    // Returns the commands so far, plus their KiB.
    uint64_t work() const { return work_; }
    QueueMeter& queues() { return queues_; }

private:
    static uint64_t work_of(const queue::Command& command) {
        const auto* send = std::get_if<queue::Send>(&command.operation);
        if (send == nullptr || send->entries.empty()) return 1;
        // The contents of a send stand in a row.
        const ByteSpan last = send->entries.back().content;
        return 1 + static_cast<uint64_t>(last.data() + last.size() - send->entries.front().content.data()) / 1024;
    }

    QueueMeter queues_;
    wire::CommandBatch batch_;
    uint64_t work_ = 0;
};

}  // namespace quern::replica
