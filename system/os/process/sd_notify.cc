#include "system/os/process/sd_notify.h"

#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include <cerrno>
#include <cstddef>
#include <cstdlib>
#include <cstring>

#include "system/os/line_writer.h"
#include "system/os/posix_error.h"

namespace quern::os {

namespace {

// Returns false if the socket is full.
Result<bool> send_notification(const std::string& name, std::string_view state, int flags) {
    if (name.empty()) return true;
    sockaddr_un address{};
    address.sun_family = AF_UNIX;
    if (name.size() >= sizeof(address.sun_path) || (name[0] != '/' && name[0] != '@')) {
        return fail(ErrorCode::invalid_argument, "NOTIFY_SOCKET is not the address of a socket");
    }
    std::memcpy(address.sun_path, name.data(), name.size());
    if (name[0] == '@') address.sun_path[0] = '\0';
    const auto length = static_cast<socklen_t>(offsetof(sockaddr_un, sun_path) + name.size());

    const int descriptor = ::socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0);
    if (descriptor < 0) return posix_failure(errno, "notify the service manager");
    const ssize_t sent = ::sendto(descriptor, state.data(), state.size(), MSG_NOSIGNAL | flags,
                                  reinterpret_cast<const sockaddr*>(&address), length);
    const int number = errno;
    ::close(descriptor);
    if (sent < 0 && number != EAGAIN) return posix_failure(number, "notify the service manager");
    return sent >= 0;
}

}  // namespace

ServiceNotifier::ServiceNotifier(std::string socket) : socket_(std::move(socket)) {
    auto send_waiting = [name = socket_](std::string& state) {
        return send_notification(name, state, 0).map([&state](bool) { state.clear(); });
    };
    backlog_ = std::make_shared<LineWriter>(std::move(send_waiting), LineWriter::Options{.joined_bytes_max = 0});
}

ServiceNotifier ServiceNotifier::from_environment() {
    const char* socket = std::getenv("NOTIFY_SOCKET");
    static const ServiceNotifier notifier(socket == nullptr ? "" : socket);
    return notifier;
}

Result<void> ServiceNotifier::ready(std::string_view status) const {
    std::string state = "READY=1";
    if (!status.empty()) state.append("\nSTATUS=").append(status);
    return send(state);
}

Result<void> ServiceNotifier::stopping() const { return send("STOPPING=1"); }

Result<void> ServiceNotifier::watchdog() const {
    return send_notification(socket_, "WATCHDOG=1", MSG_DONTWAIT).map([](bool) {});
}

Result<void> ServiceNotifier::send(std::string_view state) const {
    if (backlog_->is_idle()) {
        const Result<bool> sent = send_notification(socket_, state, MSG_DONTWAIT);
        if (!sent) return fail(sent.error());
        if (*sent) return {};
    }
    backlog_->write(std::string(state));
    return {};
}

}  // namespace quern::os
