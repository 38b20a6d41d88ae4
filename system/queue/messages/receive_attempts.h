// Which messages of a FIFO queue were handed out under which receive attempt id. An attempt is forgotten as soon as one
// of its leases ends or is changed, so there are never more items than leases.
#pragma once

#include <vector>

#include "system/base/shared_map.h"
#include "system/queue/types.h"

namespace quern::queue {

constexpr int64_t attempt_window_ms = 5 * 60 * 1000;

class ReceiveAttempts {
public:
    struct Place {
        IdHash attempt;
        uint32_t position = 0;  // in the answer
        auto operator<=>(const Place&) const = default;
    };

    // Returns false if the message or the place is taken.
    bool add(const Place& place, MessageSeq seq);
    std::vector<MessageSeq> messages_of(const IdHash& attempt) const;
    void forget(IdHash attempt);
    void lease_changed(MessageSeq seq) {
        if (const Place* place = places_.find(seq)) forget(place->attempt);
    }
    const SharedMap<MessageSeq, Place>& places() const { return places_; }

private:
    SharedMap<MessageSeq, Place> places_;
    SharedMap<Place, MessageSeq> messages_;
};

}  // namespace quern::queue
