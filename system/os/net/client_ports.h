// How the ports for clients differ from those for nodes (Network::listen_for).
#pragma once

#include <set>
#include <vector>

#include "system/base/address_range.h"
#include "system/base/time.h"
#include "system/io/network.h"

namespace quern::os {

struct ClientPorts {
    // The ports that present the public certificate, spelled as they are given to listen_for().
    std::set<Endpoint> public_at{};
    bool http_allows_tls12 = false;
    // Connections from these addresses may begin with a PROXY header.
    std::vector<AddressRange> trusted_proxies{};
    // How long they may stay silent before it: a proxy opens connections ahead of use.
    Duration proxy_idle_time = Duration::seconds(75);
    // On the HTTP ports, every client that a PROXY header names has used TLS.
    bool proxy_terminates_tls = false;
};

}  // namespace quern::os
