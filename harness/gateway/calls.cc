#include "harness/gateway/calls.h"

#include <fmt/format.h>

#include <algorithm>

#include "harness/gateway/call_results.h"
#include "harness/gateway/faults.h"
#include "harness/gateway/relayed_calls.h"
#include "harness/gateway/sqs_response.h"

namespace quern::harness::gateway {

namespace {

constexpr size_t invocations_max = 10'000;
// SDKs sleep for up to 1, 2, 4, … seconds between attempts, and at most for 20.
constexpr int64_t sdk_backoff_s_max = 20;
// Without faults a topic needs a fraction of this to deliver.
constexpr Duration usual_delivery_time = Duration::milliseconds(200);

Call& add_call(RunState& run, ConnectionId id, Worker* worker) {
    Call& call = run.calls[id];
    call.id = id;
    call.worker = worker;
    call.arrived = run.now();
    return call;
}

consumer::EventEntry event_entry(const Lease* lease, const std::string& queue) {
    return lease == nullptr ? consumer::EventEntry{{queue, 0}}
                            : consumer::EventEntry{lease->message->name, lease->delivery};
}

void describe_event(RunState& run, Call& call, Invocation& invocation) {
    const SqsRequest& request = *call.request;
    consumer::Event& event = call.event.emplace();
    event.kind = *request.event;
    event.batch = request.is_batch;
    event.worker = call.worker == nullptr ? 0 : call.worker->number;
    event.by_producer =
        call.worker == nullptr && consumer::is_sending(event.kind) && run.phase == RunState::Phase::produce;
    if (event.kind == consumer::EventKind::receive) {
        event.entries = {event_entry(nullptr, request.queue)};
        call.must_ask = invocation.batch_size != 0 || request.poll.has_attempt_id;
    } else if (consumer::is_sending(event.kind)) {
        while (invocation.sent.size() < request.entries.size()) {
            invocation.sent.push_back({run.ledger.next_name(request.queue)});
        }
        event.entries.assign(invocation.sent.begin(), invocation.sent.begin() + std::ssize(request.entries));
    } else {
        for (const SqsRequest::Entry& entry : request.entries) {
            call.leases.push_back(run.ledger.find_lease(entry.receipt));
            event.entries.push_back(event_entry(call.leases.back(), request.queue));
        }
    }
}

void note_poll(RunState& run, Call& call) {
    Worker& worker = *call.worker;
    if (worker.state == Worker::State::starting) worker.state = Worker::State::running;
    worker.owes_poll = false;
    worker.polls_while_working |= !worker.leases.empty();
    // Such a worker has given up on the messages of a handler that failed, so the work limit need not pass.
    const auto has_failed = [](const Lease* lease) { return lease->failed_at && !lease->abandoned; };
    if (run.experience.polls_only_when_idle && std::ranges::any_of(worker.leases, has_failed)) {
        for (Lease* lease : worker.leases) lease->abandoned = true;
    }
    worker.polled[call.request->queue] = run.now();
    run.experience.polled_queues.insert(call.request->queue);
    run.anybody_polled = true;
    const QueueState* queue = run.find_queue(call.request->queue);
    const bool waits = call.request->poll.wait_s.value_or(queue == nullptr ? 1 : queue->attributes.receive_wait_ms) > 0;
    (waits ? run.habits.long_polls : run.habits.short_polls) = true;
}

// A lease is settled by the attempt to delete it: the work is done, whatever happens to the request.
void note_work(RunState& run, Call& call) {
    Worker& worker = *call.worker;
    const Instant silent_since = worker.active;
    run.last_activity = worker.active = run.now();
    worker.polls_while_working |= run.has_poll(worker);
    if (!call.request) return;  // the message of a point is only a guess
    for (size_t i = 0; i < call.leases.size(); ++i) {
        Lease* lease = call.leases[i];
        if (lease == nullptr) continue;
        const bool releases =
            call.event->kind == consumer::EventKind::change_visibility && call.request->entries[i].visibility_s == 0;
        if (!releases && std::ranges::count(worker.leases, lease) > 0) {
            const Duration silence = run.now() - (lease->abandoned ? lease->handed_over : silent_since);
            run.observed.work = std::max(run.observed.work, silence);
            run.habits.outlasts_leases |= !lease->overtaken && lease->length > Duration::zero() &&
                                          run.now() - lease->handed_over > lease->length &&
                                          run.simulated_now() > lease->ends;
        }
        if (lease->overtaken && !releases && run.control != nullptr) {
            run.observed.work_outlasted = true;
            run.conclude(consumer::Status::inconclusive,
                         fmt::format("worker {} was still working on {} after --work-limit, when time had been "
                                     "skipped; raise the limit",
                                     worker.number, lease->message->name.to_string()),
                         true);
        }
        lease->abandoned = lease->overtaken = false;
        if (!releases && call.event->kind != consumer::EventKind::remove) continue;
        if (lease == run.first_lease && run.result.handling == Duration::zero())
            run.result.handling = run.now() - lease->handed_over;
        for (Worker& holder : run.workers) std::erase(holder.leases, lease);
    }
}

void note_send(RunState& run, const Call& call) {
    const std::string& queue = call.request->queue;
    if (call.worker != nullptr) run.note_effect(*call.worker);
    if (call.event->kind == consumer::EventKind::publish) return;  // see deliver_published()
    if (call.worker == nullptr && run.phase == RunState::Phase::produce) run.input_queues.insert(queue);
    if (call.worker != nullptr && run.phase == RunState::Phase::stopped && run.must_drain(queue)) {
        run.observed.sent_after_stop = true;
        run.conclude(consumer::Status::inconclusive,
                     fmt::format("worker {} sent to {} after the queues had been drained; raise --settle-limit",
                                 call.worker->number, queue));
    }
}

// The caller may receive at once. And only the topic's filters know whether the workers have got more to do.
void deliver_published(RunState& run, const Call& call) {
    run.cluster->await_deliveries(usual_delivery_time);
    run.queues = run.cluster->queues();
    const bool was_drained = run.phase == RunState::Phase::stopped && run.result.status == consumer::Status::passed;
    if (call.worker == nullptr || !was_drained || run.messages_to_drain() == 0) return;
    run.observed.sent_after_stop = true;
    run.conclude(consumer::Status::inconclusive,
                 fmt::format("worker {} published to {} after the queues had been drained; raise --settle-limit",
                             call.worker->number, call.request->queue));
}

bool extends_paused_lease(const Call& call) {
    return call.event->kind == consumer::EventKind::change_visibility &&
           std::ranges::any_of(call.leases, [](const Lease* lease) { return lease != nullptr && lease->holds > 0; });
}

// A worker that handles a batch one message after another passes each point once for each of them.
Lease* lease_at_point(RunState& run, Worker& worker, const std::string& name, const std::string& message_id) {
    const TrackedMessage* named = run.ledger.find_message(message_id);
    Lease* chosen = nullptr;
    for (Lease* lease : worker.leases) {
        if (named != nullptr ? lease->message != named : lease->abandoned) continue;
        chosen = lease;
        if (named == nullptr && !lease->points.contains(name)) break;
    }
    return chosen != nullptr ? chosen : worker.last_lease;
}

void hand_over_leases(RunState& run, const Call& call) {
    Worker& worker = *call.worker;
    worker.unmarked_call.reset();  // the same call for a redelivery is no retry, and must not use up its deliveries
    for (Lease* lease : call.leases) {
        std::erase_if(worker.leases, [lease](const Lease* old) {
            return old == lease || (old->message == lease->message && old->abandoned);
        });
        lease->handed_over = run.now();
        run.observed.has_late_input |= lease->delivery == 1;
        if (lease->delivery == 1 && (run.batches == 1 || run.is_waiting())) run.restart_wait();
        worker.leases.push_back(lease);
        worker.last_lease = lease;
        if (run.first_lease == nullptr) run.first_lease = lease;
    }
}

// A delete may commit long before its response arrives, or without one.
void note_deletes(const Call& call) {
    for (size_t i = 0; i < call.leases.size(); ++i) {
        const Lease* lease = call.leases[i];
        if (lease == nullptr || std::ranges::count(call.failed_entries, call.request->entries[i].id) > 0) continue;
        lease->message->deleted_delivery = std::max(lease->message->deleted_delivery, lease->delivery);
    }
}

// Notes what the worker is likely to do next, now that its call has ended.
void note_outcome(RunState& run, const Call& call, bool failed, bool retryable) {
    if (call.request && !retryable) run.invocations.erase(call.request->invocation);
    if (call.worker == nullptr || !call.event) return;
    Worker& worker = *call.worker;
    worker.last_call_failed = failed;
    if (call.is_poll() && !failed && call.leases.empty()) return;
    if (call.is_poll() && !failed) hand_over_leases(run, call);
    run.last_activity = worker.active = run.now();
    worker.owes_poll = !worker.polled.empty() && !run.has_poll(worker, &call);
    if (!retryable || !call.request || call.request->invocation.empty()) return;
    const SqsRequest& request = *call.request;
    if (request.attempts_max > 0 && request.attempt >= request.attempts_max) return;
    const int64_t backoff_s = std::min(int64_t{1} << std::min<int64_t>(request.attempt - 1, 8), sdk_backoff_s_max);
    worker.retries_due[request.invocation] = run.now() + Duration::seconds(backoff_s) + run.scenario.work_limit;
}

void take_response(RunState& run, Call& call, http::Response response) {
    const bool succeeded = response.status == 200;
    if (succeeded && !call.failed_entries.empty()) {
        response = with_failed_entries(*call.request, response, call.failed_entries, call.entry_failure);
    }
    call.event ? record_results(run, call, response) : use_plain_urls(*call.request, response.body);
    if (succeeded && call.event && call.event->kind == consumer::EventKind::publish) deliver_published(run, call);
    if (call.caller_gone) return void(run.calls.erase(ConnectionId{call.id}));
    if (succeeded && call.is_poll() && call.leases.empty()) {
        call.stage = Call::Stage::waiting;
        return;
    }
    call.stage = Call::Stage::matching;
    call.response = std::move(response);
    if (!succeeded || !call.event) return proceed(run, call);
    call.event->phase = consumer::Phase::after;
    if (call.is_poll()) notice_redeliveries(run, call);
    match_and_proceed(run, call);
}

}  // namespace

void begin_call(RunState& run, ConnectionId id, Worker* worker, SqsRequest request) {
    Call& call = add_call(run, id, worker);
    call.request = std::move(request);
    if (!call.request->event) return proceed(run, call);
    if (run.invocations.size() >= invocations_max) run.invocations.clear();
    if (worker != nullptr) recognise_retry(run, *worker, *call.request);
    Invocation unnamed;
    const std::string& invocation_id = call.request->invocation;
    Invocation& invocation = invocation_id.empty() ? unnamed : run.invocations[invocation_id];
    describe_event(run, call, invocation);
    if (consumer::is_sending(call.event->kind)) note_send(run, call);
    if (call.event->by_producer && invocation.fault) return fail_call(run, call, *invocation.fault);
    if (worker == nullptr) return match_and_proceed(run, call);
    worker->retries_due.erase(invocation_id);
    call.is_poll() ? note_poll(run, call) : note_work(run, call);
    if (invocation.fault && run.phase == RunState::Phase::work) return fail_call(run, call, *invocation.fault);
    if (extends_paused_lease(call)) {
        call.stage = Call::Stage::deferred;
        return;
    }
    match_and_proceed(run, call);
}

void begin_point(RunState& run, ConnectionId id, Worker& worker, const std::string& name,
                 const std::string& message_id) {
    Call& call = add_call(run, id, &worker);
    call.response = http::plain(200, "ok");
    call.event = {.kind = consumer::EventKind::point, .point = name, .worker = worker.number};
    if (Lease* lease = lease_at_point(run, worker, name, message_id)) {
        lease->points.insert(name);
        call.leases = {lease};
        call.event->entries = {event_entry(lease, "")};
    }
    note_work(run, call);
    const std::vector<consumer::MessageName> messages = messages_of(call);
    run.record(&worker, consumer::EntryKind::call,
               fmt::format("reaches point {}{}{}", name, messages.empty() ? "" : " with ", list_messages(messages)),
               messages);
    notice_point(run, call);
    match_and_proceed(run, call);
}

void match_and_proceed(RunState& run, Call& call) {
    call.stage = Call::Stage::matching;
    const bool applies = call.event->by_producer || (call.worker != nullptr && run.phase == RunState::Phase::work);
    const std::optional<consumer::Match> match = applies ? run.matcher.match(*call.event) : std::nullopt;
    match ? apply_fault(run, call, *match) : proceed(run, call);
}

void proceed(RunState& run, Call& call) {
    if (!call.relayed.empty()) return end_relayed_call(run, call, RelayedEnd::passed);
    if (call.response) return respond(run, call, std::move(*call.response));
    if (!call.is_poll()) return forward(run, call);
    // Only the cluster knows the error for an invalid poll.
    if (!call.request->poll.is_valid) return forward(run, call);
    call.stage = Call::Stage::waiting;
    run.queues = run.cluster->queues();
    call.must_ask |= run.find_queue(call.request->queue) == nullptr;
}

void forward(RunState& run, Call& call) {
    call.stage = Call::Stage::forwarded;
    if (call.event && call.event->kind == consumer::EventKind::remove) note_deletes(call);
    run.forwarder.forward(call.id, *call.request);
}

void collect_responses(RunState& run) {
    for (Forwarder::Completed& completed : run.forwarder.take_completed()) {
        if (Call* call = run.find_call(completed.id, Call::Stage::forwarded)) {
            take_response(run, *call, std::move(completed.response));
        }
    }
}

void respond(RunState& run, Call& call, http::Response response) {
    if (call.is_poll()) {
        shift_timestamps(response.body, time_of_day(run.env.clock).ms - simulated_time_of_day(*run.cluster).ms);
    }
    const int throttled = call.request ? call.request->fault_info(sqs::FaultKind::request_throttled).status : 0;
    const bool retryable = response.status >= 500 || response.status == throttled;
    note_outcome(run, call, response.status != 200 || !call.failed_entries.empty(), retryable);
    const ConnectionId id = call.id;
    run.calls.erase(id);
    run.server.respond(id, std::move(response));
}

void drop(RunState& run, Call& call) {
    if (!call.relayed.empty()) return end_relayed_call(run, call, RelayedEnd::cut);
    note_outcome(run, call, true, true);
    const ConnectionId id = call.id;
    run.calls.erase(id);
    run.server.close(id);
}

void abandon_call(RunState& run, Call& call) {
    const ConnectionId id = call.id;
    run.server.close(id);
    notice_hang_up(run, call);
    if (!call.relayed.empty()) return end_relayed_call(run, call, RelayedEnd::cut);
    call.caller_gone = true;
    if (call.stage != Call::Stage::forwarded) run.calls.erase(id);
}

}  // namespace quern::harness::gateway
