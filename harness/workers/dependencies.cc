#include "harness/workers/dependencies.h"

#include <fmt/format.h>
#include <netdb.h>

#include <cstdlib>

#include "harness/consumer/words.h"

namespace quern::harness::workers {

namespace {

constexpr Duration probe_interval = Duration::milliseconds(50);

bool environment_requires_tls() {
    const char* value = std::getenv("PGSSLMODE");
    const std::string_view mode = value == nullptr ? "" : value;
    return mode == "require" || mode.starts_with("verify");
}

// Only some drivers read PGPORT, so the workers and the other commands could reach different servers.
bool has_ambiguous_port(std::string_view value, const Endpoint& server) {
    const char* port = std::getenv("PGPORT");
    return server.port == 5432 && value.find("5432") == std::string_view::npos && port != nullptr && *port != '\0' &&
           std::string_view(port) != "5432";
}

// Blocks.
Result<std::vector<Endpoint>> numeric_addresses(const Endpoint& server) {
    const std::string host = server.host.starts_with('[') ? server.host.substr(1, server.host.size() - 2) : server.host;
    addrinfo hints{};
    hints.ai_socktype = SOCK_STREAM;
    addrinfo* list = nullptr;
    if (const int status = ::getaddrinfo(host.c_str(), nullptr, &hints, &list); status != 0)
        return fail(ErrorCode::not_found, ::gai_strerror(status));
    std::vector<Endpoint> addresses;
    for (const addrinfo* one = list; one != nullptr; one = one->ai_next) {
        char text[NI_MAXHOST];
        if (::getnameinfo(one->ai_addr, one->ai_addrlen, text, sizeof(text), nullptr, 0, NI_NUMERICHOST) == 0)
            addresses.push_back({text, server.port});
    }
    ::freeaddrinfo(list);
    return addresses;
}

}  // namespace

Result<std::vector<gateway::Dependency>> find_dependencies(const std::vector<std::string>& variables,
                                                           bool allows_remote) {
    std::vector<gateway::Dependency> found;
    for (const std::string& variable : variables) {
        const char* value = std::getenv(variable.c_str());
        if (value == nullptr || *value == '\0')
            return consumer::invalid(
                fmt::format("--dependency {}: the variable is not set; export it first", variable));
        Result<gateway::DependencyAddress> address = gateway::parse_dependency_address(value);
        if (!address) return consumer::invalid(fmt::format("--dependency {} {}", variable, address.error().detail));
        if (has_ambiguous_port(value, address->server))
            return consumer::invalid(
                fmt::format("--dependency {} has no port, and PGPORT is set; add the port", variable));
        if (is_wildcard(address->server.host))
            address->server.host = address->server.host == "0.0.0.0" ? "127.0.0.1" : "::1";
        if (!allows_remote && !is_loopback(address->server.host)) {
            return consumer::invalid(
                fmt::format("--dependency {}: {} is not on loopback; if it is a test instance, add --allow-remote",
                            variable, address->server.to_string()));
        }
        address->requires_tls |= environment_requires_tls();
        found.push_back({variable, std::move(*address)});
    }
    return found;
}

ServerProbe::ServerProbe(Env& env, const Endpoint& server) : env_(env) {
    const Result<std::vector<Endpoint>> addresses = numeric_addresses(server);
    if (!addresses) {
        last_error_ = addresses.error().detail;
        return;
    }
    for (const Endpoint& address : *addresses) connect(address, timers_.emplace_back(env.timers));
}

void ServerProbe::connect(const Endpoint& address, OwnedTimer& retry) {
    env_.network.connect(address, guard_.wrap([this, address, &retry](const Result<std::unique_ptr<Connection>>& made) {
        if (made && !reached_) reached_ = address;
        if (reached_) return;
        last_error_ = error_name(made.error().code);
        std::ranges::replace(last_error_, '_', ' ');
        retry.start(env_.clock.now() + probe_interval, [this, address, &retry] { connect(address, retry); });
    }));
}

}  // namespace quern::harness::workers
