#include "harness/gateway/call_results.h"

#include <fmt/format.h>

#include <algorithm>

#include "harness/gateway/sqs_response.h"
#include "system/base/duration_text.h"

namespace quern::harness::gateway {

namespace {

// The calls of commands are not shown.
void record_call(RunState& run, const Call& call, std::string text, const consumer::MessageName& message) {
    if (call.worker != nullptr) run.record(call.worker, consumer::EntryKind::call, std::move(text), {message});
}

void record_received(RunState& run, Call& call, const std::vector<ResponseEntry>& entries) {
    if (entries.empty()) return;
    const SqsRequest& request = *call.request;
    run.queues = run.cluster->queues();
    const QueueState* queue = run.find_queue(request.queue);
    const int64_t usual_ms = (queue != nullptr ? queue->attributes : QueueAttributes{}).visibility_ms;
    const int64_t visibility_ms = request.poll.visibility_s ? *request.poll.visibility_s * 1000 : usual_ms;
    call.event->entries.clear();
    for (const ResponseEntry& entry : entries) {
        const bool is_repeated = run.ledger.find_lease(entry.receipt) != nullptr;
        Lease* lease = run.ledger.add_received(request.queue, entry.message_id, entry.receipt);
        QUERN_ASSERT(lease != nullptr);
        const consumer::MessageName& name = lease->message->name;
        if (!run.result.bodies.contains(name)) run.note_body(name, entry.body);
        run.end_skip(*lease->message);
        call.leases.push_back(lease);
        call.event->entries.push_back({name, lease->delivery});
        if (!is_repeated) lease->ends = run.simulated_now() + Duration::milliseconds(visibility_ms);
        if (call.worker != nullptr) lease->length = Duration::milliseconds(visibility_ms);
        record_call(run, call,
                    fmt::format("receives {}{} (delivery {}{})", name.to_string(),
                                name.queue == request.queue ? "" : " from " + request.queue, lease->delivery,
                                is_repeated ? ", on retry" : ""),
                    name);
    }
    if (call.worker != nullptr) call.worker->served_at = ++run.batches;
}

// Returns what the call has done to the message.
std::string apply_to_lease(RunState& run, const Call& call, Lease& lease, const SqsRequest::Entry& entry) {
    TrackedMessage& message = *lease.message;
    const std::string name = message.name.to_string();
    if (call.event->kind == consumer::EventKind::remove) {
        if (lease.delivery == message.deliveries) return "deletes " + name;
        const bool stays = run.cluster->contains(message.place) == true;
        if (!stays) message.deleted_delivery = message.deliveries;  // its queue may accept late deletes
        return fmt::format("deletes {} with the stale receipt of delivery {}{}", name, lease.delivery,
                           stays ? ", which has no effect" : "");
    }
    const int64_t visibility_ms = entry.visibility_s.value_or(0) * 1000;
    lease.ends = run.simulated_now() + Duration::milliseconds(visibility_ms);
    run.habits.extends_leases |= visibility_ms != 0;
    lease.extended_at = run.now();
    if (visibility_ms != 0)
        return fmt::format("sets the visibility timeout of {} to {}", name, typed_duration(visibility_ms));
    lease.length = Duration::zero();
    return "releases " + name;
}

void note_refusal(const Call& call, size_t entry) {
    if (call.event->kind != consumer::EventKind::change_visibility) return;
    Lease* lease = call.leases[entry];
    if (lease != nullptr && lease->message->deleted_delivery == lease->delivery) ++lease->late_heartbeats;
}

void record_entries(RunState& run, const Call& call, const std::vector<ResponseEntry>& results) {
    const SqsRequest& request = *call.request;
    for (size_t i = 0; i < request.entries.size(); ++i) {
        const auto result =
            request.is_batch ? std::ranges::find(results, request.entries[i].id, &ResponseEntry::id) : results.begin();
        const consumer::MessageName& name = call.event->entries[i].message;
        if (result != results.end() && result->failed) {
            if (std::ranges::count(call.failed_entries, result->id) > 0) continue;
            note_refusal(call, i);
            record_call(run, call, fmt::format("gets an error for {} in a batch", name.to_string()), name);
        } else if (call.event->kind == consumer::EventKind::send) {
            if (result != results.end()) run.ledger.add_sent(name, result->message_id);
            run.note_body(name, request.entries[i].body);
            record_call(run, call, "sends " + name.to_string(), name);
        } else if (call.event->kind == consumer::EventKind::publish) {
            run.note_body(name, request.entries[i].body);
            record_call(run, call, "publishes " + name.to_string(), name);
        } else if (call.leases[i] != nullptr) {
            record_call(run, call, apply_to_lease(run, call, *call.leases[i], request.entries[i]), name);
        }
    }
}

}  // namespace

void record_results(RunState& run, Call& call, const http::Response& response) {
    if (response.status == 200) {
        const std::vector<ResponseEntry> entries = read_response(*call.request, response);
        return call.is_poll() ? record_received(run, call, entries) : record_entries(run, call, entries);
    }
    if (call.worker == nullptr) return;
    for (size_t i = 0; response.status == 400 && i < call.leases.size(); ++i) note_refusal(call, i);
    std::string reason = fmt::format("status {}", response.status);
    for (const auto& [name, value] : response.headers) {
        if (name == "x-quern-error") reason += ", " + value;
    }
    run.record(call.worker, consumer::EntryKind::call,
               fmt::format("gets an error for its {} ({})", describe_call(call), reason), messages_of(call));
}

std::string describe_call(const Call& call) {
    const std::string messages = list_messages(messages_of(call));
    switch (call.event->kind) {
        case consumer::EventKind::receive:
            return messages.empty() ? "poll of " + call.request->queue : "receive of " + messages;
        case consumer::EventKind::remove: return "delete of " + (messages.empty() ? "an unknown message" : messages);
        case consumer::EventKind::send: return "send of " + messages;
        case consumer::EventKind::publish: return "publish of " + messages;
        case consumer::EventKind::change_visibility:
            return "visibility change of " + (messages.empty() ? "an unknown message" : messages);
        case consumer::EventKind::point: return "call of point " + call.event->point;
        case consumer::EventKind::dependency: return call.relayed;
    }
    QUERN_UNREACHABLE();
}

}  // namespace quern::harness::gateway
