// Tells the service manager what state this process is in (the protocol of sd_notify(3)). No call blocks: while
// the socket is full, states wait in their order, and signs for the watchdog are dropped.
#pragma once

#include <memory>
#include <string>
#include <string_view>

#include "system/base/result.h"

namespace quern::os {

class LineWriter;

class ServiceNotifier {
public:
    // Reads the socket's name from NOTIFY_SOCKET. Without it every call does nothing.
    static ServiceNotifier from_environment();
    // `socket`: a path, or "@name" for an abstract one; empty: none.
    explicit ServiceNotifier(std::string socket);

    Result<void> ready(std::string_view status = {}) const;
    Result<void> stopping() const;
    Result<void> watchdog() const;
    // Sends one datagram of "KEY=value" lines.
    Result<void> send(std::string_view state) const;

private:
    std::string socket_;
    std::shared_ptr<LineWriter> backlog_;  // shared by all copies
};

}  // namespace quern::os
