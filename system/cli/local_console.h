// A console in this process, for a browser on this machine. It asks the cluster through the native protocol.
#pragma once

#include "system/console/door.h"

namespace quern::cli {

class LocalConsole {
public:
    // Sessions use the endpoints of `cluster`; the link signs in with its key. `env` must outlive this object.
    LocalConsole(Env& env, const Endpoint& at, const client::Options& cluster);
    // Begins to listen, and returns a link that signs in once. Fails as http::Port::start() does.
    Result<std::string> start();

private:
    console::Door door_;
    const std::string link_;
    http::Port port_;
};

}  // namespace quern::cli
