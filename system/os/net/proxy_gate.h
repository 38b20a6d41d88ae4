// Holds the sockets that trusted proxies have opened at one port until their first bytes show whether they begin with a
// PROXY header. The header is taken from the socket, and all other bytes stay there. Clients speak first on these
// ports, so the wait delays nothing. Private to this module (includes Asio).
//
// A socket is closed if it stays silent beyond the idle time, or if its header is malformed or takes longer than
// `patience`. The oldest of too many silent ones is passed on without a header: the limits of the port then apply to it.
#pragma once

#include <map>
#include <memory>

#include "system/base/client_limits.h"
#include "system/base/limits.h"
#include "system/base/telemetry/seldom_log.h"
#include "system/os/net/proxy_header.h"
#include "system/os/net/tcp_stream.h"

namespace quern::os {

class ProxyGate {
public:
    static constexpr Duration patience = Duration::milliseconds(limits::handshake_ms_max);
    static constexpr size_t waiting_max = limits::greetings_max;

    // `passed` runs from the loop or from admit(). It may call clear(), but must not destroy the gate.
    using Passed = Callback<void(asio::ip::tcp::socket, const ProxyHeader&)>;
    ProxyGate(TcpContext& context, Passed passed);

    bool is_from_proxy(const asio::ip::tcp::socket& socket) const;
    void admit(asio::ip::tcp::socket socket);
    // Closes all sockets that wait.
    void clear() { waiting_.clear(); }

private:
    struct Waiting {
        Waiting(asio::ip::tcp::socket accepted, Timers& timers)
            : socket(std::move(accepted)), deadline(timers), retry(timers) {}
        asio::ip::tcp::socket socket;
        OwnedTimer deadline;
        OwnedTimer retry;
        bool has_begun = false;
    };
    enum class Chance : uint8_t { more, last };

    void await_input(uint64_t number, Waiting& waiting);
    void examine(uint64_t number, Chance chance);
    void complain(const asio::ip::tcp::socket& socket, std::string_view fault);

    TcpContext& context_;
    Passed passed_;
    std::map<uint64_t, Waiting> waiting_;  // by number, which rises
    uint64_t last_number_ = 0;
    SeldomLog complaints_;
    LifeGuard guard_;
};

}  // namespace quern::os
