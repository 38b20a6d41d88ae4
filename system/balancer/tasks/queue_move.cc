#include "system/balancer/tasks/queue_move.h"

#include <fmt/format.h>

#include "system/balancer/catalogue_client.h"
#include "system/base/planted/planted_bug.h"
#include "system/base/tuning.h"

namespace quern::balancer {

QueueMove::QueueMove(const Context& context, QueueMoveOwner& owner, QueueId queue)
    : context_(context), owner_(owner), call_(context), timer_(context.env.timers), changed_(now()) {
    record_.id = queue;
}

void QueueMove::drive() {
    drives_ = true;
    only_clears_ = false;
    if (state_ == State::idle || state_ == State::resting) read();
}

void QueueMove::watch() {
    if (state_ == State::idle || state_ == State::resting) return read();
    // The other group may be down for long, and the queue is open meanwhile.
    if (state_ == State::clearing && record_.state == metadata::QueueStateKind::active) owner_.on_open(record_.id);
}

// --- the record

void QueueMove::read() {
    timer_.cancel();
    state_ = State::moving;
    GroupCall::Options options;
    options.group = metadata_group;
    options.deadline = now() + context_.env.tuning.janitor_step_timeout;
    options.attempt_timeout = context_.env.tuning.fetch_attempt_timeout;
    call_.query(options, wire::FindQueueById{record_.id},
                [this](Result<GroupReply> result) { on_catalogue_reply(std::move(result)); });
}

void QueueMove::change(decltype(metadata::Command::operation) operation) {
    metadata::Command command;
    command.operation = std::move(operation);
    GroupCall::Options options;
    options.group = metadata_group;
    options.deadline = now() + context_.env.tuning.janitor_step_timeout;
    options.mutates = true;
    call_.query(options, wire::Change{std::move(command)},
                [this](Result<GroupReply> result) { on_catalogue_reply(std::move(result)); });
}

void QueueMove::on_catalogue_reply(Result<GroupReply> result) {
    if (!result || result->reply->error.code != ErrorCode::ok) return pause();
    const wire::QueryReply& reply = *result->reply;
    const metadata::QueueRecord* record = nullptr;
    if (const auto* found = std::get_if<wire::QueueAnswer>(&reply.answer)) {
        if (!found->record) return owner_.on_end(record_.id);
        record = &*found->record;
        as_of_ = reply.version;
    } else if (const auto* changed = std::get_if<wire::ChangeAnswer>(&reply.answer)) {
        record = std::get_if<metadata::QueueRecord>(&changed->reply.result);
        if (record != nullptr) as_of_ = changed->reply.version;
    }
    if (record == nullptr || record->id != record_.id) return pause();
    // Another balancer may have cleared up after the move that this one was driving, and begun the next.
    if (record->move && std::exchange(only_clears_, false)) drives_ = false;
    if (record->move != record_.move || record->home != record_.home) {
        if (record->move) refusal_ = {};
        changed_ = now();
        step_ = {};
    }
    record_ = *record;
    go_on();
}

void QueueMove::go_on() {
    if (record_.state == metadata::QueueStateKind::deleting) {
        if (!drives_ || !record_.other) return owner_.on_end(record_.id);
        state_ = State::clearing;
        return tell(record_.other, Kind::drop_copy, record_.home, &QueueMove::dropped);
    }
    if (!record_.move) {
        context_.catalogue.learned_queue(record_, as_of_);
        if (!record_.other || step_.done_at || PLANTED(owner_not_told)) return opened({}, {});
        return tell(record_.group, Kind::ensure_queue, record_.version, &QueueMove::opened);
    }
    if (!drives_ && now() < changed_ + context_.env.tuning.mover_patience) return pause();
    drives_ = true;
    if (step_.image.empty()) return seal();
    tell(record_.other, Kind::adopt_queue, record_.move, &QueueMove::adopted);
}

// The pause grows with the time that the step has taken, so it makes no step much longer.
void QueueMove::pause() {
    const Tuning& tuning = context_.env.tuning;
    const Duration taken = now() - changed_;
    const bool goes_on = owner_.is_awaited(record_.id) || (drives_ && taken < tuning.janitor_step_timeout);
    if (!goes_on) return owner_.on_end(record_.id);
    const Duration pause =
        std::min(std::max(Duration::nanoseconds(taken.ns / 8), tuning.move_look_min), tuning.move_look_max);
    timer_.start(now() + pause, [this] { read(); });
}

// --- the groups

void QueueMove::tell(GroupId group, Kind kind, CatalogueVersion version, Answered answered) {
    wire::Forward forward;
    forward.header.group = group;
    forward.header.queue = record_.id;
    forward.header.record_version = version;
    forward.header.authorised_at = as_of_;
    forward.header.kind = kind;
    forward.header.attributes = record_.attributes_in_group();
    forward.header.owner = record_.owner;
    forward.header.home = record_.home;
    // A part that ends takes nothing along.
    if (kind == Kind::seal_queue)
        forward.header.contents_from = record_.is_ending() ? MessageSeq{UINT64_MAX} : step_.contents_from;
    GroupCall::Options options;
    options.group = group;
    options.deadline = now() + context_.env.tuning.janitor_step_timeout;
    options.mutates = true;
    if (kind == Kind::adopt_queue) {
        forward.request = step_.image;
        options.deadline = *step_.done_at + context_.env.tuning.adoption_patience;
    }
    call_.forward(options, std::move(forward), [this, answered](const Result<GroupReply>& result) {
        result ? (this->*answered)(result->answer.summary.error, result->answer)
               : (this->*answered)(result.error(), {});
    });
}

// The queue may stay only once its group has it: afterwards the record no longer allows to begin it anew.
void QueueMove::sealed(const Error& error, const Answer& answer) {
    if (error.code == ErrorCode::needs_attributes) {
        return tell(record_.group, Kind::ensure_queue, record_.version, &QueueMove::ensured);
    }
    if (error.code == ErrorCode::over_limit || error.code == ErrorCode::corrupt) return stay(record_.group, error);
    if (error.code != ErrorCode::ok) {
        if (now() - changed_ < context_.env.tuning.janitor_step_timeout) return pause();
        return tell(record_.group, Kind::ensure_queue, record_.version, &QueueMove::given_up);
    }
    BufferChain body(answer.message.head);
    body.append(answer.message.attachments);
    Result<wire::Response> response =
        wire::decode_response(body.flatten(), static_cast<uint32_t>(answer.message.head.size()));
    auto* closed = response ? std::get_if<wire::QueueImageResponse>(&response->body) : nullptr;
    if (closed == nullptr || closed->image.empty()) {
        return stay(record_.group, Error(ErrorCode::protocol_error, "its response is not a queue image"));
    }
    if (record_.is_ending()) {
        return change(metadata::DecideMove{record_.id, record_.move, closed->unused || PLANTED(part_ends_with_messages),
                                           closed->totals});
    }
    step_.image = std::move(closed->image);
    step_.precopy_end = closed->precopy_end;
    step_.done_at = now();
    go_on();
}

void QueueMove::ensured(const Error& error, const Answer&) { error.code == ErrorCode::ok ? seal() : pause(); }

// The group answers, but its image is too much for its disk or the link. The queue must not stay closed for that.
void QueueMove::given_up(const Error& error, const Answer&) {
    if (error.code != ErrorCode::ok) return pause();
    stay(record_.group, Error(ErrorCode::timed_out, "the queue's image did not arrive in time"));
}

void QueueMove::adopted(const Error& error, const Answer&) {
    if (error.code == ErrorCode::ok && step_.precopy_end) {
        step_.contents_from = step_.precopy_end;
        step_.image = {};
        changed_ = now();
        return read();  // the other group may have dropped queues meanwhile, and would refuse the old version
    }
    if (error.code == ErrorCode::ok) return change(metadata::DecideMove{record_.id, record_.move, true});
    const bool may_pass = error.code == ErrorCode::stale_catalogue || error.code == ErrorCode::overloaded;
    if (may_pass && now() < *step_.done_at + context_.env.tuning.adoption_patience) return pause();
    stay(record_.other, error);
}

void QueueMove::stay(GroupId refuser, const Error& why) {
    refusal_ = why;
    refusal_.detail =
        fmt::format("queue {} stays in group {}; group {} says: {}", record_.name.name, record_.group.value,
                    refuser.value, why.detail.empty() ? error_name(why.code) : why.detail);
    if (!record_.is_ending())
        context_.env.log.write(LogLevel::warning, {"balancer", "move_refused", {.queue = record_.id.value}},
                               refusal_.detail);
    change(metadata::DecideMove{record_.id, record_.move, false});
}

void QueueMove::opened(const Error& error, const Answer&) {
    if (error.code != ErrorCode::ok) return pause();
    if (!drives_ || !record_.other) return owner_.on_end(record_.id);
    if (!step_.done_at) step_.done_at = now();
    only_clears_ = true;
    owner_.on_open(record_.id);
    rest_or_clear();
}

void QueueMove::rest_or_clear() {
    const Instant due = *step_.done_at + context_.env.tuning.closed_copy_time;
    state_ = now() < due ? State::resting : State::clearing;
    if (state_ == State::resting) return timer_.start(due, [this] { rest_or_clear(); });
    tell(record_.other, Kind::drop_copy, record_.home, &QueueMove::dropped);
}

void QueueMove::dropped(const Error& error, const Answer&) {
    if (error.code != ErrorCode::ok) return pause();
    change(metadata::ForgetCopy{record_.id, record_.home});
}

}  // namespace quern::balancer
