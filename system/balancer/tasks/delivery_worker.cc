#include "system/balancer/tasks/delivery_worker.h"

#include <fmt/format.h>

#include <bit>

#include "system/balancer/catalogue_client.h"
#include "system/balancer/routers.h"
#include "system/balancer/tasks/delivery_workers.h"
#include "system/base/planted/planted_bug.h"
#include "system/metadata/authorise.h"
#include "system/metadata/validate.h"

namespace quern::balancer {

namespace {

constexpr uint64_t messages_without_pause = 64;  // so many are worth the commits of a batch
constexpr Duration shortest_interval = Duration::milliseconds(10);
constexpr Duration first_retry_when_full = Duration::milliseconds(5);
constexpr Duration last_retry_when_full = Duration::milliseconds(640);

// It doubles from 10 to 160 ms, so that up to 128 workers together begin at most 800 small batches a second.
Duration delivery_interval(size_t workers) {
    return shortest_interval * static_cast<int64_t>(std::bit_ceil(std::min<size_t>((workers + 7) / 8, 16)));
}

}  // namespace

void DeliveryWorker::start() {
    const metadata::QueueRecord* topic = nullptr;
    context_.catalogue.cache().find_queue(source_.record.id, context_.env.clock.now(), &topic);
    if (topic == nullptr || topic->id != source_.record.id) return read_source();
    take_topic(*topic, context_.catalogue.cache().version());
}

void DeliveryWorker::end() { owner_.on_end(source_.record.id, subscription_id_); }

// A group may have refused a stale record of the topic or of the target.
void DeliveryWorker::read_source() {
    if (target_.record.id) context_.catalogue.forget_queue(target_.record.name);
    target_ = {};
    looked_again_ = false;
    find(wire::FindQueueById{source_.record.id}, [this](const Known* topic) {
        if (topic == nullptr) return end();
        // Many clients may subscribe at once.
        if (topic->record.version > source_.record.version) corrections_ = 0;
        context_.catalogue.learned_queue(topic->record, topic->as_of);
        take_topic(topic->record, topic->as_of);
    });
}

// Keeps only what it needs of the record, which may be large.
void DeliveryWorker::take_topic(const metadata::QueueRecord& topic, CatalogueVersion as_of) {
    metadata::QueueRecord& kept = source_.record;
    kept.name = topic.name;
    kept.group = topic.group;
    kept.attributes = topic.attributes;
    kept.version = topic.version;
    kept.owner = topic.owner;
    kept.home = topic.home;
    source_.as_of = as_of;
    const metadata::Subscription* subscription = topic.find_subscription(subscription_id_);
    subscription_ = subscription == nullptr ? std::nullopt : std::optional(*subscription);
    if (!begin_from_cache()) ask_for_work();
}

void DeliveryWorker::on_work(wire::TransferResponse& answer, ClusterTime now) {
    const bool has_caught_up = work_.batch != 0 && work_.raw.size() == work_.backlog.messages;
    const bool has_batch = take_work(answer, now);
    if (!subscription_) return end();
    if (!has_batch) looked_again_ = false;
    const bool is_paused = (source_.record.attributes.paused & receives_paused) != 0;
    if (has_batch) return resume_batch();
    if (std::exchange(has_slot_, false)) owner_.give_back_slot(source_.record.id, subscription_id_);
    // What has collected during a pause could overflow a queue whose consumers keep up.
    const bool may_pause = has_caught_up && !is_held_ && !context_.options.publish_waits &&
                           !metadata::has_size_limit(target_.record.attributes);
    if (may_pause && work_.backlog.messages < messages_without_pause) return pause(next_interval());
    if (work_.backlog.messages == 0) return on_empty();
    if (is_held_ && retry_after_ > Duration::zero()) return pause(context_.env.clock.now() + retry_after_);
    if (is_held_ || is_paused) return end();
    if (PLANTED(diversion_in_doubt) && std::exchange(is_in_doubt_, false))
        return divert(work_.backlog.last, ErrorCode::queue_does_not_exist);
    if (!begin_from_cache()) check_queue();
}

// A batch costs three commits, which slow down publishes. So a steady flow is collected into fewer batches. All workers
// of a balancer continue at the same instants, and share their commits.
Instant DeliveryWorker::next_interval() const {
    const int64_t interval_ns = delivery_interval(owner_.count()).ns;
    return {(context_.env.clock.now().ns / interval_ns + 1) * interval_ns};
}

void DeliveryWorker::pause(Instant until) {
    is_held_ = false;
    pause_.start(until, [this] {
        if (work_.backlog.messages == 0 && !hurried_) return on_empty();
        if (!begin_from_cache()) ask_for_work();
    });
}

// --- choosing the target

metadata::QueueName DeliveryWorker::target_name(bool diverts) const {
    return diverts ? metadata::QueueName{source_.record.name.account, subscription_->dead_letter_queue}
                   : subscription_->queue;
}

ErrorCode DeliveryWorker::obstacle_of(const metadata::QueueRecord* target, bool diverts) const {
    if (target == nullptr) return ErrorCode::queue_does_not_exist;
    const bool is_allowed =
        target->name == target_name(diverts) &&
        metadata::may_deliver(source_.record.name, *subscription_, *target, diverts, context_.catalogue.time_of_day());
    if (!is_allowed) return ErrorCode::access_denied;
    return (target->attributes.paused & sends_paused) != 0 ? ErrorCode::queue_paused : ErrorCode::ok;
}

void DeliveryWorker::read_target(bool diverts, Found found) {
    find(wire::FindQueue{target_name(diverts)}, [this, found = std::move(found)](const Known* target) mutable {
        if (target != nullptr) context_.catalogue.learned_queue(target->record, target->as_of);
        found(target);
    });
}

bool DeliveryWorker::begin_from_cache() {
    if (!subscription_ || (source_.record.attributes.paused & receives_paused) != 0) return false;
    const metadata::QueueRecord* target = nullptr;
    context_.catalogue.cache().find_queue(subscription_->queue, context_.env.clock.now(), &target);
    if (obstacle_of(target, false) != ErrorCode::ok) return false;
    begin({*target, context_.catalogue.cache().version()}, {});
    return true;
}

// The response that showed the backlog came before this read.
void DeliveryWorker::check_queue() {
    read_target(false, [this, through = work_.backlog.last](const Known* target) {
        const ErrorCode obstacle = obstacle_of(target == nullptr ? nullptr : &target->record, false);
        if (obstacle == ErrorCode::ok) return begin(*target, {});
        if (obstacle == ErrorCode::queue_paused) return note_obstacle(obstacle);
        if (!subscription_->dead_letter_queue.empty()) return divert(through, obstacle);
        if (obstacle == ErrorCode::access_denied) return note_obstacle(obstacle);
        log_failure(obstacle, "discards its messages");
        tell_source(queue::DiscardBacklog{subscription_id_, through});
    });
}

void DeliveryWorker::divert(MessageSeq through, ErrorCode cause) {
    read_target(true, [this, through, cause](const Known* target) {
        const bool is_usable = obstacle_of(target == nullptr ? nullptr : &target->record, true) == ErrorCode::ok;
        if (!is_usable) return note_obstacle(cause);
        log_failure(cause, "diverts its messages to the dead-letter queue");
        begin(*target, through);
    });
}

void DeliveryWorker::log_failure(ErrorCode cause, std::string_view consequence) {
    owner_.failure_log().write(context_.env.clock.now(), LogLevel::info,
                               {"balancer", "delivery_failed", {.queue = source_.record.id.value}},
                               fmt::format("topic {} cannot deliver to queue {} ({}), and {}",
                                           metadata::without_topic_mark(source_.record.name.name),
                                           subscription_->queue.name, error_name(cause), consequence));
}

// An obstacle that the topic knows already costs no log entry.
void DeliveryWorker::note_obstacle(ErrorCode obstacle) {
    on_obstacle(obstacle);
    context_.env.metrics.counter("balancer_batches_held_up_total").add();
    if (obstacle == work_.obstacle) return end();
    tell_source(queue::EndTransfer{.obstacle = obstacle, .subscription = subscription_id_});
}

// A queue that has only just become full may have consumers that keep up, so it is tried again with backoff.
void DeliveryWorker::on_obstacle(ErrorCode obstacle) {
    is_held_ = true;
    const bool is_new = obstacle != work_.obstacle;
    const Duration waited = std::exchange(retry_after_, {});
    if (obstacle == ErrorCode::queue_full && (is_new || waited < last_retry_when_full))
        retry_after_ = is_new ? first_retry_when_full : waited * 2;
    if (retry_after_ > Duration::zero() || (!is_new && waited == Duration::zero())) return;
    context_.env.log.write(
        LogLevel::info, {"balancer", "delivery_held_up", {.queue = source_.record.id.value}},
        fmt::format("topic {} cannot deliver to queue {}: {}", metadata::without_topic_mark(source_.record.name.name),
                    subscription_->queue.name, error_name(obstacle)));
}

// --- one batch

void DeliveryWorker::begin(const Known& target, MessageSeq diverts_through) {
    target_ = target;
    take_slot({.target = target.record.id, .subscription = subscription_id_, .diverts_through = diverts_through});
}

void DeliveryWorker::take_slot(const queue::BeginTransfer& then) {
    next_batch_ = then;
    has_slot_ ? on_slot()
              : owner_.await_slot(source_.record.id, subscription_id_, {source_.record.group, target_.record.group});
}

// If a batch is in flight, the topic shows that one instead of beginning another.
void DeliveryWorker::on_slot() {
    has_slot_ = true;
    tell_source(next_batch_);
}

// Only the batch's target can say what became of it, whatever has happened to the subscription since.
void DeliveryWorker::resume_batch() {
    if (!batch_.empty()) return admit();
    if (std::exchange(looked_again_, true)) return give_up_batch(ErrorCode::corrupt);
    find(wire::FindQueueById{work_.target}, [this](const Known* target) {
        if (target == nullptr) return end_batch();
        target_ = *target;
        take_slot({.target = {}, .subscription = subscription_id_});  // without a target it begins no other batch
    });
}

void DeliveryWorker::offer_batch() {
    const ErrorCode obstacle = obstacle_of(&target_.record, work_.diverts);
    if (obstacle != ErrorCode::ok && !batch_.empty()) return give_up_batch(obstacle);
    queue::AdmitTransfer admission{.source = QueueId(subscription_id_.value),
                                   .batch = work_.batch,
                                   .begun = work_.begun,
                                   .like_sends = !work_.diverts};
    const topic::Sender sender{source_.record.name,
                               source_.record.id,
                               *subscription_,
                               context_.options.cluster,
                               context_.catalogue.time_lead_ms(),
                               signing_cert_url(context_.options)};
    const bool to_fifo_queue = metadata::is_fifo_name(target_.record.name.name);
    std::vector<topic::Copy> copies;
    copies.reserve(batch_.size());
    size_t bytes = 0;
    // Envelopes may be several times as large as their messages, and more than the queue holds would be logged in vain.
    // The rest goes with the next batch.
    const QueueAttributes& room = target_.record.attributes;
    const auto within = [](uint64_t most, uint64_t limit) { return limit == 0 ? most : std::min(most, limit); };
    const size_t count_max = within(std::min(batch_.size(), work_.raw.size()), room.queue_messages_max);
    const size_t bytes_max = within(limits::message_bytes_max, room.queue_bytes_max);
    for (size_t i = 0; i < count_max && bytes < bytes_max; ++i) {
        const topic::Copy& copy =
            copies.emplace_back(topic::copy_for(sender, batch_[i], work_.raw[i] != 0, to_fifo_queue));
        bytes += copy.content.size();
        admission.numbers.push_back(batch_[i].seq);
        admission.entries.push_back({as_bytes(copy.content), copy.body_bytes, 0, copy.label_bytes});
        queue::hash_label(admission.entries.back(), {});
    }
    offer(std::move(admission));
}

void DeliveryWorker::on_failure(const Known& queue) {
    if (!PLANTED(diversion_in_doubt) || &queue != &target_ || subscription_->dead_letter_queue.empty()) return end();
    is_in_doubt_ = true;
    end_batch();
}

// The group has the record in which the subscription is closing, so its backlog stays empty.
void DeliveryWorker::on_empty() {
    if (hurried_) return ask_for_work();
    if (!subscription_->closed_at || PLANTED(closing_subscription_stays)) return end();
    metadata::Command command;
    command.operation =
        metadata::ChangeSubscription{.step = metadata::ChangeSubscription::Step::remove,
                                     .subscription = {.id = subscription_id_, .closed_at = subscription_->closed_at},
                                     .topic = source_.record.id};
    GroupCall::Options options = options_for(metadata_group);
    options.mutates = true;
    call_.query(options, wire::Change{std::move(command)},
                [this](const Result<GroupReply>& /*reply*/) { hurried_ ? ask_for_work() : end(); });
}

}  // namespace quern::balancer
