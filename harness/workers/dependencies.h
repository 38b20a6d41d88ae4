// Finds the servers that --dependency names.
#pragma once

#include <string>
#include <vector>

#include "harness/gateway/gateway.h"

namespace quern::harness::workers {

// Reads the variables from this process's environment. An error's detail is a whole message.
Result<std::vector<gateway::Dependency>> find_dependencies(const std::vector<std::string>& variables,
                                                           bool allows_remote);

// Connects to a server until that succeeds, since the setup may only just have started it.
class ServerProbe {
public:
    ServerProbe(Env& env, Endpoint server);

    bool succeeded() const { return succeeded_; }
    const std::string& last_error() const { return last_error_; }

private:
    void connect();

    Env& env_;
    const Endpoint server_;
    bool succeeded_ = false;
    std::string last_error_ = "no response";
    OwnedTimer timer_;
    LifeGuard guard_;
};

}  // namespace quern::harness::workers
