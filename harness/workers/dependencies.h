// Finds the servers that --dependency names.
#pragma once

#include <list>
#include <optional>
#include <string>
#include <vector>

#include "harness/gateway/gateway.h"

namespace quern::harness::workers {

// Reads the variables from this process's environment. An error's detail is a whole message.
Result<std::vector<gateway::Dependency>> find_dependencies(const std::vector<std::string>& variables,
                                                           bool allows_remote);

// Connects to a server until that succeeds, since the setup may only just have started it.
//
// It also finds the address that the relay must use. Network::connect() would look a name up on another thread, which
// turns off quern-sim's fast allocator (harness/main/fast_malloc.cc).
class ServerProbe {
public:
    ServerProbe(Env& env, const Endpoint& server);

    // The server's numeric address, once it has accepted a connection.
    const std::optional<Endpoint>& reached() const { return reached_; }
    const std::string& last_error() const { return last_error_; }

private:
    void connect(const Endpoint& address, OwnedTimer& retry);

    Env& env_;
    std::optional<Endpoint> reached_;
    std::string last_error_ = "no response";
    std::list<OwnedTimer> timers_;  // one for each address
    LifeGuard guard_;
};

}  // namespace quern::harness::workers
