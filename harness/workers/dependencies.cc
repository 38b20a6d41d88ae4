#include "harness/workers/dependencies.h"

#include <fmt/format.h>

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

ServerProbe::ServerProbe(Env& env, Endpoint server) : env_(env), server_(std::move(server)), timer_(env.timers) {
    connect();
}

void ServerProbe::connect() {
    env_.network.connect(server_, guard_.wrap([this](const Result<std::unique_ptr<Connection>>& connected) {
        succeeded_ = connected.has_value();
        if (succeeded_) return;
        last_error_ = error_name(connected.error().code);
        timer_.start(env_.clock.now() + probe_interval, [this] { connect(); });
    }));
}

}  // namespace quern::harness::workers
