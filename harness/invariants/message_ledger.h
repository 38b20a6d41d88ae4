// Follows messages by their bodies, from their senders to the drain, through whichever queues and ports they pass. It
// knows only what clients have seen, so it also judges what no single log shows: a dead letter between two groups, and
// a request that an SDK has repeated at another door.
#pragma once

#include <map>
#include <string>

#include "system/base/callback.h"

namespace quern::harness {

class MessageLedger {
public:
    using Found = Callback<void(const char* invariant, std::string text)>;
    explicit MessageLedger(Found found) : found_(std::move(found)) {}

    // Only bodies with this mark are followed, and no two of them are equal. What follows a space after it is padding.
    static constexpr char mark = '#';

    // A rightly signed request is about to carry the body. `once`: its repetitions must be recognised. `exposed`: its
    // queues may be purged or deleted.
    void offer(std::string_view body, bool once, bool exposed = false);
    void acknowledge(std::string_view body);
    // The cluster has given the message this id, in the queue to which it was sent.
    void identify(std::string_view body, std::string_view id);
    void received(std::string_view body);
    void may_be_deleted(std::string_view body);
    void excuse_expiry() { has_expired_ = true; }
    // Exposed messages may have gone without a receipt: by a purge, or with their queue.
    void excuse_losses() { losses_excused_ = true; }
    // A dead-letter queue may have been deleted after it has passed on a batch that its source still has (docs/concepts/guarantees.md).
    void excuse_copies() { copies_excused_ = true; }

    // The drain has found the body in the message of this id.
    void drained(std::string_view body, std::string_view id);
    // All queues are empty.
    void close();

private:
    struct Entry {
        bool once = true;
        bool exposed = false;
        bool acknowledged = false;
        bool may_be_gone = false;
        std::string id{};
        std::string drained_as{};
    };
    Entry* find(std::string_view body);

    Found found_;
    std::map<std::string, Entry, std::less<>> entries_;
    bool losses_excused_ = false;
    bool has_expired_ = false;
    bool copies_excused_ = false;
};

}  // namespace quern::harness
