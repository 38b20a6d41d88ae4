#include "harness/gateway/run_state.h"

#include <algorithm>

#include "harness/consumer/words.h"

namespace quern::harness::gateway {

namespace {

constexpr size_t timeline_entries_max = 20'000;
constexpr size_t kept_bodies_max = 1000;
constexpr size_t kept_body_bytes_max = 2000;
// A call that follows a delete sooner than this is taken for the rest of its handler.
constexpr Duration background_silence_min = Duration::milliseconds(200);

}  // namespace

RunState::RunState(const RunContext& context, consumer::Scenario its_scenario,
                   std::unique_ptr<SimulatedCluster> its_cluster)
    : RunContext(context), scenario(std::move(its_scenario)), cluster(std::move(its_cluster)) {}

const QueueState* RunState::find_queue(const std::string& name) const {
    if (!queues) return nullptr;
    const auto found = std::ranges::find(*queues, name, &QueueState::name);
    return found == queues->end() ? nullptr : &*found;
}

bool RunState::must_drain(const std::string& queue) const {
    return input_queues.contains(queue) || experience.polled_queues.contains(queue);
}

uint64_t RunState::messages_to_drain() const {
    uint64_t messages = 0;
    if (!queues) return messages;
    for (const QueueState& queue : *queues) messages += must_drain(queue.name) ? queue.messages : 0;
    return messages;
}

std::vector<ConnectionId> RunState::calls_in(Call::Stage stage) const {
    std::vector<ConnectionId> ids;
    for (const auto& [id, call] : calls) {
        if (call.stage == stage) ids.push_back(id);
    }
    return ids;
}

Call* RunState::find_call(ConnectionId id, Call::Stage stage) {
    const auto found = calls.find(id);
    return found == calls.end() || found->second.stage != stage ? nullptr : &found->second;
}

bool RunState::has_call(const Worker& worker, Call::Stage stage) const {
    return std::ranges::any_of(calls, [&](const auto& entry) {
        return entry.second.worker == &worker && entry.second.stage == stage && !entry.second.caller_gone;
    });
}

bool RunState::has_poll(const Worker& worker, const Call* except) const {
    return std::ranges::any_of(calls, [&](const auto& entry) {
        const Call& call = entry.second;
        return call.worker == &worker && call.is_poll() && !call.caller_gone && &call != except;
    });
}

bool RunState::is_busy(const Worker& worker) const {
    if (worker.state == Worker::State::killed) return true;
    if (has_call(worker, Call::Stage::forwarded)) return false;  // it waits for the cluster
    if (worker.state == Worker::State::stopping) return !has_call(worker, Call::Stage::held);
    if (worker.state == Worker::State::starting && control != nullptr) {
        const Duration patience = anybody_polled ? settle_limit() : options.start_limit;
        return worker.start == Worker::Start::awaited && now() - worker.started < patience &&
               !has_call(worker, Call::Stage::held);
    }
    if (std::ranges::any_of(worker.retries_due, [this](const auto& due) { return now() < due.second; })) return true;
    if (now() - worker.active >= scenario.work_limit) return false;
    return worker.owes_poll || std::ranges::any_of(worker.leases, [](const Lease* lease) {
               return !lease->abandoned && lease->holds == 0;
           });
}

bool RunState::anybody_busy() const {
    return std::ranges::any_of(workers, [this](const Worker& worker) { return is_busy(worker); });
}

bool RunState::has_taker(const std::string& queue) const {
    return std::ranges::any_of(workers, [&](const Worker& worker) {
        const auto polled = worker.polled.find(queue);
        return polled != worker.polled.end() && now() - polled->second < scenario.work_limit &&
               !has_call(worker, Call::Stage::held);
    });
}

void RunState::record(const Worker* worker, consumer::EntryKind kind, std::string text,
                      std::vector<consumer::MessageName> messages) {
    if (result.timeline.size() >= timeline_entries_max && kind != consumer::EntryKind::fault) return;
    const Duration at = phase < Phase::work ? Duration::zero() : simulated_now() - work_began;
    result.timeline.push_back({at, worker == nullptr ? 0 : worker->number, kind, std::move(text), std::move(messages)});
}

void RunState::note_body(const consumer::MessageName& name, std::string_view body) {
    if (result.bodies.size() < kept_bodies_max) result.bodies[name] = consumer::shortened(body, kept_body_bytes_max);
}

void RunState::restart_wait() {
    if (patience.real_wait > Duration::zero()) wait_ends = now() + patience.real_wait;
}

void RunState::end_skip(const TrackedMessage& message) {
    Duration& longest = observed.skips[message.name];
    longest = std::max(longest, std::exchange(skipped, Duration::zero()));
}

void RunState::note_effect(const Worker& worker) {
    observed.background_work |= phase == Phase::work && worker.leases.empty() && !worker.owes_poll &&
                                now() - worker.active >= background_silence_min;
}

void RunState::note_fault() {
    observed.has_late_input = false;
    restart_limits();
}

void RunState::restart_limits() {
    restart_wait();
    drained_since.reset();
    last_progress = last_fault = now();
    for (const auto& [name, message] : ledger.unsettled()) message->deliveries_at_fault = message->deliveries;
}

void RunState::conclude(consumer::Status status, std::string reason, bool overrides) {
    finished = true;
    if (result.status != consumer::Status::passed && !overrides) return;
    result.status = status;
    result.check = status == consumer::Status::failed ? stuck_check : "";
    result.reason = std::move(reason);
}

std::string list_messages(const std::vector<consumer::MessageName>& messages) {
    std::string text;
    for (const consumer::MessageName& name : messages) text += (text.empty() ? "" : ", ") + name.to_string();
    return text;
}

std::vector<consumer::MessageName> messages_of(const Call& call) {
    std::vector<consumer::MessageName> names;
    if (!call.event) return names;
    for (const consumer::EventEntry& entry : call.event->entries) {
        if (entry.message.number != 0) names.push_back(entry.message);
    }
    return names;
}

}  // namespace quern::harness::gateway
