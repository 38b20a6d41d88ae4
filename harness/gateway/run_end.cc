#include "harness/gateway/run_end.h"

#include <fmt/format.h>

#include <algorithm>

#include "system/base/duration_text.h"

namespace quern::harness::gateway {

namespace {

using consumer::Status;

// After the last fault, and beyond those that a redrive policy allows.
constexpr uint32_t stuck_deliveries = 5;
constexpr uint32_t stuck_deliveries_in_real_time = 3;
// A run that is neither drained nor stuck is given up after so many settle limits without progress, or after so many
// messages from the workers.
constexpr int64_t settle_limits_max = 8;
constexpr size_t sent_messages_max = 20'000;

std::string duration_words(Duration length) { return typed_duration(length.to_milliseconds()); }

// Explains why a message has left its queue without a delete.
void note_departure(RunState& run, const TrackedMessage& message, const QueueState& queue) {
    const std::string name = message.name.to_string();
    if (queue.attributes.receives_max > 0 && message.deliveries >= queue.attributes.receives_max) {
        run.habits.dead_letters.insert(message.name);
        return run.record(nullptr, consumer::EntryKind::note,
                          fmt::format("{} moves to the dead-letter queue {}", name, queue.dead_letter_queue),
                          {message.name});
    }
    const Duration retention = Duration::milliseconds(queue.attributes.retention_ms);
    if (run.simulated_now() < sim::SimTime{} + retention) return;  // it was purged or moved
    run.record(nullptr, consumer::EntryKind::note, name + " reaches the end of its retention", {message.name});
    if (run.control == nullptr) return;
    run.conclude(Status::inconclusive,
                 fmt::format("{} was not deleted within the retention of {} ({}); raise the retention", name,
                             queue.name, duration_words(retention)));
}

void forget_settled_messages(RunState& run) {
    std::erase_if(run.ledger.unsettled(), [&run](const auto& entry) {
        const TrackedMessage& message = *entry.second;
        if (message.deliveries == 0 || run.cluster->contains(message.place).value_or(true)) return false;
        const QueueState* queue = run.find_queue(message.queue);
        if (queue != nullptr && message.deleted_delivery != message.deliveries) note_departure(run, message, *queue);
        return true;
    });
}

// Until one run has given the workers the time to poll it, such a queue may be the next stage of their work.
bool may_be_polled_later(const RunState& run, const QueueState& queue) {
    return !run.experience.has_looked_for_queues && run.messages_left == 0 && queue.messages > 0 &&
           std::ranges::count(*run.queues, queue.name, &QueueState::dead_letter_queue) == 0;
}

bool has_fault_fired(const RunState& run) { return std::ranges::count(run.matcher.fired(), true) > 0; }

// A worker that has not polled since its last call may still be working, or backing off.
bool is_idle(const RunState& run, const Worker& worker) {
    if (run.is_busy(worker)) return false;
    const Duration silence = run.now() - worker.active;
    if (worker.owes_poll) return silence >= run.silence_limit();
    return !worker.polls_while_working || silence >= run.scenario.work_limit / 8;
}

bool is_drained_and_idle(RunState& run) {
    if (!run.anybody_polled || run.messages_left > 0) return false;
    // A worker may still be working on a message that has been dead-lettered.
    const auto holds_message = [](const Worker& worker) {
        return std::ranges::any_of(worker.leases,
                                   [](const Lease* lease) { return lease->message->deleted_delivery == 0; });
    };
    if (run.is_waiting() && std::ranges::any_of(run.workers, holds_message)) return false;
    if (std::ranges::any_of(run.calls, [](const auto& entry) { return entry.second.stage != Call::Stage::waiting; })) {
        return false;
    }
    if (!std::ranges::all_of(run.workers, [&run](const Worker& worker) { return is_idle(run, worker); })) return false;
    if (std::ranges::none_of(*run.queues,
                             [&run](const QueueState& queue) { return may_be_polled_later(run, queue); })) {
        return true;
    }
    run.experience.has_looked_for_queues = run.now() - run.last_activity >= run.scenario.work_limit;
    return run.experience.has_looked_for_queues;
}

// The other workers drain the queues for one whose poll loop has ended. Runs that only repeat a known failure need not
// allow for backoff.
void judge_poll_loops(RunState& run) {
    if (!run.queues || run.messages_left > 0 || !has_fault_fired(run)) return;
    const Duration limit = run.patience.allows_backoff ? run.silence_limit() : run.settle_limit() / 3;
    for (const Worker& worker : run.workers) {
        if (!worker.owes_poll || !worker.last_call_failed || run.now() - worker.active < limit) continue;
        if (run.is_busy(worker) || worker.state != Worker::State::running) continue;
        run.observed.stopped_polling = true;
        return run.conclude(
            Status::failed,
            fmt::format("worker {} still runs, but has not polled again after a failed call", worker.number));
    }
}

std::string first_message_in(RunState& run, const QueueState& queue) {
    for (const auto& [name, message] : run.ledger.unsettled()) {
        if (message->queue == queue.name && run.cluster->contains(message->place) == true) return name.to_string();
    }
    return "a message in " + queue.name;
}

void judge_deliveries(RunState& run) {
    const uint32_t most = run.wait_ends ? stuck_deliveries_in_real_time : stuck_deliveries;
    for (const auto& [name, message] : run.ledger.unsettled()) {
        const QueueState* queue = run.find_queue(message->queue);
        const uint32_t deliveries = message->deliveries - message->deliveries_at_fault;
        if (queue == nullptr || deliveries < most + queue->attributes.receives_max) continue;
        if (run.cluster->contains(message->place) != true) continue;
        return run.conclude(
            Status::failed,
            fmt::format(
                "{} was neither deleted nor dead-lettered in {} deliveries and {} without a fault (--settle-limit)",
                name.to_string(), deliveries, duration_words(run.settle_limit())));
    }
}

bool was_polled_lately(const RunState& run, const std::string& queue) {
    return std::ranges::any_of(run.workers, [&](const Worker& worker) {
        const bool may_start = worker.state == Worker::State::starting &&
                               worker.start != Worker::Start::after_failed_start &&
                               run.now() - worker.started < run.options.start_limit;
        const auto polled = worker.polled.find(queue);
        return may_start || (polled != worker.polled.end() && run.now() - polled->second < run.silence_limit());
    });
}

void judge_unpolled_queue(RunState& run, const QueueState& queue) {
    if (!run.experience.polled_queues.contains(queue.name)) {
        return run.conclude(Status::inconclusive, "no worker polled the queue " + queue.name);
    }
    for (const Worker& worker : run.workers) {
        if (worker.leases.empty() || !worker.owes_poll || worker.last_call_failed) continue;
        run.observed.still_silent = true;
        return run.conclude(Status::inconclusive,
                            fmt::format("worker {} has been silent for {} while holding {}; if it is slow and not "
                                        "stuck, raise --work-limit",
                                        worker.number, duration_words(run.silence_limit()),
                                        worker.leases.back()->message->name.to_string()));
    }
    run.observed.stopped_polling |= !run.finished;
    run.conclude(
        has_fault_fired(run) ? Status::failed : Status::inconclusive,
        fmt::format("{} was neither deleted nor dead-lettered: no worker has polled {} for {} (--settle-limit)",
                    first_message_in(run, queue), queue.name, duration_words(run.silence_limit())));
}

// A heartbeat that outlives its failed handler keeps the message from ever returning.
void judge_heartbeats(RunState& run) {
    for (const Worker& worker : run.workers) {
        for (const Lease* lease : worker.leases) {
            if (!lease->failed_at || run.now() - *lease->failed_at < run.silence_limit()) continue;
            if (lease->delivery != lease->message->deliveries ||
                lease->extended_at - *lease->failed_at < run.settle_limit() / 2 || lease->ends < run.simulated_now())
                continue;
            run.observed.stopped_polling = true;
            return run.conclude(
                Status::failed,
                fmt::format("worker {} keeps extending the lease of {}, although its handler has failed", worker.number,
                            lease->message->name.to_string()));
        }
    }
}

// With their queues empty, the workers cannot be what keeps a topic from delivering.
void judge_topics(RunState& run) {
    if (run.messages_to_drain() > 0) return;
    for (const PendingDeliveries& pending : run.pending_deliveries) {
        if (pending.obstacle.empty()) continue;
        return run.conclude(Status::inconclusive, fmt::format("the topic {} cannot deliver to the queue {} ({})",
                                                              pending.topic, pending.queue, pending.obstacle));
    }
}

void judge_standstill(RunState& run) {
    judge_heartbeats(run);
    if (run.queues && !run.is_waiting()) {
        judge_deliveries(run);
        judge_topics(run);
    }
    if (run.queues && run.calls_in(Call::Stage::held).empty() && run.calls_in(Call::Stage::hung).empty()) {
        const bool is_quiet = !run.anybody_busy() && run.now() - run.last_activity >= run.silence_limit();
        for (const QueueState& queue : *run.queues) {
            if (!queue.receivable || !run.must_drain(queue.name) || was_polled_lately(run, queue.name)) continue;
            // Workers that keep failing to poll a misspelt queue never become quiet.
            const bool is_overlooked = run.batches == 0 && !run.experience.polled_queues.contains(queue.name);
            if (is_quiet || is_overlooked) judge_unpolled_queue(run, queue);
        }
    }
    const Duration patience = run.settle_limit() * settle_limits_max;
    if (run.now() - run.last_progress >= patience) {
        run.conclude(Status::inconclusive,
                     fmt::format("no message was deleted for {}; raise --settle-limit if that is to be expected",
                                 duration_words(patience)));
    }
}

}  // namespace

void observe_queues(RunState& run) {
    run.queues = run.cluster->queues();
    if (!run.queues) return;
    run.pending_deliveries = run.cluster->pending_deliveries().value_or(std::vector<PendingDeliveries>{});
    uint64_t left = run.messages_to_drain();
    for (const PendingDeliveries& pending : run.pending_deliveries) left += pending.messages;
    if (left < std::exchange(run.messages_left, left)) {
        run.last_progress = run.now();
        forget_settled_messages(run);
    }
}

bool has_neglected_queue(const RunState& run) {
    return run.queues && std::ranges::any_of(*run.queues, [&run](const QueueState& queue) {
               if (!queue.receivable || run.has_taker(queue.name)) return false;
               return run.must_drain(queue.name) || may_be_polled_later(run, queue);
           });
}

void judge_progress(RunState& run) {
    if (!run.anybody_polled) {
        if (run.now() - run.last_progress < run.options.start_limit) return;
        return run.conclude(
            Status::inconclusive,
            fmt::format("no worker polled within {}; a worker must use the endpoint in AWS_ENDPOINT_URL",
                        duration_words(run.options.start_limit)));
    }
    judge_poll_loops(run);
    if (run.finished) return;
    if (run.messages_left > 0) run.drained_since.reset();
    if (run.queues && is_drained_and_idle(run)) {
        const Instant drained = run.drained_since.value_or(run.now());
        run.drained_since = drained;
        const bool may_recover = run.observed.background_work && run.now() - run.last_fault < run.patience.recovery;
        run.finished = run.now() - drained >= run.patience.linger && !may_recover;
    } else if (run.ledger.message_count() > run.scenario.messages.size() + sent_messages_max) {
        run.conclude(
            Status::inconclusive,
            fmt::format("the queues were not drained after {} further messages had been sent", sent_messages_max));
    } else if (run.now() - run.last_progress >= run.settle_limit()) {
        judge_standstill(run);
    }
}

}  // namespace quern::harness::gateway
