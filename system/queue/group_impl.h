// The insides of GroupState. Everything here is either in GroupImage or follows from it.
#pragma once

#include <map>

#include "system/queue/sdk_calls.h"
#include "system/queue/snapshot/group_image.h"
#include "system/queue/stored_reply.h"
#include "system/queue/totals.h"
#include "system/queue/transfer/chores.h"

namespace quern::queue {

class GroupState::Impl {
public:
    explicit Impl(const GroupBounds& bounds)
        : sessions(bounds.sessions), sdk_calls(bounds.sdk_calls), bounds_(bounds) {}
    Impl(GroupImage image, const GroupBounds& bounds);

    void raise_level(uint32_t to);
    void begin_entry(LogIndex index, ClusterTime stamped);
    Reply apply(const Command& command, const uint8_t* payload);

    QueueState* find(QueueId id) const;
    QueueState* find_open(QueueId id) const;
    // queue_image.cc
    Result<void> check_movable(const QueueState& queue) const;
    Result<QueueImageParts> image_of(QueueId id, MessageSeq contents_from) const;
    std::optional<QueueImageParts> precopy_of(QueueId id, CatalogueVersion move, MessageSeq end) const;

    // group_sdk_calls.cc
    bool is_sdk_call(const Command& command) const;
    bool remembers_sdk_call(const Command& command) const;

    ClusterTime next_deadline();
    GroupImage image() const;
    void check_invariants();

    LogIndex index;
    ClusterTime time;
    uint32_t level = 0;
    CatalogueVersion floor;
    CatalogueVersion copies_dropped;  // the latest decision for which it dropped a copy
    std::map<QueueId, QueueState> queues;
    std::set<QueueId> topics;  // among them
    SessionTable sessions;
    SdkCalls sdk_calls;
    RetiredMessages retired;
    Chores chores;
    RollingHash hash;
    uint64_t live = 0;              // messages of all queues, as Usage counts them
    std::map<UserId, Usage> usage;  // of the queues' owners
    Totals totals;

    // Outputs, taken by the driver.
    std::vector<BodyRef> dead;
    std::vector<QueueId> ready;  // each once; QueueState::announced
    std::vector<QueueId> dropped;
    std::map<QueueId, uint64_t> expired_unreceived;

private:
    Reply apply_to_queue(const Command& command, const uint8_t* payload);
    Reply execute(QueueState& queue, const Command& command, ApplyContext& ctx);
    Reply ensure(const Command& command, const EnsureQueue& operation);
    Reply restart_retention(ClusterTime from);
    Reply drop(const Command& command);
    void remove(QueueState& queue);
    // relocation.cc
    Reply seal(const Command& command);
    Reply adopt(const Command& command, const AdoptQueue& operation, const uint8_t* payload);
    Reply drop_copy(const Command& command);
    Reply repeat(const Command& command, OperationKind kind, std::string_view stored) const;
    static bool is_remembered(const Reply& reply);
    // group_sdk_calls.cc
    SdkAttempt attempt_of(const Command& command) const;
    SdkCall find_sdk_call(const Command& command, SessionId session) const;
    SdkCall claim_sdk_call(const Command& command);
    std::optional<Reply> earlier_reply(const Command& command, std::string_view stored) const;
    Reply apply_sdk_call(const Command& command, const uint8_t* payload);
    SdkCallImage sdk_calls_of(const QueueState& queue) const;
    // To be called after every change of a queue: keeps schedules and the list of ready queues.
    void changed(QueueState& queue);
    void count(QueueState& queue, const Usage& now);
    ApplyContext context(const uint8_t* payload) {
        return {index, time, payload, hash, dead, retired, bounds_, removals_left_};
    }
    // Returns when the queue wants its next turn to be swept.
    template <bool due>
    static ClusterTime deadline(const QueueState& queue) {
        if (queue.data().move) return ClusterTime::never();
        if constexpr (due) return std::max(queue.due_deadline(), queue.due_turn);
        return std::max(queue.excess_deadline(), queue.excess_turn);
    }
    template <bool due>
    auto finder();
    template <bool due>
    void sweep(QueueSchedule& schedule);

    GroupBounds bounds_;
    size_t removals_left_ = 0;
    QueueSchedule due_schedule_;
    QueueSchedule excess_schedule_;
    mutable QueueState* last_found_ = nullptr;
};

}  // namespace quern::queue
