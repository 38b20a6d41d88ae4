#include "system/os/net/tcp_listener.h"

#include <sys/socket.h>

#include <asio/ip/v6_only.hpp>
#include <asio/socket_base.hpp>
#include <cerrno>
#include <optional>

#include "system/base/telemetry/seldom_log.h"
#include "system/os/net/proxy_gate.h"
#include "system/os/net/tcp_address.h"
#include "system/os/posix_error.h"
#include "system/os/process/process_limits.h"

namespace quern::os {

namespace {

using asio::ip::tcp;

// How long accepting pauses after the process ran out of descriptors or memory.
constexpr Duration accept_pause = Duration::milliseconds(100);

// Lives until its last handler has run; the TcpListener given to the user stops it.
class Acceptor final : public std::enable_shared_from_this<Acceptor> {
public:
    Acceptor(TcpContext& context, Arrival usual, Callback<void(std::unique_ptr<Connection>)> accepted)
        : context_(context),
          acceptor_(context.loop.context()),
          usual_(std::move(usual)),
          accepted_(std::move(accepted)),
          gate_(context, [this](tcp::socket socket, const ProxyHeader& header) { deliver(std::move(socket), header); }),
          complaints_(context.log) {}

    Result<Endpoint> open(const tcp::endpoint& at) {
        asio::error_code error;
        acceptor_.open(at.protocol(), error);
        const bool is_dual_stack = at.address().is_v6() && at.address().is_unspecified();
        if (is_dual_stack && error == asio::error::address_family_not_supported) return open({tcp::v4(), at.port()});
        if (!error) close_on_exec(acceptor_.native_handle());
        if (!error && is_dual_stack) acceptor_.set_option(asio::ip::v6_only(false), error);
        if (!error) acceptor_.set_option(asio::socket_base::reuse_address(true), error);
        if (!error && at.port() != 0 && context_.shared_ports.contains(at.port())) error = share_port();
        if (!error) acceptor_.bind(at, error);
        if (!error) acceptor_.listen(asio::socket_base::max_listen_connections, error);
        tcp::endpoint local;
        if (!error) local = acceptor_.local_endpoint(error);
        if (error) return posix_failure(error.value(), "cannot listen at " + endpoint_of(at).to_string());
        return endpoint_of(local);
    }

    void accept_next() {
        acceptor_.async_accept([self = shared_from_this()](const asio::error_code& error, tcp::socket socket) {
            self->on_accept(error, std::move(socket));
        });
    }

    void stop() {
        stopped_ = true;
        if (pause_) context_.timers.cancel(pause_);
        asio::error_code ignored;
        acceptor_.close(ignored);
        waiting_.reset();
        gate_.clear();
        if (!delivering_) accepted_.reset();
    }

private:
    asio::error_code share_port() {
        const int on = 1;
        if (::setsockopt(acceptor_.native_handle(), SOL_SOCKET, SO_REUSEPORT, &on, sizeof(on)) == 0) return {};
        return {errno, asio::error::get_system_category()};
    }

    void on_accept(const asio::error_code& error, tcp::socket socket) {
        if (stopped_) return;
        if (error && error != asio::error::connection_aborted) return pause(error);
        if (!error) close_on_exec(socket.native_handle());
        if (!error && descriptors_scarce(acceptor_.native_handle())) {
            waiting_ = std::move(socket);
            return pause(asio::error::no_descriptors);
        }
        if (!error && usual_.audience != Audience::nodes && gate_.is_from_proxy(socket)) {
            gate_.admit(std::move(socket));
        } else if (!error) {
            deliver(std::move(socket), {});
        }
        if (!stopped_) accept_next();
    }

    void deliver(tcp::socket socket, const ProxyHeader& header) {
        std::shared_ptr<Acceptor> self = shared_from_this();
        Arrival arrival = usual_;
        arrival.client = header.client;
        const bool only_tls = context_.client_ports.proxy_terminates_tls && usual_.audience == Audience::http_clients;
        arrival.tls_ended_at_proxy = header.client_used_tls || (only_tls && header.client);
        delivering_ = true;
        accepted_(make_connection(context_, std::move(socket), nullptr, arrival));
        delivering_ = false;
        if (!stopped_) return;
        accepted_.reset();
        context_.loop.post([self = std::move(self)] {});  // the gate may still be running
    }

    void pause(const asio::error_code& error) {
        complaints_.write(context_.clock.now(), LogLevel::error, {"network", "accept_waits"},
                          "cannot accept connections for now: " + error.message());
        pause_ = context_.timers.start(context_.clock.now() + accept_pause, [self = shared_from_this()] {
            self->pause_ = TimerId{};
            if (!self->waiting_) return self->accept_next();
            self->on_accept({}, *std::exchange(self->waiting_, std::nullopt));
        });
    }

    TcpContext& context_;
    tcp::acceptor acceptor_;
    const Arrival usual_;  // of a connection without a PROXY header
    Callback<void(std::unique_ptr<Connection>)> accepted_;
    ProxyGate gate_;
    TimerId pause_;
    std::optional<tcp::socket> waiting_;  // accepted, until there are descriptors enough
    bool stopped_ = false;
    bool delivering_ = false;
    SeldomLog complaints_;
};

class TcpListener final : public Listener {
public:
    TcpListener(std::shared_ptr<Acceptor> acceptor, Endpoint local)
        : acceptor_(std::move(acceptor)), local_(std::move(local)) {}
    ~TcpListener() override { acceptor_->stop(); }
    const Endpoint& local() const override { return local_; }

private:
    std::shared_ptr<Acceptor> acceptor_;
    Endpoint local_;
};

}  // namespace

Result<std::unique_ptr<Listener>> listen_tcp(TcpContext& context, Audience audience, const Endpoint& at,
                                             Callback<void(std::unique_ptr<Connection>)> accepted) {
    const auto addresses = context.resolver.find_now(at);
    if (!addresses) return fail(addresses.error());
    const bool is_public = audience != Audience::nodes && context.client_ports.public_at.contains(at);
    auto acceptor = std::make_shared<Acceptor>(context, Arrival{audience, is_public}, std::move(accepted));
    Result<Endpoint> local = acceptor->open(addresses->front());
    if (!local) return fail(std::move(local.error()));
    acceptor->accept_next();
    return std::make_unique<TcpListener>(std::move(acceptor), std::move(*local));
}

}  // namespace quern::os
