#include "harness/workload/work_client.h"

#include <algorithm>

namespace quern::harness {

namespace {

constexpr size_t receipts_kept_max = 64;
constexpr int64_t receive_wait_ms_max = 20'000;  // of any queue; a client does not know that of its own

}  // namespace

QueueAttributes queue_attributes(const RunPlan& plan, uint64_t number) {
    if (plan.plain_queues != 0) return {};
    auto one_of = [&](uint64_t ordinal, std::initializer_list<int64_t> values) {
        return values.begin()[bounded(draw(plan.seed, Concern::queue, number, ordinal), values.size())];
    };
    QueueAttributes a;
    a.visibility_ms = one_of(1, {300, 2'000, plan.visibility_ms_max, plan.visibility_ms_max});
    a.delay_ms = std::min(plan.delay_ms_max, one_of(2, {0, 0, 0, 200, 2'000}));
    a.receive_wait_ms = std::min(plan.wait_ms_max, one_of(3, {0, 0, 1'000, 4'000}));
    a.queue_messages_max = static_cast<uint64_t>(one_of(4, {0, 0, 0, 3, 20, 60}));
    a.queue_bytes_max = static_cast<uint64_t>(one_of(5, {0, 0, 0, 5'000, 100'000}));
    a.overflow = one_of(6, {0, 0, 0, 0, 1}) == 1 ? Overflow::drop_oldest : Overflow::reject;
    a.message_bytes_max = static_cast<uint64_t>(one_of(7, {1'024, 262'144, 1'048'576, 1'048'576}));
    a.retention_ms = one_of(8, {60'000, 345'600'000, 345'600'000, 345'600'000});
    a.leased_messages_max = static_cast<uint64_t>(one_of(9, {120'000, 120'000, 120'000, 10}));
    return a;
}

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
      env_(host.client_env(identity_.number)) {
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
    perform(std::move(op), std::move(request), std::move(done), options);
    contents_.clear();
    return true;
}

void WorkClient::schedule(uint32_t slot) {
    if (!working_) return;
    const uint64_t who = uint64_t{identity_.number} << 32 | slot;
    const uint64_t random = draw(plan_.seed, Concern::think, who, next_ordinal_);
    const auto pause = static_cast<int64_t>(bounded(random, static_cast<uint64_t>(plan_.think_ms) * 2'000 + 1));
    slots_[slot]->start(env_.clock.now() + Duration::microseconds(pause), [this, slot] { act(slot); });
}

void WorkClient::perform(Operation op, wire::Request request, Done done, client::CallOptions options) {
    op.client = identity_.number;
    op.user = identity_.user;
    op.queue = request.queue_name;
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
    if (op.kind == OpKind::receive && op.ok()) {
        uint32_t part = 0;
        for (const auto& message : std::get<wire::ReceiveResponse>(response->body).messages) {
            last_receipts_.push_back(message.receipt);
            if (op.draining) continue;
            held_.push_back({op.queue, message.receipt, {op.ordinal, part++}});
            received_.emplace(held_.back().name, held_.back());
        }
        while (held_.size() > receipts_kept_max) held_.pop_front();
    }
    done(op);
}

}  // namespace quern::harness
