#include "harness/workload/newcomers.h"

#include <algorithm>

namespace quern::harness {

namespace {

constexpr Duration pause = Duration::milliseconds(250);
constexpr Duration patience = Duration::seconds(10);
constexpr Duration stay = Duration::seconds(1);
constexpr int64_t for_ever_ms = INT64_MAX;

Error error_of(const Result<wire::Response>& response) { return response ? response->error : response.error(); }

// True if the answer has a message. Hostile clients that guess the queue's id may have sent one there.
bool has_message(const Result<wire::Response>& response) {
    const auto* received = response ? std::get_if<wire::ReceiveResponse>(&response->body) : nullptr;
    return received != nullptr && !received->messages.empty();
}

}  // namespace

Newcomers::Newcomers(Env& env, std::vector<Endpoint> balancers, hostile::Credentials user, Refused refused)
    : env_(env),
      balancers_(std::move(balancers)),
      user_(std::move(user)),
      refused_(std::move(refused)),
      timer_(env.timers) {}

void Newcomers::start() { come(); }

void Newcomers::come() {
    const Instant now = env_.clock.now();
    std::erase_if(visits_, [now](const auto& visit) { return visit->sent && now - visit->began >= stay; });
    client::Options options;
    options.endpoints = balancers_;
    options.key_id = user_.key_id;
    options.secret = user_.secret;
    options.request_timeout = patience;
    Visit& visit = *visits_.emplace_back(std::make_unique<Visit>());
    visit.client = std::make_unique<client::Client>(env_, std::move(options));
    visit.began = now;
    send(visit);
    make_queue(visit);
    wait(visit);
    timer_.start(now + pause, [this] { come(); });
}

void Newcomers::send(Visit& visit) {
    wire::Request request;
    request.queue_name = queue(came_++);
    request.operation = wire::SendRequest{std::vector<queue::SendEntry>(1)};
    visit.client->call(std::move(request), [this, &visit](Result<wire::Response> response) {
        visit.sent = true;
        const Error error = error_of(response);
        if (error.code == ErrorCode::ok) return;
        env_.log.write(LogLevel::info, {"newcomer", "send_failed"}, "cannot send: " + error.to_string());
        refused_(error);
    });
}

// Creates a queue. The catalogue must have a place for it, however many others hostile clients create.
void Newcomers::make_queue(Visit& visit) {
    wire::Request request;
    request.queue_name = hostile::own_queue(2'000 + came_);
    request.operation = wire::CreateQueueRequest{};
    client::Client* client = visit.client.get();
    client->call(wire::Request(request), [this, client, request](Result<wire::Response> response) mutable {
        const Error error = error_of(response);
        if (error.code == ErrorCode::over_limit) refused_(error);
        if (error.code != ErrorCode::ok) return;
        request.operation = wire::DeleteQueueRequest{};
        client->call(std::move(request), [](const Result<wire::Response>&) {});
    });
}

void Newcomers::wait(Visit& visit) {
    wire::Request request;
    request.queue_name = hostile::empty_queue();
    request.operation = wire::ReceiveRequest{1, for_ever_ms, 0};
    visit.waiting = std::make_unique<hostile::RawConnection>(env_, balancers_[came_ % balancers_.size()], user_,
                                                             hostile::RawConnection::Login::whole);
    visit.waiting->ask(request, [this](Result<wire::Response> response) {
        const ErrorCode code = error_of(response).code;
        if (has_message(response))
            return env_.log.write(LogLevel::info, {"newcomer", "got_message"}, "gets a message from the empty queue");
        if (code == ErrorCode::ok) refused_(Error(ErrorCode::overloaded, "its poll did not wait"));
        if (code == ErrorCode::overloaded || code == ErrorCode::outcome_unknown) refused_(error_of(response));
    });
}

bool Newcomers::all_answered() const {
    return std::all_of(visits_.begin(), visits_.end(), [](const auto& visit) { return visit->sent; });
}

}  // namespace quern::harness
