#include "harness/gateway/dependency_address.h"

#include <algorithm>
#include <array>

#include "harness/consumer/words.h"
#include "system/base/typed_words.h"
#include "system/io/endpoint_text.h"

namespace quern::harness::gateway {

namespace {

constexpr size_t dependency_value_bytes_max = 8192;
constexpr size_t nowhere = std::string_view::npos;

struct KnownScheme {
    std::string_view name;
    uint16_t port = 0;
    bool tls = false;
};
constexpr std::array<KnownScheme, 14> known_schemes{{{"http", 80},
                                                     {"https", 443, true},
                                                     {"postgres", 5432},
                                                     {"postgresql", 5432},
                                                     {"pgsql", 5432},
                                                     {"redis", 6379},
                                                     {"rediss", 6379, true},
                                                     {"valkey", 6379},
                                                     {"mysql", 3306},
                                                     {"mariadb", 3306},
                                                     {"mongodb", 27017},
                                                     {"amqp", 5672},
                                                     {"amqps", 5671, true},
                                                     {"memcached", 11211}}};

// As libpq, asyncpg, node-postgres and JDBC spell it.
constexpr std::array<std::string_view, 8> tls_parameters = {
    "sslmode=require", "sslmode=verify", "sslmode=no-verify", "ssl=true",
    "ssl=1",           "ssl=require",    "ssl=verify",        "channel_binding=require"};

// Also knows "jdbc:postgresql" and "postgresql+psycopg2".
KnownScheme find_scheme(std::string_view text) {
    const std::string name = to_lower_ascii(text.substr(0, text.find('+')).substr(text.starts_with("jdbc:") ? 5 : 0));
    const auto found = std::ranges::find(known_schemes, name, &KnownScheme::name);
    return found == known_schemes.end() ? KnownScheme{} : *found;
}

Result<Endpoint> read_server(std::string_view text, uint16_t default_port) {
    if (text.find(',') != nowhere) return consumer::invalid("names several servers; give one");
    const std::string host = text.starts_with(':') && !text.starts_with("::") ? "localhost" : "";
    Result<Endpoint> server = parse_endpoint(host + std::string(text), default_port);
    if (server && server->port != 0) return server;
    return consumer::invalid("must hold HOST:PORT, or a URL with a TCP address such as postgres://localhost:5432/test");
}

// Returns where the value of `key` begins in "key=value key=value" or "driver:key=value;key=value".
size_t find_keyword(std::string_view text, std::string_view key) {
    for (size_t at = text.find(key); at != nowhere; at = text.find(key, at + 1)) {
        if (at == 0 || std::string_view(" ;:").find(text[at - 1]) != nowhere) return at + key.size();
    }
    return nowhere;
}

size_t keyword_end(std::string_view text, size_t begin) {
    return std::min(text.find_first_of(" ;", begin), text.size());
}

// A certificate names its host.
std::string relay_host(std::string_view host, bool verifies) {
    return verifies && host == "localhost" ? "localhost" : "127.0.0.1";
}

bool asks_for_tls(std::string_view value) {
    return std::ranges::any_of(tls_parameters, [value](std::string_view part) { return value.find(part) != nowhere; });
}

Result<DependencyAddress> read_keywords(std::string text) {
    const size_t colon = text.find(':');
    const bool has_driver = colon < text.find('=');
    const uint16_t default_port = has_driver ? find_scheme(text.substr(0, colon)).port : 5432;
    if (find_keyword(text, "port=") == nowhere) {
        text.insert(keyword_end(text, find_keyword(text, "host=")),
                    (has_driver ? ";port=" : " port=") + std::to_string(default_port));
    }
    const size_t host_at = find_keyword(text, "host=");
    std::string host = text.substr(host_at, keyword_end(text, host_at) - host_at);
    text.replace(host_at, host.size(), relay_host(host, asks_for_tls(text)));
    const size_t port_at = find_keyword(text, "port=");
    if (port_at == nowhere) return consumer::invalid("has no port=");
    const size_t port_end = keyword_end(text, port_at);
    if (host.find(':') != nowhere && !host.starts_with('[')) host = "[" + host + "]";
    return read_server(host + ":" + text.substr(port_at, port_end - port_at), 0).map([&](const Endpoint& server) {
        return DependencyAddress{server, false, text.substr(0, port_at), text.substr(port_end)};
    });
}

Result<DependencyAddress> read_url(std::string_view text) {
    const size_t slashes = text.find("://");
    const KnownScheme scheme = slashes == nowhere ? KnownScheme{} : find_scheme(text.substr(0, slashes));
    size_t begin = slashes == nowhere ? 0 : slashes + 3;
    size_t end = std::min(text.find_first_of("/?#", begin), text.size());
    if (const size_t at = text.substr(0, end).rfind('@'); at != nowhere && at >= begin) begin = at + 1;
    if (text.substr(begin).starts_with("tcp(") && text[end - 1] == ')') {
        begin += 4;
        --end;
    }
    return read_server(text.substr(begin, end - begin), scheme.port).map([&](const Endpoint& server) {
        const std::string host = relay_host(server.host, scheme.tls || asks_for_tls(text)) + ":";
        return DependencyAddress{server, scheme.tls, std::string(text.substr(0, begin)) + host,
                                 std::string(text.substr(end))};
    });
}

}  // namespace

Result<DependencyAddress> parse_dependency_address(std::string_view value) {
    if (value.size() > dependency_value_bytes_max) return consumer::invalid("is longer than 8192 bytes");
    value = trim_blanks(value);
    const auto has = [value](std::string_view part) { return value.find(part) != nowhere; };
    if (has("?host=") || has("&host=") || has("?port=") || has("&port=") || has("hostaddr="))
        return consumer::invalid("has an address among its parameters, which would bypass the relay");
    const bool has_keywords = !has("://") && find_keyword(value, "host=") != nowhere;
    Result<DependencyAddress> address = has_keywords ? read_keywords(std::string(value)) : read_url(value);
    if (address) address->requires_tls |= asks_for_tls(value);
    return address;
}

}  // namespace quern::harness::gateway
