// The replies that a data group has given to calls of AWS SDKs, so that a retry takes effect once. Part of the
// replicated state from lossless_level on.
//
// Unlike a session (base/session/session_table.h), a call has one reply, never acknowledges it, and may be retried with
// a new expiry minutes later. So there are many, each must be small, and a forgotten one cannot be told from a new one.
//
// A call is forgotten after SdkCallBounds::kept_ms, or when the table is full. Then the oldest call goes, unless that is
// younger than a fifth of this time; in that case the user who holds most loses their oldest. The table is measured by
// what its calls would take in a queue's image, so that they always fit into one.
#pragma once

#include <functional>
#include <optional>
#include <set>

#include "system/base/shared_hash_map.h"
#include "system/base/shares.h"
#include "system/base/state_bounds.h"
#include "system/queue/sdk_call_log.h"

namespace quern::queue {

class SdkCalls {
public:
    // `image` must be valid().
    explicit SdkCalls(const SdkCallBounds& bounds, SdkCallImage image = {});
    // True if a table can hold these calls at `now`.
    static bool valid(const SdkCallImage& image, ClusterTime now, const SdkCallBounds& bounds = {});
    static uint64_t key_of(SessionId session, QueueId queue);

    // The reply is valid until the table changes.
    std::optional<SdkCall> find(UserId user, uint64_t key) const;
    // Replaces an earlier reply with the same key. `call.at` is the present time.
    void remember(UserId user, const SdkCall& call);
    // Forgets at most `count_max` calls that are too old.
    void expire(ClusterTime now, size_t count_max);

    // Returns the calls to a queue that are not too old, and that `wanted` accepts.
    SdkCallImage of_queue(QueueId queue, ClusterTime now, const std::function<bool(std::string_view)>& wanted) const;
    // Takes over the calls to a queue that comes from another group.
    void join(QueueId queue, const SdkCallImage& arrived, ClusterTime now);

    SdkCallImage image() const;
    uint64_t memory_bytes() const;
    bool consistent(ClusterTime now) const;

private:
    struct User {
        SdkCallLog log;
        SharedHashMap<uint64_t, SdkCallLog::Position, std::identity> index;  // the latest call with each key
    };

    void insert(UserId id, SdkCallLog log);
    void append(UserId id, const SdkCall& call);
    void merge(UserId id, QueueId queue, const SdkCallLog& arrived);
    void forget_oldest(UserId id);
    void keep_bounds(ClusterTime now);

    SdkCallBounds bounds_;
    std::map<UserId, User> users_;                     // no log is empty
    std::set<std::pair<ClusterTime, UserId>> oldest_;  // of each user
    Shares<UserId> held_;
};

}  // namespace quern::queue
