#include "harness/gateway/pacing.h"

#include <algorithm>

#include "harness/gateway/calls.h"
#include "harness/gateway/faults.h"
#include "harness/gateway/run_end.h"
#include "harness/gateway/sqs_response.h"
#include "system/base/prng.h"

namespace quern::harness::gateway {

namespace {

constexpr Duration pace_slice = Duration::milliseconds(10);
constexpr Duration skip_step = Duration::milliseconds(100);
// If this process was suspended, no lease expires for it.
constexpr Duration followed_step_max = Duration::seconds(1);
// Keeps a consumer that polls again at once from spinning.
constexpr Duration early_response_pause = Duration::milliseconds(50);
// A consumer may sleep or exit after an empty response, so a poll waits a little longer for its turn.
constexpr Duration poll_extension = Duration::seconds(5);

// Waiting polls count as polling now.
void update_workers(RunState& run) {
    for (const auto& [id, call] : run.calls) {
        if (call.worker == nullptr || !call.is_poll() || call.caller_gone || call.hold ||
            call.stage == Call::Stage::hung)
            continue;
        call.worker->polled[call.request->queue] = run.now();
    }
    for (Worker& worker : run.workers) {
        std::erase_if(worker.retries_due, [&run](const auto& due) { return run.now() >= due.second; });
        if (run.is_busy(worker) || run.has_call(worker, Call::Stage::forwarded)) continue;
        for (Lease* lease : worker.leases) lease->abandoned |= lease->holds == 0;
    }
}

// All workers must have started. In serial delivery the previous batch must be finished, too.
bool may_serve_workers(const RunState& run) {
    if (run.phase != RunState::Phase::work) return false;
    if (run.control == nullptr) return true;
    const bool serial = run.scenario.delivery == consumer::Delivery::serial;
    if (serial && !run.forwarder.is_idle()) return false;
    return std::ranges::none_of(run.workers, [&](const Worker& worker) {
        return (serial || worker.state == Worker::State::starting) && run.is_busy(worker);
    });
}

// Without a leader the poll is forwarded, so that the caller sees the outage.
bool may_serve(const RunState& run, const Call& poll, bool serves_workers) {
    const QueueState* queue = run.find_queue(poll.request->queue);
    if (run.queues && !poll.must_ask && (queue == nullptr || !queue->receivable)) return false;
    if (poll.worker == nullptr) return true;
    if (!serves_workers || poll.worker->state != Worker::State::running) return false;
    // A paused worker's other threads get messages only if nobody else would.
    return !run.has_call(*poll.worker, Call::Stage::held) || !run.has_taker(poll.request->queue);
}

int64_t choose_batch_size(const RunState& run, const Call& poll) {
    const int64_t most = poll.request->poll.messages_max;
    if (poll.worker == nullptr || run.control == nullptr) return most;
    if (run.delivers_singly) return 1;
    // Two workers race only if they go through the same batch.
    for (const auto& [id, held] : run.calls) {
        if (held.hold && held.is_poll() && held.hold->match.action.kind == consumer::ActionKind::overlap) {
            return std::clamp<int64_t>(std::ssize(held.leases), 1, most);
        }
    }
    // The fixed scenarios have seed 1 and aim at the first message, whose fault a larger batch would spread.
    if (run.batches == 0 && run.scenario.seed % 2 == 1) return 1;
    // A handler must also fail in the middle of a batch.
    if (run.batches == 1 && run.scenario.seed % 2 == 1 && run.relay) return std::min<int64_t>(most, 3);
    Prng random(mix64(run.scenario.seed) + run.batches);
    const int64_t limit = random.chance(1, 2) ? most : std::min<int64_t>(most, 3);
    return 1 + static_cast<int64_t>(random.below(static_cast<uint64_t>(limit)));
}

// Workers take turns. Returns false if no poll can be served.
bool serve_next_poll(RunState& run) {
    const auto rank = [](const Call& call) { return call.worker == nullptr ? 0 : call.worker->served_at; };
    const bool serves_workers = may_serve_workers(run);
    Call* next = nullptr;
    for (auto& [id, call] : run.calls) {
        if (call.stage != Call::Stage::waiting || !may_serve(run, call, serves_workers)) continue;
        if (next == nullptr || rank(call) < rank(*next)) next = &call;
    }
    if (next == nullptr) return false;
    SqsRequest& request = *next->request;
    int64_t size = choose_batch_size(run, *next);
    if (const auto found = run.invocations.find(request.invocation); found != run.invocations.end()) {
        if (found->second.batch_size == 0) found->second.batch_size = size;
        size = found->second.batch_size;
    }
    request.set("MaxNumberOfMessages", size);
    request.set("WaitTimeSeconds", 0);
    next->must_ask = false;
    forward(run, *next);
    return true;
}

// Returns how long the poll waits before its empty response.
Duration patience_of(const RunState& run, const Call& poll, bool workers_needed_elsewhere) {
    const QueueState* queue = run.find_queue(poll.request->queue);
    const int64_t usual_ms = queue == nullptr ? 0 : queue->attributes.receive_wait_ms;
    const Duration asked =
        Duration::milliseconds(poll.request->poll.wait_s ? *poll.request->poll.wait_s * 1000 : usual_ms);
    if (run.control == nullptr) return asked;
    if (poll.worker == nullptr) {
        const bool is_final =
            run.phase == RunState::Phase::stopped && queue != nullptr && queue->messages == queue->in_flight;
        return is_final ? std::min(asked, early_response_pause) : asked;
    }
    if (run.phase == RunState::Phase::stopped || poll.worker->state == Worker::State::stopping)
        return early_response_pause;
    // A consumer that collects a batch starts to work when a poll comes back empty.
    if (std::ranges::any_of(poll.worker->leases, [](const Lease* lease) { return !lease->abandoned; })) {
        return std::min(asked, run.scenario.work_limit / 4);
    }
    if (queue != nullptr && queue->receivable) return asked + poll_extension;
    if (workers_needed_elsewhere) return std::min(asked, early_response_pause);
    return queue == nullptr || queue->messages == 0 ? asked : asked + poll_extension;
}

void end_expired_polls(RunState& run) {
    const bool needed_elsewhere = has_neglected_queue(run);
    for (const ConnectionId id : run.calls_in(Call::Stage::waiting)) {
        Call& poll = run.calls.at(id);
        if (run.now() - poll.arrived >= patience_of(run, poll, needed_elsewhere)) {
            respond(run, poll, empty_receive(*poll.request));
        }
    }
}

bool is_delivery_imminent(const RunState& run) {
    return run.queues && std::ranges::any_of(*run.queues, [&run](const QueueState& queue) {
               return queue.receivable && run.has_taker(queue.name);
           });
}

// Returns the latest time that a hold or a request to advance waits for.
sim::SimTime awaited_time(const RunState& run) {
    sim::SimTime target;
    for (const auto& [id, call] : run.calls) {
        if (call.hold) target = std::max(target, call.hold->leases_end);
    }
    for (const RunState::Advance& advance : run.advances) target = std::max(target, advance.until);
    return target;
}

// Returns the time up to which skipping is of use.
sim::SimTime skip_target(const RunState& run) {
    const sim::SimTime target = awaited_time(run);
    if (run.control == nullptr) return target;
    if (!run.queues || !run.forwarder.is_idle()) return sim::SimTime::never();
    // A message that is waiting for a poll must not reach the end of its retention.
    const bool awaits_poll = std::ranges::any_of(
        *run.queues, [&run](const QueueState& queue) { return queue.receivable && run.must_drain(queue.name); });
    return run.messages_to_drain() > 0 && !awaits_poll ? sim::SimTime::never() : target;
}

bool skip_time(RunState& run) {
    if (run.phase != RunState::Phase::work || run.finished || run.anybody_busy()) return false;
    if (run.forwarder.is_idle() && is_delivery_imminent(run)) return false;
    const Duration wanted = skip_target(run) - run.simulated_now();
    if (wanted <= Duration::zero()) return false;
    if (run.is_waiting() && !(run.patience.skips_pauses && run.simulated_now() < awaited_time(run))) return false;
    for (Worker& worker : run.workers) {
        // A lease that expires while its holder backs off is a consequence of the fault, not of the work limit.
        if (worker.last_call_failed) continue;
        for (Lease* lease : worker.leases) lease->overtaken |= lease->abandoned;
    }
    const sim::SimTime before = run.simulated_now();
    run.forwarder.run_for(std::min(wanted, skip_step));
    const Duration step = run.simulated_now() - before;
    run.skipped = run.skipped + step;
    run.observed.skipped = run.observed.skipped + step;
    return true;
}

void finish_advances(RunState& run) {
    if (run.advances.empty() || run.anybody_busy() || !run.forwarder.is_idle()) return;
    std::erase_if(run.advances, [&run](const RunState::Advance& advance) {
        if (run.simulated_now() < advance.until) return false;
        run.server.respond(advance.connection, http::plain(200, "ok"));
        return true;
    });
}

}  // namespace

void follow_real_time(RunState& run) {
    const Instant now = run.now();
    run.cluster->run_for(std::min(now - std::exchange(run.followed, now), followed_step_max));
}

bool pace(RunState& run) {
    follow_real_time(run);
    const Instant end = run.now() + pace_slice;
    bool more = true;
    while (more && run.now() < end) {
        collect_responses(run);
        observe_queues(run);
        update_workers(run);
        release_due_calls(run);
        if (serve_next_poll(run) || run.forwarder.has_completed()) continue;
        finish_advances(run);
        end_expired_polls(run);
        if (run.control != nullptr && run.phase == RunState::Phase::work && !run.finished) judge_progress(run);
        more = skip_time(run);
    }
    return more;
}

}  // namespace quern::harness::gateway
