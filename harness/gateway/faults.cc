#include "harness/gateway/faults.h"

#include <fmt/format.h>

#include <algorithm>

#include "harness/consumer/cluster_fault.h"
#include "harness/gateway/call_results.h"
#include "harness/gateway/calls.h"
#include "harness/gateway/relayed_calls.h"
#include "harness/gateway/sqs_response.h"
#include "system/base/duration_text.h"

namespace quern::harness::gateway {

namespace {

using consumer::ActionKind;

// Well below the read timeouts of SDKs.
constexpr Duration hold_time_max = Duration::seconds(10);
constexpr Duration signal_head_start = Duration::milliseconds(50);
// The cluster's time lags behind the simulator's by the uncertainty of its clocks.
constexpr Duration lease_margin = Duration::milliseconds(500);
// In settle limits. By default that is longer than the 60 s after which boto3 gives up.
constexpr int64_t hang_settle_limits = 5;
// A worker's own retries look like its client's, and must get through in the end. AsyncAws makes four attempts in 7 s.
constexpr int64_t unmarked_attempts_max = 5;
constexpr Duration unmarked_retry_time_max = Duration::seconds(10);

std::string subject_of(const Call& call) { return call.event->by_producer ? "the producer " : ""; }

void record_fault(RunState& run, const Call& call, const std::string& text) {
    run.record(call.worker, consumer::EntryKind::fault, subject_of(call) + text, messages_of(call));
}

bool has_committed(const Call& call) { return call.event->phase == consumer::Phase::after; }

// Returns "before its delete of orders/4" or "at point charged".
std::string moment_of(const Call& call) {
    if (call.event->kind == consumer::EventKind::point) return "at point " + call.event->point;
    return fmt::format("{} its {}", has_committed(call) ? "after" : "before", describe_call(call));
}

sqs::FaultKind injected_error(const Call& call, const consumer::Action& action) {
    if (action.error == consumer::ErrorKind::throttled) return sqs::FaultKind::request_throttled;
    const bool is_sns = call.request && call.request->is_sns();
    return is_sns ? sqs::FaultKind::internal_failure : sqs::FaultKind::service_unavailable;
}

void kill_caller(RunState& run, Call& call) {
    Worker& worker = *call.worker;
    run.control->kill(worker.number);
    const bool discards = (call.request || !call.relayed.empty()) && !has_committed(call);
    record_fault(
        run, call,
        discards ? fmt::format("is killed; its {} is discarded", describe_call(call)) : "is killed " + moment_of(call));
    worker.state = Worker::State::killed;
    forget_process(run, worker);
}

void terminate_worker(RunState& run, Worker& worker) {
    if (worker.state != Worker::State::stopping) run.control->terminate(worker.number);
    worker.state = Worker::State::stopping;
}

void terminate_caller(RunState& run, Call& call, const consumer::Match& match) {
    terminate_worker(run, *call.worker);
    call.rule = match.rule;
    record_fault(run, call, "gets SIGTERM " + moment_of(call));
    call.stage = Call::Stage::delayed;
    call.delayed_until = run.now() + signal_head_start;
}

// The rule counts as fired only when the signal meets the handler.
void schedule_signal(RunState& run, Call& call, const consumer::Match& match) {
    run.matcher.retract(match.rule);
    run.signals.push_back({match, call.worker, call.leases.at(match.entry), run.now() + match.action.delay});
    proceed(run, call);
}

void send_signal(RunState& run, const DueSignal& signal) {
    Worker& worker = *signal.worker;
    if (run.phase != RunState::Phase::work || std::ranges::count(worker.leases, signal.lease) == 0) return;
    const bool kills = signal.match.action.kind == ActionKind::kill;
    const consumer::MessageName& name = signal.lease->message->name;
    run.matcher.restore(signal.match.rule);
    run.note_fault();
    run.record(&worker, consumer::EntryKind::fault,
               fmt::format("{} while it works on {}", kills ? "is killed" : "gets SIGTERM", name.to_string()), {name});
    if (!kills) return terminate_worker(run, worker);
    run.control->kill(worker.number);
    worker.state = Worker::State::killed;
    forget_process(run, worker);
}

void begin_hang(RunState& run, Call& call) {
    record_fault(run, call, "gets no response " + moment_of(call));
    call.stage = Call::Stage::hung;
    call.delayed_until = run.now() + run.settle_limit() * hang_settle_limits;
}

// A worker that has polled since may have given up on the call without closing its connection.
void end_overdue_hang(RunState& run, Call& call) {
    const Duration limit = run.settle_limit() * hang_settle_limits;
    const bool moved_on = std::ranges::any_of(
        call.worker->polled, [&](const auto& polled) { return polled.second > call.delayed_until - limit / 2; });
    if (!moved_on && run.control != nullptr && !run.finished) {
        run.conclude(consumer::Status::failed,
                     fmt::format("worker {} waited {} for the response to its {}; give its client a timeout",
                                 call.worker->number, typed_duration(limit.to_milliseconds()), describe_call(call)));
        run.result.check = hang_check;
    }
    run.note_fault();
    drop(run, call);
}

void repeat_input(RunState& run, Call& call, const consumer::Match& match) {
    const std::vector<consumer::InputMessage>& inputs = run.scenario.messages;
    const auto input =
        std::ranges::find(inputs, call.event->entries.at(match.entry).message, &consumer::InputMessage::name);
    std::optional<queue::MessageId> id;
    if (input != inputs.end()) {
        if (const auto sent = run.cluster->send(input->name.queue, input->body, input->group)) id = *sent;
    }
    if (!id) {
        run.matcher.retract(match.rule);
        return proceed(run, call);
    }
    const consumer::MessageName copy = run.ledger.next_name(input->name.queue);
    run.ledger.add_input(copy, *id);
    run.note_body(copy, input->body);
    run.record(nullptr, consumer::EntryKind::fault,
               fmt::format("{} is sent again, as {}", input->name.to_string(), copy.to_string()), {input->name, copy});
    proceed(run, call);
}

// The whole worker counts as paused: its other leases run out too, and its heartbeats wait.
void begin_hold(RunState& run, Call& call, const consumer::Match& match) {
    Hold hold{.match = match, .began = run.now()};
    std::ranges::copy_if(call.leases, std::back_inserter(hold.leases), [](const Lease* one) { return one != nullptr; });
    std::ranges::copy_if(call.worker->leases, std::back_inserter(hold.leases),
                         [](const Lease* one) { return !one->abandoned; });
    if (hold.leases.empty()) {
        run.matcher.retract(match.rule);
        return proceed(run, call);
    }
    const Lease* matched = match.entry < call.leases.size() ? call.leases[match.entry] : nullptr;
    hold.message = (matched != nullptr ? matched : hold.leases.front())->message;
    for (Lease* lease : hold.leases) {
        ++lease->holds;
        hold.leases_end = std::max(hold.leases_end, lease->ends + lease_margin);
    }
    hold.deadline = run.now() + hold_time_max;
    if (run.is_waiting() && !run.patience.skips_pauses)
        hold.deadline = hold.deadline + std::min(hold.leases_end - run.simulated_now(), run.patience.real_wait);
    const std::string name = hold.message->name.to_string();
    record_fault(run, call,
                 match.action.kind == ActionKind::expire
                     ? fmt::format("is paused {} until its lease of {} has expired", moment_of(call), name)
                     : fmt::format("is paused {} until {} is delivered again", moment_of(call), name));
    call.worker->owes_poll = false;
    call.hold = std::move(hold);
    call.stage = Call::Stage::held;
}

void release_hold(RunState& run, Call& call) {
    run.record(call.worker, consumer::EntryKind::resume, "resumes", messages_of(call));
    end_hold(run, call);
    proceed(run, call);
}

// In a FIFO queue the later messages of the group fail too, as they do in Quern, or no sender could keep their order.
void fail_batch_entry(RunState& run, Call& call, const consumer::Match& match) {
    SqsRequest& request = *call.request;
    if (!has_committed(call)) request.spoil(match.entry);
    call.failed_entries.push_back(request.entries[match.entry].id);
    const std::vector<consumer::MessageName> names{call.event->entries[match.entry].message};
    call.entry_failure = injected_error(call, match.action);
    if (call.response) {
        call.response = with_failed_entries(request, *call.response, call.failed_entries, call.entry_failure);
    }
    run.record(
        call.worker, consumer::EntryKind::fault,
        fmt::format("{}gets a failed entry for {} in its {}", subject_of(call), list_messages(names), request.action),
        names);
    proceed(run, call);
}

void start_cluster_fault(RunState& run, Call& call, const consumer::Match& match) {
    const Result<sim::Fault> fault = consumer::cluster_fault(match.action);
    if (fault && run.cluster->inject(*fault)) {
        run.record(nullptr, consumer::EntryKind::fault, "cluster fault: " + match.action.fault, messages_of(call));
        run.cluster->run_for(Duration::zero());
    } else {
        run.matcher.retract(match.rule);
    }
    proceed(run, call);
}

void fail_later_attempts(RunState& run, Call& call, const consumer::Action& action) {
    SqsRequest& request = *call.request;
    if (request.invocation.empty()) {
        if (call.worker == nullptr) return;
        request.invocation = fmt::format("unmarked call of worker {}", call.worker->number);
        call.worker->unmarked_call = UnmarkedCall{request.digest, request.invocation, run.now()};
        run.invocations[request.invocation] = {.sent = call.event->entries};
    }
    run.invocations[request.invocation].fault = action;
}

bool is_overlap(const Call& call) { return call.hold && call.hold->match.action.kind == ActionKind::overlap; }

bool is_same_place(const consumer::Event& a, const consumer::Event& b) {
    return a.kind == b.kind && a.point == b.point && a.phase == b.phase && a.command == b.command && a.nth == b.nth;
}

bool has_work_for_others(const RunState& run) {
    if (!run.queues || !run.forwarder.is_idle() || run.anybody_busy()) return true;
    return std::ranges::any_of(
        *run.queues, [&run](const QueueState& queue) { return queue.receivable && run.has_taker(queue.name); });
}

// This also ends an overlap whose message is not delivered again, or whose second worker never reaches the point.
bool is_hold_over(const RunState& run, const Hold& hold) {
    if (run.now() >= hold.deadline) return true;
    return (hold.redelivered || run.simulated_now() >= hold.leases_end) && !has_work_for_others(run);
}

}  // namespace

void apply_fault(RunState& run, Call& call, const consumer::Match& match) {
    run.note_fault();
    run.observed.producer_faults += call.event->by_producer ? 1 : 0;
    if (match.action.delay > Duration::zero()) return schedule_signal(run, call, match);
    switch (match.action.kind) {
        case ActionKind::kill: return kill_caller(run, call);
        case ActionKind::term: return terminate_caller(run, call, match);
        case ActionKind::expire:
        case ActionKind::overlap: return begin_hold(run, call, match);
        case ActionKind::fault: return start_cluster_fault(run, call, match);
        case ActionKind::hang: return begin_hang(run, call);
        case ActionKind::duplicate: return repeat_input(run, call, match);
        case ActionKind::drop:
        case ActionKind::error: break;
    }
    if (match.action.entry_only && call.event->batch) return fail_batch_entry(run, call, match);
    if (match.action.all_attempts && call.request) fail_later_attempts(run, call, match.action);
    fail_call(run, call, match.action);
}

void fail_call(RunState& run, Call& call, const consumer::Action& action) {
    run.note_fault();
    const int64_t attempt = call.request ? call.request->attempt : 1;
    const std::string moment = moment_of(call) + (attempt > 1 ? fmt::format(" (attempt {})", attempt) : "");
    if (action.kind == ActionKind::drop) {
        record_fault(run, call, "loses its connection " + moment);
        return drop(run, call);
    }
    if (!call.relayed.empty()) {
        record_fault(run, call, "gets an error " + moment);
        return end_relayed_call(run, call, has_committed(call) ? RelayedEnd::cut : RelayedEnd::refused);
    }
    const sqs::Fault fault{injected_error(call, action), "This error was injected by quern-sim.", ErrorCode::ok,
                           has_committed(call) || attempt > 1 ? Outcome::unknown : Outcome::not_applied};
    const sqs::FaultInfo info = call.request ? call.request->fault_info(fault.kind) : fault.info();
    record_fault(run, call, fmt::format("gets {} {}", info.code, moment));
    respond(run, call, call.request ? call.request->envelope.failure(fault) : http::plain(503, fault.message));
}

void recognise_retry(RunState& run, Worker& worker, SqsRequest& request) {
    if (!worker.unmarked_call) return;
    UnmarkedCall& first = *worker.unmarked_call;
    worker.retries_due.erase(first.invocation);  // after any other call, the client has probably given up
    if (request.digest != first.digest || first.attempts >= unmarked_attempts_max ||
        run.now() - first.failed >= unmarked_retry_time_max) {
        return;
    }
    request.invocation = first.invocation;
    request.attempt = ++first.attempts;
    request.attempts_max = unmarked_attempts_max;
}

void notice_redeliveries(RunState& run, const Call& poll) {
    for (const ConnectionId id : run.calls_in(Call::Stage::held)) {
        Call& held = run.calls.at(id);
        if (!is_overlap(held) || std::ranges::count(poll.leases, held.hold->message, &Lease::message) == 0) continue;
        held.hold->redelivered = true;
        if (held.request) release_hold(run, held);
    }
}

void notice_point(RunState& run, const Call& point) {
    for (const ConnectionId id : run.calls_in(Call::Stage::held)) {
        Call& held = run.calls.at(id);
        if (is_overlap(held) && held.hold->redelivered && is_same_place(*held.event, *point.event) &&
            std::ranges::count(point.leases, held.hold->message, &Lease::message) > 0) {
            release_hold(run, held);
        }
    }
}

void release_due_calls(RunState& run) {
    const bool all = run.phase == RunState::Phase::stopped;
    for (const ConnectionId id : run.calls_in(Call::Stage::held)) {
        Call* call = run.find_call(id, Call::Stage::held);
        if (call != nullptr && (all || is_hold_over(run, *call->hold))) release_hold(run, *call);
    }
    for (const ConnectionId id : run.calls_in(Call::Stage::delayed)) {
        Call* call = run.find_call(id, Call::Stage::delayed);
        if (call != nullptr && run.now() >= call->delayed_until) proceed(run, *call);
    }
    for (const ConnectionId id : run.calls_in(Call::Stage::hung)) {
        Call* call = run.find_call(id, Call::Stage::hung);
        if (call != nullptr && (all || run.now() >= call->delayed_until)) end_overdue_hang(run, *call);
    }
    std::erase_if(run.signals, [&run](const DueSignal& signal) {
        if (run.now() < signal.due) return false;
        send_signal(run, signal);
        return true;
    });
    const auto is_paused = [](const Lease* lease) { return lease != nullptr && lease->holds > 0; };
    for (const ConnectionId id : run.calls_in(Call::Stage::deferred)) {
        Call* call = run.find_call(id, Call::Stage::deferred);
        if (call != nullptr && std::ranges::none_of(call->leases, is_paused)) match_and_proceed(run, *call);
    }
}

void end_hold(RunState& run, Call& call) {
    const Hold hold = std::move(*call.hold);
    const bool had_effect = is_overlap(call) ? hold.redelivered : run.simulated_now() >= hold.leases_end;
    call.hold.reset();
    run.end_skip(*hold.message);
    if (!had_effect) run.matcher.retract(hold.match.rule);
    for (Lease* lease : hold.leases) --lease->holds;
    call.worker->active = run.now();
    if (!call.relayed.empty()) call.worker->owes_poll = !run.has_poll(*call.worker);
    // A worker that fell silent meanwhile may have been waiting for a lock of the paused one.
    for (Worker& worker : run.workers) {
        for (Lease* lease : worker.leases) {
            if (!lease->abandoned || lease->handed_over < hold.began) continue;
            lease->abandoned = lease->overtaken = false;
            worker.active = run.now();
        }
    }
    // The end of a pause destroys no work, so what the others received meanwhile is still late input.
    run.restart_limits();
}

void notice_hang_up(RunState& run, Call& call) {
    if (call.hold) end_hold(run, call);
    // SIGTERM was aimed at a worker that has a message, and this one has cancelled its poll.
    if (call.stage == Call::Stage::delayed && call.is_poll() && has_committed(call)) run.matcher.retract(call.rule);
    if (call.stage != Call::Stage::hung) return;
    run.record(call.worker, consumer::EntryKind::resume, "gives up on its " + describe_call(call), messages_of(call));
    run.note_fault();
    run.last_activity = call.worker->active = run.now();
    call.worker->owes_poll = !run.has_poll(*call.worker, &call);
    call.worker->last_call_failed = true;
}

void forget_process(RunState& run, Worker& worker) {
    std::vector<ConnectionId> ids;
    for (const auto& [id, call] : run.calls) {
        if (call.worker == &worker) ids.push_back(id);
    }
    for (const ConnectionId id : ids) abandon_call(run, run.calls.at(id));
    for (Lease* lease : worker.leases) {
        // The process may have extended it.
        if (!lease->abandoned) lease->length = std::max(lease->length, lease->ends - run.simulated_now());
    }
    worker.leases.clear();
    worker.unmarked_call.reset();
    worker.last_lease = nullptr;
    worker.retries_due.clear();
    worker.polled.clear();
    worker.owes_poll = worker.last_call_failed = false;
}

}  // namespace quern::harness::gateway
