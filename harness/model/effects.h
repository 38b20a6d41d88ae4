// What the judges of all groups share, since no group knows it alone: on which queue a request with a token took effect,
// and where each queue is.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <vector>

#include "harness/model/journal.h"
#include "harness/model/reference_queue.h"
#include "harness/model/token_map.h"
#include "system/base/ids.h"
#include "system/base/state_bounds.h"
#include "system/base/time.h"

namespace quern::harness {

class GroupJudge;
struct TopicJournal;

struct Effects {
    struct Effect {
        QueueId queue;
        ClusterTime time;  // of the entry
    };
    TokenMap<Effect> by_token;
    struct SdkEffect {
        QueueId queue;
        CatalogueVersion record_version;
        ClusterTime time;
        std::vector<MessageSeq> sent;
        uint32_t first_attempt = 0;  // that has had this result; 0: none
    };
    struct SdkInvocation {
        std::vector<SdkEffect> effects;
        uint32_t first_attempt = 0;  // the last one seen
        bool is_shared = false;      // it has had two of them
    };
    std::map<std::pair<UserId, SessionId>, SdkInvocation> of_sdk_calls;
    struct Seal {
        const GroupJudge* judge = nullptr;
        ClusterTime time;
        ReferenceQueue queue;
    };
    std::map<std::pair<QueueId, CatalogueVersion>, Seal> seals;  // by the queue and its move
    struct Place {
        GroupId open_in;               // 0: nowhere
        CatalogueVersion closed_by{};  // the last move that closed it
    };
    std::map<QueueId, Place> places;
    struct Batch {
        QueueId target;
        std::map<MessageSeq, ReferenceQueue::Message> messages{};
        std::optional<queue::AdmitReply> judged{};
        std::set<MessageSeq> taken{};
        QueueId topic{};       // if its source is a subscription
        bool diverts = false;  // to that subscription's dead-letter queue
    };
    std::map<std::pair<QueueId, uint64_t>, Batch> batches;  // by source and number
    std::set<QueueId> dropped;
    Journal journal;
    std::shared_ptr<TopicJournal> topics;  // null: nothing is recorded
    GroupBounds bounds;
    // Returns when the catalogue created a queue; 0 if nobody knows.
    std::function<ClusterTime(QueueId)> created = [](QueueId) { return ClusterTime{}; };
};

}  // namespace quern::harness
