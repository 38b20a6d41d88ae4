// Judges what the clients of a queue with parts see (Q27). The groups' judges know each part by itself; these rules are
// about the queue as a whole. Messages are known by their numbers, and calls by the moments at which they began.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "system/base/callback.h"
#include "system/base/error.h"
#include "system/base/ids.h"

namespace quern::harness {

class PartRules {
public:
    using Moment = uint64_t;
    struct Place {
        QueueId part;
        MessageSeq seq;
        bool operator==(const Place&) const = default;
    };

    explicit PartRules(Callback<void(std::string)> found) : found_(std::move(found)) {}

    Moment moment() { return ++moment_; }
    // Returns the number of a message that is about to be sent.
    uint64_t sends();
    void acknowledged(uint64_t message, Place place);
    void refused(uint64_t message);
    void received(uint64_t message, Place place, uint32_t receive_count, Moment began);
    void deletes(uint64_t message) { messages_.at(message).may_be_gone = true; }
    // The receipt may have been stale, and then the answer is ok all the same. But the next delivery was made before.
    void deleted(uint64_t message, uint32_t receive_count);
    Moment purges();
    void purged(Moment began, const Error& error);
    // Takes the number of live messages in all parts.
    void counted(uint64_t live, Moment began);
    uint64_t acknowledged_since(Moment began) const;

private:
    static constexpr Moment never = UINT64_MAX;
    struct Message {
        std::optional<Place> place;
        Moment acknowledged = never;
        Moment purged = never;
        Moment deleted = never;
        uint32_t deleted_delivery = 0;
        bool may_be_gone = false;
        bool refused = false;
    };
    void is_at(uint64_t message, Place place);

    Callback<void(std::string)> found_;
    std::vector<Message> messages_;
    Moment moment_ = 0;
    uint64_t purges_open_ = 0;  // one of unknown outcome stays open
};

}  // namespace quern::harness
