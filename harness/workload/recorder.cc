#include "harness/workload/recorder.h"

#include <algorithm>
#include <string_view>

#include "harness/workload/queue_requests.h"
#include "harness/workload/sqs/encoding.h"
#include "system/base/checksum.h"

namespace quern::harness {

namespace {

void take(Operation& op, const wire::SendResponse& body) {
    for (size_t i = 0; i < op.sent.size() && i < body.results.size(); ++i) {
        op.sent[i].error = body.results[i].error;
        op.sent[i].seq = body.results[i].seq;
        op.sent[i].limit = body.results[i].limit;
        op.sent[i].actual = body.results[i].actual;
    }
}

// The late retry of an SQS send has a trace header of its own, "Root=1-ATTEMPT-INVOCATION". It becomes the last
// attribute if that retry is stored in a recreated queue. Returns the size of that attribute; 0 if there is none.
size_t bytes_of_retry_trace(std::string_view attributes) {
    constexpr std::string_view name = "AWSTraceHeader";
    constexpr std::string_view root = "Root=1-";
    constexpr size_t prefix_bytes = 6;
    const size_t at = attributes.rfind(name);
    if (at == std::string_view::npos || at < prefix_bytes) return 0;
    const std::string_view value = attributes.substr(at + name.size());
    if (!value.starts_with(root)) return 0;
    const size_t dash = value.find_first_not_of("0123456789", root.size());
    const bool is_of_retry = dash != std::string_view::npos && aws::to_uuid(value.substr(dash + 1));
    return is_of_retry ? attributes.size() - at + prefix_bytes : 0;
}

SeenMessage seen_of(const wire::ReceivedMessage& message) {
    SeenMessage seen;
    seen.seq = message.seq;
    seen.receive_count = message.receive_count;
    seen.size_bytes = static_cast<uint32_t>(message.content.size() - message.label_bytes);
    std::string_view attributes = message.content.text().substr(0, seen.size_bytes);
    attributes.remove_prefix(std::min<size_t>(message.body_bytes, attributes.size()));
    seen.size_bytes -= static_cast<uint32_t>(bytes_of_retry_trace(attributes));
    seen.hash = hash64(message.content.span().first(seen.size_bytes));
    seen.sent = message.sent;
    seen.first_received = message.first_received;
    seen.leased_until = message.leased_until;
    const queue::Label label = message.label();
    seen.group_id = label.group;
    seen.dedup_id = label.deduplication;
    seen.priority = label.priority;
    if (label.origin) {
        seen.from_queue = label.origin->queue;
        seen.from_id = label.origin->id.queue;
        seen.from_seq = label.origin->id.seq;
    }
    return seen;
}

void take(Operation& op, const wire::ReceiveResponse& body) {
    for (const wire::ReceivedMessage& message : body.messages) {
        op.seen.push_back(seen_of(message));
        op.seen.back().epoch = peek_receipt(message.receipt).epoch;
    }
}

void take(Operation& op, const wire::PeekResponse& body) {
    for (const wire::PeekResponse::Message& message : body.messages) {
        op.seen.push_back(seen_of(message.message));
        op.seen.back().state = static_cast<queue::MessageState>(message.state);
    }
}

void take_results(Operation& op, const std::vector<ErrorCode>& results) {
    for (size_t i = 0; i < op.receipts.size() && i < results.size(); ++i) {
        op.receipts[i].result = results[i];
    }
}

void take(Operation& op, const wire::DeleteResponse& body) { take_results(op, body.results); }
void take(Operation& op, const wire::ChangeVisibilityResponse& body) { take_results(op, body.results); }
void take(Operation& op, const wire::PurgeResponse& body) { op.purged = body.purged; }
void take(Operation& op, const wire::QueueStatusResponse& body) {
    op.counters = body.counters;
    op.attributes = body.record.attributes;
    op.policy = queue_policy(op.queue, op.attributes, *body.record.policies);
    if (op.kind == OpKind::list_tags) op.tags = body.record.tags;
    if (op.kind != OpKind::list_redrives) return;
    for (const queue::Redrive& one : body.transfers.redrives) {
        op.redrives.push_back({one.id, one.state, one.destination, one.per_second, one.moved, one.to_move});
    }
}
void take(Operation& op, const wire::ListQueuesResponse& body) {
    op.names = body.names;
    op.more = body.more;
}
void take(Operation& op, const wire::RedriveResponse& body) {
    if (op.redrives.empty()) return;
    op.redrives.front().id = body.id;
    op.redrives.front().moved = body.moved;
}
void take(Operation& op, const wire::QueueResponse& body) { op.at.queue = body.record.id; }
template <typename Other>
void take(Operation&, const Other&) {}

// So that a run differs from another one if only the contents of an answer do.
uint64_t hash_of_answer(const Operation& op) {
    uint64_t hash = 0;
    const auto add = [&hash](auto... values) { ((hash = hash * 0x100000001b3 + static_cast<uint64_t>(values)), ...); };
    add(op.at.queue.value, op.at.time.ms, op.purged, op.counters.ready, op.counters.leased, op.counters.delayed);
    for (const SentMessage& sent : op.sent) add(sent.error, sent.seq.value, sent.limit, sent.actual);
    for (const SeenMessage& seen : op.seen) {
        add(seen.seq.value, seen.hash, seen.receive_count, seen.sent.ms, seen.first_received.ms, seen.leased_until.ms,
            seen.state);
    }
    for (const auto& receipt : op.receipts) add(receipt.result);
    return hash;
}

}  // namespace

void tally_sqs_calls(const History& history, std::map<std::string, uint64_t>& tallies) {
    for (const Operation& op : history.operations) {
        if (op.is_sqs() && op.ok()) ++tallies["sqs.action." + op.sqs.action];
        if (!op.sqs.error.empty()) ++tallies["sqs.error." + op.sqs.error];
    }
}

size_t Recorder::invoke(Operation operation) {
    operation.invoked_ns = host_.now_ns();
    open_ += operation.hostile ? 0 : 1;
    history_.operations.push_back(std::move(operation));
    if (asked_ != nullptr) (*asked_)(history_.operations.back());
    return history_.operations.size() - 1;
}

const Operation& Recorder::complete(size_t index, const Result<wire::Response>& response) {
    Operation& op = history_.operations[index];
    QUERN_ASSERT(!op.returned());
    op.returned_ns = host_.now_ns();
    --open_;
    const Error& error = response ? response->error : response.error();
    op.error = error.code;
    op.detail = error.detail;
    if (response) op.at = {response->queue, response->group, response->index, response->time};
    if (error.code == ErrorCode::ok) {
        op.outcome = OpOutcome::ok;
        std::visit([&op](const auto& body) { take(op, body); }, response->body);
    } else {
        // An error that says "applied" means that the answer was lost afterwards. In a history that operation may
        // have been done.
        op.outcome = error.outcome == Outcome::not_applied ? OpOutcome::fail : OpOutcome::info;
    }
    host_.note(static_cast<uint64_t>(op.outcome) << 32 | static_cast<uint64_t>(op.error));
    host_.note(op.at.index.value);
    host_.note(hash_of_answer(op));
    if (telling()) tell("client", "op", to_string(op));
    if (answered_ != nullptr) (*answered_)(op);
    return op;
}

}  // namespace quern::harness
