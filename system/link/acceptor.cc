#include "system/link/acceptor.h"

#include "system/base/limits.h"
#include "system/base/planted/planted_bug.h"
#include "system/base/tuning.h"
#include "system/base/wipe.h"
#include "system/io/neighbourhood.h"
#include "system/link/node_name.h"

namespace quern::link {

// One connection in the handshake.
class Acceptor::Greeting final : public FrameHandler {
public:
    Greeting(Acceptor& acceptor, uint64_t number, std::unique_ptr<Connection> connection, Crowd& crowd)
        : acceptor_(acceptor),
          number_(number),
          address_(neighbourhood(connection->peer().host)),
          crowd_(crowd),
          timer_(acceptor.env_.timers) {
        crowd_.shares.add(address_, 1);
        crowd_.by_age.insert(number_);
        crowd_.by_address.emplace(address_, number_);
        FrameConnection::Options options;
        options.body_bytes_max = limits::frame_bytes_max_before_auth;
        options.out_bytes_max = 4 * limits::frame_bytes_max_before_auth;
        connection_ = std::make_unique<FrameConnection>(acceptor.env_, std::move(connection), options, *this);
    }

    uint64_t number() const { return number_; }
    // Gives back its place, before it is destroyed.
    void leave() {
        if (crowd_.by_age.erase(number_) == 0) return;
        crowd_.by_address.erase({address_, number_});
        crowd_.shares.remove(address_, 1);
    }
    void start() {
        const Instant deadline = acceptor_.env_.clock.now() + acceptor_.env_.tuning.handshake_patience;
        timer_.start(deadline, [this] { acceptor_.finished(*this); });
        connection_->start();
    }

private:
    enum class State : uint8_t { hello, authenticate, looking_up };

    void on_frame(FrameConnection&, wire::Frame frame) override {
        if (state_ == State::hello && frame.kind == wire::FrameKind::hello) return hello(frame);
        if (state_ == State::authenticate && frame.kind == wire::FrameKind::authenticate) {
            return authenticate(frame);
        }
        refuse(Error(ErrorCode::protocol_error, "a frame came before the handshake was complete"));
    }

    void on_closed(FrameConnection&, const Error& reason) override {
        const bool stranger = reason.code == ErrorCode::protocol_error || reason.code == ErrorCode::tls_mismatch ||
                              reason.code == ErrorCode::certificate_refused;
        if (!stranger) return acceptor_.finished(*this);
        // The other end does not speak this protocol, so it would understand no answer.
        log_refusal(reason);
        acceptor_.finished(*this);
    }

    void log_refusal(const Error& reason) {
        SeldomLog& log = acceptor_.refusals_.try_emplace(reason.code, acceptor_.env_.log).first->second;
        log.write(acceptor_.env_.clock.now(), LogLevel::info, {"acceptor", "connection_refused"},
                  "refused " + connection_->peer().to_string() + ": " + reason.detail);
    }

    void hello(const wire::Frame& frame) {
        Result<wire::Hello> hello = wire::decode_hello(frame);
        if (!hello) return refuse(std::move(hello.error()));
        if (hello->port != acceptor_.options_.port) {
            return refuse(
                Error(ErrorCode::protocol_error,
                      acceptor_.options_.port == wire::Port::client
                          ? "this is a client port; nodes must connect to the peer port"
                          : "this port is for other nodes; `quern cluster status` shows the ports for clients"));
        }
        Result<uint16_t> version = wire::choose_version(*hello);
        if (!version) return refuse(std::move(version.error()));
        reply_ = acceptor_.handler_.greeting();
        reply_.version = *version;
        for (uint64_t& word : reply_.nonce.words) word = acceptor_.env_.entropy.next();
        state_ = State::authenticate;
        connection_->send(wire::encode(reply_));
    }

    void authenticate(const wire::Frame& frame) {
        Result<wire::Authenticate> message = wire::decode_authenticate(frame);
        if (!message) return refuse(std::move(message.error()));
        message_ = std::move(*message);
        if (acceptor_.options_.port == wire::Port::peer) {
            Result<void> named = check_peer();
            if (!named) return refuse(std::move(named.error()));
        }
        state_ = State::looking_up;
        asked_ = acceptor_.env_.clock.now();
        acceptor_.handler_.find_secret(message_.name, address_, guard_.wrap([this](Result<Secrets> secrets) {
            found_secret(std::move(secrets));
        }));
    }

    // Checks the certificate of a node. The cluster's secret alone does not prove which node it is.
    Result<void> check_peer() const {
        const std::optional<NodeName> node = parse_node_name(message_.name);
        if (!node) return {};  // find_secret() knows no such name
        return check_certificate(connection_->channel(), certificate_name(reply_.cluster, node->certificate_number()));
    }

    void found_secret(Result<Secrets> secrets) {
        if (!secrets) return refuse(std::move(secrets.error()));
        wire::AuthenticateReply welcome;
        const bool proved = check_proof(*secrets, welcome.proof);
        for (std::vector<uint8_t>& secret : *secrets) wipe(secret);
        if (PLANTED(any_secret_logs_in) ? secrets->empty() : !proved) return refuse_login();
        Result<void> admitted = acceptor_.handler_.admit(message_.name);
        if (!admitted && admitted.error().code == ErrorCode::data_foreign) {
            welcome.error = admitted.error();
            return refuse(welcome.error, wire::encode(welcome));
        }
        if (!admitted) return refuse(admitted.error());
        if (!PLANTED(welcome_without_time)) welcome.time = acceptor_.handler_.greeting().time;
        welcome.balancers = acceptor_.handler_.balancers_for(connection_->peer());
        connection_->send(wire::encode(welcome));
        timer_.cancel();
        connection_->set_out_bytes_max(acceptor_.env_.tuning.connection_out_bytes_max);
        connection_->set_protocol_version(reply_.version);
        acceptor_.handler_.on_session(std::move(connection_), message_.name);
        acceptor_.finished(*this);
    }

    // Returns true if one of the secrets proves who asks. Then `answer` proves this end by the same secret. An unknown
    // name takes as long as a wrong secret.
    bool check_proof(const Secrets& secrets, Digest& answer) const {
        static const std::vector<uint8_t> dummy(32, 0x5a);
        const wire::Login login{acceptor_.options_.port, reply_.nonce, message_.nonce, connection_->channel().binding,
                                message_.name};
        if (secrets.empty()) (void)equal_constant_time(wire::asker_proof(dummy, login), message_.proof);
        bool proved = false;
        for (const std::vector<uint8_t>& secret : secrets) {
            if (!equal_constant_time(wire::asker_proof(secret, login), message_.proof)) continue;
            answer = wire::server_proof(secret, login);
            proved = true;
        }
        return proved;
    }

    void refuse_login() {
        acceptor_.handler_.on_refused(message_.name, connection_->peer());
        const Duration refusal_beat = acceptor_.env_.tuning.refusal_beat;
        const int64_t beats = (acceptor_.env_.clock.now() - asked_).ns / refusal_beat.ns + 1;
        timer_.start(asked_ + refusal_beat * beats,
                     [this] { refuse(Error(ErrorCode::unauthenticated, "unknown access key or wrong secret")); });
    }

    void refuse(const Error& reason) { refuse(reason, wire::encode_goodbye(reason)); }
    void refuse(const Error& reason, BufferChain last_frame) {
        log_refusal(reason);
        connection_->send(std::move(last_frame));
        connection_->close();
        acceptor_.finished(*this);
    }

    Acceptor& acceptor_;
    const uint64_t number_;
    const std::string address_;
    Crowd& crowd_;
    OwnedTimer timer_;
    State state_ = State::hello;
    Instant asked_;  // for the secret
    wire::HelloReply reply_;
    wire::Authenticate message_;
    std::unique_ptr<FrameConnection> connection_;
    LifeGuard guard_;
};

Acceptor::Acceptor(Env& env, Options options, AcceptorHandler& handler)
    : env_(env),
      options_(std::move(options)),
      handler_(handler),
      strangers_(options_.greetings_max),
      nodes_(options_.greetings_max) {}

Acceptor::~Acceptor() = default;

Result<void> Acceptor::start() {
    const Audience audience = options_.port == wire::Port::client ? Audience::native_clients : Audience::nodes;
    Result<std::unique_ptr<Listener>> listener = env_.network.listen_for(
        audience, options_.at, [this](std::unique_ptr<Connection> c) { accepted(std::move(c)); });
    if (!listener) return fail(std::move(listener.error()));
    listener_ = std::move(*listener);
    return {};
}

void Acceptor::stop() {
    listener_.reset();
    greetings_.clear();
}

const Endpoint& Acceptor::local() const {
    QUERN_ASSERT(listener_ != nullptr);
    return listener_->local();
}

void Acceptor::know(const std::string& address) {
    if (node_addresses_.size() < env_.tuning.node_addresses_max) node_addresses_.insert(address);
}

void Acceptor::accepted(std::unique_ptr<Connection> connection) {
    Crowd& crowd = node_addresses_.contains(connection->peer().host) ? nodes_ : strangers_;
    if (crowd.by_age.size() >= options_.greetings_max) {
        if (PLANTED(silent_strangers_stay)) return;  // destroyed: closed
        make_room(crowd);
    }
    const uint64_t number = ++last_greeting_;
    auto greeting = std::make_unique<Greeting>(*this, number, std::move(connection), crowd);
    greetings_.emplace(number, std::move(greeting)).first->second->start();
}

// Ends one connection to make room. If one address has more than a few, its oldest one ends. Otherwise no address is to
// blame, and the oldest of all ends, since it has had the most time.
void Acceptor::make_room(Crowd& crowd) {
    constexpr uint64_t few = 4;
    const std::string address = *crowd.shares.heaviest();
    const bool blamed = crowd.shares.held(address) > few;
    const uint64_t oldest = blamed ? crowd.by_address.lower_bound({address, 0})->second : *crowd.by_age.begin();
    finished(*greetings_.at(oldest));
}

// Ends a greeting. This may be called from inside it, so it is destroyed later, from the loop.
void Acceptor::finished(Greeting& greeting) {
    auto found = greetings_.extract(greeting.number());
    if (found.empty()) return;
    greeting.leave();
    env_.loop.post([doomed = std::shared_ptr<Greeting>(std::move(found.mapped()))] {});
}

}  // namespace quern::link
