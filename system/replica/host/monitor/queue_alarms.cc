#include "system/replica/host/monitor/queue_alarms.h"

#include "system/base/number_text.h"
#include "system/metadata/problems.h"

namespace quern::replica {

namespace {

constexpr Duration announcement_pause = Duration::seconds(60);

}  // namespace

bool QueueAlarms::is_silenced(QueueId queue) const {
    const std::optional<QueueNames::Known> known = names_.find(queue);
    return known && known->alert_after_ms == metadata::observed_number_max;
}

bool QueueAlarms::announce(QueueId queue, const char* kind, const std::string& text, ClusterTime time) {
    const std::optional<QueueNames::Known> known = names_.find(queue);
    if (!known) {
        unnamed_.push_back(queue);
        return false;
    }
    const bool is_topic = metadata::is_topic_name(known->name.name);
    const std::string sentence = (is_topic ? "Topic " : "Queue ") + metadata::shown_name(known->name) + text;
    traffic_.events.add({time, std::string(is_topic ? "topic_" : "queue_") + kind, sentence});
    env_.log.write(LogLevel::info, {"host", "queue_alarm"}, sentence);
    return true;
}

void QueueAlarms::update(const std::map<QueueId, uint64_t>& stuck, ClusterTime time) {
    const Instant now = env_.clock.now();
    std::erase_if(announced_stuck_, [&stuck](QueueId queue) { return !stuck.contains(queue); });
    for (const auto& [queue, count] : stuck) {
        if (announced_stuck_.contains(queue)) continue;
        const std::optional<QueueNames::Known> known = names_.find(queue);
        const bool is_topic = known && metadata::is_topic_name(known->name.name);
        const std::string text = " has " + counted_text(count, "message") + " stuck on the way to " +
                                 (is_topic ? "a subscribed queue" : "another queue");
        if (announce(queue, "messages_stuck", text, time)) announced_stuck_.insert(queue);
    }
    std::erase_if(expired_,
                  [&](const auto& one) { return one.second.count.total(now) == 0 || is_silenced(one.first); });
    for (const auto& [queue, count] : traffic_.take_expired()) {
        if (is_silenced(queue) || (expired_.size() >= Traffic::news_max && !expired_.contains(queue))) continue;
        expired_[queue].count.add(now, count);
        expired_[queue].unannounced += count;
    }
    for (auto& [queue, expired] : expired_) {
        if (expired.unannounced == 0 || now < expired.next_announcement) continue;
        const std::string text = " had " + counted_text(expired.unannounced, "message") + " expire unreceived";
        if (!announce(queue, "messages_expired", text, time)) continue;
        expired.unannounced = 0;
        expired.next_announcement = now + announcement_pause;
    }
    if (!unnamed_.empty()) names_.want(std::exchange(unnamed_, {}));
}

void QueueAlarms::add_reports(std::vector<metadata::QueueReport>& reports) const {
    for (const auto& [queue, expired] : expired_) {
        const std::optional<QueueNames::Known> known = names_.find(queue);
        if (!known) continue;
        auto report = std::ranges::find(reports, known->whole, &metadata::QueueReport::id);
        if (report == reports.end()) {
            report = reports.insert(report, {.id = known->whole,
                                             .name = known->name,
                                             .alert_after_ms = known->alert_after_ms,
                                             .consumers_known_ms = metadata::observed_number_max,
                                             .unknown = 1});
        }
        report->expired += expired.count.total(env_.clock.now());
    }
}

}  // namespace quern::replica
