#include "system/link/node_name.h"

#include <fmt/format.h>

#include <algorithm>
#include <charconv>

#include "system/base/planted/planted_bug.h"
#include "system/base/telemetry/log.h"

namespace quern::link {

namespace {

// True if the whole text is a number.
template <typename Number>
bool read_number(std::string_view text, Number& number, int base = 10) {
    const std::from_chars_result read = std::from_chars(text.data(), text.data() + text.size(), number, base);
    return read.ec == std::errc() && read.ptr == text.data() + text.size();
}

}  // namespace

std::string to_string(const NodeName& name) {
    const bool differs = name.certificate_number() != name.id;
    return fmt::format("node:{}{}:{:016x}{:016x}", name.id.value,
                       differs ? fmt::format("/{}", name.certificate.value) : "", name.uuid.high, name.uuid.low);
}

std::optional<NodeName> parse_node_name(std::string_view text) {
    constexpr std::string_view prefix = "node:";
    constexpr size_t uuid_digits = 32;
    const size_t colon = text.rfind(':');
    if (!text.starts_with(prefix) || colon < prefix.size()) return std::nullopt;
    if (text.size() - colon - 1 != uuid_digits) return std::nullopt;
    NodeName node;
    const std::string_view numbers = text.substr(prefix.size(), colon - prefix.size());
    const size_t slash = numbers.find('/');
    const bool good = read_number(numbers.substr(0, slash), node.id.value) &&
                      read_number(text.substr(colon + 1, uuid_digits / 2), node.uuid.high, 16) &&
                      read_number(text.substr(colon + 1 + uuid_digits / 2), node.uuid.low, 16);
    if (!good) return std::nullopt;
    if (slash == std::string_view::npos) return node;
    if (!read_number(numbers.substr(slash + 1), node.certificate.value) || !node.certificate) return std::nullopt;
    return node;
}

std::vector<std::vector<uint8_t>> node_secrets(const ClusterKeys& keys, std::string_view name) {
    std::vector<std::vector<uint8_t>> secrets;
    if (!parse_node_name(name)) return secrets;
    for (const ClusterKeys::Keys& one : keys.all()) secrets.push_back(one.peer);
    return secrets;
}

std::string certificate_name(const ClusterId& cluster, NodeId node) {
    return fmt::format("node-{}.{:016x}{:016x}.quern", node.value, cluster.high, cluster.low);
}

NodeId certified_node(const std::vector<std::string>& names, std::string_view wanted) {
    constexpr std::string_view start = "node-";
    const std::string_view cluster = wanted.substr(wanted.find('.'));
    for (const std::string_view shown : names) {
        const bool fits =
            wanted.starts_with("node-0.") ? shown.starts_with(start) && shown.ends_with(cluster) : shown == wanted;
        NodeId node;
        if (!fits || !read_number(shown.substr(start.size(), shown.size() - start.size() - cluster.size()), node.value))
            continue;
        if (node) return node;
    }
    return {};
}

Result<void> check_certificate(const Channel& channel, const std::string& name) {
    if (channel.binding.empty() || PLANTED(certificate_not_compared)) return {};
    const std::vector<std::string>& names = channel.peer_names;
    if (certified_node(names, name)) return {};
    if (names.empty()) {
        return fail(ErrorCode::certificate_refused,
                    "a certificate for " + name + " is required, but none was presented");
    }
    return fail(ErrorCode::certificate_refused,
                fmt::format("the certificate is for {}{}, not for {}", printable(names.front()),
                            names.size() > 1 ? " and others" : "", name));
}

}  // namespace quern::link
