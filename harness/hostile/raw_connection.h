// One connection to a balancer that can send frames or any bytes, and keeps no rules. It may leave answers unread,
// sends any number of requests, and never repeats one.
//
// States: dialling → greeting → proving → up → gone. Requests made before it is up are sent then.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <vector>

#include "system/io/env.h"
#include "system/link/frame_connection.h"
#include "system/wire/client_messages.h"
#include "system/wire/handshake.h"

namespace quern::hostile {

struct Credentials {
    std::string key_id;
    std::string secret;
    wire::Port port = wire::Port::client;  // peer: the credentials are a node's
};

class RawConnection final : private link::FrameHandler {
public:
    enum class Login : uint8_t {
        whole,
        silent,   // connects and sends nothing
        halfway,  // says hello and proves nothing
    };
    RawConnection(Env& env, const Endpoint& to, Credentials credentials, Login login);
    ~RawConnection() override;

    // Gets the answer, or connection_reset if the connection ended before.
    using Answered = Callback<void(Result<wire::Response>)>;
    // Returns the request's number.
    uint64_t ask(const wire::Request& request, Answered done = {});
    // Asks the balancer to cancel a request. Its `done` is still called if an answer comes.
    void cancel(uint64_t request);
    // Sends bytes as they are. Before the login they leave at once.
    void send(BufferChain bytes);
    void read(bool on);
    // Passes all frames to `heard`, except those of a whole login. A goodbye then does not end the connection.
    void listen(Callback<void(wire::Frame)> heard) { heard_ = std::move(heard); }
    bool up() const { return state_ == State::up; }
    bool gone() const { return state_ == State::gone; }
    std::vector<uint64_t> unanswered() const;

private:
    enum class State : uint8_t { dialling, greeting, proving, up, gone };

    void connected(Result<std::unique_ptr<Connection>> result);
    void greet(const wire::Frame& frame);
    void prove(const wire::Frame& frame);
    void end();
    void on_frame(link::FrameConnection& connection, wire::Frame frame) override;
    void on_closed(link::FrameConnection& connection, const Error& reason) override;

    Env& env_;
    Credentials credentials_;
    Login login_;
    State state_ = State::dialling;
    std::unique_ptr<link::FrameConnection> connection_;
    bool reading_ = true;
    BufferChain waiting_;  // sent when the login is done
    uint64_t next_ = 1;
    std::map<uint64_t, Answered> pending_;
    Callback<void(wire::Frame)> heard_;
    LifeGuard guard_;
};

}  // namespace quern::hostile
