#include "system/replica/service/traffic.h"

namespace quern::replica {

static_assert(queue::message_events[0].first == "sent" && queue::message_events[2].first == "deleted");

Traffic::Traffic(Metrics& metrics)
    : waits_(metrics.histogram("message_wait_seconds")),
      receives_(metrics.histogram(labelled("request_seconds", "operation", "receive"))) {
    for (size_t i = 0; i < counters_.size(); ++i)
        counters_[i] = &metrics.counter(labelled("messages_total", "event", queue::message_events[i].first));
}

void Traffic::count(const queue::MessageEvents& happened) {
    for (size_t i = 0; i < counters_.size(); ++i) counters_[i]->add(happened.*queue::message_events[i].second);
}

Traffic::QueueNews* Traffic::news_of(GroupId group, QueueId queue) {
    if (queues_.size() == news_max && !queues_.contains(queue)) return nullptr;
    return &queues_.try_emplace(queue, QueueNews{group}).first->second;
}

void Traffic::note_refused(GroupId group, QueueId queue, uint64_t sends) {
    if (QueueNews* news = sends == 0 ? nullptr : news_of(group, queue)) news->unstored += sends;
}

void Traffic::note_refused(GroupId group, QueueId queue, const std::vector<queue::SendResult>& results) {
    const auto sends = std::ranges::count(results, ErrorCode::queue_full, &queue::SendResult::error);
    if (QueueNews* news = sends == 0 ? nullptr : news_of(group, queue)) news->refused += static_cast<uint64_t>(sends);
}

void Traffic::note_dead_letters(GroupId group, QueueId queue, uint64_t count) {
    if (QueueNews* news = count == 0 ? nullptr : news_of(group, queue)) news->dead_letters += count;
}

void Traffic::note_late_deletes(GroupId group, QueueId queue, CatalogueVersion record_version, uint64_t count) {
    QueueNews* news = count == 0 ? nullptr : news_of(group, queue);
    if (news == nullptr) return;
    if (std::exchange(news->late_deletes_at, record_version) != record_version) news->late_deletes = 0;
    news->late_deletes += count;
}

void Traffic::note_expired(QueueId queue, uint64_t count) {
    if (expired_.size() < news_max || expired_.contains(queue)) expired_[queue] += count;
}

void Traffic::note_purge(Purge purge) {
    // No user gets more places than he leaves free for others.
    const auto user_of = [](const Purge& one) { return std::string_view(one.asker).substr(0, one.asker.find(' ')); };
    const auto held = static_cast<size_t>(std::ranges::count(purges_, user_of(purge), user_of));
    if (purge.messages > 0 && held < news_max - purges_.size()) purges_.push_back(std::move(purge));
}

void Traffic::note_delivered(const std::vector<queue::Delivery>& deliveries, Duration took) {
    receives_.record(took);
    for (const queue::Delivery& delivery : deliveries) {
        if (delivery.receive_count == 1)
            waits_.record(Duration::milliseconds(delivery.first_received.ms - delivery.sent.ms));
    }
}

}  // namespace quern::replica
