// Passes the TCP connections of workers on to their databases and services, and stops at each request and response.
//
// A request is what a client sends first, or after the server has sent something; what follows before the server's next
// bytes belongs to it. Each worker has its own port for each dependency, which tells the workers apart.
#pragma once

#include <map>
#include <memory>
#include <vector>

#include "harness/gateway/command_reader.h"
#include "system/io/env.h"

namespace quern::harness::gateway {

struct RelayRoute {
    uint32_t worker = 0;
    std::string dependency{};
    Endpoint server{};
    bool declines_tls = false;  // tells PostgreSQL clients that the server does not encrypt, to see their commands
};

class Relay {
public:
    // Names a connection. It differs from every ConnectionId of the gateway's HTTP port.
    using LinkId = uint64_t;

    // The request or response is held until pass(), refuse() or cut(), which the handler may call at once.
    class Handler {
    public:
        virtual ~Handler() = default;
        virtual void on_request(LinkId link, const RelayRoute& route, const ClientRequest& request) = 0;
        virtual void on_response(LinkId link) = 0;
        // The client has closed its side while something is held.
        virtual void on_hang_up(LinkId link) = 0;
    };

    Relay(Env& env, std::unique_ptr<Handler> handler);
    ~Relay();
    Relay(const Relay&) = delete;
    Relay& operator=(const Relay&) = delete;

    // Returns a port on 127.0.0.1.
    Result<uint16_t> listen(const RelayRoute& route);

    // These do nothing if the connection has ended.
    void pass(LinkId link);
    // Discards what is held, and closes both connections.
    void cut(LinkId link);
    // Fails a request from within on_request(): with status 503 in HTTP, with an error for a single Redis command, and
    // otherwise as cut() does.
    void refuse(LinkId link);

private:
    class Link;
    Link* find(LinkId link) const;

    Env& env_;
    const std::unique_ptr<Handler> handler_;
    std::vector<std::unique_ptr<Listener>> listeners_;
    std::map<LinkId, std::unique_ptr<Link>> links_;
    LinkId last_id_ = LinkId{1} << 62U;
    LifeGuard guard_;
};

}  // namespace quern::harness::gateway
