#include "system/door/visit.h"

#include "system/base/planted/planted_bug.h"
#include "system/base/tuning.h"
#include "system/base/wipe.h"
#include "system/door/emulator_pages.h"
#include "system/io/neighbourhood.h"
#include "system/sns/api.h"

namespace quern::door {

namespace {

using Need = balancer::Budget::Need;

// Memory is counted in steps, so that most requests change nothing.
constexpr size_t counted_step_bytes = 8 * 1024;
// A usual request takes one step more than an idle connection. That step is kept for so long, for the next request.
constexpr Duration spare_step_time = Duration::milliseconds(50);
// What a connection costs even if it does nothing.
constexpr size_t visit_bytes = 2 * 1024;
// What a pooled client and its session cost. Their connections share that.
constexpr size_t client_bytes = 32 * 1024;
// What a native call costs without its messages, in the client and in the balancer.
constexpr size_t call_bytes = 4 * 1024;
// For an emulator's requests that name no region, if the cluster has none either.
constexpr std::string_view default_region = "us-east-1";

const sqs::Api* api_of(const sqs::Credential& credential) { return credential.service == "sns" ? &sns::api : nullptr; }

sqs::Fault stopping() {
    return sqs::fault_of(Error(ErrorCode::shutting_down, "this balancer is stopping").with_outcome(Outcome::unknown));
}

// This attempt has done nothing, but without the cluster nobody can tell what an earlier one has.
sqs::Fault cut_off(Error error, const http::Request& request) {
    const bool is_retry = sqs::invocation_of(request, newest_level).repeats;
    return sqs::fault_of(std::move(error).with_outcome(is_retry ? Outcome::unknown : Outcome::not_applied));
}

sqs::Fault mismatch_of(const http::Request& request) {
    sqs::Fault fault = sqs::signature_mismatch();
    if (request.header("x-forwarded-for") || request.header("x-forwarded-proto")) {
        fault.message +=
            " If a proxy changes the Host header or the path, the server needs sqs_url or trusted_proxies.";
    }
    return fault;
}

}  // namespace

Visit::Visit(Context& context, uint64_t number, std::unique_ptr<Connection> connection)
    : context_(context),
      number_(number),
      refusal_timer_(context.env.timers),
      spare_timer_(context.env.timers),
      connection_(context.env, std::move(connection), context.settings.limits, *this) {
    tenant_.connection = this;
}

Visit::~Visit() {
    withdraw();
    leave();
    forget_signer();
}

void Visit::start() {
    visitor_.from = connection_.peer();
    if (!context_.lobby.enter(tenant_, visitor_.from)) return connection_.end();
    connection_.start(is_in_ranges(context_.settings.trusted_proxies, visitor_.from.host));
}

// --- who pays

size_t Visit::held_bytes() const {
    return visit_bytes + connection_.held_bytes() + (work_ ? work_->bytes : 0) +
           (signer_ ? client_bytes / signer_->client.use_count() : 0);
}

size_t Visit::counted_bytes() const { return (held_bytes() / counted_step_bytes + 1) * counted_step_bytes; }

// Long requests are refused before short ones. A short one in the lobby is never refused for lack of room: the largest
// connection of its address ends instead, since that may have announced a long body and sent none.
bool Visit::on_request_grows() {
    if (const http::Request* head = connection_.head(); head != nullptr && !std::exchange(identified_, true)) {
        identify(*head);
    }
    const bool is_short = connection_.held_bytes() <= context_.env.tuning.small_request_bytes_max;
    return hold(!is_short ? Need::more : in_lobby_ ? Need::kept : Need::less);
}

// Counts what is held now. Returns false if there is no room for it. The connection may end, either way.
bool Visit::hold(Need need) {
    const size_t counted = counted_bytes();
    if (connection_.ended() || counted == tenant_.bytes) return true;
    if (!in_lobby_ && counted + counted_step_bytes == tenant_.bytes) {
        if (!spare_timer_.pending()) {
            spare_timer_.start(context_.env.clock.now() + spare_step_time, [this] { release_spare_step(); });
        }
        return true;
    }
    balancer::Budget& budget = in_lobby_ ? context_.lobby.budget() : context_.balancer.budget();
    const bool paid = budget.hold(tenant_, counted, need).has_value();
    if (!paid && need == Need::kept) connection_.end();
    return paid;
}

void Visit::release_spare_step() {
    if (connection_.ended() || in_lobby_ || counted_bytes() >= tenant_.bytes) return;
    (void)context_.balancer.budget().hold(tenant_, counted_bytes(), Need::kept);
}

// Moves the connection to the budget of this user, if it is not there yet. After an error it is in the lobby, or ended.
Result<void> Visit::count_for(const balancer::KeyOwner& owner) {
    tenant_.weight = owner.weight;
    if (user() == owner.user) return {};
    const uint64_t bytes = tenant_.bytes;
    leave();
    in_lobby_ = false;
    tenant_.user = owner.user;
    Result<void> entered = context_.balancer.budget().enter(tenant_);
    if (entered) entered = context_.balancer.budget().hold(tenant_, bytes, Need::less);
    if (entered || connection_.ended()) return entered;
    enter_lobby();
    return entered;
}

void Visit::enter_lobby() {
    leave();
    in_lobby_ = true;
    tenant_.weight = balancer::Tenant().weight;
    if (!context_.lobby.enter(tenant_, visitor_.from)) connection_.end();
}

void Visit::leave() { in_lobby_ ? context_.lobby.leave(tenant_) : context_.balancer.budget().leave(tenant_); }

// --- who asks

// The signer's native client speaks for one address, with or without TLS, and queue policies depend on both.
void Visit::identify(const http::Request& request) {
    const http::Visitor last = std::exchange(visitor_, connection_.visitor(request, context_.settings.trusted_proxies));
    const bool is_other_client = last.from.host != visitor_.from.host;
    if (is_other_client || last.encrypted != visitor_.encrypted) forget_signer();
    if (is_other_client) enter_lobby();
}

void Visit::forget_signer() {
    if (signer_) wipe(signer_->key);
    signer_.reset();
}

// Anybody may ask, so the response gives no reason. The admin port has it.
bool Visit::answer_health_check(const http::Request& request) {
    if (request.method != "GET" && request.method != "HEAD") return false;
    const std::string_view path = context_.address.own_path(request, visitor_);
    std::optional<http::Response> page = context_.settings.emulator_key_id.empty() ? std::nullopt : emulator_page(path);
    if ((!page && path != "/health" && path != "/ready") || request.query.find("Action=") != std::string_view::npos)
        return false;
    http::Response response = std::move(page).value_or(http::plain(200, "alive"));
    if (path == "/ready") {
        context_.ready_checked_at = context_.env.clock.now();
        response = context_.settings.is_ready() ? http::plain(200, "ready") : http::plain(503, "not ready");
    }
    response.headers.emplace_back("Cache-Control", "no-store");
    connection_.respond(std::move(response), {});
    return true;
}

void Visit::on_request(http::Request request) {
    identified_ = false;
    if (answer_health_check(request)) return;
    context_.requests.add();
    const size_t bytes = request.head.size() + request.body.capacity();
    work_ = std::make_unique<Work>(std::move(request), sqs::uuid_text(context_.nonce, context_.requests.value));
    work_->bytes = bytes;
    in_turn(&Visit::authenticate);
}

// A request that waits for its key or its turn has not been read yet. In JSON, a header names its action.
bool Visit::may_wait_long() const {
    if (!work_ || work_->exchange) return work_ && work_->polls;
    const std::optional<std::string_view> target = work_->request.header("x-amz-target");
    return !target || target->ends_with("ReceiveMessage");
}

// Takes a step when it is the user's turn. A long one makes him wait longer for the next, while others are there.
void Visit::in_turn(void (Visit::*step)()) {
    UserTurns& turns = context_.balancer.turns();
    const UserId payer = user();
    if (turns.step(payer)) {
        if (work_->bytes <= context_.env.tuning.small_request_bytes_max) return (this->*step)();
        const Instant begun = context_.env.clock.now();
        (this->*step)();
        return turns.spent(payer, context_.env.clock.now() - begun);
    }
    work_->turn = turns.wait(payer, [this, step] {
        work_->turn = 0;
        (this->*step)();
    });
}

void Visit::authenticate() {
    const http::Request& request = work_->request;
    if (visitor_.lacks_certificate)
        return refuse({sqs::FaultKind::access_denied, std::string(http::certificate_needed)});
    if (request.method != "POST" && request.method != "GET") {
        http::Response response = http::plain(405, "This port serves the Amazon SQS and SNS APIs, with POST and GET.");
        response.headers.emplace_back("Allow", "GET, POST");
        connection_.finish();
        return respond(std::move(response));
    }
    if (!context_.settings.emulator_key_id.empty()) return admit_anybody();
    sqs::Checked<sqs::Signature> signature = sqs::read_signature(request);
    if (!signature) return refuse(signature.error());
    work_->envelope.api = api_of(signature->credential);
    const ClusterTime now = context_.balancer.time_of_day();
    if (now.ms == 0) return refuse(cut_off(Error(ErrorCode::unavailable, "the cluster has not answered yet"), request));
    if (const sqs::Checked<void> timely = sqs::check_time(*signature, now); !timely) return refuse(timely.error());
    const std::string key_id = signature->credential.key_id;
    const Instant asked = context_.env.clock.now();
    if (signer_ && signer_->credential == signature->credential &&
        context_.balancer.key_unchanged(key_id, signer_->owner.version)) {
        const bool proved = is_proved(signer_->key, *signature) || PLANTED(known_connection_unchecked);
        return proved ? begin_exchange() : refuse_signature(key_id, asked);
    }
    context_.balancer.find_key(key_id, neighbourhood(visitor_.from.host),
                               guard_.wrap([this, asked, signature = std::move(*signature)](auto found) {
                                   if (!connection_.ended()) on_key(signature, asked, std::move(found));
                               }));
}

// The request is served with the path that was signed, so nobody gains by how a proxy's headers divide it.
bool Visit::is_proved(const Key& key, const sqs::Signature& signature) {
    http::Request& request = work_->request;
    if (sqs::is_signed_by(key, signature)) {
        // X-Forwarded-Port names the port of the proxy's listener, which need not be the one that clients connect to.
        if (http::without_port(visitor_.host) == request.header("host")) visitor_.host.clear();
        return true;
    }
    std::optional<sqs::Destination> destination =
        context_.address.signed_destination(key, signature, request, visitor_);
    if (!destination) return false;
    if (destination->host != request.header("host")) visitor_.host = std::move(destination->host);
    signed_path_ = std::move(destination->path);
    request.path = signed_path_;
    return true;
}

void Visit::admit_anybody() {
    sqs::Checked<sqs::Credential> scope = sqs::claimed_scope(work_->request);
    if (!scope) return refuse(scope.error());
    work_->envelope.api = api_of(*scope);
    const Settings& settings = context_.settings;
    if (scope->region.empty()) scope->region = settings.region.empty() ? default_region : settings.region;
    scope->key_id = settings.emulator_key_id;
    if (signer_ && context_.balancer.key_unchanged(scope->key_id, signer_->owner.version)) {
        signer_->credential = std::move(*scope);
        return begin_exchange();
    }
    auto on_found = [this, scope = std::move(*scope)](Result<std::optional<balancer::KeyOwner>> found) {
        if (connection_.ended()) return;
        if (!found) return refuse(cut_off(std::move(found.error()), work_->request));
        if (!*found) return refuse({sqs::FaultKind::access_denied, "The emulator's administrator key was deleted."});
        admit({scope, {}, std::move(**found), {}});
    };
    context_.balancer.find_key(settings.emulator_key_id, neighbourhood(visitor_.from.host),
                               guard_.wrap(std::move(on_found)));
}

void Visit::on_key(const sqs::Signature& signature, Instant asked, Result<std::optional<balancer::KeyOwner>> found) {
    if (!found && found.error().code == ErrorCode::overloaded) {
        context_.throttled_at = context_.env.clock.now();
        return refuse_on_beat(asked);
    }
    if (!found) return refuse(cut_off(std::move(found.error()), work_->request));
    // An unknown key takes as long as a wrong signature.
    Signer signer{signature.credential, {}, found->value_or(balancer::KeyOwner{}), {}};
    if (*found) wipe((*found)->secret);
    signer.key = sqs::signing_key(signer.owner.secret, signer.credential);
    if (is_proved(signer.key, signature) && found->has_value()) return admit(std::move(signer));
    wipe(signer.owner.secret);
    refuse_signature(signer.credential.key_id, asked);
}

void Visit::admit(Signer signer) {
    signer.client = context_.clients.take(signer.credential.key_id, signer.owner, visitor_);
    wipe(signer.owner.secret);
    signer_ = std::move(signer);
    const Result<void> counted = count_for(signer_->owner);
    if (connection_.ended()) return;
    counted ? in_turn(&Visit::begin_exchange) : refuse(sqs::fault_of(counted.error()));
}

void Visit::refuse_signature(const std::string& key_id, Instant asked) {
    context_.balancer.on_refused(key_id, visitor_.from);
    refuse_on_beat(asked);
}

// Neither the time nor the answer shows whether the key exists. Only unknown keys are throttled, so while that happens a
// wrong signature gets the same answer.
void Visit::refuse_on_beat(Instant asked) {
    const Duration beat = context_.env.tuning.refusal_beat;
    const int64_t beats = (context_.env.clock.now() - asked).ns / beat.ns + 1;
    refusal_timer_.start(asked + beat * beats, [this, asked] {
        const std::optional<Instant>& at = context_.throttled_at;
        if (!at || asked - *at > context_.env.tuning.secret_patience) return refuse(mismatch_of(work_->request));
        refuse({sqs::FaultKind::request_throttled, "Too many requests with unknown keys or signatures."});
    });
}

// --- what he asks

void Visit::begin_exchange() {
    // The exchange and the balancer each have a copy of a message.
    work_->bytes += call_bytes + 2 * work_->request.body.size();
    const bool room = hold(Need::less);
    if (connection_.ended()) return;
    if (!room) {
        return respond(work_->envelope.failure(sqs::fault_of(
            Error(ErrorCode::overloaded, "this user's requests and responses use too much of the balancer's memory"))));
    }
    http::Request request = std::move(work_->request);
    const balancer::KeyOwner& owner = signer_->owner;
    sqs::Caller caller{owner.user,
                       owner.name,
                       owner.account,
                       signer_->credential.region,
                       signer_->credential.service,
                       context_.address.origin(request, visitor_),
                       context_.settings.cluster,
                       std::string(request.header("x-amzn-trace-id").value_or("")),
                       context_.settings.region};
    caller.port_has_tls = connection_.encrypted();
    caller.emulator = !context_.settings.emulator_key_id.empty();
    caller.enforces_policies = context_.settings.enforces_policies;
    caller.level = context_.balancer.level();
    caller.region_in_urls = context_.settings.region_in_urls;
    caller.time_lead_ms = context_.balancer.time_lead_ms();
    if (context_.settings.recognises_retries) {
        work_->invocation =
            sqs::invocation_of(request, caller.level, caller.is_abroad() ? std::string_view(caller.region) : "");
    }
    if (work_->invocation.session && caller.level >= evidence_level && !PLANTED(invocation_id_trusted))
        work_->attempt = SdkAttempt::of(context_.nonce + ++context_.attempts, !work_->invocation.repeats);
    caller.retries = work_->invocation.repeats;
    take(work_->exchange.emplace(std::move(caller), work_->envelope).begin(std::move(request)));
}

void Visit::take(sqs::Exchange::Step step) {
    if (auto* response = std::get_if<http::Response>(&step)) return respond(std::move(*response));
    wire::Request& request = std::get<wire::Request>(step);
    const auto* receive = std::get_if<wire::ReceiveRequest>(&request.operation);
    work_->polls = receive != nullptr && receive->wait_ms != 0;
    if (work_->polls && draining_) return refuse(stopping());
    if (work_->polls && connection_.input_closed()) return connection_.end();
    client::CallOptions options{.skips_partitions = true};
    // The attempts of an edit differ. Below evidence_level the catalogue would refuse them under one token.
    const auto* set = std::get_if<wire::SetAttributesRequest>(&request.operation);
    if (set == nullptr || !set->expected || (work_->attempt.id() != 0 && !PLANTED(permission_changed_twice))) {
        options.session = work_->invocation.session;
        options.repeats = work_->invocation.repeats;
        options.sdk_call = work_->invocation.is_kept_apart;
        options.attempt = work_->attempt;
    }
    const auto done = [this](Result<wire::Response> answer) {
        if (!connection_.ended()) on_answer(std::move(answer));
    };
    work_->call = signer_->client->call(std::move(request), work_->exchange->contents(), guard_.wrap(done), options);
}

// Writing out megabytes of messages takes long, so that waits for the user's turn.
void Visit::on_answer(Result<wire::Response> answer) {
    work_->call = 0;
    size_t bytes = 0;
    if (const auto* received = answer ? std::get_if<wire::ReceiveResponse>(&answer->body) : nullptr) {
        for (const wire::ReceivedMessage& message : received->messages) bytes += message.content.size();
    }
    if (bytes <= context_.env.tuning.small_request_bytes_max) return take(work_->exchange->resume(answer));
    work_->answer = std::make_unique<Result<wire::Response>>(std::move(answer));
    work_->bytes += bytes;
    hold(Need::kept);
    if (!connection_.ended()) in_turn(&Visit::resume);
}

void Visit::resume() { take(work_->exchange->resume(*work_->answer)); }

void Visit::refuse(const sqs::Fault& fault) {
    connection_.finish();
    respond(work_->envelope.failure(fault));
}

void Visit::respond(http::Response response) {
    if (response.status != 200) context_.errors.add();
    withdraw();
    connection_.respond(std::move(response), context_.balancer.time_of_day());
    hold(Need::kept);
}

// --- the end

// Messages must not be leased to a client that has gone.
void Visit::on_input_closed() {
    if (work_->polls) connection_.end();
}

void Visit::drain() {
    draining_ = true;
    if (work_ && work_->polls && work_->call != 0) return refuse(stopping());
    connection_.finish();
}

void Visit::withdraw() {
    const std::unique_ptr<Work> work = std::move(work_);
    refusal_timer_.cancel();
    if (work && work->turn != 0) context_.balancer.turns().leave(user(), work->turn);
    if (work && work->call != 0) signer_->client->cancel(work->call);
}

void Visit::on_ended() {
    withdraw();
    leave();
    context_.owner.visit_ended(number_);
}

}  // namespace quern::door
