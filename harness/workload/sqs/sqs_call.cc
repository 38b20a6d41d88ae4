#include "harness/workload/sqs/sqs_call.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <cstdlib>

namespace quern::harness::aws {

namespace {

constexpr int64_t clock_skew_ms_max = 300'000;
constexpr int64_t forged_skew_ms = 360'000;
constexpr Duration backoff_base = Duration::milliseconds(10);

int64_t clock_offset_ms_of(Forgery forgery) {
    if (forgery == Forgery::too_old || forgery == Forgery::expired_url) return -forged_skew_ms;
    return forgery == Forgery::too_new ? forged_skew_ms : 0;
}

// Returns the error of a call that failed, or of a send that stored nothing.
ErrorCode refusal_in(const Result<wire::Response>& response) {
    if (!response) return response.error().code;
    const auto* sent = std::get_if<wire::SendResponse>(&response->body);
    if (sent == nullptr || std::ranges::count(sent->results, ErrorCode::ok, &queue::SendResult::error) > 0)
        return ErrorCode::ok;
    return sent->results.front().error;
}

// True if a retry may get this error, although the cluster remembers that an earlier attempt succeeded.
bool may_follow_success(OpKind kind, ErrorCode error, bool is_same_queue) {
    switch (error) {
        case ErrorCode::queue_does_not_exist: return !is_same_queue && kind != OpKind::delete_queue;
        case ErrorCode::queue_full:
        case ErrorCode::queue_paused:
        case ErrorCode::message_too_large: return !is_same_queue;
        case ErrorCode::already_exists: return !is_same_queue && kind != OpKind::redrive;
        case ErrorCode::invalid_argument: return !is_same_queue && kind != OpKind::cancel_redrive;
        default: return true;
    }
}

}  // namespace

SqsCall::SqsCall(Session& session, Parts parts, Callback<void()> release)
    : session_(session),
      parts_(std::move(parts)),
      conduct_(parts_.conduct),
      release_(std::move(release)),
      random_(parts_.seed),
      gateway_(conduct_.changes_gateway ? random_.below(session.options.endpoints.size()) : session.gateway),
      timer_(session.env.timers) {
    details_.action = parts_.api->request.action;
    const Duration timeout = std::max(session.options.request_timeout, usual_timeout());
    give_up_ = now() + conduct_.wait + (conduct_.is_patient ? std::max(timeout, patient_timeout) : timeout);
}

bool SqsCall::has_effect() const {
    using enum OpKind;
    constexpr std::array reads{status, list_redrives, list_tags, lookup, list_queues, list_sources, bad_request};
    return std::ranges::count(reads, conduct_.kind) == 0;
}

// A request takes a gateway several round trips, so this is longer than a native attempt may be.
Duration SqsCall::usual_timeout() const {
    return std::max(session_.options.attempt_timeout, Duration::seconds(1)) *
           (int64_t{1} << std::min(timeouts_ / 2, 3U));
}

void SqsCall::settle() {
    conduct_.loses_response = false;
    if (is_pausing_) {
        add_own_delay(now() - timer_.deadline());
        return timer_.start(now(), [this] { attempt(); });
    }
    if (!std::exchange(conduct_.is_patient, false) || connection_ == nullptr) return;
    add_own_delay(now() - begun_);
    timer_.start_by(now() + usual_timeout() + conduct_.wait, [this] { on_timeout(); });
}

// --- attempts

void SqsCall::attempt() {
    is_pausing_ = false;
    begun_ = now();
    corrupted_before_ = session_.corrupted();
    connection_ = session_.take_connection(gateway_);
    Instant deadline =
        std::min(give_up_, now() + (conduct_.is_patient ? patient_timeout : usual_timeout())) + conduct_.wait;
    if (conduct_.is_impatient) {
        const Duration most = random_.chance(1, 4) ? std::max(conduct_.wait, session_.round_trip) : session_.round_trip;
        deadline = now() + Duration{static_cast<int64_t>(random_.below(static_cast<uint64_t>(most.ns) + 1))};
    }
    timer_.start(deadline, [this] { on_timeout(); });
    connection_->exchange(requests(),
                          [this](Result<std::vector<HttpResponse>> responses) { on_responses(std::move(responses)); });
}

HttpRequests SqsCall::requests() {
    const ApiRequest& request = parts_.api->request;
    signed_at_ =
        session_.time().plus_ms(std::exchange(conduct_.clock_offset_ms, 0) + clock_offset_ms_of(request.forgery));
    const Attempt attempt{parts_.invocation, conduct_.shares_invocation ? 1 : details_.attempts + 1, signed_at_,
                          lost_ && parts_.on_late_retry};
    HttpRequests all = write_request(request, parts_.style, attempt, session_);
    if (parts_.prelude != nullptr) {
        const Style plain{.json = parts_.style.json};
        all.writes[0].insert(
            0, write_request(parts_.prelude->request, plain, {{}, 1, session_.time()}, session_).writes[0]);
        ++all.count;
    }
    if (random_.chance(1, 8)) {
        std::string& first = all.writes.front();
        const size_t split = 1 + random_.below(first.size() - 1);
        std::string rest = first.substr(split);
        first.resize(split);
        all.writes.insert(all.writes.begin() + 1, std::move(rest));
    }
    return all;
}

void SqsCall::on_timeout() {
    if (!conduct_.is_impatient) {
        ++timeouts_;
        if (conduct_.is_patient) add_own_delay(std::max(Duration{}, now() - begun_ - usual_timeout() - conduct_.wait));
        conduct_.is_patient = false;
        return on_no_response(Error(ErrorCode::timed_out, "the gateway did not respond in time"));
    }
    details_.attempts += connection_->has_sent() ? 1 : 0;
    details_.doubtful += connection_->has_sent() && has_effect() ? 1 : 0;
    connection_.reset();
    retry_by_choice({});
}

void SqsCall::on_responses(Result<std::vector<HttpResponse>> responses) {
    if (session_.corrupted() != corrupted_before_)
        return on_no_response(Error(ErrorCode::connection_reset, "bytes were corrupted in transit"));
    if (!responses) {
        if (responses.error().code == ErrorCode::protocol_error)
            note(details_, "the response is not valid HTTP: " + responses.error().detail);
        return on_no_response(std::move(responses.error()));
    }
    timer_.cancel();
    conduct_.is_impatient = false;
    ++details_.attempts;
    session_.gateway = gateway_;
    if (conduct_.wait.ns == 0) session_.round_trip = std::min(now() - begun_, Duration::milliseconds(200));
    session_.keep_connection(gateway_, std::move(connection_));
    if (parts_.prelude != nullptr) on_response(*parts_.prelude, {.json = parts_.style.json}, responses->front());
    if (parts_.prelude == nullptr || responses->size() > 1)
        return on_response(*parts_.api, parts_.style, responses->back());
    // The gateway has closed the connection after the prelude, and never read the request.
    retry(Error(ErrorCode::connection_closed, "the gateway closed the connection").with_outcome(Outcome::not_applied));
}

// Of a prelude's response only the checks count.
void SqsCall::on_response(ApiCall& api, const Style& style, const HttpResponse& response) {
    std::optional<ApiError> error;
    SqsResult result = evaluate(api, style, response, session_, error);
    const bool is_prelude = &api == parts_.prelude.get();
    const bool had_wrong_time = corrects_clock(response, error);
    const bool is_paused = error && error->native == ErrorCode::queue_paused && error->outcome == Outcome::not_applied;
    const bool retries = had_wrong_time || (error && error->is_transient() && !is_paused);
    // Whether the key is valid is for the checkers to say.
    const bool is_unauthenticated =
        error && error->code == "SignatureDoesNotMatch" && conduct_.kind != OpKind::bad_request;
    if (error && !retries && !is_unauthenticated && !api.on_error(*error, result))
        note(result.details, "a valid request is refused with " + error->to_string());
    if (!had_wrong_time && !result.details.violation.empty()) {
        note(details_, std::move(result.details.violation));
        details_.forgery_accepted = result.details.forgery_accepted;
    }
    if (details_.retried_after == ErrorCode::ok) {
        if (response.status == 200 && !response.keep_alive && !style.closes)
            details_.retried_after = ErrorCode::unavailable;
        // These come of concurrent changes to the queue.
        const bool is_race = error && (error->native == ErrorCode::queue_changed ||
                                       error->native == ErrorCode::parts_changed || error->says("at the same time"));
        if (retries && !had_wrong_time && !is_race) details_.retried_after = result.response.error().code;
    }
    if (is_prelude) return;
    details_.status = response.status;
    details_.error = result.details.error;
    details_.skipped = result.details.skipped;
    if (had_wrong_time) return retry(Error(ErrorCode::unavailable, "the clocks of client and cluster differ"));
    if (retries) return retry(std::move(result.response.error()));
    if (is_paused && !session_.is_settled && !std::exchange(has_retried_pause_, true) && random_.chance(1, 2))
        return retry_by_choice(Duration::milliseconds(static_cast<int64_t>(random_.below(200))));
    on_final(std::move(result));
}

// Returns true if the time of the signature was not what the call meant it to be: wrong though it was to be right, or
// the reverse. The client then sets its clock by the gateway's.
bool SqsCall::corrects_clock(const HttpResponse& response, const std::optional<ApiError>& error) {
    const bool is_forged = clock_offset_ms_of(parts_.api->request.forgery) != 0;
    const bool is_refused = error && (error->says("Signature expired") || error->says("Signature not yet current"));
    if (is_forged ? response.status != 200 : !is_refused) return false;
    const std::optional<ClusterTime> date = response.date();
    if (!date) return false;
    // Both times are cut to seconds. A response may also come some time after its signature was checked.
    const int64_t skew_ms = std::abs(date->ms - signed_at_.ms);
    if (is_forged ? skew_ms > (clock_skew_ms_max + forged_skew_ms) / 2 : skew_ms < clock_skew_ms_max - 2000) {
        if (is_refused) note(details_, "a timely signature is refused: " + error->message);
        return false;
    }
    session_.set_time(*date);
    return true;
}

// --- retries

void SqsCall::on_no_response(Error error) {
    const bool has_sent = connection_->has_sent();
    connection_.reset();
    conduct_.is_impatient = false;
    details_.attempts += has_sent ? 1 : 0;
    details_.status = 0;
    details_.error.clear();
    retry(std::move(error).with_outcome(has_sent ? Outcome::unknown : Outcome::not_applied));
}

void SqsCall::retry(Error error) {
    const bool is_in_doubt = error.outcome != Outcome::not_applied && has_effect();
    if (is_in_doubt && lost_ && parts_.on_late_retry) parts_.on_late_retry({.is_in_doubt = true});
    const size_t gateways = session_.options.endpoints.size();
    // The other gateways are tried at once if this one is unreachable.
    const bool backs_off = ++failures_ > gateways || details_.status != 0;
    const Duration most = backoff_base * (int64_t{1} << std::min(failures_, 6U));
    const Instant due =
        now() + (backs_off ? most / 2 + Duration{static_cast<int64_t>(random_.below(most.ns / 2))} : Duration{});
    // A gateway that has itself retried for long is taken at its word, so that the outcome that it states is checked.
    const bool gateway_gave_up = details_.status != 0 && now() - begun_ > patient_timeout / 2;
    const bool is_recognised = session_.options.calls_are_remembered && !conduct_.shares_invocation;
    if (due < give_up_ && !gateway_gave_up && (!is_in_doubt || is_recognised)) {
        details_.doubtful += is_in_doubt ? 1 : 0;
        gateway_ = (gateway_ + 1) % gateways;
        return timer_.start(due, [this] { attempt(); });
    }
    if (gateway_ == session_.gateway) session_.gateway = (gateway_ + 1) % gateways;
    // As a native client does, it names the cause only if that is all there is to know.
    const bool is_definite = details_.status != 0 && error.outcome == Outcome::not_applied && details_.doubtful == 0;
    if (!is_definite || error.code == ErrorCode::shutting_down) {
        error.detail = fmt::format("no final response in time; last: {}: {}", error_name(error.code), error.detail);
        error.code = ErrorCode::timed_out;
    }
    on_final({fail(std::move(error)), {}, {}});
}

void SqsCall::retry_by_choice(Duration pause) {
    conduct_.is_impatient = false;
    add_own_delay(now() - begun_ + pause);
    give_up_ = give_up_ + (now() - begun_ + pause);
    gateway_ = random_.below(session_.options.endpoints.size());
    is_pausing_ = true;
    timer_.start(now() + pause, [this] { attempt(); });
}

void SqsCall::add_own_delay(Duration delay) {
    details_.own_delay_ms = std::max<int64_t>(1, details_.own_delay_ms + delay.to_milliseconds() + 1);
}

// --- the end

void SqsCall::on_final(SqsResult result) {
    if (lost_) return on_retry_after_success(std::move(result));
    const ErrorCode refusal = refusal_in(result.response);
    if (refusal == ErrorCode::ok) {
        const auto* received = std::get_if<wire::ReceiveResponse>(&result.response->body);
        const bool is_empty = received != nullptr && received->messages.empty();
        return conduct_.loses_response && !is_empty ? lose_response(std::move(result)) : finish(std::move(result));
    }
    // A refusal does not bind the other attempts, which may have found room or may still find it.
    if (details_.doubtful > 0 && result.response) result.response = fail(refusal, "this attempt stored nothing");
    if (!result.response) {
        Outcome& outcome = result.response.error().outcome;
        const bool may_be_unknown = has_effect() || (conduct_.kind == OpKind::bad_request && details_.status == 0);
        outcome = !may_be_unknown ? Outcome::not_applied : details_.doubtful > 0 ? Outcome::unknown : outcome;
    }
    finish(std::move(result));
}

void SqsCall::lose_response(SqsResult result) {
    lost_ = result;
    lost_begun_ = begun_;
    lost_had_rival_ = details_.doubtful > 0;
    result.details = details_;
    if (parts_.on_late_retry) details_.violation.clear();
    details_.doubtful += has_effect() ? 1 : 0;
    failures_ = 0;
    conduct_.is_patient = false;
    retry_by_choice(conduct_.pause);
    if (parts_.on_late_retry) std::exchange(parts_.done, nullptr)(std::move(result));
}

// The call has succeeded whatever the retry says, so that only has to agree with it.
void SqsCall::on_retry_after_success(SqsResult result) {
    const ErrorCode refusal = refusal_in(result.response);
    if (refusal == ErrorCode::ok) {
        result.details = {};
        if (parts_.api->on_repeated(*lost_->response, result, now() - lost_begun_)) --details_.doubtful;
        if (parts_.on_late_retry && result.response->queue != lost_->response->queue && details_.doubtful == 1)
            note(details_, "a retried send was stored in another partition too");
        note(details_, result.details.violation);
        // If two attempts may have leased messages, each in its partition, a retry returns those of one.
        const QueueId partition = result.response->queue;
        const bool of_other_attempt = partition && partition != lost_->response->queue && lost_had_rival_;
        if (!of_other_attempt) details_.withheld = result.details.withheld;
        return finish(std::move(result));
    }
    const bool is_definite = result.response || result.response.error().outcome == Outcome::not_applied;
    if (is_definite && !may_follow_success(conduct_.kind, refusal, static_cast<bool>(parts_.on_late_retry)))
        note(details_, fmt::format("the retry of a call that succeeded fails with {}", error_name(refusal)));
    details_.status = 200;
    details_.error.clear();
    finish(std::move(*lost_));
}

void SqsCall::finish(SqsResult result) {
    result.details = std::move(details_);
    Callback<void(SqsResult)> done = std::move(parts_.done);
    Callback<void(LateRetry)> on_late_retry = std::move(parts_.on_late_retry);
    std::exchange(release_, nullptr)();
    if (done) return done(std::move(result));
    on_late_retry({.violation = std::move(result.details.violation)});
}

}  // namespace quern::harness::aws
