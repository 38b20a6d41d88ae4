// The answering end of connections. It listens on one port, takes connections through the handshake with small limits,
// and hands over those that proved themselves. Before that nothing else is decoded, at most frame_bytes_max_before_auth
// is held for each connection, and connections are bounded in number and time. They are sent two frames at most, the
// greeting and the verdict. The reason: an address that was sent more counts as one that has proved itself when it
// connects again (system/os/tls/tls_stream.cc).
//
// The addresses that connections come from share the places in the handshake (base/shares.h). When there are too many
// connections, the oldest one of the address with most of them ends, never the newcomer, which may be the one that
// proves itself. Addresses of nodes have places of their own, so that strangers do not keep a node from coming back.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "system/base/client_limits.h"
#include "system/base/open_work.h"
#include "system/base/shares.h"
#include "system/base/telemetry/seldom_log.h"
#include "system/io/env.h"
#include "system/link/frame_connection.h"
#include "system/wire/handshake.h"

namespace quern::link {

// The secrets of one name. Each of them proves it; if there are none, nobody has that name.
using Secrets = std::vector<std::vector<uint8_t>>;

class AcceptorHandler {
public:
    virtual ~AcceptorHandler() = default;
    // Returns what the server says about itself. The acceptor fills in nonce and version.
    virtual wire::HelloReply greeting() = 0;
    // Finds the secrets that belong to `name`. Call `done` once, at once or later. `address` is where the asker is. It
    // has proved nothing yet, and may ask for any name.
    virtual void find_secret(const std::string& name, const std::string& address,
                             Callback<void(Result<Secrets>)> done) = 0;
    // Decides whether `name`, which has proved itself, may come in. If not, the error is sent to it. data_foreign makes a
    // node stop, so it goes with this end's proof.
    virtual Result<void> admit(const std::string& /*name*/) { return {}; }
    // Returns the addresses of balancers for somebody at `from` who has logged in.
    virtual std::vector<std::string> balancers_for(const Endpoint& /*from*/) { return {}; }
    // Takes the connection of `name`, which has logged in. The receiver calls set_handler() and set_body_bytes_max() on
    // it. How much it may queue to send is Tuning::connection_out_bytes_max already.
    virtual void on_session(std::unique_ptr<FrameConnection> connection, const std::string& name) = 0;
    // Reports that somebody at `from` did not prove to be `name`.
    virtual void on_refused(const std::string& /*name*/, const Endpoint& /*from*/) {}
};

class Acceptor {
public:
    struct Options {
        Endpoint at;
        wire::Port port = wire::Port::client;
        size_t greetings_max = limits::greetings_max;
    };
    Acceptor(Env& env, Options options, AcceptorHandler& handler);
    ~Acceptor();
    Result<void> start();
    void stop();  // takes no new connections, and closes those in the handshake
    // Takes a connection through the handshake, also one that did not come to the port.
    void accepted(std::unique_ptr<Connection> connection);
    // Notes that a node is at this address. At most Tuning::node_addresses_max addresses are remembered.
    void know(const std::string& address);
    const Endpoint& local() const;
    // Returns how many connections have not logged in yet.
    size_t greetings() const { return greetings_.size(); }

    void list_work(OpenWork& work) const { work.add("handshakes", greetings_.size()); }

private:
    class Greeting;
    // Connections that have not logged in yet: either those from addresses of nodes, or all others.
    struct Crowd {
        explicit Crowd(size_t greetings_max) : shares(greetings_max, 1) {}
        Shares<std::string> shares;
        std::set<uint64_t> by_age;
        std::set<std::pair<std::string, uint64_t>> by_address;
    };
    void make_room(Crowd& crowd);
    void finished(Greeting& greeting);

    Env& env_;
    Options options_;
    AcceptorHandler& handler_;
    std::unique_ptr<Listener> listener_;
    std::map<uint64_t, std::unique_ptr<Greeting>> greetings_;  // by number, which rises
    uint64_t last_greeting_ = 0;
    Crowd strangers_;
    Crowd nodes_;
    std::set<std::string> node_addresses_;
    // One log for each kind of reason, so that constant port scans do not hide a node's wrong certificate.
    std::map<ErrorCode, SeldomLog> refusals_;
};

}  // namespace quern::link
