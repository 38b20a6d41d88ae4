#include "system/balancer/requests/queue_change.h"

#include <fmt/format.h>

#include "system/base/planted/planted_bug.h"
#include "system/base/tuning.h"
#include "system/metadata/validate.h"

namespace quern::balancer {

CatalogueVersion QueueChange::version_seen(const metadata::Reply& reply) {
    return reply.repeated ? std::get<metadata::QueueRecord>(reply.result).version : reply.version;
}

Error QueueChange::another_request() {
    return Error(ErrorCode::invalid_argument, "the request's idempotency token was already used for another request")
        .with_outcome(Outcome::unknown);
}

void QueueChange::authorise_queue(Target target) {
    const wire::Request& request = arrived_.request;
    if (!request.queue) {
        const metadata::QueueName given = metadata::resolve_queue_name(request.queue_name, {});
        const std::string& plain = given.has_region() ? given.name : request.queue_name;
        Result<void> valid =
            request.is_topic ? metadata::validate_topic_name(plain) : metadata::validate_queue_name(plain);
        if (!valid) return finish(std::move(valid.error()));
    }
    authorise(target);
}

const metadata::QueueRecord* QueueChange::take_record(const metadata::Reply& reply) {
    const auto* record = std::get_if<metadata::QueueRecord>(&reply.result);
    // An SDK names a queue, and the gateway that takes its retry may know the ID of a later one.
    const QueueId wanted = reply.repeated && arrived_.request.token.sdk_call ? QueueId{} : arrived_.request.queue;
    const bool asked = record != nullptr && record->name == name() && (!wanted || wanted == record->id);
    if (asked || (record != nullptr && PLANTED(reply_of_any_queue))) return record;
    finish(another_request());
    return nullptr;
}

void QueueChange::tell_group(const metadata::QueueRecord& record, CatalogueVersion seen_at, Kind kind) {
    parts_left_ = record.parts.all;
    tell_part(record, seen_at, kind, [this] { tell_next_part(); });
}

void QueueChange::read_record(QueueId queue,
                              Callback<void(const std::optional<metadata::QueueRecord>&, CatalogueVersion)> then) {
    GroupCall::Options options;
    options.group = metadata_group;
    options.deadline = arrived_.deadline;
    options.payer = identity_.tenant.user;
    call_.query(options, wire::FindQueueById{queue}, [this, then = std::move(then)](Result<GroupReply> result) mutable {
        if (!result) return on_group_result(result.error());
        const wire::QueryReply& reply = *result->reply;
        if (reply.error.code != ErrorCode::ok) return on_group_result(reply.error);
        const auto* answer = std::get_if<wire::QueueAnswer>(&reply.answer);
        if (answer == nullptr) return on_group_result(Error(ErrorCode::protocol_error, "the response is not a record"));
        then(answer->record, reply.version);
    });
}

void QueueChange::tell_next_part() {
    if (parts_left_.size() <= 1) return on_group_result({});
    const QueueId id = parts_left_.back().id;
    parts_left_.pop_back();
    read_record(id, [this](const std::optional<metadata::QueueRecord>& part, CatalogueVersion seen_at) {
        if (!part) return tell_next_part();
        if (part->state == metadata::QueueStateKind::active) {
            return tell_part(*part, seen_at, Kind::ensure_queue, [this] { tell_next_part(); });
        }
        tell_part(*part, seen_at, Kind::drop_queue,
                  [this, dropped = *part] { forget_queue(dropped, [this] { tell_next_part(); }); });
    });
}

void QueueChange::tell_part(const metadata::QueueRecord& record, CatalogueVersion seen_at, Kind kind,
                            Callback<void()> then) {
    wire::Forward forward;
    forward.header.group = record.group;
    forward.header.queue = record.id;
    forward.header.record_version = record.version;
    forward.header.authorised_at = seen_at;
    forward.header.principal = granted().user;
    forward.header.kind = kind;
    forward.header.attributes = record.attributes_in_group();
    forward.header.home = record.home;
    if (!PLANTED(group_knows_no_owner)) forward.header.owner = record.owner;
    GroupCall::Options options;
    options.group = record.group;
    options.deadline = arrived_.deadline;
    options.payer = identity_.tenant.user;
    options.mutates = true;
    call_.forward(options, std::move(forward),
                  [this, then = std::move(then)](const Result<GroupReply>& result) mutable {
                      const Error& error = result ? result->answer.summary.error : result.error();
                      error.code == ErrorCode::ok ? then() : on_group_result(error);
                  });
}

void QueueChange::put_in_force(const metadata::QueueRecord& record, const metadata::Reply& reply) {
    record_ = record;
    // A repeated reply may show a queue that was deleted long ago.
    if (!reply.repeated) context_.catalogue.learned_queue(record_, reply.version);
    tell_group(record_, version_seen(reply), Kind::ensure_queue);
}

void QueueChange::on_group_result(const Error& error) {
    if (error.code == ErrorCode::ok) return finish_confirmed();
    // The group has dropped some queue since the record was seen. Only the catalogue knows whether it was this one.
    const bool stale = error.code == ErrorCode::stale_catalogue;
    if (!stale || ++reads_ > context_.env.tuning.change_corrections_max) {
        return finish(Error(ErrorCode::outcome_unknown,
                            fmt::format("the {}'s record was changed, but its group has not confirmed the change: {}",
                                        record_.is_topic() ? "topic" : "queue", error.detail)));
    }
    read_record(record_.id, [this](const std::optional<metadata::QueueRecord>& record, CatalogueVersion seen_at) {
        // A forgotten queue is gone from its group. One that is being deleted may still take messages there.
        if (!record) return finish_confirmed();
        const bool deleting = record->state == metadata::QueueStateKind::deleting;
        tell_group(*record, seen_at, deleting ? Kind::drop_queue : Kind::ensure_queue);
    });
}

void QueueChange::forget_queue(const metadata::QueueRecord& record, Callback<void()> then) {
    if (!record.other) return forget_record(record.id, std::move(then));
    // A move has left a copy in another group, which has to go first.
    context_.mover.drive(record.id);
    const Instant deadline =
        std::min(arrived_.deadline, context_.env.clock.now() + context_.env.tuning.adoption_patience);
    copy_wait_ = std::make_unique<Mover::Wait>(
        context_.mover, record.id, granted().user, deadline,
        [this, queue = record.id, then = std::move(then)]() mutable { forget_record(queue, std::move(then)); });
}

void QueueChange::forget_record(QueueId queue, Callback<void()> then) {
    metadata::Command command;
    command.principal = granted().user;
    command.operation = metadata::ForgetQueue{queue};
    GroupCall::Options options;
    options.group = metadata_group;
    options.deadline = arrived_.deadline;
    options.mutates = true;
    options.payer = identity_.tenant.user;
    call_.query(options, wire::Change{std::move(command)},
                [then = std::move(then)](Result<GroupReply>) mutable { then(); });
}

}  // namespace quern::balancer
