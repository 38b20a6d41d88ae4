// Plays the service manager: it receives what sd_notify sends.
#pragma once

#include <gtest/gtest.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include <cstring>
#include <string>

namespace quern::os {

class ServiceManager {
public:
    explicit ServiceManager(const std::string& path) : socket_(::socket(AF_UNIX, SOCK_DGRAM, 0)) {
        sockaddr_un address{};
        address.sun_family = AF_UNIX;
        std::memcpy(address.sun_path, path.data(), path.size());
        if (path[0] == '@') address.sun_path[0] = '\0';
        const auto length = static_cast<socklen_t>(offsetof(sockaddr_un, sun_path) + path.size());
        EXPECT_EQ(::bind(socket_, reinterpret_cast<sockaddr*>(&address), length), 0);
    }
    ~ServiceManager() { ::close(socket_); }
    std::string next() const {
        char text[512];
        const ssize_t got = ::recv(socket_, text, sizeof(text), MSG_DONTWAIT);
        return got < 0 ? "nothing" : std::string(text, static_cast<size_t>(got));
    }

private:
    int socket_;
};

}  // namespace quern::os
