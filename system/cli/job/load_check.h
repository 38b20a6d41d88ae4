// Checks what a load was promised: every acked message is received, and none twice, since leases outlast the load. It
// keeps a byte per message, indexed by its number in its part of the queue.
#pragma once

#include <cstdint>
#include <map>
#include <vector>

#include "system/queue/types.h"

namespace quern::cli {

class LoadCheck {
public:
    void acked(queue::MessageId id) {
        uint8_t& flags = at(id);
        if ((flags & acked_flag) != 0) ++duplicated_;  // two sends cannot be one message
        flags |= acked_flag;
        ++acked_;
        if ((flags & received_flag) != 0) ++acked_received_;
    }
    void received(queue::MessageId id) {
        uint8_t& flags = at(id);
        if ((flags & received_flag) != 0) {
            ++duplicated_;
            return;
        }
        flags |= received_flag;
        ++received_;
        if ((flags & acked_flag) != 0) ++acked_received_;
    }
    uint64_t received() const { return received_; }
    uint64_t missing() const { return acked_ - acked_received_; }
    uint64_t duplicated() const { return duplicated_; }

private:
    static constexpr uint8_t acked_flag = 1;
    static constexpr uint8_t received_flag = 2;
    uint8_t& at(queue::MessageId id) {
        std::vector<uint8_t>& flags = flags_[id.queue];
        if (id.seq.value >= flags.size()) flags.resize(id.seq.value + id.seq.value / 2 + 1024);
        return flags[id.seq.value];
    }

    std::map<QueueId, std::vector<uint8_t>> flags_;
    uint64_t acked_ = 0;
    uint64_t received_ = 0;
    uint64_t acked_received_ = 0;
    uint64_t duplicated_ = 0;
};

}  // namespace quern::cli
