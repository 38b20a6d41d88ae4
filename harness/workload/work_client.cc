#include "harness/workload/work_client.h"

#include <algorithm>
#include <span>

#include "harness/plan/node_limits.h"
#include "harness/plan/plan_load.h"
#include "harness/workload/sqs/sqs_client.h"
#include "harness/workload/texts.h"

namespace quern::harness {

namespace {

constexpr size_t receipts_kept_max = 64;
constexpr int64_t receive_wait_ms_max = 20'000;  // of any queue; a client does not know that of its own

SqsOptions sqs_timeouts(const RunPlan& plan, const client::CallOptions& options) {
    SqsOptions sqs;
    sqs.request_timeout = std::max(options.timeout, Duration::milliseconds(plan.request_timeout_ms));
    sqs.attempt_timeout = std::max(options.timeout / 4, Duration::milliseconds(plan.attempt_timeout_ms));
    return sqs;
}

bool has_usual_sdk_call_table(const RunPlan& plan) {
    NodeLimits limits;
    set_limits(plan.limits, limits);
    const SdkCallBounds& table = limits.tables.group.sdk_calls;
    return table.calls_max >= SdkCallBounds{}.calls_max && table.kept_ms >= SdkCallBounds{}.kept_ms;
}

// Even a plan without deletions recreates its partitioned queues at the end. A retry that is still in flight then acts
// on the new queue.
void record_late_retry(History& history, size_t index, const LateRetry& retry) {
    Operation& op = history.operations[index];
    const auto deletes_queue = [&op](const Operation& later) {
        return later.kind == OpKind::delete_queue && later.queue == op.queue;
    };
    if (retry.is_in_doubt || std::ranges::any_of(std::span(history.operations).subspan(index), deletes_queue)) {
        ++op.sqs.doubtful;
    } else if (!retry.violation.empty()) {
        op.sqs.violation = "in a late retry, " + retry.violation;
    }
}

}  // namespace

client::Options client_options(const RunPlan& plan, std::vector<Endpoint> endpoints, std::string key_id,
                               std::string secret) {
    client::Options options;
    options.endpoints = std::move(endpoints);
    options.key_id = std::move(key_id);
    options.secret = std::move(secret);
    options.request_timeout = Duration::milliseconds(plan.request_timeout_ms);
    options.attempt_timeout = Duration::milliseconds(plan.attempt_timeout_ms);
    if (plan.by_name != 0) options.queue_ids_max = 0;
    return options;
}

WorkClient::WorkClient(WorkloadHost& host, const RunPlan& plan, Recorder& recorder,
                       const std::vector<Endpoint>& endpoints, Identity identity)
    : host_(host),
      plan_(plan),
      recorder_(recorder),
      identity_(std::move(identity)),
      env_(host.client_env(identity_.number)),
      endpoints_(endpoints),
      mix_(plan),
      deletes_queues_(may_perform(plan, OpKind::delete_queue)) {
    client_ =
        std::make_unique<client::Client>(env_, client_options(plan, endpoints, identity_.key_id, identity_.secret));
    for (int64_t slot = 0; slot < plan.hands; ++slot) {
        slots_.push_back(std::make_unique<OwnedTimer>(env_.timers));
    }
}

WorkClient::~WorkClient() {
    for (const uint64_t event : planned_) host_.cancel(event);
}

void WorkClient::start() {
    working_ = true;
    began_ns_ = host_.now_ns();
    if (plan_.scripted != 0) return schedule_planned();
    for (uint32_t slot = 0; slot < slots_.size(); ++slot) schedule(slot);
}

void WorkClient::stop() {
    working_ = false;
    for (auto& slot : slots_) slot->cancel();
    for (auto& sdk : sdks_) sdk.second->settle();
}

void WorkClient::schedule_planned() {
    for (const PlannedOperation& planned : plan_.operations) {
        if (planned.client != identity_.number) continue;
        planned_.push_back(host_.at(began_ns_ + planned.at_ns, identity_.number, planned.ordinal,
                                    [this, &planned] { act_planned(planned); }));
    }
}

void WorkClient::act_planned(const PlannedOperation& planned) {
    if (working_) (void)ask(planned, [](const Operation&) {});
}

bool WorkClient::ask(const PlannedOperation& planned, Done done, client::CallOptions options) {
    Operation op;
    wire::Request request;
    if (!build(planned, op, request)) return false;
    submit(planned, std::move(op), std::move(request), std::move(done), options);
    return true;
}

void WorkClient::ask_for_drain(const PlannedOperation& planned, Done done) {
    Operation op;
    op.draining = true;
    wire::Request request;
    const bool built = build(planned, op, request);
    QUERN_ASSERT(built);
    submit(planned, std::move(op), std::move(request), std::move(done), {});
}

void WorkClient::submit(const PlannedOperation& planned, Operation op, wire::Request request, Done done,
                        client::CallOptions options) {
    if (planned.explain) {
        // It changes nothing, and its findings are prose. So it stays out of the history, and only assertions check it.
        wire::Request question;
        question.queue_name = request.queue_name;
        question.operation = wire::ExplainRequest{MessageSeq(*planned.explain)};
        client_->call(std::move(question), [](const Result<wire::Response>&) {});
    }
    if (op.is_sqs()) {
        perform_over_sqs(std::move(op), request, planned.variant, std::move(done), options);
    } else {
        perform(std::move(op), std::move(request), std::move(done), options);
    }
    contents_.clear();
}

SqsOptions WorkClient::sqs_options(const client::CallOptions& options) {
    SqsOptions sqs = sqs_timeouts(plan_, options);
    sqs.endpoints = options.endpoint ? std::vector{endpoints_.at(*options.endpoint)} : endpoints_;
    for (Endpoint& gateway : sqs.endpoints) gateway.port = host_.sqs_port();
    sqs.route = host_.sqs_route(identity_.number);
    sqs.route.is_shared = true;
    sqs.key_id = identity_.key_id;
    sqs.secret = identity_.secret;
    sqs.seed = draw(plan_.seed, Concern::sqs, identity_.number, options.endpoint ? 1 + *options.endpoint : 0);
    sqs.cluster = [this] { return identity_.cluster == ClusterId{} ? client_->cluster() : identity_.cluster; };
    sqs.corrupted = host_.corruption_counter(identity_.number, sqs.endpoints);
    // Hostile clients send bodies of their own.
    if (plan_.attacks.empty())
        sqs.attributes_of = [](std::string_view body) { return attributes_text(body, body.size()); };
    sqs.calls_are_remembered = !throttles(plan_.limits) && plan_.sessions_max == 0;
    sqs.encrypted_disks = plan_.encrypted_disks != 0;
    sqs.region = plan_.region();
    sqs.forks = plan_.rising_level == 0;
    sqs.identifies_all_calls = has_usual_sdk_call_table(plan_);
    return sqs;
}

void WorkClient::perform_over_sqs(Operation op, const wire::Request& request, uint64_t variant, Done done,
                                  const client::CallOptions& options) {
    std::unique_ptr<SqsClient>& sdk = sdks_[options.endpoint];
    if (sdk == nullptr) {
        sdk = std::make_unique<SqsClient>(env_, sqs_options(options));
        if (!working_) sdk->settle();
    }
    op.client = identity_.number;
    op.user = identity_.user;
    op.deadline_ns = host_.now_ns() + SqsClient::time_limit(sqs_timeouts(plan_, options), op).ns;
    const size_t index = recorder_.invoke(std::move(op));
    ++under_way_;
    auto completed = [this, index, done = std::move(done)](SqsResult result) mutable {
        Operation& recorded = recorder_.history().operations[index];
        recorded.sqs = std::move(result.details);
        recorded.names = std::move(result.names);
        on_answer(index, std::move(result.response), std::move(done));
    };
    Callback<void(LateRetry)> on_late_retry;
    if (!deletes_queues_) {
        on_late_retry = [this, index](const LateRetry& retry) { record_late_retry(recorder_.history(), index, retry); };
    }
    sdk->call(recorder_.history().operations[index], request, variant, std::move(completed), std::move(on_late_retry));
}

void WorkClient::schedule(uint32_t slot) {
    if (!working_) return;
    const uint64_t who = uint64_t{identity_.number} << 32 | slot;
    const uint64_t random = draw(plan_.seed, Concern::think, who, next_ordinal_);
    const auto pause = static_cast<int64_t>(bounded(random, static_cast<uint64_t>(plan_.think_ms) * 2'000 + 1));
    const int64_t ahead_ns = began_ns_ + earliest_call(plan_, next_ordinal_).ns - host_.now_ns();
    const Duration wait = Duration::nanoseconds(std::max<int64_t>(ahead_ns, 0)) + Duration::microseconds(pause);
    slots_[slot]->start(env_.clock.now() + wait, [this, slot] { act(slot); });
}

void WorkClient::perform(Operation op, wire::Request request, Done done, client::CallOptions options) {
    op.client = identity_.number;
    op.user = identity_.user;
    if (op.kind != OpKind::list_sources) op.queue = request.queue_name;
    const auto* receive = std::get_if<wire::ReceiveRequest>(&request.operation);
    const int64_t wait_ms = receive == nullptr ? 0 : receive->wait_ms < 0 ? receive_wait_ms_max : receive->wait_ms;
    const Duration timeout = std::max(options.timeout, Duration::milliseconds(plan_.request_timeout_ms));
    op.deadline_ns = host_.now_ns() + (timeout + Duration::milliseconds(wait_ms)).ns;
    const size_t index = recorder_.invoke(std::move(op));
    ++under_way_;
    client_->call(
        std::move(request),
        [this, index, done = std::move(done)](Result<wire::Response> response) mutable {
            on_answer(index, std::move(response), std::move(done));
        },
        options);
}

void WorkClient::on_answer(size_t index, Result<wire::Response> response, Done done) {
    --under_way_;
    const Operation& op = recorder_.complete(index, response);
    last_receipts_.clear();
    const bool keeps_receipts = mix_.observe(op);
    if (const auto* status = op.ok() ? std::get_if<wire::QueueStatusResponse>(&response->body) : nullptr) {
        last_transfers_ = status->transfers;
    }
    if (op.kind == OpKind::receive && op.ok()) {
        uint32_t part = 0;
        for (const auto& message : std::get<wire::ReceiveResponse>(response->body).messages) {
            last_receipts_.push_back(message.receipt);
            if (op.draining) continue;
            held_.push_back({op.queue, message.receipt, {op.ordinal, part++}});
            received_.emplace(held_.back().name, held_.back());
            // A quarter of the messages are poison: clients delete them only by chance, and mostly too late.
            const bool poison =
                plan_.dead_letters != 0 && op.seen[part - 1].hash % 4 == 0 && op.seen[part - 1].from_queue.empty();
            if (poison && keeps_receipts) used_.push_back(held_.back());
            if (poison || !keeps_receipts) held_.pop_back();
        }
        while (held_.size() > receipts_kept_max) held_.pop_front();
        while (used_.size() > receipts_kept_max) used_.pop_front();
    }
    done(op);
}

}  // namespace quern::harness
