// One connection to the door. Each request on it is signed, and may be another user's. The connection and its memory
// count for the user who has signed last, in the balancer's budget; before that it is in the lobby. A request that is not
// signed rightly ends the connection. A proxy's connection goes back to the lobby whenever a request is from another client.
// Health checks need no signature.
//
// A request's way: its user's turn → signature (perhaps the key is looked up) → native calls → (his turn again,
// if the answer is long) → response.
#pragma once

#include <functional>

#include "system/door/client_pool.h"
#include "system/door/lobby.h"
#include "system/door/public_address.h"
#include "system/http/server_connection.h"
#include "system/sqs/exchange.h"
#include "system/sqs/signature.h"

namespace quern::door {

class VisitOwner {
public:
    virtual ~VisitOwner() = default;
    // The owner destroys the visit later, from the loop.
    virtual void visit_ended(uint64_t number) = 0;
};

struct Settings {
    ClusterId cluster;
    std::string region{};  // the cluster's own; empty: it has no regions
    bool region_in_urls = false;
    bool recognises_retries = true;
    http::Limits limits{.body_bytes_max = sqs::request_body_bytes_max};
    std::vector<AddressRange> trusted_proxies{};
    std::string emulator_key_id{};     // if it is set, every request is served with this key, however it is signed
    bool enforces_policies = true;     // see sqs::Caller
    std::function<bool()> is_ready{};  // for /ready
};

// What the visits of a door share. It outlives them.
struct Context {
    Env& env;
    const Settings& settings;
    const PublicAddress& address;
    balancer::LocalAccess& balancer;
    Lobby& lobby;
    ClientPool& clients;
    VisitOwner& owner;
    Counter& requests;
    Counter& errors;
    uint64_t nonce;  // with the count of requests it makes their ids
    std::optional<Instant> ready_checked_at{};
    std::optional<Instant> throttled_at{};  // when a key was last not looked up, since too many were
    uint64_t attempts = 0;                  // that were given an ID
};

class Visit final : private http::ServerHandler, private balancer::Yielding {
public:
    Visit(Context& context, uint64_t number, std::unique_ptr<Connection> connection);
    ~Visit() override;

    void start();
    // Ends the connection after the present request. A long poll gets an error at once, after which SDKs ask again.
    void drain();

private:
    // Who has signed last. While his record stays the same, his next requests need no look-up.
    struct Signer {
        sqs::Credential credential;
        Key key{};
        balancer::KeyOwner owner;  // without the secret
        std::shared_ptr<client::Client> client;
    };
    // The request under way.
    struct Work {
        Work(http::Request given, std::string id) : envelope(given, std::move(id)), request(std::move(given)) {}
        sqs::Envelope envelope;
        http::Request request;  // until the exchange has begun
        size_t bytes = 0;       // that are counted for it
        sqs::Invocation invocation;
        SdkAttempt attempt;
        std::optional<sqs::Exchange> exchange;
        std::unique_ptr<Result<wire::Response>> answer;  // a long one, while it waits for its turn
        uint64_t turn = 0;                               // that it waits for
        client::Client::CallId call = 0;
        bool polls = false;  // the call may wait for messages
    };

    void on_request(http::Request request) override;
    bool may_wait_long() const override;
    bool on_request_grows() override;
    void on_input_closed() override;
    void on_answered() override { hold(balancer::Budget::Need::kept); }
    void on_ended() override;
    void yield(const Error&) override { connection_.end(); }

    void identify(const http::Request& request);
    bool answer_health_check(const http::Request& request);
    void in_turn(void (Visit::*step)());
    void authenticate();
    bool is_proved(const Key& key, const sqs::Signature& signature);
    void admit_anybody();
    void admit(Signer signer);
    void on_key(const sqs::Signature& signature, Instant asked, Result<std::optional<balancer::KeyOwner>> found);
    void refuse_signature(const std::string& key_id, Instant asked);
    void refuse_on_beat(Instant asked);
    Result<void> count_for(const balancer::KeyOwner& owner);
    void begin_exchange();
    void take(sqs::Exchange::Step step);
    void on_answer(Result<wire::Response> answer);
    void resume();
    void refuse(const sqs::Fault& fault);
    void respond(http::Response response);
    size_t held_bytes() const;
    size_t counted_bytes() const;
    bool hold(balancer::Budget::Need need);
    void release_spare_step();
    UserId user() const { return in_lobby_ ? UserId() : tenant_.user; }
    void enter_lobby();
    void forget_signer();
    void withdraw();
    void leave();

    Context& context_;
    const uint64_t number_;
    balancer::Tenant tenant_;
    bool in_lobby_ = true;
    bool draining_ = false;
    bool identified_ = false;  // `visitor_` is from the head of the request that is being read
    http::Visitor visitor_;
    std::string signed_path_;  // the request's path points here if a proxy has changed it
    std::optional<Signer> signer_;
    std::unique_ptr<Work> work_;
    OwnedTimer refusal_timer_;
    OwnedTimer spare_timer_;
    http::ServerConnection connection_;
    LifeGuard guard_;
};

}  // namespace quern::door
