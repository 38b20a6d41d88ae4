#include "system/balancer/requests/data_request.h"

#include <algorithm>

#include "system/balancer/tasks/couriers.h"
#include "system/base/planted/planted_bug.h"
#include "system/base/tuning.h"
#include "system/metadata/late_deletes.h"
#include "system/metadata/validate.h"
#include "system/queue/counter_table.h"

namespace quern::balancer {

namespace {

// How far a client's idea of the cluster's time may be ahead of the metadata group's.
constexpr int64_t clocks_apart_ms_max = 1'000;
// How long a queue that is being deleted may still be reached by its name. A balancer that has not heard of the
// deletion uses its copy of the record until the lease ends.
constexpr int64_t deletion_unheard_ms_max = metadata::MetadataCache::Options{}.lease.to_milliseconds();
// How long the empty answer to a displaced poll is held back.
constexpr Duration displaced_poll_pause = Duration::milliseconds(100);

// True if a receive was refused although an earlier attempt may have had leases, which have ended. The group then takes
// an SDK's receive for a new one. Any other goes on without its token, and its refusal has no index.
bool refuses_only_this_attempt(const wire::Request& request, const Answer& answer) {
    if (!std::holds_alternative<wire::ReceiveRequest>(request.operation)) return false;
    const ErrorCode code = answer.summary.error.code;
    if (request.token.sdk_call) return code == ErrorCode::over_limit || code == ErrorCode::cancelled;
    if (code != ErrorCode::over_limit) return false;
    const Result<wire::Response> response = answer.decode_head();
    return response && !response->index;
}

}  // namespace

DataRequest::DataRequest(const Context& context, AnswerSink& sink, Identity& identity, Arrived arrived)
    : ActiveRequest(context, sink, identity, std::move(arrived)),
      permit_(context, identity),
      call_(context),
      pause_timer_(context.env.timers) {}

DataRequest::~DataRequest() {
    if (!PLANTED(left_poll_keeps_place)) unpark();
    if (renewal_ != 0) context_.catalogue.renewals().leave(renewal_);
}

// Takes a place for a long poll. Returns false if there is none: then the request was answered, and is destroyed.
bool DataRequest::park() {
    if (!poll_ || place_ != 0) return true;
    if (ending_) {
        send_elsewhere();
        return false;
    }
    Result<uint64_t> place = context_.budget.park(identity_.tenant, *this);
    if (!place) {
        refuse(std::move(place.error()));
        return false;
    }
    place_ = *place;
    return true;
}

void DataRequest::unpark() {
    if (place_ != 0) context_.budget.unpark(identity_.tenant, std::exchange(place_, 0));
}

// Ends the poll to make room for others. The outcome is unknown, since the leader may be handing out messages at this
// moment.
void DataRequest::yield(const Error& why) { finish(Error(why).with_outcome(Outcome::unknown)); }

void DataRequest::start() {
    Result<void> bounds = check_bounds(arrived_.request);
    if (!bounds) return finish(std::move(bounds.error()));
    judge(&DataRequest::permitted);
}

// Returns until when the next step may take. A poll that has waited has as much time for it as a new request, but not
// longer than the client waits.
Instant DataRequest::patience() const {
    if (poll_wait_ == Duration::zero()) return arrived_.deadline;
    const Instant anew = context_.env.clock.now() + context_.env.tuning.request_timeout;
    return std::min(arrived_.deadline + poll_wait_, std::max(arrived_.deadline, anew));
}

// Asks for the permit. `on_permit` runs at once if the cached catalogue is enough.
void DataRequest::judge(OnPermit on_permit) {
    const wire::Request& request = arrived_.request;
    Permit::Ask ask;
    ask.action = wire::required_action(request.operation);
    ask.queue_must_exist = true;
    ask.any_account = ask.action == metadata::Action::administer;
    if (ask.action != metadata::Action::purge || !PLANTED(purge_by_name)) ask.queue = request.queue;
    ask.name = request.queue_name;
    ask.is_topic = request.is_topic;
    ask.want_record = std::holds_alternative<wire::QueueStatusRequest>(request.operation) || request.begun.ms > 0;
    const auto* start = std::get_if<wire::StartRedriveRequest>(&request.operation);
    if (start != nullptr || std::holds_alternative<wire::CancelRedriveRequest>(request.operation)) {
        ask.want_record = true;
        ask.further.emplace_back(metadata::Action::delete_message, "");
    }
    if (start != nullptr && !start->redrive.destination.empty()) {
        ask.further.emplace_back(metadata::Action::send, start->redrive.destination);
    }
    ask.deadline = patience();
    std::optional<Result<Granted>> known = permit_.ask(
        std::move(ask), [this, on_permit](Result<Granted> granted) { (this->*on_permit)(std::move(granted)); });
    if (known) (this->*on_permit)(std::move(*known));
}

// True if the queue may have been made after the client first sent this request. The request may then have reached an
// older queue of that name, if the name was not free at that time.
bool DataRequest::made_since_begun(const Granted& granted) const {
    const ClusterTime begun = arrived_.request.begun;
    if (begun.ms == 0 || !granted.record) return false;
    return granted.record->created.plus_ms(clocks_apart_ms_max) > begun &&
           context_.catalogue.freed_names().since(granted.record->name,
                                                  begun.plus_ms(-clocks_apart_ms_max - deletion_unheard_ms_max));
}

// Returns why the request must not go to this queue: another attempt may have reached an older one of the same name.
// The error is stale_catalogue if that cannot be known yet.
std::optional<Error> DataRequest::may_be_another(const Granted& granted) const {
    if (PLANTED(purge_by_name) && std::holds_alternative<wire::PurgeRequest>(arrived_.request.operation)) return {};
    if (call_.ambiguous() && granted.queue.id != granted_.queue.id && !PLANTED(retry_follows_the_name)) {
        // What may have been done to the old queue must not be done again to the new one.
        return Error(ErrorCode::queue_does_not_exist, "the queue was deleted and created again");
    }
    // An id names one queue only. And a queue that was granted before was judged then.
    if (arrived_.request.queue || granted.queue.id == granted_.queue.id) return {};
    // Which queues had this name before is known only when the catalogue has been followed up to this queue.
    const bool news =
        arrived_.request.begun.ms > 0 && granted.queue.id.value > context_.catalogue.cache().version().value;
    if (news) return Error(ErrorCode::stale_catalogue);
    if (!made_since_begun(granted)) return {};
    return Error(ErrorCode::queue_does_not_exist, "the queue was created after the request was first sent");
}

void DataRequest::permitted(Result<Granted> granted) {
    pause_timer_.cancel();
    if (!granted && call_.ambiguous() && PLANTED(purge_by_name)) return refresh_catalogue(granted.error());
    if (!granted) return refuse(std::move(granted.error()));
    was_granted_ = true;
    if (std::optional<Error> why = may_be_another(*granted)) {
        if (arrived_.request.first_attempt && !call_.ambiguous()) return refer_to(granted->queue.id);
        if (why->code != ErrorCode::stale_catalogue) return refuse(std::move(*why));
        if (count_correction(*why)) pause_then(&DataRequest::ask_permit);
        return;
    }
    if (Result<void> fits = check_granted(arrived_.request, *granted, context_.catalogue.level()); !fits) {
        return refuse(std::move(fits.error()));
    }
    if (identity_.release.may_be_first() && granted->queue.attributes.fifo &&
        std::holds_alternative<wire::SendRequest>(arrived_.request.operation)) {
        return refuse(wire::client_too_old("message groups, which a FIFO queue needs"));
    }
    if (poll_) follow_queue_wait(*granted);
    const CatalogueVersion version_before = granted_.queue.version;
    granted_ = std::move(*granted);
    // A queue may change or move any number of times. As long as its record advances, only the deadline ends the request.
    if (granted_.queue.version > version_before) corrections_ = 0;
    if (is_publish()) route_publish(version_before);
    // Only a status needs the record from here on. A parked poll would hold its tags at nobody's cost.
    if (!std::holds_alternative<wire::QueueStatusRequest>(arrived_.request.operation)) granted_.record.reset();
    ask();
}

// Tells the client to ask again by id. A first attempt may come so late that a repetition has overtaken it and was done
// in an older queue of that name. Only the client knows: if it still waits for this answer, it has repeated nothing.
void DataRequest::refer_to(QueueId queue) {
    arrived_.request.queue = queue;
    finish(Error(ErrorCode::stale_catalogue, "the name may now refer to a new queue; this response contains its id"));
}

wire::ForwardHeader DataRequest::header() const {
    wire::ForwardHeader header;
    header.group = granted_.queue.group;
    header.queue = granted_.queue.id;
    header.record_version = granted_.queue.version;
    header.home = granted_.queue.home;
    header.authorised_at = granted_.authorised_at;
    header.principal = granted_.user;
    header.request_head_bytes = arrived_.head_bytes;
    const wire::Operation& operation = arrived_.request.operation;
    if (wire::needs_ordered_level(operation)) header.level = context_.catalogue.level();
    if (std::holds_alternative<wire::PeekRequest>(operation)) {
        header.answer = wire::ForwardHeader::Answer::peeked_messages;
    } else if (std::holds_alternative<wire::ReceiveRequest>(operation)) {
        header.answer = wire::ForwardHeader::Answer::received_messages;
    }
    if (std::holds_alternative<wire::ReceiveRequest>(operation) ||
        std::holds_alternative<wire::DeleteRequest>(operation) ||
        std::holds_alternative<wire::PurgeRequest>(operation) ||
        std::holds_alternative<wire::ExplainRequest>(operation)) {
        header.asker = identity_.asker;
    }
    header.accepts_late_deletes =
        std::holds_alternative<wire::DeleteRequest>(operation) &&
        metadata::accepts_late_deletes(granted_.queue.attributes.fifo, granted_.queue.late_deletes,
                                       context_.catalogue.settings());
    if (routes_ != nullptr) header.routes = *routes_;
    return header;
}

void DataRequest::ask() {
    if (!check_parts()) return;
    state_ = State::asking;
    auto done = [this](Result<GroupReply> reply) { replied(std::move(reply)); };
    const bool knew = poll_;
    if (!poll_) plan_poll();
    if (asked_) {
        // A newer record of the queue may say that its receives wait.
        if (poll_ && !knew) {
            call_.become_poll(arrived_.request, context_.env.clock.now() + poll_wait_, arrived_.deadline + poll_wait_);
        }
        if (park()) call_.forward_again(header(), done);
        return;
    }
    if (!park()) return;
    asked_ = true;
    const wire::Request& request = arrived_.request;
    GroupCall::Options options;
    options.group = granted_.queue.group;
    options.deadline = arrived_.deadline;
    options.mutates = wire::mutates(request.operation);
    options.repeatable = !options.mutates || static_cast<bool>(request.token.session);
    options.leader_patience = leader_patience();
    options.leaves_in_doubt = std::holds_alternative<wire::ReceiveRequest>(request.operation);
    if (granted_.queue.parts) options.newest_partition = granted_.queue.parts->all.back().id;
    options.payer = identity_.tenant.user;
    if (poll_) {
        options.poll = &request;
        options.poll_until = context_.env.clock.now() + poll_wait_;
        options.deadline = arrived_.deadline + poll_wait_;
    }
    // A poll's bytes may wait for a full link, and do not count for its user. So a long head is encoded anew, without
    // what the poll does not need. So is a wait that is only an upper bound, since the node would take all of it.
    const bool anew = poll_ && (arrived_.head_bytes > context_.env.tuning.poll_head_bytes_max ||
                                std::get<wire::ReceiveRequest>(request.operation).within_queue_wait);
    call_.forward(options, wire::Forward{header(), anew ? Buffer() : arrived_.body}, done);
    if (poll_) forget_body();
}

// --- answers ------------------------------------------------------------------------------------------

void DataRequest::replied(Result<GroupReply> result) {
    QUERN_ASSERT(state_ == State::asking);
    unpark();
    if (!result && result.error().code == ErrorCode::not_leader && wire::is_record_only(arrived_.request.operation))
        return deliver_record_from_catalogue();
    if (!result) return finish(std::move(result.error()));
    const Error& error = result->answer.summary.error;
    const ErrorCode code = error.code;
    const bool waited =
        poll_ && context_.env.clock.now() - call_.attempt_started() > context_.env.tuning.corrections_forgotten_after;
    if (waited) corrections_ = 0;
    if (code == ErrorCode::stale_catalogue) {
        // If the error has a limit, that is the version at which a permission was taken away. Then node and catalogue
        // do not disagree.
        if (poll_ && error.limit > 0) return await_renewal(CatalogueVersion(static_cast<uint64_t>(error.limit)));
        return refresh_catalogue(error);
    }
    if (code == ErrorCode::queue_moving && !PLANTED(moving_is_final)) return await_move(error);
    // The name may belong to a new queue by now; an id never does.
    if (code == ErrorCode::queue_does_not_exist && !arrived_.request.queue && !looked_again_) {
        looked_again_ = true;
        return refresh_catalogue(error);
    }
    // The client will ask by name next, and must not be referred to this id again.
    if (code == ErrorCode::queue_does_not_exist && arrived_.request.queue) forget_record();
    if (code == ErrorCode::needs_attributes) {
        if (!count_correction(error)) return;
        return send_record();
    }
    if (call_.ambiguous() && refuses_only_this_attempt(arrived_.request, result->answer)) return refuse(error);
    if (call_.ambiguous() && arrived_.request.parts_known) mark_empty_receive_in_doubt(result->answer);
    if (outdated(result->answer)) {
        state_ = State::delivering;
        answer_ = std::make_unique<Answer>(std::move(result->answer));
        return judge(&DataRequest::judged_before_delivery);
    }
    deliver(std::move(result->answer));
}

// Reads the queue's record again, since this balancer's copy is stale. For example:
//  1. The cache holds the queue `jobs` with record version 10.
//  2. Somebody changes its lease time through another balancer. The group gets version 12.
//  3. This balancer forwards a receive with version 10. The group does nothing, and answers stale_catalogue.
//  4. The cache forgets `jobs`, the permit fetches version 12, and the receive is sent again with the same token.
void DataRequest::refresh_catalogue(const Error& cause) {
    if (!count_correction(cause)) return;
    forget_record();
    if (corrections_ == 1) return ask_permit();
    pause_then(&DataRequest::ask_permit);
}

void DataRequest::await_move(const Error& cause) {
    if (!count_correction(cause)) return;
    state_ = State::pausing;
    const Instant deadline = patience();
    move_wait_ =
        std::make_unique<Mover::Wait>(context_.mover, granted_.queue.id, granted_.user, deadline, [this, deadline] {
            if (context_.env.clock.now() < deadline) return ask_permit();
            refuse(Error(ErrorCode::unavailable, "the queue is moving to another group and did not reopen in time"));
        });
}

// Drops the cached record of the request's queue. A name that comes beside an id was never checked: it may be any
// queue's.
void DataRequest::forget_record() {
    const wire::Request& request = arrived_.request;
    if (!request.queue)
        return context_.catalogue.forget_queue(metadata::resolve_queue_name(request.queue_name, granted_.account));
    const metadata::QueueRecord* record = nullptr;
    context_.catalogue.cache().find_queue(request.queue, context_.env.clock.now(), &record);
    if (record != nullptr) context_.catalogue.forget_queue(metadata::QueueName(record->name));
}

void DataRequest::ask_permit() {
    state_ = State::permitting;
    permit_.ask_again(patience(), [this](Result<Granted> granted) { permitted(std::move(granted)); });
}

// Sends the queue's record to its group, which has never heard of the queue, or of its newest attributes.
void DataRequest::send_record() {
    state_ = State::recording;
    if (record_call_ == nullptr) record_call_ = std::make_unique<GroupCall>(context_);
    wire::Forward forward;
    forward.header = header();
    forward.header.request_head_bytes = 0;
    forward.header.routes.clear();
    forward.header.kind = wire::ForwardHeader::Kind::ensure_queue;
    // This version keeps the group from taking up a queue again that it has dropped since (queue::EnsureQueue).
    forward.header.authorised_at = granted_.queue.seen_at;
    forward.header.attributes = granted_.queue.attributes;
    forward.header.owner = granted_.queue.owner;
    GroupCall::Options options;
    options.group = granted_.queue.group;
    options.deadline = patience();
    options.mutates = true;
    options.payer = identity_.tenant.user;
    record_call_->forward(options, std::move(forward),
                          [this](Result<GroupReply> reply) { record_replied(std::move(reply)); });
}

void DataRequest::record_replied(Result<GroupReply> result) {
    QUERN_ASSERT(state_ == State::recording);
    if (!result) {
        // The outcome of this call does not matter to the client's request.
        return refuse(
            Error(ErrorCode::unavailable, "the queue's group could not be prepared: " + result.error().detail));
    }
    const ErrorCode code = result->answer.summary.error.code;
    if (code == ErrorCode::ok) return ask();
    Error error = result->answer.summary.error;
    if (code == ErrorCode::stale_catalogue || code == ErrorCode::queue_does_not_exist) {
        return refresh_catalogue(error);
    }
    refuse(std::move(error));
}

// Counts one more such turn in `corrections_`. Returns false if there were too many: then the request was answered, and
// is destroyed.
bool DataRequest::count_correction(const Error& cause) {
    if (++corrections_ <= context_.env.tuning.request_corrections_max) return true;
    const std::string reason = cause.detail.empty() ? std::string(error_name(cause.code)) : cause.detail;
    refuse(Error(ErrorCode::unavailable, "the storage node and the catalogue do not agree: " + reason));
    return false;
}

void DataRequest::pause_then(void (DataRequest::*next)()) {
    state_ = State::pausing;
    const Duration pause = context_.env.tuning.call_backoff_min * (2 << std::min(corrections_, 4u));
    const Instant until = context_.env.clock.now() + pause;
    pause_timer_.start(PLANTED(pause_outlasts_deadline) ? until : std::min(until, patience()),
                       [this, next] { (this->*next)(); });
}

void DataRequest::deliver(Answer answer) {
    const bool status = std::holds_alternative<wire::QueueStatusRequest>(arrived_.request.operation);
    if (status && answer.summary.error.code == ErrorCode::ok) return deliver_status(answer);
    if (is_publish() && answer.summary.error.code == ErrorCode::ok) return deliver_published(answer);
    if (answer.summary.wants_courier) return deliver_after_courier(std::move(answer));
    if (was_displaced(answer)) return deliver_after_pause(std::move(answer));
    finish(answer.summary.error.code, std::move(answer.message));
}

// True if a poll has come back with nothing before its wait is over: the leader needed its place for a newer one.
bool DataRequest::was_displaced(const Answer& answer) const {
    if (!poll_ || answer.summary.error.code != ErrorCode::ok || answer.summary.hands_out) return false;
    if (context_.env.clock.now() >= call_.poll_until()) return false;
    const Result<wire::Response> response = answer.decode_head();
    const auto* received = response ? std::get_if<wire::ReceiveResponse>(&response->body) : nullptr;
    return received != nullptr && received->ready == 0;
}

// Every client asks again after an empty answer, and so displaces the next poll. Without a pause they would do that as
// fast as the network allows.
void DataRequest::deliver_after_pause(Answer answer) {
    state_ = State::pausing;
    answer_ = std::make_unique<Answer>(std::move(answer));
    pause_timer_.start(std::min(call_.poll_until(), context_.env.clock.now() + displaced_poll_pause),
                       [this] { finish(ErrorCode::ok, wire::Encoded(std::move(answer_->message))); });
}

// Sends a courier. An empty receive waits a moment for it, so that its caller finds the dead letters where they belong.
void DataRequest::deliver_after_courier(Answer answer) {
    const bool waits =
        std::holds_alternative<wire::ReceiveRequest>(arrived_.request.operation) && !answer.summary.hands_out;
    state_ = State::pausing;
    answer_ = std::make_unique<Answer>(std::move(answer));
    const auto give = [this] { finish(ErrorCode::ok, wire::Encoded(std::move(answer_->message))); };
    awaits_courier_ = std::make_unique<LifeGuard>();
    Callback<void()> delivered;
    if (waits) delivered = awaits_courier_->wrap(give);
    if (!context_.couriers.send(granted_.queue.id, std::move(delivered)) || !waits) return give();
    // The client needs the rest of its time for the response, and for other partitions.
    const Instant now = context_.env.clock.now();
    pause_timer_.start(now + std::min((patience() - now) / 4, context_.env.tuning.dead_letter_wait), give);
}

void DataRequest::deliver_status(const Answer& answer) {
    Result<wire::Response> response = answer.decode_head();
    if (!response) return refuse(std::move(response.error()));
    deliver_with_record(std::move(*response));
}

// Normally the group vouches that the cached record is current, which spares the metadata group a read for each request.
void DataRequest::deliver_record_from_catalogue() {
    state_ = State::permitting;
    permit_.ask_again(patience(), [this](Result<Granted> granted) {
        if (!granted) return refuse(std::move(granted.error()));
        granted_ = std::move(*granted);
        wire::Response response;
        response.queue = granted_.queue.id;
        response.group = granted_.queue.group;
        response.time = context_.catalogue.time();
        response.body = wire::QueueStatusResponse{};
        deliver_with_record(std::move(response));
    });
}

void DataRequest::deliver_with_record(wire::Response response) {
    auto* status = std::get_if<wire::QueueStatusResponse>(&response.body);
    if (status == nullptr) {
        return refuse(Error(ErrorCode::protocol_error, "the node's response is not a queue status"));
    }
    QUERN_ASSERT(granted_.record != nullptr);
    queue::add_totals(*granted_.record->removed_totals, status->counters, status->transfers.moved);
    if (std::get<wire::QueueStatusRequest>(arrived_.request.operation).for_change) *status = {};
    status->record = *granted_.record;
    status->settings = context_.catalogue.settings();
    if (granted_.queue.foreign) status->record.tags.clear();
    finish(response);
}

// Ends the request with an error that is not the group's answer to it. If an earlier attempt may have been applied, the
// client is answered that instead.
void DataRequest::refuse(Error error) {
    if (call_.ambiguous()) {
        error = call_.final_error(error);
        arrived_.request.queue = granted_.queue.id;  // a client that asked by name learns where it may have been done
    }
    finish(std::move(error));
}

// Ends the request with an error of unknown outcome, since the group may have done what was asked.
void DataRequest::refuse_in_doubt(Error error) {
    arrived_.request.queue = granted_.queue.id;
    finish(std::move(error).with_outcome(Outcome::unknown));
}

// Ends a long poll, since the balancer drains. A poll that is just being judged anew ends when it would be parked
// again.
void DataRequest::end_poll() {
    ending_ = true;
    if (place_ != 0) send_elsewhere();
}

// The leader may be handing out messages at this moment. The client gets them if it asks another balancer with the same
// token; after an empty answer they would stay leased to nobody.
void DataRequest::send_elsewhere() { refuse_in_doubt(Error(ErrorCode::shutting_down, "this balancer is stopping")); }

}  // namespace quern::balancer
