#include "harness/workload/sqs/sqs_client.h"

#include <algorithm>
#include <map>

#include "harness/workload/sqs/bad_requests.h"
#include "harness/workload/sqs/encoding.h"
#include "harness/workload/sqs/sqs_call.h"
#include "system/wire/characters.h"

namespace quern::harness {

namespace {

constexpr uint32_t sqs_entries_max = 10;
// How far the time of a valid signature may be off. It leaves the request 20 s to arrive.
constexpr int64_t valid_skew_ms = 280'000;

bool is_seconds(int64_t ms, int64_t most_seconds) { return ms >= 0 && ms <= most_seconds * 1000 && ms % 1000 == 0; }

bool are_texts(const std::map<std::string, std::string>& tags) {
    return std::ranges::all_of(tags,
                               [](const auto& tag) { return wire::is_text(tag.first) && wire::is_text(tag.second); });
}

struct CanExpress {
    const wire::Request& request;

    bool operator()(const wire::SendRequest& send) const { return aws::can_express_send(request.queue_name, send); }
    bool operator()(const wire::ReceiveRequest& receive) const {
        const bool has_valid_attempt = receive.attempt.empty() || (metadata::is_fifo_name(request.queue_name) &&
                                                                   queue::is_label_id(receive.attempt));
        return receive.messages_max >= 1 && receive.messages_max <= sqs_entries_max && !receive.question &&
               (receive.wait_ms == -1 || is_seconds(receive.wait_ms, 20)) &&
               (receive.visibility_ms == -1 || is_seconds(receive.visibility_ms, 43'200)) && has_valid_attempt;
    }
    bool operator()(const wire::DeleteRequest& deletion) const {
        return !deletion.receipts.empty() && deletion.receipts.size() <= sqs_entries_max;
    }
    bool operator()(const wire::ChangeVisibilityRequest& change) const {
        return !change.entries.empty() && change.entries.size() <= sqs_entries_max && !change.has_errors() &&
               std::ranges::all_of(change.entries,
                                   [](const auto& one) { return is_seconds(one.visibility_ms, 43'200); });
    }
    bool operator()(const wire::CreateQueueRequest& creation) const {
        return are_texts(creation.tags) && aws::can_express_attributes(request);
    }
    bool operator()(const wire::SetAttributesRequest&) const { return aws::can_express_attributes(request); }
    bool operator()(const wire::TagQueueRequest& change) const {
        return change.set.empty() != change.remove.empty() && are_texts(change.set);
    }
    bool operator()(const wire::ListQueuesRequest& list) const {
        return list.count_max >= 1 && list.count_max <= 1000 && list.account.empty() &&
               (list.prefix.empty() || list.dead_letter_queue.empty());
    }
    bool operator()(const wire::StartRedriveRequest& start) const {
        return !start.redrive.choice && start.redrive.per_second <= 500;
    }
    bool operator()(const wire::CancelRedriveRequest&) const { return true; }
    bool operator()(const wire::PurgeRequest&) const { return true; }
    bool operator()(const wire::QueueStatusRequest&) const { return true; }
    bool operator()(const wire::DeleteQueueRequest&) const { return true; }
    template <typename Other>
    bool operator()(const Other&) const {
        return false;
    }
};

// The queue's own wait may have been rounded up to a second.
Duration wait_for_messages(const Operation& operation) {
    if (operation.kind != OpKind::receive) return {};
    return Duration::milliseconds(operation.wait_ms + (operation.default_wait ? 1000 : 0));
}

// A receive is not among these, since its duplicate only takes leases that nobody sees.
bool changes_messages(OpKind kind) {
    using enum OpKind;
    return kind == send || kind == remove || kind == change_visibility || kind == purge || kind == redrive ||
           kind == cancel_redrive;
}

Duration pause_up_to(Duration most, Prng& random) {
    return {static_cast<int64_t>(random.below(static_cast<uint64_t>(most.ns)))};
}

std::unique_ptr<aws::ApiCall> translate(const aws::CallSource& source, aws::Style& style) {
    const uint32_t count_max = source.operation.messages_max;
    switch (source.operation.kind) {
        case OpKind::send: return aws::make_send(source);
        case OpKind::receive: return aws::make_receive(source);
        case OpKind::remove:
        case OpKind::change_visibility: return aws::make_receipts_call(source);
        case OpKind::create_queue:
        case OpKind::set_attributes: return aws::make_attributes_change(source);
        case OpKind::status: return aws::make_status(source);
        case OpKind::add_permission:
        case OpKind::remove_permission: return aws::make_permission_call(source);
        case OpKind::list_queues:
        case OpKind::list_sources: return aws::make_listing(source);
        case OpKind::redrive: return aws::make_start_task(source);
        case OpKind::list_redrives:
            return aws::make_list_tasks(source.request.queue_name, count_max == 0 ? sqs_entries_max : count_max,
                                        source.session);
        case OpKind::bad_request:
            return aws::make_bad_request(aws::choose_bad_request(style.json, source.random), source.session, style,
                                         source.random);
        default: return aws::make_queue_call(source);
    }
}

}  // namespace

class SqsClient::Impl {
public:
    using Parts = aws::SqsCall::Parts;

    Impl(Env& env, SqsOptions options) : session_(env, std::move(options)) {}

    void call(const Operation& operation, const wire::Request& request, uint64_t variant,
              Callback<void(SqsResult)> done, Callback<void(LateRetry)> on_late_retry) {
        // Forked processes make the same random choices, so their requests and invocation IDs are equal.
        const bool is_forked = session_.options.forks && operation.kind == OpKind::receive && !session_.is_settled &&
                               mix64(variant) % 6 == 0;
        Prng random(is_forked ? 0 : variant);
        Parts parts = parts_of(operation, random);
        parts.done = std::move(done);
        if (operation.kind == OpKind::send || operation.kind == OpKind::purge ||
            (session_.options.retries_permissions_late && !operation.label.empty()))
            parts.on_late_retry = std::move(on_late_retry);
        if (!session_.options.identifies_all_calls && changes_messages(operation.kind)) parts.invocation.clear();
        if (is_forked) {
            parts.invocation = "forked";
            parts.style.counter = aws::Style::Counter::standard;
            parts.conduct.shares_invocation = true;
        } else if (!session_.is_settled) {
            choose_conduct(parts, random);
        }
        if (const auto* cancel = std::get_if<wire::CancelRedriveRequest>(&request.operation))
            return cancel_task(operation, request.queue_name, cancel->id, std::move(parts), random);
        parts.api = translate({operation, request, session_, random}, parts.style);
        // A forgery is most likely to pass on a connection that has just been authenticated.
        if (random.chance(1, parts.api->request.forgery == aws::Forgery::none ? 24 : 2)) {
            parts.prelude = aws::make_unknown_action();
        } else if (operation.kind == OpKind::lookup && random.chance(1, 2)) {
            parts.prelude = aws::make_caller_identity();
        }
        if (parts.prelude != nullptr || parts.api->request.forgery != aws::Forgery::none)
            parts.conduct.clock_offset_ms = 0;
        start(std::move(parts));
    }

    void settle() {
        session_.is_settled = true;
        session_.close_idle_connections();
        for (const auto& [number, call] : calls_) call->settle();
    }

private:
    Parts parts_of(const Operation& operation, Prng& random) {
        Parts parts;
        parts.style = aws::Style::draw(operation.protocol == Protocol::sqs_json, random);
        // The gateway takes an attempt without a number for a retry, which may find its permission changed already.
        // It can tell the two apart at the level that late retries need.
        const bool edits_policy =
            operation.kind == OpKind::add_permission || operation.kind == OpKind::remove_permission;
        if (edits_policy && !session_.options.retries_permissions_late &&
            parts.style.counter == aws::Style::Counter::none) {
            parts.style.counter = aws::Style::Counter::standard;
        }
        parts.conduct = {.kind = operation.kind, .wait = wait_for_messages(operation)};
        parts.invocation = aws::to_text({mix64(session_.options.seed + ++invocations_), random.next()});
        parts.seed = random.next();
        return parts;
    }

    // An abandoned attempt leaves a doubt that weakens the checks, so that is rare, and never done to a change of the
    // queue itself. A lost success leaves little, and one that is retried after the call has returned leaves none.
    void choose_conduct(Parts& parts, Prng& random) const {
        aws::Conduct& conduct = parts.conduct;
        conduct.is_patient = random.chance(1, 8);
        conduct.changes_gateway = random.chance(1, 16);
        if (random.chance(1, 16)) conduct.clock_offset_ms = random.chance(1, 2) ? valid_skew_ms : -valid_skew_ms;
        if (!session_.options.calls_are_remembered || conduct.kind == OpKind::bad_request) return;
        const bool is_on_messages = conduct.kind <= OpKind::purge;
        conduct.is_impatient = is_on_messages && random.chance(1, 24);
        if (parts.on_late_retry) {
            conduct.loses_response = random.chance(1, conduct.kind == OpKind::send ? 5 : 2);
            conduct.pause = pause_up_to(random.chance(1, 2) ? aws::late_retry_max : Duration::seconds(2), random);
            return;
        }
        conduct.loses_response = random.chance(1, is_on_messages ? 16 : 6);
        Duration most = Duration::milliseconds(20);
        if (conduct.kind == OpKind::receive && random.chance(1, 4))
            most = random.chance(1, 8) ? aws::late_retry_max : Duration::seconds(2);
        conduct.pause = pause_up_to(most, random);
    }

    // SQS cancels a task by its handle, which only a listing or the task's start tells.
    void cancel_task(const Operation& operation, const std::string& queue, uint64_t id, Parts cancel, Prng& random) {
        Parts list = parts_of(operation, random);
        list.conduct.kind = OpKind::list_redrives;
        list.api = aws::make_list_tasks(queue, 1, session_);
        list.done = [this, queue, id, cancel = std::move(cancel)](SqsResult listed) mutable {
            if (!listed.response || !listed.details.violation.empty()) {
                if (listed.response) listed.response = fail(ErrorCode::not_found, "the listing of tasks is unusable");
                return cancel.done(std::move(listed));
            }
            cancel.api = aws::make_cancel_task(queue, id, session_);
            cancel.conduct.loses_response = cancel.conduct.loses_response && !session_.is_settled;
            start(std::move(cancel));
        };
        start(std::move(list));
    }

    void start(Parts parts) {
        const uint64_t number = ++last_call_;
        auto call =
            std::make_unique<aws::SqsCall>(session_, std::move(parts), [this, number] { calls_.erase(number); });
        calls_.emplace(number, std::move(call)).first->second->start();
    }

    aws::Session session_;
    uint64_t invocations_ = 0;
    uint64_t last_call_ = 0;
    std::map<uint64_t, std::unique_ptr<aws::SqsCall>> calls_;
};

SqsClient::SqsClient(Env& env, SqsOptions options) : impl_(std::make_unique<Impl>(env, std::move(options))) {}

SqsClient::~SqsClient() = default;

bool SqsClient::can_express(const Operation& operation, const wire::Request& request) {
    switch (operation.kind) {
        case OpKind::add_permission:
        case OpKind::remove_permission:
        case OpKind::bad_request: return true;
        case OpKind::list_redrives: return operation.messages_max <= sqs_entries_max;
        default: return std::visit(CanExpress{request}, request.operation);
    }
}

// A call may make three attempts by choice. Any attempt may wait for messages, also one that begins at the last moment.
Duration SqsClient::time_limit(const SqsOptions& options, const Operation& operation) {
    const Duration timeout = std::max({options.request_timeout, options.attempt_timeout, aws::patient_timeout});
    const Duration pause = operation.kind == OpKind::receive ? aws::late_retry_max : Duration::seconds(1);
    const Duration limit = timeout * 3 + wait_for_messages(operation) * 5 + pause + Duration::seconds(1);
    return operation.kind == OpKind::cancel_redrive ? limit + timeout : limit;
}

void SqsClient::call(const Operation& operation, const wire::Request& request, uint64_t variant,
                     Callback<void(SqsResult)> done, Callback<void(LateRetry)> on_late_retry) {
    impl_->call(operation, request, variant, std::move(done), std::move(on_late_retry));
}

void SqsClient::settle() { impl_->settle(); }

}  // namespace quern::harness
