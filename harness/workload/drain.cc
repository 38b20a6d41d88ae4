#include "harness/workload/drain.h"

#include <utility>

#include <fmt/format.h>

namespace quern::harness {

namespace {

constexpr int64_t visibility_ms = 3'000;
constexpr uint32_t messages_max = 100;
// How long a receive waits for leased and delayed messages. Only the leader knows when they are due, so it has to
// wake the receive.
constexpr int64_t patience_ms = 20'000;
constexpr Duration pause_between = Duration::milliseconds(200);

// True if the queue is certainly gone. An answer in doubt may be about an earlier queue of that name.
bool is_gone(const Operation& op) {
    return op.error == ErrorCode::queue_does_not_exist && op.outcome == OpOutcome::fail;
}

}  // namespace

Drain::Drain(WorkloadHost& host, WorkClient& client, int64_t queues) : host_(host), client_(client) {
    for (int64_t number = 0; number < queues; ++number) queues_.push_back(static_cast<uint64_t>(number));
    if (client.plan().uses_sqs() && client.plan().probes != 0) queues_.push_back(queue_numbers::probe);
    for (const uint64_t queue : workload_queues(client.plan())) {
        if (is_feature_queue(queue)) queues_.push_back(queue);
    }
}

Drain::~Drain() { host_.cancel(timer_); }

void Drain::next_queue() {
    ++progress_;
    if (++place_ == queues_.size()) {
        place_ = 0;
        done_ = !transfers_seen_ || arrivals_before_ == arrivals_;
        arrivals_before_ = std::exchange(arrivals_, 0);
    }
    if (!done_) receive();
}

void Drain::again_later() {
    timer_ = host_.at(host_.now_ns() + pause_between.ns, client_.number(), 0, [this] { receive(); });
}

void Drain::receive() {
    Operation op;
    op.kind = OpKind::receive;
    op.draining = true;
    op.messages_max = messages_max;
    op.visibility_ms = visibility_ms;
    wire::Request request;
    request.queue_name = name();
    op.wait_ms = std::exchange(wait_ms_, 0);
    request.operation = wire::ReceiveRequest{messages_max, op.wait_ms, visibility_ms};
    client_.perform(std::move(op), std::move(request), [this](const Operation& o) { received(o); });
}

void Drain::received(const Operation& op) {
    if (is_gone(op)) return next_queue();
    state_ = fmt::format("queue {}: {}", name(), to_string(op));
    if (!op.ok()) return again_later();
    if (op.seen.empty()) return status();
    remove();
}

void Drain::remove() {
    Operation op;
    op.kind = OpKind::remove;
    op.draining = true;
    wire::DeleteRequest deletion;
    for (const wire::ReceiptBytes& receipt : client_.last_receipts()) {
        op.receipts.push_back({peek_receipt(receipt), true, 0, ErrorCode::ok});
        deletion.receipts.push_back(receipt);
    }
    wire::Request request;
    request.queue_name = name();
    request.operation = std::move(deletion);
    client_.perform(std::move(op), std::move(request), [this](const Operation& done) {
        for (const ReceiptUse& use : done.receipts) {
            if (done.ok() && use.result == ErrorCode::ok) ++progress_;
        }
        receive();
    });
}

void Drain::status() {
    Operation op;
    op.kind = OpKind::status;
    op.draining = true;
    wire::Request request;
    request.queue_name = name();
    request.operation = wire::QueueStatusRequest{};
    client_.perform(std::move(op), std::move(request), [this](const Operation& o) { on_status(o); });
}

void Drain::on_status(const Operation& op) {
    if (is_gone(op)) return next_queue();
    state_ = fmt::format("queue {}: {}", name(), to_string(op));
    if (!op.ok()) return again_later();
    const queue::Transfers& transfers = client_.last_transfers();
    transfers_seen_ = transfers_seen_ || transfers != queue::Transfers{};
    if (remove_obstacle(op)) return;
    const bool moving = transfers.leaving > 0 || (!transfers.redrives.empty() && transfers.redrives.back().is_active());
    if (op.counters.live() == 0 && !moving) {
        arrivals_ += op.counters.sent;
        return next_queue();
    }
    if (!moving) wait_ms_ = patience_ms;
    again_later();
}

// Returns false if the status shows none.
bool Drain::remove_obstacle(const Operation& op) {
    PlannedOperation change;
    change.queue = queues_[place_];
    const std::vector<queue::Redrive>& redrives = client_.last_transfers().redrives;
    if (op.attributes.paused != 0 || op.attributes.receives_max != 0 || op.attributes.partitions != 1) {
        change.kind = OpKind::set_attributes;
        change.settings = {{"paused", 0}, {"receives_max", 0}, {dead_letter_setting, no_queue}, {"partitions", 1}};
        if (op.policy.min_partitions != 1) change.settings[min_partitions_setting] = 1;
    } else if (!redrives.empty() && redrives.back().state == queue::RedriveState::running) {
        change.kind = OpKind::cancel_redrive;
        change.redrive_id = redrives.back().id;
    } else {
        return false;
    }
    client_.ask_for_drain(change, [this](const Operation& done) { done.ok() ? receive() : again_later(); });
    return true;
}

}  // namespace quern::harness
