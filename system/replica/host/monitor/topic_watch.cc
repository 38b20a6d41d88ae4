#include "system/replica/host/monitor/topic_watch.h"

#include "system/metadata/problems.h"

namespace quern::replica {

namespace {

constexpr Duration subscription_stuck_after = Duration::seconds(30);
constexpr Duration refused_publishes_window = Duration::seconds(300);
constexpr Duration topic_full_for = Duration::seconds(30);  // after a refusal

bool is_overdue_delivery(ClusterTime published, ClusterTime time) {
    return published != ClusterTime::never() && time.ms - published.ms >= subscription_stuck_after.to_milliseconds();
}

// A topic keeps a message only while a subscription has yet to get it.
bool has_stuck_subscription(const queue::GroupState::Summary& topic, ClusterTime time) {
    return !topic.receives_paused && is_overdue_delivery(topic.oldest_sent, time);
}

bool refuses_publishes(const std::optional<Instant>& refused_at, Instant now) {
    return refused_at && now - *refused_at < topic_full_for;
}

}  // namespace

TopicWatch::Watched::Watched() : refused(refused_publishes_window) {}

TopicWatch::Watched* TopicWatch::watch(QueueId topic, GroupId group) {
    if (watched_.size() >= watched_max && !watched_.contains(topic)) return nullptr;
    Watched& watched = watched_[topic];
    watched.group = group;
    return &watched;
}

std::optional<queue::GroupState::Summary> TopicWatch::summary(QueueId topic, GroupId group) const {
    const queue::GroupState* state = groups_.led_state(group);
    return state == nullptr ? std::nullopt : state->summary(topic);
}

int64_t TopicWatch::percent_full(GroupId group, const queue::GroupState::Summary& topic) const {
    const queue::Attributes& attributes = *groups_.led_state(group)->attributes(topic.queue);
    const auto percent = [](uint64_t held, uint64_t limit) { return limit == 0 ? 0 : held * 100 / limit; };
    return static_cast<int64_t>(std::max(percent(topic.counters.live(), attributes.queue_messages_max),
                                         percent(topic.counters.live_bytes, attributes.queue_bytes_max)));
}

bool TopicWatch::needs_attention(GroupId group, const queue::GroupState::Summary& topic, ClusterTime time) const {
    return has_stuck_subscription(topic, time) || percent_full(group, topic) >= metadata::topic_filling_percent;
}

void TopicWatch::visit(GroupId group, const queue::GroupState::Summary& topic, ClusterTime time) {
    if (needs_attention(group, topic, time)) watch(topic.queue, group);
}

void TopicWatch::take_news(QueueId topic, const Traffic::QueueNews& news, Instant now) {
    Watched* watched = news.refused + news.unstored == 0 ? nullptr : watch(topic, news.group);
    if (watched == nullptr) return;
    watched->refused_at = now;
    watched->refused.add(now, news.refused + news.unstored);
    watched->lacked_space = news.unstored > 0;
}

void TopicWatch::sweep(Instant now, ClusterTime time) {
    std::erase_if(watched_, [&](const auto& one) {
        const Watched& watched = one.second;
        const auto topic = summary(one.first, watched.group);
        return !topic || !(refuses_publishes(watched.refused_at, now) || needs_attention(watched.group, *topic, time));
    });
}

void TopicWatch::describe_backlogs(GroupId group, QueueId topic, ClusterTime time,
                                   metadata::TopicReport& report) const {
    const std::vector<queue::BacklogStatus> backlogs = groups_.led_state(group)->transfers(topic).backlogs;
    if (backlogs.empty()) return;
    report.stuck = std::ranges::count_if(backlogs, [&](const queue::BacklogStatus& backlog) {
        return report.paused == 0 && is_overdue_delivery(backlog.oldest_sent, time);
    });
    const queue::BacklogStatus& slowest = *std::ranges::min_element(backlogs, {}, &queue::BacklogStatus::first);
    report.backlog = static_cast<int64_t>(slowest.messages);
    report.oldest_ms = std::max<int64_t>(time.ms - slowest.oldest_sent.ms, 0);
    report.obstacle = static_cast<int64_t>(slowest.obstacle);
    if (const std::optional<QueueNames::Subscriber> subscriber = names_.subscriber(topic, slowest.subscription)) {
        report.queue = subscriber->queue;
        report.may_divert = subscriber->has_dead_letter_queue ? 1 : 0;
    }
}

std::vector<metadata::TopicReport> TopicWatch::report(Instant now, ClusterTime time) const {
    std::vector<metadata::TopicReport> reports;
    for (const auto& [id, watched] : watched_) {
        const std::optional<QueueNames::Known> known = names_.find(id);
        const auto topic = summary(id, watched.group);
        if (!known || !topic) continue;
        metadata::TopicReport& report = reports.emplace_back();
        report.name = known->name;
        report.messages = static_cast<int64_t>(topic->counters.live());
        report.percent_full = percent_full(watched.group, *topic);
        report.paused = topic->receives_paused ? 1 : 0;
        const metadata::Shortage shortage = groups_.data(watched.group)->space().shortage(id);
        report.shortage = static_cast<int64_t>(shortage);
        // A topic that lacked space, and has it again, is not full.
        const bool has_recovered = watched.lacked_space && shortage == metadata::Shortage::none;
        if (refuses_publishes(watched.refused_at, now) && !has_recovered) report.refused = watched.refused.total(now);
        describe_backlogs(watched.group, id, time, report);
    }
    return reports;
}

std::map<QueueId, uint64_t> TopicWatch::stuck_topics(ClusterTime time) const {
    std::map<QueueId, uint64_t> stuck;
    for (const auto& [id, watched] : watched_) {
        const auto topic = summary(id, watched.group);
        if (topic && has_stuck_subscription(*topic, time)) stuck[id] = topic->counters.live();
    }
    return stuck;
}

std::vector<QueueId> TopicWatch::topics() const {
    std::vector<QueueId> ids;
    ids.reserve(watched_.size());
    for (const auto& [id, watched] : watched_) ids.push_back(id);
    return ids;
}

}  // namespace quern::replica
