// Adds up what several leaders report of queues.
#include "system/base/quantity.h"
#include "system/base/typed_words.h"
#include "system/metadata/problems.h"

namespace quern::metadata {

namespace {

constexpr int64_t usual_ms = 600'000;

void add_points(std::vector<int64_t>& sum, const std::vector<int64_t>& part, bool longest_counts) {
    if (sum.empty()) sum.resize(part.size());
    for (size_t i = 0; i < std::min(sum.size(), part.size()); ++i)
        sum[i] = longest_counts ? std::max(sum[i], part[i]) : std::min(sum[i] + part[i], observed_number_max);
}

void add_part(QueueReport& sum, const QueueReport& part) {
    using Q = QueueReport;
    // The queue is unserved only while none of its parts hands out anything.
    if (part.ready > 0)
        sum.unserved_ms = sum.ready > 0 ? std::min(sum.unserved_ms, part.unserved_ms) : part.unserved_ms;
    for (const auto field :
         {&Q::ready, &Q::leased, &Q::delayed, &Q::bytes, &Q::sent_per_second, &Q::deleted_per_second, &Q::dead_letters,
          &Q::dead_letters_new, &Q::refused, &Q::late_deletes, &Q::stuck, &Q::expired}) {
        sum.*field = std::clamp(sum.*field + part.*field, -observed_number_max, observed_number_max);
    }
    for (const auto field : {&Q::oldest_ms, &Q::consumers, &Q::shortage})
        sum.*field = std::max(sum.*field, part.*field);
    sum.consumers_known_ms = std::min(sum.consumers_known_ms, part.consumers_known_ms);
    sum.unknown = std::min(sum.unknown, part.unknown);
    add_series(sum.series, part.series);
    for (const ConsumerReport& consumer : part.consumer_list) {
        const auto same = std::ranges::find(sum.consumer_list, consumer.name, &ConsumerReport::name);
        if (same == sum.consumer_list.end()) {
            if (sum.consumer_list.size() < observed_consumers_max) sum.consumer_list.push_back(consumer);
            continue;
        }
        same->leases += consumer.leases;
        same->deleted_per_second += consumer.deleted_per_second;
        same->oldest_lease_ms = std::max(same->oldest_lease_ms, consumer.oldest_lease_ms);
        same->silent_ms = std::min(same->silent_ms, consumer.silent_ms);
    }
}

}  // namespace

void add_series(Series& sum, const Series& part) {
    for (const auto line : {&Series::sent, &Series::deleted, &Series::live}) add_points(sum.*line, part.*line, false);
    for (const auto line : {&Series::commit_p50_us, &Series::commit_p99_us}) add_points(sum.*line, part.*line, true);
}

std::vector<QueueReport> merged_queues(const std::vector<HealthReport>& reports) {
    std::vector<QueueReport> queues;
    std::map<QueueId, size_t> places;
    for (const HealthReport& report : reports) {
        for (const QueueReport& part : report.queues) {
            const auto [place, is_first] = places.emplace(part.id, queues.size());
            is_first ? queues.push_back(part) : add_part(queues[place->second], part);
        }
    }
    std::ranges::sort(queues, [](const QueueReport& a, const QueueReport& b) {
        return std::tie(b.oldest_ms, b.sent_per_second, a.name, a.id) <
               std::tie(a.oldest_ms, a.sent_per_second, b.name, b.id);
    });
    return queues;
}

int64_t alert_after_ms(const QueueRecord& queue) { return tagged_alert_after_ms(queue.tags).value_or(usual_ms); }

std::optional<int64_t> tagged_alert_after_ms(const std::map<std::string, std::string>& tags) {
    const auto tag = tags.find("alert-after");
    if (tag == tags.end()) return usual_ms;
    const std::string_view text = trim_blanks(tag->second);
    if (to_lower_ascii(text) == "never") return observed_number_max;
    // A number without a unit could mean anything.
    const Result<int64_t> milliseconds = parse_duration(text, {}, 0);
    if (!milliseconds) return std::nullopt;
    return std::min(*milliseconds, observed_number_max);
}

}  // namespace quern::metadata
