#include "harness/gateway/ledger.h"

#include <algorithm>

#include "harness/workload/sqs/encoding.h"
#include "system/queue/receipt.h"

namespace quern::harness::gateway {

TrackedMessage& Ledger::add(const consumer::MessageName& name, queue::MessageId id) {
    const auto [found, added] = messages_.try_emplace(id, TrackedMessage{name, id, name.queue});
    if (added) unsettled_[name] = &found->second;
    return found->second;
}

void Ledger::reserve(const consumer::MessageName& name) {
    last_numbers_[name.queue] = std::max(last_numbers_[name.queue], name.number);
}

void Ledger::add_input(const consumer::MessageName& name, queue::MessageId id) { add(name, id); }

consumer::MessageName Ledger::next_name(const std::string& queue) { return {queue, ++last_numbers_[queue]}; }

void Ledger::add_sent(const consumer::MessageName& name, const std::string& message_id) {
    if (const auto id = aws::to_message_id(message_id, cluster_)) add(name, *id);
}

Lease* Ledger::add_received(const std::string& queue, const std::string& message_id, const std::string& receipt) {
    if (Lease* known = find_lease(receipt)) return known;
    const std::optional<queue::MessageId> id = aws::to_message_id(message_id, cluster_);
    const auto receipt_bytes = queue::receipt_from_text(receipt);
    if (!id || !receipt_bytes) return nullptr;
    // It may come from a topic, or from a send whose response was lost in an outage.
    TrackedMessage& message = messages_.contains(*id) ? messages_.at(*id) : add(next_name(queue), *id);
    message.place = queue::message_of_receipt(*receipt_bytes);
    if (message.queue != queue) message.deliveries_at_fault = message.deliveries;
    message.queue = queue;
    unsettled_[message.name] = &message;
    return &(leases_[receipt] = Lease{&message, ++message.deliveries});
}

Lease* Ledger::find_lease(const std::string& receipt) {
    const auto found = leases_.find(receipt);
    return found == leases_.end() ? nullptr : &found->second;
}

TrackedMessage* Ledger::find_message(const std::string& message_id) {
    const std::optional<queue::MessageId> id = aws::to_message_id(message_id, cluster_);
    const auto found = id ? messages_.find(*id) : messages_.end();
    return found == messages_.end() ? nullptr : &found->second;
}

}  // namespace quern::harness::gateway
