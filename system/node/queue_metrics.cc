#include "system/node/queue_metrics.h"

#include <fmt/format.h>

#include "system/http/fields.h"
#include "system/io/neighbourhood.h"
#include "system/node/topic_metrics.h"
#include "system/queue/counter_table.h"
#include "system/replica/host/monitor/reporter.h"

namespace quern::node {

namespace {

constexpr queue::QueueMetric oldest_metric{"queue_oldest_seconds", "Age of the queue's oldest message."};
constexpr queue::QueueMetric consumers_metric{
    "queue_consumers", "Keys and addresses that hold leases or tried to receive in the last minute."};
constexpr size_t copies_max = 4;  // of a page in one turn; further visitors wait for the next reading

// Returns the metrics in the order of the page.
std::vector<queue::QueueMetric> queue_metric_families() {
    std::vector families{queue::messages_metric, queue::events_metric, oldest_metric, queue::bytes_metric,
                         consumers_metric};
    for (const queue::CounterInfo& info : queue::counter_table) {
        if (std::ranges::count(families, info.metric.name, &queue::QueueMetric::name) == 0)
            families.push_back(info.metric);
    }
    return families;
}

// Returns where a list of all accounts goes on. The catalogue ignores a prefix there, so this skips the names of the
// account that cannot have it. '~' sorts after all characters of a name.
std::string position_after(const metadata::QueueName& last, std::string prefix) {
    if (last.name.starts_with(prefix)) return last.in_full();
    if (last.name > prefix || prefix.find_first_of(":;") != std::string::npos) return last.account + ":~";
    --prefix.back();
    return last.account + ':' + std::max(last.name, prefix + '~');
}

}  // namespace

http::Response metrics_page(const Metrics& metrics) {
    return {200, "text/plain; version=0.0.4; charset=utf-8", {}, metrics.to_prometheus()};
}

void QueueMetrics::answer(replica::ReplicaHost& host, Page page, std::string_view query, const Endpoint& from,
                          http::Reply reply) {
    std::string address = neighbourhood(from.host);
    if (waiting_.size() >= 16 * waiting_max ||
        std::cmp_greater_equal(std::ranges::count(waiting_, address, &Waiting::address), waiting_max))
        return reply(http::plain(503, "Too many requests are waiting for this page; try again."));
    const std::optional<http::Fields> fields = http::parse_fields(query);
    if (!fields) return reply(http::plain(400, "The query has invalid percent-encoding or too many fields."));
    Selection selection{std::string(http::find_field(*fields, "account").value_or("")),
                        std::string(http::find_field(*fields, "prefix").value_or("")), page};
    const bool of_topics = page == Page::topics;
    if (selection.account.size() > limits::queue_name_bytes_max ||
        selection.prefix.size() > (of_topics ? limits::topic_name_bytes_max : limits::queue_name_bytes_max))
        return reply(
            http::plain(400, fmt::format("No {} has such an account or prefix.", of_topics ? "topic" : "queue")));
    if (of_topics) selection.prefix.insert(0, 1, metadata::topic_mark);
    waiting_.push_back({std::move(address), selection, std::move(reply)});
    if (reading_ != nullptr) return;
    reading_ = std::make_unique<Reading>(Reading{host, std::move(selection)});
    read_page();
}

void QueueMetrics::finish(const http::Response& response) {
    replica::ReplicaHost& host = reading_->host;
    const Selection read = std::exchange(reading_, {})->selection;
    size_t copies = 0;
    for (Waiting& one : std::exchange(waiting_, {})) {
        if (one.selection == read && copies < copies_max) {
            ++copies;
            one.reply(response);
        } else {
            waiting_.push_back(std::move(one));
        }
    }
    if (waiting_.empty()) return;
    reading_ = std::make_unique<Reading>(Reading{host, waiting_.front().selection});
    read_page();
}

void QueueMetrics::read_page() {
    ++reading_->pages;
    const Selection& selection = reading_->selection;
    wire::ListQueues list;
    list.account = selection.spans_accounts() ? metadata::all_accounts : selection.account;
    list.prefix = selection.prefix;
    list.after = reading_->after;
    list.with_places = true;
    reading_->host.catalogue_calls().ask(
        list, guard_.wrap([this](Result<wire::QueryReply> reply) { on_page(std::move(reply)); }));
}

void QueueMetrics::on_page(Result<wire::QueryReply> reply) {
    const auto* page = reply ? std::get_if<wire::QueueListAnswer>(&reply->answer) : nullptr;
    if (page == nullptr) return finish(http::plain(503, "The catalogue cannot be read at the moment."));
    if (!page->records.empty() && page->records.front().group == metadata_group)
        return finish(
            http::plain(503, "The catalogue's leader runs an older version that does not report where queues are."));
    const Selection& selection = reading_->selection;
    const bool of_topics = selection.page == Page::topics;
    for (const metadata::QueueRecord& record : page->records) {
        if (record.is_topic() != of_topics || !record.name.name.starts_with(selection.prefix)) continue;
        if (reading_->queues >= queues_max) {
            reading_->left_out = true;
        } else {
            of_topics ? add_listed_topic(record) : add(record);
        }
    }
    if (!page->records.empty()) {
        const metadata::QueueName& last = page->records.back().name;
        reading_->after = !selection.spans_accounts() ? last.name
                          : of_topics                 ? last.in_full()
                                                      : position_after(last, selection.prefix);
    }
    reading_->has_more = page->more;
    go_on();
}

void QueueMetrics::go_on() {
    const bool has_room = reading_->queues < queues_max;
    if (has_room && !reading_->unfetched.empty()) {
        return reading_->host.catalogue_calls().ask(
            wire::FindQueueById{reading_->unfetched.back()},
            guard_.wrap([this](Result<wire::QueryReply> reply) { on_topic(std::move(reply)); }));
    }
    if (has_room && reading_->has_more && reading_->pages < pages_max) return read_page();
    reading_->left_out = reading_->left_out || reading_->has_more || !reading_->unfetched.empty();
    finish(response());
}

void QueueMetrics::on_topic(Result<wire::QueryReply> reply) {
    const auto* answer = reply ? std::get_if<wire::QueueAnswer>(&reply->answer) : nullptr;
    if (answer == nullptr) return finish(http::plain(503, "The catalogue cannot be read at the moment."));
    reading_->unfetched.pop_back();
    if (answer->record) add_topic(*answer->record);
    go_on();
}

http::Response QueueMetrics::response() const {
    const bool of_topics = reading_->selection.page == Page::topics;
    Metrics whole;
    whole.gauge(of_topics ? "topics_left_out" : "queues_left_out").set(reading_->left_out ? 1 : 0);
    http::Response page = metrics_page(whole);
    for (const queue::QueueMetric& family : of_topics ? topic_metric_families() : queue_metric_families()) {
        page.body += fmt::format("# HELP quern_{0} {1}\n# TYPE quern_{0} {2}\n", family.name, family.help,
                                 family.name.ends_with("_total") ? "counter" : "gauge");
        if (const auto lines = reading_->lines.find(family.name); lines != reading_->lines.end())
            page.body += lines->second;
    }
    return page;
}

std::string QueueMetrics::labels_of(const metadata::QueueName& name) const {
    std::string labels = fmt::format("{}=\"{}\"", metadata::is_topic_name(name.name) ? "topic" : "queue",
                                     metadata::without_topic_mark(name.name));
    const Selection& selection = reading_->selection;
    if (!selection.spans_accounts() || (selection.account.empty() && name.account == metadata::default_account))
        return labels;
    labels += fmt::format(",account=\"{}\"", metadata::without_region(name.account));
    if (name.has_region()) labels += fmt::format(",region=\"{}\"", name.account.substr(0, name.account.find(':')));
    return labels;
}

// Each part of a queue has series of its own, so that its counters do not jump when a part's leader changes.
void QueueMetrics::add(const metadata::QueueRecord& record) {
    replica::ReplicaHost& host = reading_->host;
    const auto add_part = [&](QueueId id, const queue::GroupState* state) {
        const auto summary = state == nullptr ? std::nullopt : state->summary(id);
        if (!summary) return;
        ++reading_->queues;
        const std::string labels =
            labels_of(record.name) + (id == record.id ? "" : fmt::format(",part=\"{}\"", id.value));
        const auto line = [&](const queue::QueueMetric& metric, std::string_view counter, uint64_t value) {
            const std::string more = metric.label.empty() ? "" : fmt::format(",{}=\"{}\"", metric.label, counter);
            fmt::format_to(std::back_inserter(reading_->lines[metric.name]), "quern_{}{{{}{}}} {}\n", metric.name,
                           labels, more, value);
        };
        for (const queue::CounterInfo& info : queue::counter_table) {
            // Counters::deleted includes the messages that were moved to another queue.
            const bool includes_moved = info.member == &queue::Counters::deleted;
            const uint64_t moved = includes_moved ? state->transfers(id).moved : 0;
            line(info.metric, info.name, summary->counters.*info.member - moved);
            if (includes_moved) line(info.metric, "moved", moved);
        }
        const ClusterTime now = host.reporter().time();
        line(oldest_metric, {}, static_cast<uint64_t>(now.ms - std::min(summary->oldest_sent, now).ms) / 1000);
        line(consumers_metric, {}, host.consumers().count(id, env_.clock.now()));
    };
    add_part(record.id, host.led_state(record.group));
    for (size_t part = 1; part < record.parts.all.size(); ++part) {
        for (const auto& [group, replica] : host.groups()) add_part(record.parts.all[part].id, host.led_state(group));
    }
}

void QueueMetrics::add_listed_topic(const metadata::QueueRecord& listed) {
    const queue::GroupState* state = reading_->host.led_state(listed.group);
    const auto summary = state == nullptr ? std::nullopt : state->summary(listed.id);
    if (!summary) return;
    if (summary->counters.live() == 0) return add_topic(listed);
    const metadata::QueueRecord* whole = reading_->host.catalogue().find_queue(listed.id);
    whole != nullptr ? add_topic(*whole) : reading_->unfetched.push_back(listed.id);
}

void QueueMetrics::add_topic(const metadata::QueueRecord& record) {
    replica::ReplicaHost& host = reading_->host;
    const queue::GroupState* state = host.led_state(record.group);
    if (state == nullptr || !state->has_queue(record.id)) return;
    const std::string labels = labels_of(record.name);
    const auto line = [&](const queue::QueueMetric& metric, std::string_view more, uint64_t value) {
        fmt::format_to(std::back_inserter(reading_->lines[metric.name]), "quern_{}{{{}{}}} {}\n", metric.name, labels,
                       more, value);
    };
    reading_->queues += 1 + add_topic_series(record, *state, host.reporter().time(), line);
}

}  // namespace quern::node
