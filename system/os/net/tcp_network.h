// Network over TCP sockets. Private to this room (includes Asio).
#pragma once

#include "system/os/net/tcp_stream.h"
#include "system/os/tls/tls_follower.h"

namespace quern::os {

class TcpNetwork final : public Network {
public:
    TcpNetwork(EventLoop& loop, const Clock& clock, Timers& timers, Log& log, Duration connect_limit,
               uint16_t nodes_port)
        : resolver_(loop, clock),
          turns_(loop, clock, timers),
          busy_(clock, timers),
          certified_(loop, log),
          context_{loop, clock, timers, log, resolver_, turns_, busy_, certified_, nodes_port, nullptr},
          connect_limit_(connect_limit) {}

    // Connections made from now on use this context; nullptr: they are plain.
    void set_tls(std::shared_ptr<const TlsContext> tls) { context_.tls = std::move(tls); }
    // As set_tls(), and also ends older connections whose peer's authority is no longer trusted.
    void renew_tls(std::shared_ptr<const TlsContext> tls) {
        set_tls(tls);
        certified_.judge_anew(std::move(tls));
    }

    void set_public_tls(std::shared_ptr<const TlsContext> tls) { context_.public_tls = std::move(tls); }
    void set_client_ports(ClientPorts ports) { context_.client_ports = std::move(ports); }

    void keep_listeners_plain(bool plain) { context_.plain_listeners = plain; }
    // Sets the follower that is asked before each connect whether the TLS files have changed.
    void follow_tls(std::optional<TlsFollower> follower) { follower_ = std::move(follower); }

    // Lets other processes listen at these ports, too; see OsOptions.
    void share_ports(std::set<uint16_t> ports) { context_.shared_ports = std::move(ports); }

    Resolver& resolver() { return resolver_; }
    BusyStreams& busy() { return busy_; }
    const HandshakeTurns& turns() const { return turns_; }

    Result<std::unique_ptr<Listener>> listen(const Endpoint& at,
                                             Callback<void(std::unique_ptr<Connection>)> accepted) override;
    Result<std::unique_ptr<Listener>> listen_for(Audience audience, const Endpoint& at,
                                                 Callback<void(std::unique_ptr<Connection>)> accepted) override;
    void connect(const Endpoint& to, Callback<void(Result<std::unique_ptr<Connection>>)> done) override;
    bool is_resolving(const std::string& host) const override { return resolver_.is_resolving(host); }

private:
    Resolver resolver_;
    HandshakeTurns turns_;
    BusyStreams busy_;
    CertifiedStreams certified_;
    TcpContext context_;
    std::optional<TlsFollower> follower_;
    Duration connect_limit_;
};

}  // namespace quern::os
