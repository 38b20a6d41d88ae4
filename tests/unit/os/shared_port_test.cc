#include <gtest/gtest.h>

#include "system/os/os_env.h"

namespace quern::os {
namespace {

// Returns how the second of two attempts to listen at one port ends.
ErrorCode second_listener(bool first_shares, bool second_shares) {
    const auto listen = [](OsEnv& env, uint16_t port) {
        return env.env().network.listen({"127.0.0.1", port}, [](std::unique_ptr<Connection>) {});
    };
    const uint16_t port = listen(*OsEnv::open({}).value(), 0).value()->local().port;
    const auto open = [port](bool shares) {
        OsOptions options;
        options.shared_ports = {static_cast<uint16_t>(shares ? port : port - 1)};
        return OsEnv::open(options).value();
    };
    const std::unique_ptr<OsEnv> first = open(first_shares);
    const std::unique_ptr<OsEnv> second = open(second_shares);
    const std::unique_ptr<Listener> holder = listen(*first, port).value();
    const Result<std::unique_ptr<Listener>> other = listen(*second, port);
    return other ? ErrorCode::ok : other.error().code;
}

TEST(SharedPort, is_shared_only_if_both_say_so) {
    EXPECT_EQ(second_listener(true, true), ErrorCode::ok);
    EXPECT_EQ(second_listener(true, false), ErrorCode::address_in_use);
    EXPECT_EQ(second_listener(false, true), ErrorCode::address_in_use);
    EXPECT_EQ(second_listener(false, false), ErrorCode::address_in_use);
}

}  // namespace
}  // namespace quern::os
