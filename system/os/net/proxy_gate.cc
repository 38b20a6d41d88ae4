#include "system/os/net/proxy_gate.h"

#include <fmt/format.h>
#include <sys/socket.h>

#include <array>
#include <cerrno>
#include <utility>

#include "system/os/net/tcp_address.h"

namespace quern::os {

namespace {

// Bytes that were only peeked at keep a socket readable, so the rest of a split header is polled for.
constexpr Duration split_header_pause = Duration::milliseconds(20);

}  // namespace

ProxyGate::ProxyGate(TcpContext& context, Passed passed)
    : context_(context), passed_(std::move(passed)), complaints_(context.log) {}

bool ProxyGate::is_from_proxy(const asio::ip::tcp::socket& socket) const {
    const std::vector<AddressRange>& trusted = context_.client_ports.trusted_proxies;
    if (trusted.empty()) return false;
    asio::error_code error;
    const asio::ip::address remote = socket.remote_endpoint(error).address();
    if (error) return false;
    const asio::ip::address_v6 six =
        remote.is_v4() ? asio::ip::make_address_v6(asio::ip::v4_mapped, remote.to_v4()) : remote.to_v6();
    const IpAddress address{six.to_bytes()};
    return std::ranges::any_of(trusted, [&](const AddressRange& range) { return range.contains(address); });
}

void ProxyGate::admit(asio::ip::tcp::socket socket) {
    const uint64_t number = ++last_number_;
    Waiting& waiting = waiting_.try_emplace(number, std::move(socket), context_.timers).first->second;
    waiting.deadline.start(context_.clock.now() + context_.client_ports.proxy_idle_time + patience,
                           [this, number] { waiting_.erase(number); });
    await_input(number, waiting);
    if (waiting_.size() > waiting_max) examine(waiting_.begin()->first, Chance::last);
}

void ProxyGate::await_input(uint64_t number, Waiting& waiting) {
    waiting.socket.async_wait(asio::ip::tcp::socket::wait_read,
                              guard_.wrap([this, number](const asio::error_code&) { examine(number, Chance::more); }));
}

void ProxyGate::examine(uint64_t number, Chance chance) {
    const auto found = waiting_.find(number);
    if (found == waiting_.end()) return;
    Waiting& waiting = found->second;
    std::array<uint8_t, proxy_header_bytes_max> start;
    const ssize_t got = ::recv(waiting.socket.native_handle(), start.data(), start.size(), MSG_PEEK | MSG_DONTWAIT);
    const bool silent = got < 0 && (errno == EAGAIN || errno == EINTR);
    const ProxyHeader header = got > 0 ? parse_proxy_header({start.data(), static_cast<size_t>(got)}) : ProxyHeader{};
    if (chance == Chance::more && silent) return await_input(number, waiting);
    if (chance == Chance::more && header.state == ProxyHeader::State::incomplete) {
        if (!std::exchange(waiting.has_begun, true))
            waiting.deadline.start(context_.clock.now() + patience, [this, number] { examine(number, Chance::last); });
        return waiting.retry.start(context_.clock.now() + split_header_pause,
                                   [this, number] { examine(number, Chance::more); });
    }
    asio::ip::tcp::socket socket = std::move(waiting.socket);
    waiting_.erase(found);
    if (got <= 0 && !silent) return;  // a health check that only connects
    if (header.state == ProxyHeader::State::incomplete) return complain(socket, "it did not arrive whole in time");
    if (header.state == ProxyHeader::State::malformed) return complain(socket, header.fault);
    const auto header_bytes = static_cast<ssize_t>(header.bytes);
    if (header_bytes > 0 && ::recv(socket.native_handle(), start.data(), header.bytes, MSG_DONTWAIT) != header_bytes) {
        return;
    }
    asio::error_code ignored;
    socket.cancel(ignored);  // the wait for input, if it is outstanding
    passed_(std::move(socket), header);
}

void ProxyGate::complain(const asio::ip::tcp::socket& socket, std::string_view fault) {
    asio::error_code ignored;
    complaints_.write(context_.clock.now(), LogLevel::warning, {"network", "proxy_header_refused"},
                      fmt::format("refused the PROXY header from {}: {}",
                                  endpoint_of(socket.remote_endpoint(ignored)).to_string(), fault));
}

}  // namespace quern::os
