#include "harness/settle/feature_settling.h"

#include <algorithm>
#include <memory>

#include <fmt/format.h>

#include "harness/testbed/disturbance_log.h"
#include "harness/testbed/footprint.h"

namespace quern::harness {

namespace {

constexpr Duration sqs_probe_timeout = Duration::seconds(20);
constexpr Duration between_tries = Duration::milliseconds(300);
constexpr int tries_max = 10;
// A redrive that would need longer at its rate is cancelled.
constexpr uint64_t redrive_seconds_max = 3;

PlannedOperation planned_call(OpKind kind, uint64_t queue) {
    PlannedOperation planned;
    planned.kind = kind;
    planned.queue = queue;
    return planned;
}

}  // namespace

std::optional<Operation> FeatureSettling::call(const PlannedOperation& planned, std::optional<size_t> gateway) {
    const auto result = std::make_shared<std::optional<Operation>>();
    auto keep = [result](const Operation& op) { *result = op; };
    if (planned.queue == queue_numbers::probe) {
        if (!crew_.all()[prober_]->ask(planned, keep, {sqs_probe_timeout, gateway})) return std::nullopt;
    } else {
        crew_.first().ask_for_drain(planned, keep);
    }
    supervisor_.await([&result] { return result->has_value(); });
    return std::move(*result);
}

std::string FeatureSettling::probe(PlannedOperation& planned, size_t gateway) {
    // The SDK does not retry where the cluster may forget its calls.
    const bool forgetful = throttles(bed_.plan().limits) || bed_.plan().sessions_max != 0;
    std::optional<Operation> op;
    for (int tries = forgetful ? tries_max : 1; tries > 0 && (!op || op->outcome == OpOutcome::info); --tries) {
        planned.ordinal = next_ordinal_++;
        op = call(planned, gateway);
        if (!op) return {};
    }
    const bool good =
        op->ok() && (op->kind != OpKind::receive || !op->seen.empty()) &&
        std::ranges::all_of(op->sent, [](const SentMessage& one) { return one.error == ErrorCode::ok; }) &&
        std::ranges::all_of(op->receipts, [](const ReceiptUse& one) { return one.result == ErrorCode::ok; });
    return good ? "" : "a probe fails: " + to_string(*op);
}

std::string FeatureSettling::probe_gateway(Protocol protocol, size_t gateway) {
    PlannedOperation planned = planned_call(OpKind::send, queue_numbers::probe);
    planned.protocol = protocol;
    planned.bodies.push_back({32});
    std::string failure = probe(planned, gateway);
    planned.kind = OpKind::receive;
    planned.bodies.clear();
    planned.visibility_ms = 5'000;
    planned.wait_ms = 10'000;  // an attempt that was given up may hold the lease
    if (failure.empty()) failure = probe(planned, gateway);
    planned.kind = OpKind::remove;
    planned.receipts.push_back({planned.ordinal, 0});
    if (failure.empty()) failure = probe(planned, gateway);
    return is_memory_crowded(bed_.cluster()) ? "" : failure;
}

bool FeatureSettling::create_probe_queue() {
    // The workload's own queues may be full, paused or gone.
    PlannedOperation creation = planned_call(OpKind::create_queue, queue_numbers::probe);
    creation.defaults = true;
    return supervisor_.eventually("L15", [&] {
        const std::optional<Operation> created = call(creation);
        return created && created->ok() ? "" : "a queue cannot be created: " + (created ? to_string(*created) : "");
    });
}

void FeatureSettling::pass_barrier(const std::vector<size_t>& balancers) {
    if (is_memory_crowded(bed_.cluster()) || !create_probe_queue()) return;
    const auto clients = static_cast<size_t>(std::ranges::count_if(crew_.all(), &WorkClient::of_administrator));
    sim::SimTime since;
    const auto try_all_routes = [&]() -> std::string {
        since = bed_.now();
        PlannedOperation status = planned_call(OpKind::status, queue_numbers::probe);
        for (size_t route = 0; route < clients * balancers.size(); ++route) {
            prober_ = route % clients;
            status.ordinal = next_ordinal_++;
            const std::optional<Operation> op = call(status, balancers[route / clients]);
            if (!op || !op->ok()) return "a call fails: " + (op ? to_string(*op) : "no response");
        }
        return {};
    };
    if (supervisor_.eventually("L15", try_all_routes)) {
        bed_.tell("phase", "all clients have passed the barrier");
        ++bed_.tallies()["barriers"];
        bed_.disturbances().pass_barrier(since);
        std::string failure;
        for (prober_ = 0; prober_ < clients && failure.empty(); ++prober_)
            failure = probe_gateway(Protocol::native, balancers[prober_ % balancers.size()]);
        bed_.expect(failure.empty(), "L15", "after the barrier " + failure);
    }
    prober_ = 0;
}

void FeatureSettling::probe_sqs(const std::vector<size_t>& gateways) {
    if (is_memory_crowded(bed_.cluster()) || !create_probe_queue()) return;
    for (const size_t gateway : gateways) {
        const auto works = [&](Protocol protocol) {
            return supervisor_.eventually(
                "L15", [&] { return probe_gateway(protocol, gateway); }, Duration{});
        };
        if (bed_.plan().sqs_json != 0 && !works(Protocol::sqs_json)) return;
        if (bed_.plan().sqs_query != 0 && !works(Protocol::sqs_query)) return;
    }
}

// Returns what still has to happen in the queue; empty if nothing.
std::string FeatureSettling::unblock(uint64_t queue) {
    const std::string name = queue_name(queue);
    std::optional<Operation> status = call(planned_call(OpKind::status, queue));
    // Otherwise the queues before this one could use up a rate limit in every round.
    for (int tries = 1; status && status->error == ErrorCode::overloaded && tries < tries_max; ++tries)
        status = call(planned_call(OpKind::status, queue));
    if (status && status->error == ErrorCode::queue_does_not_exist) {
        PlannedOperation creation = planned_call(OpKind::create_queue, queue);
        creation.defaults = true;
        call(creation);
    }
    if (!status || !status->ok()) return fmt::format("queue {} has no status", name);
    const queue::Transfers transfers = crew_.first().last_transfers();
    const QueueAttributes& attributes = status->attributes;
    if (attributes.paused != 0 || attributes.queue_messages_max != 0 || attributes.queue_bytes_max != 0) {
        PlannedOperation change = planned_call(OpKind::set_attributes, queue);
        change.settings = {{"paused", 0}, {"queue_messages_max", 0}, {"queue_bytes_max", 0}};
        call(change);
    }
    if (!transfers.redrives.empty() && transfers.redrives.back().is_active()) {
        const queue::Redrive& redrive = transfers.redrives.back();
        if (redrive.state == queue::RedriveState::running && redrive.per_second != 0 &&
            redrive.to_move > redrive.moved + redrive_seconds_max * redrive.per_second) {
            PlannedOperation cancellation = planned_call(OpKind::cancel_redrive, queue);
            cancellation.redrive_id = redrive.id;
            call(cancellation);
        }
        return fmt::format("the redrive of queue {} has not ended", name);
    }
    return transfers.leaving > 0 ? fmt::format("{} messages have not left queue {}", transfers.leaving, name) : "";
}

// A call that its client has given up may still change a queue, so each round removes the obstacles again.
void FeatureSettling::await_transfers() {
    const auto unblock_all = [this] {
        std::string left;
        for (const uint64_t queue : workload_queues(bed_.plan())) {
            if (std::string own = unblock(queue); left.empty()) left = std::move(own);
        }
        return left;
    };
    supervisor_.eventually("L11", unblock_all, liveness_bound, between_tries);
}

void FeatureSettling::free_deduplication_ids() {
    for (const uint64_t queue : workload_queues(bed_.plan())) {
        for (int tries = 0; is_fifo_queue(queue) && tries < tries_max; ++tries) {
            const std::optional<Operation> purge = call(planned_call(OpKind::purge, queue));
            if (!purge || purge->ok() || purge->error == ErrorCode::queue_does_not_exist) break;
        }
    }
}

std::string FeatureSettling::partitioned_queue() {
    const metadata::Catalogue* catalogue = newest_catalogue(bed_.cluster());
    for (const std::string& name : workload_queue_names(bed_.plan())) {
        const metadata::QueueRecord* record =
            catalogue == nullptr ? nullptr
                                 : catalogue->find_queue(metadata::QueueName{metadata::default_account, name});
        if (record != nullptr && record->parts.all.size() > 1) return name;
    }
    return {};
}

}  // namespace quern::harness
