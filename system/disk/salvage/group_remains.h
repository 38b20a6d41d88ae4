// What is left of the queues of one data group.
//
// Up to the first lost entry, the log is applied as a node would. That entry may have sent messages, so the numbers of
// later ones are unknown, and a delete could hit the wrong one. From there on, every message in the log is kept, and only
// deletes of older messages and of whole queues take effect. So a message may come again, but none vanishes.
#pragma once

#include <set>

#include "system/disk/salvage/group_history.h"
#include "system/queue/routes.h"
#include "system/queue/snapshot/group_cut.h"
#include "system/wire/command_codec.h"

namespace quern::disk {

struct KeptMessage {
    queue::SavedMessage message;  // without its content
    BodyRef content;
};

// Messages that left a queue in one batch. They are kept in case the target's surviving log ends before their arrival.
struct Departure {
    QueueId target;
    uint64_t batch = 0;
    ClusterTime begun;
    std::vector<KeptMessage> messages{};
    // A topic's batch has these instead: the numbers in QueueRemains::delivered, and whether each message went raw.
    SubscriptionId subscription{};
    std::vector<std::pair<MessageSeq, bool>> deliveries{};
};

// What one group knows of one queue. While a queue moves, two groups do.
struct QueueRemains {
    Shared<queue::QueueData> state{};  // the last one that is known exactly; may be null
    ClusterTime time{};                // of that state
    bool lacks_contents = false;       // they came with a lost entry
    Shared<queue::QueueData> precopy{};
    std::optional<QueueAttributes> attributes{};  // the newest ones
    CatalogueVersion version{};                   // of those
    std::vector<Departure> departures{};
    std::map<MessageSeq, KeptMessage> delivered{};  // of a topic's departures: once each, and without recipients
    // These two came after a lost entry.
    std::set<MessageSeq> deleted{};
    std::vector<KeptMessage> later{};

    bool is_topic() const;
    // True if this `state` is a later one of the queue than that of `other`.
    bool is_ahead_of(const QueueRemains& other) const;
    // Returns the last batch of `source` that `state` has judged; null if there is none.
    const queue::Arrival* arrival_from(QueueId source) const;
    // Visits the messages of `state` that were not deleted, oldest first.
    void visit(QueueId id, const std::function<void(const KeptMessage&)>& visitor) const;
};

class GroupRemains final : public Replayed {
public:
    bool start_from(const std::vector<Buffer>& chunks) override;
    bool apply(LogIndex index, const Buffer& payload) override;
    void skip() override { finish(); }
    ClusterTime time() const override { return time_; }

    // Ends the exact replay. The functions below need that.
    void finish();
    const std::map<QueueId, QueueRemains>& queues() const { return queues_; }
    // Returns how many deletes of a message had no effect, since an entry before them is lost.
    uint64_t deletes_ignored() const { return deletes_ignored_; }
    uint64_t purges_ignored() const { return purges_ignored_; }

private:
    struct Entry {
        LogIndex index;
        const uint8_t* payload = nullptr;
    };
    void apply_exactly(queue::GroupState& state, const queue::Command& command, const uint8_t* payload);
    void apply_after_loss(const queue::Command& command, const Entry& entry);
    void keep(QueueId id, const queue::SendEntry& sent, QueueId source, const Entry& entry,
              std::span<const queue::Recipient> recipients = {});
    void keep_sent(QueueId id, const queue::Send& send, const Entry& entry);
    void adopt(QueueId id, const queue::AdoptQueue& adoption, const Entry& entry);

    std::optional<queue::GroupState> exact_{std::in_place};  // until finish()
    std::map<QueueId, QueueRemains> queues_;
    wire::CommandBatch batch_;
    ClusterTime time_;
    uint64_t deletes_ignored_ = 0;
    uint64_t purges_ignored_ = 0;
};

}  // namespace quern::disk
