// The end of a TopicRun.
#include <fmt/format.h>

#include "harness/testbed/footprint.h"
#include "harness/testbed/judging.h"
#include "harness/topics/topic_run.h"
#include "system/metadata/validate.h"

namespace quern::harness {

void TopicRun::check(Stage stage) {
    if (stage != Stage::serving || !await_calls()) return;
    sdk_.reset();
    history_.cluster = crew_.first().library().cluster();
    for (auto& client : clients_) client = std::make_unique<client::Client>(client->env(), native_options());
    if (bed_.verdict().good()) settle();
    check_topics(history_, *journal_, bed_.verdict());
    constexpr std::array fates{"topics.delivered", "topics.diverted", "topics.discarded"};
    for (const auto& ending : journal_->endings) ++bed_.tallies()[fates.at(static_cast<size_t>(ending.fate))];
    bed_.tallies()["topics.received"] += history_.received.size();
    for (const Topic& topic : topics_) {
        const auto deleted = administrator_.ask(topic_request(topic.name, wire::DeleteQueueRequest{}),
                                                {ErrorCode::queue_does_not_exist, ErrorCode::unsupported_operation});
        expect(deleted.has_value(), "L15", "the topic " + topic.name + " cannot be deleted");
    }
    delete_queues("fan-", "L15");
    clients_ = {};
}

// A call that its client has given up may still change something, so each round removes the obstacles again.
void TopicRun::settle() {
    const auto unsettled = [this] {
        std::string left;
        for (const Topic& topic : topics_) {
            if (std::string own = settle(topic); left.empty()) left = std::move(own);
        }
        for (Queue& queue : queues_) {
            if (std::string own = settle(queue); left.empty()) left = std::move(own);
        }
        await_calls();
        // While the other clients' messages fill the nodes' memory, deliveries wait for the drain.
        return has_little_memory(bed_.plan()) && is_memory_crowded(bed_.cluster()) ? "" : left;
    };
    supervisor_.eventually("L40", unsettled, Duration::seconds(60), Duration::milliseconds(500));
}

wire::Response TopicRun::status_of(const std::string& name) {
    return call_native(*clients_.front(), topic_request(name, wire::QueueStatusRequest{}));
}

// Returns what still has to happen; empty if nothing.
std::string TopicRun::settle(const Topic& topic) {
    const int64_t requested_ns = bed_.now().ns;
    const wire::Response response = status_of(topic.name);
    const ErrorCode code = response.error.code;
    if (code == ErrorCode::queue_does_not_exist || (code == ErrorCode::unsupported_operation && !topic.id)) return {};
    const auto* status = std::get_if<wire::QueueStatusResponse>(&response.body);
    if (status == nullptr) return topic.name + " has no status: " + response.error.to_string();
    if (status->record.attributes.paused != 0) pause(topic, 0);
    if (!status->transfers.backlogs.empty()) {
        const queue::BacklogStatus& backlog = status->transfers.backlogs.front();
        return fmt::format("{} has {} messages for {} (obstacle: {})", topic.name, backlog.messages,
                           history_.subscribers[backlog.subscription], error_name(backlog.obstacle));
    }
    history_.emptied_ns[status->record.id] = requested_ns;
    check_totals(*status, requested_ns);
    if (status->counters.live() != 0 || status->counters.live_bytes != 0)
        return topic.name + " holds messages that no subscription needs";
    for (const metadata::Subscription& one : status->record.policies->subscriptions) {
        if (one.closed_at) return fmt::format("{} keeps the closing subscription of {}", topic.name, one.queue.name);
    }
    return {};
}

void TopicRun::check_totals(const wire::QueueStatusResponse& status, int64_t requested_ns) {
    using enum TopicJournal::Fate;
    auto& [counts, changed_ns] = journal_->totals[status.record.id];
    const queue::Transfers& said = status.transfers;
    if (changed_ns >= requested_ns || std::tie(said.moved, said.diverted, said.discarded) ==
                                          std::tie(counts[delivered], counts[diverted], counts[discarded]))
        return;
    bed_.found("Q14", fmt::format("{} counts {} delivered, {} diverted and {} discarded; it should be {}, {} and {}",
                                  status.record.name.name, said.moved, said.diverted, said.discarded, counts[delivered],
                                  counts[diverted], counts[discarded]));
}

// A subscribed queue that is missing stays so, and its messages are diverted or discarded.
std::string TopicRun::settle(Queue& queue) {
    const int64_t requested_ns = bed_.now().ns;
    const wire::Response response = status_of(queue.name);
    if (response.error.code == ErrorCode::queue_does_not_exist) {
        if (queue.name.starts_with("fan-dead")) create(queue);
        return {};
    }
    const auto* status = std::get_if<wire::QueueStatusResponse>(&response.body);
    if (status == nullptr) return queue.name + " has no status: " + response.error.to_string();
    const QueueAttributes& attributes = status->record.attributes;
    if (attributes.paused != 0 || metadata::has_size_limit(attributes)) {
        uint32_t mask = 0;
        for (const char* name : {"paused", "queue_messages_max", "queue_bytes_max"})
            mask |= metadata::attribute_bit(name);
        call(request_by_name(queue.name, wire::SetAttributesRequest{{}, mask}), {ErrorCode::queue_does_not_exist},
             nullptr);
    }
    if (!status->record.policies->statements.empty()) forbid(queue, false);
    const queue::Counters& counters = status->counters;
    if (counters.live() != 0) {
        consume_from(queue.name);
        return fmt::format("{} has {} messages", queue.name, counters.live());
    }
    if (counters.dropped + counters.expired == 0) history_.emptied_ns[status->record.id] = requested_ns;
    return {};
}

}  // namespace quern::harness
