// How a data group's leader answers each kind of forwarded request.
#include <algorithm>

#include "system/base/client_limits.h"
#include "system/base/planted/planted_bug.h"
#include "system/base/session/token_check.h"
#include "system/metadata/validate.h"
#include "system/replica/service/queue_service.h"

namespace quern::replica {

using limits::poll_wait_ms_max;

uint64_t QueueService::forward(const wire::Forward& request, CatalogueVersion policy_version, Responder done) {
    permissions_changed(policy_version);
    const wire::ForwardHeader& header = request.header;
    const Instant came = now();
    options_.users->came(header.principal, came);
    IncomingRequest call;
    call.id = askers_.add(header.principal, std::move(done));
    call.deadline = came + Duration::milliseconds(std::max<int64_t>(header.deadline_ms, 0));
    call.authorised_at = header.authorised_at;
    call.base.queue = header.queue;
    call.base.record_version = header.record_version;
    call.base.principal = header.principal;
    const uint64_t id = call.id;
    // The request is handled from the loop, never inside this call, and in its user's turn, since it may be expensive.
    host_.env().loop.post(guard_.wrap([this, call = std::move(call), request = request, policy_version]() mutable {
        const uint64_t number = call.id;
        const QueueId queue = call.base.queue;
        const size_t bytes = request.request.size();
        std::optional<Error> full =
            askers_.in_turn(*options_.requests, number, bytes,
                            [this, call = std::move(call), request = std::move(request), policy_version]() mutable {
                                take(std::move(call), request, policy_version);
                            });
        if (full) respond_error(number, queue, std::move(*full));
    }));
    return id;
}

void QueueService::take(IncomingRequest&& call, const wire::Forward& request, CatalogueVersion policy_version) {
    if (std::optional<Error> error = check(request.header, policy_version)) {
        if (error->code == ErrorCode::not_leader) replica_->leader_sought();
        return respond_error(call.id, call.base.queue, std::move(*error));
    }
    if (request.header.kind != wire::ForwardHeader::Kind::client_request) {
        return handle_catalogue(std::move(call), request);
    }
    Result<wire::Request> decoded = wire::decode_request(request.request, request.header.request_head_bytes);
    if (!decoded) return respond_error(call.id, call.base.queue, std::move(decoded.error()));
    if (std::optional<Error> error = check_time(decoded->token)) {
        return respond_error(call.id, call.base.queue, std::move(*error));
    }
    if (request.header.level < ordered_level && wire::needs_ordered_level(decoded->operation)) {
        return respond_error(call.id, call.base.queue, metadata::level_too_low(ordered_level));
    }
    call.base.token = decoded->token;
    call.body = request.request;
    call.asker = request.header.asker;
    call.accepts_late_deletes = request.header.accepts_late_deletes;
    call.routes = request.header.routes;
    // Without a token each attempt counts for itself.
    call.first_attempt = !decoded->token.session || (request.header.first_attempt && decoded->first_attempt);
    handle(std::move(call), decoded->operation);
}

void QueueService::cancel(uint64_t request) {
    askers_.cancel(request);
    polls_.cancel(request);
}

// Returns why a request can be refused before anything is proposed. The state machine checks the queue again, in the
// order of the log.
std::optional<Error> QueueService::check(const wire::ForwardHeader& header, CatalogueVersion policy_version) const {
    if (!status_.leader_ready) return Error(ErrorCode::not_leader);
    if (header.kind == wire::ForwardHeader::Kind::ensure_queue) {
        const CatalogueVersion as_of = std::max(header.record_version, header.authorised_at);
        if (as_of < state_.catalogue_floor()) return Error(ErrorCode::stale_catalogue);
    }
    if (header.kind != wire::ForwardHeader::Kind::client_request) return std::nullopt;
    if (header.authorised_at < policy_version) {
        return Error(ErrorCode::stale_catalogue, "permissions changed since the request was authorised",
                     static_cast<int64_t>(policy_version.value), static_cast<int64_t>(header.authorised_at.value));
    }
    const CatalogueVersion closed_by = state_.closed_by(header.queue);
    if (closed_by > header.home && !PLANTED(seal_ignored)) return Error(ErrorCode::queue_moving);
    // A queue that is not here is never called stale, however old its record. The version at which the balancer saw the
    // record decides that, and comes with ensure_queue. A queue may be older than another's deletion, and new to its
    // group.
    if (!state_.has_queue(header.queue) && closed_by <= header.home) return Error(ErrorCode::needs_attributes);
    if (PLANTED(stale_record_honoured)) return std::nullopt;
    const CatalogueVersion held = state_.record_version(header.queue);
    if (header.record_version < held) return Error(ErrorCode::stale_catalogue);
    if (header.record_version > held) return Error(ErrorCode::needs_attributes);
    return std::nullopt;
}

// Checks the token against cluster time. The time of the last entry is cheap to read, and at worst it is behind, so the
// clock is asked only before a refusal. Without a time a token may be right or wrong. The request is then refused,
// since it would otherwise be proposed later without a check.
std::optional<Error> QueueService::check_time(const Token& token) {
    if (!check_token(token, state_.time())) return std::nullopt;
    const std::optional<ClusterTime> time = answers_.clock().time(now());
    return time ? check_token(token, *time) : no_time_yet();
}

void QueueService::handle(IncomingRequest&& call, wire::Operation& operation) {
    if (auto* send = std::get_if<wire::SendRequest>(&operation)) {
        return handle_send(std::move(call), *send);
    }
    if (auto* receive = std::get_if<wire::ReceiveRequest>(&operation)) {
        return handle_receive(std::move(call), *receive);
    }
    if (auto* deletion = std::get_if<wire::DeleteRequest>(&operation)) {
        return handle_delete(std::move(call), *deletion);
    }
    if (auto* change = std::get_if<wire::ChangeVisibilityRequest>(&operation)) {
        return handle_visibility(std::move(call), *change);
    }
    if (std::holds_alternative<wire::PurgeRequest>(operation)) {
        call.base.operation = queue::Purge{};
        std::string asker(call.asker.text());
        return submit_call(std::move(call),
                           [this, asker = std::move(asker)](queue::Reply& reply, wire::Response& response) {
                               const auto [purged, record_version] = std::get<queue::PurgeReply>(reply.result);
                               if (!reply.repeated)
                                   options_.traffic->note_purge({response.time, response.queue, purged, asker});
                               response.body = wire::PurgeResponse{purged, record_version};
                           });
    }
    if (const auto* discard = std::get_if<wire::DiscardBacklogRequest>(&operation)) {
        call.base.token = {};
        call.base.operation = discard->discard;
        return submit_call(std::move(call), [](queue::Reply& reply, wire::Response& response) {
            response.body = wire::PurgeResponse{std::get<queue::PurgeReply>(reply.result).purged};
        });
    }
    const auto* explain = std::get_if<wire::ExplainRequest>(&operation);
    if (explain != nullptr || std::holds_alternative<wire::QueueStatusRequest>(operation)) {
        return handle_status(std::move(call), explain);
    }
    auto* start = std::get_if<wire::StartRedriveRequest>(&operation);
    auto* cancel = std::get_if<wire::CancelRedriveRequest>(&operation);
    if (start != nullptr && start->surveys) return handle_survey(std::move(call));
    if (start != nullptr) call.base.operation = std::move(start->redrive);
    if (cancel != nullptr) call.base.operation = queue::CancelRedrive{cancel->id};
    if (start != nullptr || cancel != nullptr) {
        return submit_call(std::move(call), [](queue::Reply& reply, wire::Response& response) {
            const auto& redrive = std::get<queue::RedriveReply>(reply.result);
            response.body = wire::RedriveResponse{redrive.id, redrive.moved};
        });
    }
    if (auto* peek = std::get_if<wire::PeekRequest>(&operation)) {
        return handle_peek(std::move(call), *peek);
    }
    if (auto* restore = std::get_if<wire::RestoreMessagesRequest>(&operation)) {
        if (std::optional<Error> full = space_.refusal(call.base.queue))
            return respond_error(call.id, call.base.queue, std::move(*full));
        call.base.token = {};
        call.base.operation = queue::RestoreMessages{restore->page.span()};
        return submit_call(std::move(call), [](queue::Reply& reply, wire::Response& response) {
            if (const auto* admitted = std::get_if<queue::AdmitReply>(&reply.result))
                response.body = wire::TransferResponse{.admitted = *admitted};
        });
    }
    respond_error(call.id, call.base.queue,
                  Error(ErrorCode::unsupported_operation, "not an operation of a storage node"));
}

void QueueService::handle_receive(IncomingRequest&& call, const wire::ReceiveRequest& request) {
    queue::Receive receive{request.messages_max, request.visibility_ms, host_.env().tuning.received_bytes_max};
    // The state machine would see the receive only once a message is ready.
    if (Result<void> valid = queue::check_receive(receive); !valid && !PLANTED(receive_checked_late)) {
        return respond_error(call.id, call.base.queue, std::move(valid.error()));
    }
    const queue::Attributes* attributes = state_.attributes(call.base.queue);
    QUERN_ASSERT(attributes != nullptr);  // check() saw it in this turn
    if (attributes->fifo) receive.attempt = queue::hash_id(request.attempt);
    const int64_t wait_ms = request.wait_ms >= 0 ? request.wait_ms : attributes->receive_wait_ms;
    QUERN_ASSERT(!PLANTED(wait_asserted) || wait_ms <= poll_wait_ms_max);
    auto poll = std::make_unique<Poll>();
    poll->request = call.id;
    poll->consumer = options_.traffic->consumers.asked(replica_->group(), call.base.queue, call.base.principal,
                                                       call.asker.text(), now());
    poll->authorised_at = call.authorised_at;
    poll->deadline =
        now() + Duration::milliseconds(PLANTED(endless_wait_overflows) ? wait_ms : std::min(wait_ms, poll_wait_ms_max));
    options_.traffic->consumers.waits(poll->consumer, poll->deadline);
    poll->command = std::move(call.base);
    poll->command.operation = receive;
    poll->question = request.question;
    if (poll->question) poll->command.token = {};
    catch_up_.receive(std::move(poll));
}

void QueueService::propose_receive(queue::Command command, bool reserved, Proposals::Applied applied) {
    if (reserved && host_.env().faults.fire(FaultPoint::request_refused)) {
        return proposals_.refuse(std::move(applied), Error(ErrorCode::overloaded, "one receive too many"));
    }
    if (reserved) return proposals_.submit_reserved(std::move(command), std::move(applied));
    proposals_.submit(std::move(command), {}, Instant::never(), std::move(applied));
}

void QueueService::submit_call(IncomingRequest&& call, Callback<void(queue::Reply&, wire::Response&)> fill) {
    const uint64_t id = call.id;
    const QueueId queue = call.base.queue;
    const Instant deadline = call.deadline;
    Buffer body = std::move(call.body);
    proposals_.submit(std::move(call.base), std::move(body), deadline,
                      [this, id, queue, fill = std::move(fill)](Result<queue::Reply> reply) mutable {
                          if (!reply) return respond_error(id, queue, std::move(reply.error()));
                          if (auto* error = std::get_if<Error>(&reply->result))
                              return respond_refusal(id, queue, std::move(*error));
                          if (!awaited(id)) return;
                          if (ReplicaObserver* observer = host_.observer()) {
                              observer->answers_applied(options_.self, replica_->group(), state_.index());
                          }
                          wire::Response response = answers_.at_now(queue);
                          fill(*reply, response);
                          answers_.give(id, std::move(response));
                      });
}

namespace {

// Returns the reply to a send of which the queue would take nothing; nothing if it might take something, or if the time
// is not known. Time only makes room, so the clock is asked only if there was none at the last entry.
std::optional<queue::SendReply> refusal(const queue::GroupState& state, ClusterClock& clock, Env& env,
                                        const queue::Command& command) {
    const auto& send = std::get<queue::Send>(command.operation);
    if (!state.refusal(command.queue, send, state.time())) return std::nullopt;
    const std::optional<ClusterTime> now = clock.time(env.clock.now());
    return now ? state.refusal(command.queue, send, *now) : std::nullopt;
}

}  // namespace

void QueueService::handle_send(IncomingRequest&& call, wire::SendRequest& send) {
    const auto fill_sent = [this](queue::Reply& reply, wire::Response& response) {
        std::vector<queue::SendResult>& results = std::get<queue::SendReply>(reply.result).results;
        options_.traffic->note_refused(response.group, response.queue, results);
        response.body = transfers_.send_response(response.queue, std::move(results));
    };
    const queue::Attributes& attributes = *state_.attributes(call.base.queue);
    if (attributes.fifo || wire::has_labels(send)) {
        for (queue::SendEntry& entry : send.entries) queue::hash_label(entry, attributes);
    }
    // The flag takes room in the log only where it matters.
    const auto expires_first = [&attributes](const queue::SendEntry& entry) {
        return queue::delay_of(entry, attributes) >= attributes.retention_ms;
    };
    const bool may_expire_unseen = send.may_expire_unseen && std::ranges::any_of(send.entries, expires_first);
    call.base.operation = queue::Send{std::move(send.entries), may_expire_unseen, std::move(call.routes)};
    std::vector<queue::SendEntry>& entries = std::get<queue::Send>(call.base.operation).entries;
    // A send that has taken effect gets its first reply, however little room there is now.
    const auto is_repeated_sdk_call = [&] { return call.base.token.sdk_call && state_.remembers(call.base); };
    if (call.base.token.only_looks_up()) {
        // It stores nothing, so the log need not hold its contents.
        if (!is_repeated_sdk_call()) entries.assign(entries.size(), {});
        return submit_call(std::move(call), fill_sent);
    }
    if (std::optional<Error> full = space_.refusal(call.base.queue); full && !is_repeated_sdk_call()) {
        options_.traffic->note_refused(replica_->group(), call.base.queue, entries.size());
        return respond_error(call.id, call.base.queue, std::move(*full));
    }
    const bool alone = call.first_attempt || PLANTED(repetition_refused_as_full);
    if (!alone || !refusal(state_, answers_.clock(), host_.env(), call.base) || is_repeated_sdk_call())
        return submit_call(std::move(call), fill_sent);
    // The queue is full. Senders who go on must not fill all logs with what is refused, so there is no log entry, if
    // this node still leads and the queue is still full then. A repetition is refused in the log: an earlier attempt
    // may still be applied, and only the log can tell.
    const uint64_t id = call.id;
    const QueueId queue = call.base.queue;
    const size_t bytes = call.body.size();
    answers_.when_leading(id, queue, bytes, [this, fill_sent, call = std::move(call)]() mutable {
        std::optional<queue::SendReply> refused = refusal(state_, answers_.clock(), host_.env(), call.base);
        if (!refused) return submit_call(std::move(call), fill_sent);
        options_.traffic->note_refused(replica_->group(), call.base.queue, refused->results);
        answers_.give(call.id,
                      answers_.without_entry(call.base.queue,
                                             transfers_.send_response(call.base.queue, std::move(refused->results))));
    });
}

namespace {

// Opens the receipts, and calls `add` for those of this queue. The results of the others are final: receipt_invalid.
template <typename Entry, typename Add>
std::vector<ErrorCode> open_receipts(const ClusterKeys& keys, QueueId queue, const std::vector<Entry>& entries,
                                     Add add) {
    std::vector<ErrorCode> results(entries.size(), ErrorCode::receipt_invalid);
    for (size_t i = 0; i < entries.size(); ++i) {
        const wire::ReceiptBytes* bytes;
        if constexpr (std::is_same_v<Entry, wire::ReceiptBytes>) {
            bytes = &entries[i];
        } else {
            bytes = &entries[i].receipt;
        }
        Result<queue::Receipt> receipt = queue::open_receipt(keys, *bytes);
        if (!receipt || (receipt->queue != queue && !PLANTED(receipt_of_any_queue))) continue;
        results[i] = ErrorCode::ok;
        add(entries[i], *receipt);
    }
    return results;
}

// Answers with the command's results in the places of valid receipts. A reply that was remembered for another request
// may have another number of results.
template <typename Body>
void answer_merged(wire::Response& response, std::vector<ErrorCode> results, const std::vector<ErrorCode>& applied) {
    const auto valid = std::count(results.begin(), results.end(), ErrorCode::ok);
    if (static_cast<size_t>(valid) != applied.size()) {
        response.error = Error(ErrorCode::invalid_argument, "the token was used for another request",
                               static_cast<int64_t>(applied.size()), valid)
                             .with_outcome(Outcome::unknown);
        return;
    }
    size_t next = 0;
    for (ErrorCode& result : results) {
        if (result == ErrorCode::ok) result = applied[next++];
    }
    response.body = Body{std::move(results)};
}

}  // namespace

void QueueService::handle_delete(IncomingRequest&& call, const wire::DeleteRequest& request) {
    queue::Delete command;
    command.accepts_late = call.accepts_late_deletes;
    std::vector<ErrorCode> results =
        open_receipts(*options_.keys, call.base.queue, request.receipts,
                      [&](const wire::ReceiptBytes&, const queue::Receipt& r) { command.receipts.push_back(r); });
    if (command.receipts.empty() && !results.empty()) {
        return answers_.unproposed(call.id, call.base.queue, call.body.size(),
                                   wire::DeleteResponse{std::move(results)});
    }
    ConsumerBook& book = options_.traffic->consumers;
    const Instant came = now();
    book.deleted(book.asked(replica_->group(), call.base.queue, call.base.principal, call.asker.text(), came),
                 command.receipts.size(), came);
    call.base.operation = std::move(command);
    submit_call(std::move(call), [results = std::move(results)](queue::Reply& reply, wire::Response& response) mutable {
        answer_merged<wire::DeleteResponse>(response, std::move(results),
                                            std::get<queue::DeleteReply>(reply.result).results);
    });
}

void QueueService::handle_visibility(IncomingRequest&& call, const wire::ChangeVisibilityRequest& request) {
    queue::ChangeVisibility command;
    command.renews_expired = request.renews_expired && std::max(host_.level(), state_.level()) >= lossless_level;
    // Errors take memory, as messages do. Where there is none, the leases are still changed.
    std::optional<Error> full = request.has_errors() ? space_.refusal(call.base.queue) : std::nullopt;
    if (full && std::ranges::count(request.entries, queue::lease_as_it_is,
                                   &wire::ChangeVisibilityRequest::Entry::visibility_ms) > 0)
        return respond_error(call.id, call.base.queue, std::move(*full));
    std::vector<ErrorCode> results =
        open_receipts(*options_.keys, call.base.queue, request.entries,
                      [&](const wire::ChangeVisibilityRequest::Entry& entry, const queue::Receipt& receipt) {
                          command.changes.push_back({receipt, entry.visibility_ms, full ? "" : entry.error});
                      });
    if (command.changes.empty() && !results.empty()) {
        return answers_.unproposed(call.id, call.base.queue, call.body.size(),
                                   wire::ChangeVisibilityResponse{std::move(results)});
    }
    call.base.operation = std::move(command);
    submit_call(std::move(call), [results = std::move(results)](queue::Reply& reply, wire::Response& response) mutable {
        answer_merged<wire::ChangeVisibilityResponse>(response, std::move(results),
                                                      std::get<queue::ChangeVisibilityReply>(reply.result).results);
    });
}

void QueueService::handle_survey(IncomingRequest&& call) {
    answers_.read(call.id, call.base.queue, call.body.size(), [this, queue = call.base.queue] {
        wire::Response response = answers_.at_now(queue);
        response.body = wire::RedriveResponse{.share = state_.redrive_share(queue)};
        return response;
    });
}

// Answers with the queue's status, or with an explanation if that is asked for.
void QueueService::handle_status(IncomingRequest&& call, const wire::ExplainRequest* explain) {
    const std::optional<MessageSeq> about = explain == nullptr ? std::nullopt : std::optional(explain->seq);
    const bool knows_consumers = !call.asker.empty();
    answers_.read(call.id, call.base.queue, call.body.size(), [this, queue = call.base.queue, about, knows_consumers] {
        wire::Response response = answers_.at_now(queue);
        if (about) {
            std::vector<queue::Finding> findings = state_.explain(queue, *about, answers_.time());
            if (knows_consumers && std::ranges::count(findings, "ready", &queue::Finding::reason) > 0 &&
                options_.traffic->consumers.count(queue, now()) == 0) {
                findings.push_back(
                    {"nobody_asks", "no consumer has tried to receive from this leader in the last minute"});
            }
            response.body = wire::ExplainResponse{std::move(findings)};
            return response;
        }
        wire::QueueStatusResponse body;
        body.record.id = queue;
        body.record.group = replica_->group();
        body.record.attributes = *state_.attributes(queue);
        body.record.version = state_.record_version(queue);
        body.counters = state_.counters(queue);
        body.transfers = state_.transfers(queue);
        if (!PLANTED(status_without_oldest)) body.oldest_sent = state_.oldest_sent(queue);
        body.now = answers_.time();
        body.leader = options_.self;
        response.body = std::move(body);
        return response;
    });
}

}  // namespace quern::replica
