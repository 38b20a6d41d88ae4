// The reference model of one queue: docs/concepts/guarantees.md in the simplest code, with maps and scans. It shares nothing
// with system/queue but the types of commands and labels.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>

#include "system/queue/command.h"

namespace quern::harness {

class ReferenceQueue {
public:
    struct Message {
        uint32_t size_bytes = 0;
        queue::MessageState state = queue::MessageState::ready;
        int64_t due_ms = 0;  // of the lease or delay
        uint32_t epoch = 0;
        int64_t sent_ms = 0;
        int64_t received_ms = 0;
        int64_t first_received_ms = 0;
        std::string group{};
        uint8_t priority = 0;
        uint32_t error_hash = 0;  // of the last error that a consumer has named in this queue; 0: none
        uint64_t body_hash = 0;   // of all but the label
        QueueId source{};         // of which it is a dead letter
        uint32_t lease_changes = 0;
        enum class Leaving : uint8_t { no, dead, redriven } leaving = Leaving::no;
    };
    // The messages of one group and priority.
    using Tenant = std::pair<std::string, uint8_t>;
    struct Service {
        uint64_t ready = 0;
        uint64_t leased = 0;
        // These are moments, which count up.
        uint64_t served = 0;
        uint64_t waits_since = 0;
    };

    // The judges keep the rest of the state.
    struct SeenId {
        std::string group;
        MessageSeq seq;
        int64_t until_ms = 0;
        bool first = false;  // no other group had the id then
    };
    std::map<std::string, std::vector<SeenId>> seen;
    std::map<queue::IdHash, std::vector<std::pair<MessageSeq, Message>>> attempts;  // each message as it was then
    uint64_t batches = 0;
    std::set<MessageSeq> batch;
    struct Redrive {
        uint64_t id = 0;  // 0: none may take messages
        queue::StartRedrive asked{};
        MessageSeq end{};
        int64_t due_ms = 0;
    } redrive;
    std::map<MessageSeq, queue::Choice> origins;  // the source and last error of each dead letter that has arrived
    uint64_t last_share = 0;                      // the newest redrive of which this partition has taken a share
    // The messages of a topic that one subscription has yet to get. None is empty.
    struct Backlog {
        std::map<MessageSeq, bool> pending;  // true: it goes without an envelope
        uint64_t batch = 0;                  // the one in flight; 0: none
    };
    std::map<SubscriptionId, Backlog> backlogs;

    QueueAttributes attributes;
    CatalogueVersion version;
    CatalogueVersion home;
    bool lossless = false;  // its group is at lossless_level
    int64_t retention_from_ms = 0;

    const std::map<MessageSeq, Message>& live() const { return live_; }
    const std::set<MessageSeq>& ready() const { return ready_; }
    const queue::Counters& counters() const { return counters_; }
    // Counts the dead letters and the messages in transit.
    uint64_t leaving() const { return leaving_; }
    MessageSeq next_seq() const { return next_seq_; }
    // Returns the messages that were removed since the last call.
    std::vector<MessageSeq> take_removed() { return std::exchange(removed_, {}); }

    // Removes what is past retention at `now`, then what a lowered maximum leaves no room for. Each removal takes one
    // from `budget`; the rest waits for the next entry.
    void end_old(int64_t now, size_t& budget);
    // Ends leases and delays that are due at `now`. Each takes one from `budget`.
    void end_due(int64_t now, size_t& budget);
    // These return when end_old() and end_due() have work next; INT64_MAX: nothing waits for them.
    int64_t next_old() const;
    int64_t next_due() const { return due_.empty() ? INT64_MAX : due_.begin()->first; }
    // Returns queue_full if there is no room for a message of this size. Where that is allowed, it first removes messages to
    // make room: up to `removals`, which the entry's messages share, but always `removals_each`.
    ErrorCode admit(uint64_t size_bytes, int64_t now, size_t& removals, size_t removals_each, bool of_transfer = false);
    // `message` has its size and what its label says.
    MessageSeq accept(Message message, int64_t delay_ms, int64_t now);
    // With `no` the message is ready again.
    void set_leaving(MessageSeq seq, Message::Leaving leaving);
    void set_error_hash(MessageSeq seq, uint32_t hash) { live_.at(seq).error_hash = hash; }
    void ignore_late_delete() { ++counters_.late_deletes_ignored; }
    void lease_changed(MessageSeq seq) { ++live_.at(seq).lease_changes; }
    const std::map<Tenant, Service>& tenants() const { return tenants_; }
    void lease(MessageSeq seq, int64_t visibility_ms, int64_t now);
    void remove(MessageSeq seq, uint64_t queue::Counters::*gone);
    void set_due(MessageSeq seq, int64_t until_ms, int64_t now);
    uint64_t purge();
    bool past_retention(const Message& m, int64_t now) const {
        return std::max(m.sent_ms, retention_from_ms) + attributes.retention_ms <= now;
    }
    bool is_spared(const Message& m) const {
        return lossless &&
               (m.leaving != Message::Leaving::no || (attributes.fifo && m.state == queue::MessageState::leased));
    }
    bool has_expired(const Message& m, int64_t now) const {
        return past_retention(m, now) && !(is_spared(m) && m.due_ms > now);
    }
    const Message* find(MessageSeq seq) const {
        const auto found = live_.find(seq);
        return found == live_.end() ? nullptr : &found->second;
    }

private:
    void put(MessageSeq seq, Message& m, queue::MessageState state, int64_t due_ms);
    uint64_t& count_of(queue::MessageState state);
    bool over_size() const;
    bool fits(uint64_t size_bytes) const;
    // These return 0 if there is no such message.
    MessageSeq next_to_expire() const;
    MessageSeq next_to_drop() const;
    bool expire_one(int64_t now);

    std::map<MessageSeq, Message> live_;
    std::set<MessageSeq> ready_;
    std::set<std::pair<int64_t, MessageSeq>> due_;
    queue::Counters counters_;
    std::map<Tenant, Service> tenants_;
    uint64_t moment_ = 0;
    uint64_t leased_bytes_ = 0;
    uint64_t leaving_ = 0;
    MessageSeq next_seq_{1};
    std::vector<MessageSeq> removed_;
};

}  // namespace quern::harness
