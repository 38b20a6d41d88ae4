#include "harness/backups/restored_topics.h"

#include <fmt/format.h>

#include "harness/backups/restore_check.h"
#include "system/sqs/message_id.h"
#include "system/sqs/text.h"

namespace quern::harness {

namespace {

// Follows one subscription's messages through one queue.
class DeliveryCursor {
public:
    DeliveryCursor(Delivered& delivered, const std::string& queue) : bodies_(delivered[queue].bodies) {}

    // Removes the next copy of this message. A raw one is known by its body, and an envelope by its id.
    bool take(const BackedUpMessage& message, bool raw, ClusterId cluster) {
        const Uuid id = sqs::uuid_of(message.id, cluster);
        const std::string mark =
            raw ? std::string(message.bytes.text().substr(0, message.body_bytes)) : sqs::uuid_text(id.high, id.low);
        const auto is_copy = [&](const std::string& body) {
            return raw ? body == mark : body.find(mark) != std::string::npos;
        };
        const auto found = std::find_if(bodies_.begin() + std::min(next_, std::ssize(bodies_)), bodies_.end(), is_copy);
        if (found == bodies_.end()) return false;
        next_ = found - bodies_.begin();
        bodies_.erase(found);
        return true;
    }

private:
    std::vector<std::string>& bodies_;
    std::ptrdiff_t next_ = 0;
};

Result<void> compare_backlog(const backup::Contents& contents, const metadata::QueueRecord& topic,
                             const metadata::Subscription& subscription, const queue::BacklogStatus& left,
                             Delivered& delivered) {
    const std::vector<BackedUpMessage> saved = messages_in(contents, topic);
    const metadata::QueueRecord* target = contents.catalogue().find_queue(subscription.queue);
    const bool may_discard = target == nullptr && subscription.dead_letter_queue.empty();
    const bool is_unseen = subscription.queue.account != metadata::default_account;
    // Subscriptions may share a dead-letter queue. One that cannot divert must not claim another's copy there.
    const bool may_divert =
        target == nullptr || is_unseen || !subscription.may_send || !target->policies->statements.empty();
    const std::string dead_letter_queue = may_divert ? subscription.dead_letter_queue : "";
    DeliveryCursor in_queue(delivered, subscription.queue.name);
    DeliveryCursor diverted(delivered, dead_letter_queue);
    uint64_t waiting = 0;
    for (size_t i = 0; i < saved.size(); ++i) {
        const BackedUpMessage& message = saved[i];
        const auto recipient =
            std::ranges::find(message.recipients, subscription.id, &queue::SavedRecipient::subscription);
        if (recipient == message.recipients.end()) continue;
        if (left.first && i + 1 >= left.first.value) {
            ++waiting;
        } else if (!may_discard && !in_queue.take(message, recipient->raw, contents.manifest().cluster) &&
                   !diverted.take(message, recipient->raw, contents.manifest().cluster) && !is_unseen &&
                   !delivered[subscription.queue.name].take_drop() && !delivered[dead_letter_queue].take_drop()) {
            return wrong(fmt::format("has lost message {}, or delivered it out of order", message.id.seq.value));
        }
    }
    if (waiting != left.messages) return wrong(fmt::format("has {} messages waiting, not {}", left.messages, waiting));
    const bool has_reason = left.obstacle != ErrorCode::ok || (topic.attributes.paused & receives_paused) != 0;
    return waiting == 0 || has_reason ? Result<void>() : wrong("does not deliver its backlog");
}

}  // namespace

bool is_subscribed(const backup::Contents& contents, const metadata::QueueName& queue) {
    for (const metadata::QueueRecord* topic :
         contents.catalogue().list_queues(std::string(metadata::all_accounts), {metadata::topic_mark}, "", SIZE_MAX)) {
        for (const metadata::Subscription& one : topic->policies->subscriptions) {
            if (one.queue == queue || metadata::QueueName{topic->name.account, one.dead_letter_queue} == queue)
                return true;
        }
    }
    return false;
}

bool is_restored_topic(const metadata::QueueRecord& was, const metadata::QueueRecord& is) {
    const auto without_closing = [](metadata::QueuePolicies policies) {
        std::erase_if(policies.subscriptions,
                      [](const metadata::Subscription& one) { return one.closed_at.value != 0; });
        return policies;
    };
    return is.attributes == was.attributes && is.tags == was.tags &&
           without_closing(*is.policies) == without_closing(*was.policies);
}

Result<void> compare_backlogs(RestoreSite& site, const backup::Contents& contents, Delivered delivered) {
    for (const metadata::QueueRecord* topic : contents.catalogue().queues_after({}, SIZE_MAX)) {
        if (!topic->is_topic() || topic->state != metadata::QueueStateKind::active ||
            topic->name.account != metadata::default_account)
            continue;
        const std::string name = backup::kind_and_name(topic->name);
        const auto status =
            request_to<wire::QueueStatusResponse>(site.calls(), topic->name.name, wire::QueueStatusRequest{});
        if (!status) return wrong(fmt::format("the restored {} cannot be read: {}", name, status.error().to_string()));
        const std::vector<queue::BacklogStatus>& backlogs = status->transfers.backlogs;
        for (const metadata::Subscription& subscription : topic->policies->subscriptions) {
            const auto left = std::ranges::find(backlogs, subscription.id, &queue::BacklogStatus::subscription);
            const Result<void> same = compare_backlog(
                contents, *topic, subscription, left != backlogs.end() ? *left : queue::BacklogStatus{}, delivered);
            if (!same)
                return wrong(fmt::format("subscription {} of the restored {} {}", subscription.id.value, name,
                                         same.error().detail));
        }
        for (const queue::BacklogStatus& backlog : backlogs) {
            if (status->record.find_subscription(backlog.subscription) == nullptr)
                return wrong(fmt::format("the restored {} has a backlog without a subscription", name));
        }
    }
    for (const auto& [queue, gained] : delivered) {
        if (!gained.bodies.empty()) return wrong(fmt::format("the restored queue {} has gained a message", queue));
    }
    return {};
}

}  // namespace quern::harness
