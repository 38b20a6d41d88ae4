// Keeps the leases of messages of one queue that somebody works on. If asked to, it extends each lease when half of
// what is left has passed. It reports a lease that ended all the same; then another receive may have the message.
//
// A lease is extended by its first length. It ends 12 hours after the message was received in any case, so the last
// extensions are shorter.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "system/base/cluster_time_estimate.h"
#include "system/client/client.h"

namespace quern::client {

// The parts of a queue number their messages by themselves, so a number alone names none.
inline queue::MessageId id_of(const wire::ReceivedMessage& message) {
    return {queue::queue_of_receipt(message.receipt), message.seq};
}

class Leases {
public:
    // Gets the message, and why its lease could not be extended; ok: no extension was refused.
    using Lost = Callback<void(queue::MessageId, ErrorCode)>;
    // `lost` runs from the loop, and may destroy this object. `client` outlives it.
    Leases(Client& client, std::string queue, bool extend, Lost lost);

    // True if the message came so late that its lease is long over, or that a later one is held already.
    bool outdated(const wire::ReceivedMessage& message) const;
    // Begins to keep the leases, but for outdated ones that would replace another.
    void hold(const std::vector<wire::ReceivedMessage>& messages);
    // Stops keeping the lease, and returns its receipt. Returns nothing if the message is not held, or its lease was
    // lost.
    std::optional<wire::ReceiptBytes> release(queue::MessageId id);
    // Stops keeping the lease, if the message is still held by this receipt. It may have come again since.
    void release(queue::MessageId id, const wire::ReceiptBytes& receipt);
    // Lets a lease run its whole length from now on. Unless `extend` is set, it is not extended after that.
    void restart(queue::MessageId id, bool extend);
    // Leaves a lease as it is from now on.
    void stop_extending(queue::MessageId id) { held_.at(id).extend = false; }
    bool holds(queue::MessageId id, const wire::ReceiptBytes& receipt) const;
    bool holds(queue::MessageId id) const { return held_.contains(id); }
    size_t size() const { return held_.size(); }
    // Returns the least time that any lease has left, in ms; INT64_MAX if none is held.
    int64_t shortest_ms() const;
    // True if the last extension was refused for lack of the permission.
    bool is_denied() const { return denied_; }

private:
    struct Held {
        wire::ReceiptBytes receipt{};
        int64_t length_ms = 0;  // by how much to extend it
        ClusterTime extend_at;
        ClusterTime until;
        uint32_t receive_count = 0;
        bool extend = false;
        std::optional<ClusterTime> restarted{};  // until an extension succeeds that was asked for since then
        std::optional<ClusterTime> extending{};  // when the extension was asked for that is under way
        ErrorCode refused = ErrorCode::ok;       // why the last extension was refused
    };
    // Names the lease that an extension was asked for.
    struct Asked {
        queue::MessageId id;
        wire::ReceiptBytes receipt{};
    };
    ClusterTime time() const;
    void follow_client();
    void arm_timer();
    void due();
    void extend(const std::vector<queue::MessageId>& ids);
    void extended(const std::vector<Asked>& asked, Result<std::vector<ErrorCode>> results);
    void take(Held& held, ClusterTime asked_at, ErrorCode result) const;
    ClusterTime due_time(const Held& held) const;

    Client& client_;
    const std::string queue_;
    const bool extend_;
    Lost lost_;
    bool denied_ = false;
    std::map<queue::MessageId, Held> held_;
    ClusterTimeEstimate at_delivery_;  // the client's estimate when messages came last
    OwnedTimer timer_;
    LifeGuard guard_;
};

}  // namespace quern::client
