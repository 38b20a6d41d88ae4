// Finds the address in a variable such as DATABASE_URL, so that it can be pointed at a relay.
#pragma once

#include <string>
#include <string_view>

#include "system/io/network.h"

namespace quern::harness::gateway {

struct DependencyAddress {
    Endpoint server{};
    bool requires_tls = false;
    // The value, with a loopback host, around its port.
    std::string before_port{};
    std::string after_port{};

    std::string with_port(uint16_t port) const { return before_port + std::to_string(port) + after_port; }
};

// Reads "host:port", a URL, "host=… port=…" as libpq and PDO have it, or "user@tcp(host:port)/name". An error's detail
// continues the variable's name. It never quotes the value, which may hold a password.
Result<DependencyAddress> parse_dependency_address(std::string_view value);

}  // namespace quern::harness::gateway
