#include "system/os/process/sd_notify.h"

#include <unistd.h>

#include "tests/conformance/temporary_folder.h"
#include "tests/unit/os/service_manager.h"

#include <gtest/gtest.h>

namespace quern::os {
namespace {

TEST(ServiceNotifier, sends_its_states) {
    const conformance::TemporaryFolder folder;
    const ServiceManager manager(folder.path() + "/notify");
    const ServiceNotifier notifier(folder.path() + "/notify");
    EXPECT_TRUE(notifier.ready("serving").has_value());
    EXPECT_EQ(manager.next(), "READY=1\nSTATUS=serving");
    EXPECT_TRUE(notifier.watchdog().has_value());
    EXPECT_EQ(manager.next(), "WATCHDOG=1");
    EXPECT_TRUE(notifier.stopping().has_value());
    EXPECT_EQ(manager.next(), "STOPPING=1");
    EXPECT_EQ(manager.next(), "nothing");
}

TEST(ServiceNotifier, knows_abstract_sockets) {
    const std::string name = "@quern-notify-test-" + std::to_string(::getpid());
    const ServiceManager manager(name);
    EXPECT_TRUE(ServiceNotifier(name).ready().has_value());
    EXPECT_EQ(manager.next(), "READY=1");
}

TEST(ServiceNotifier, without_a_manager_does_nothing) {
    EXPECT_TRUE(ServiceNotifier("").ready().has_value());
    EXPECT_FALSE(ServiceNotifier("relative").ready().has_value());
    EXPECT_FALSE(ServiceNotifier("/" + std::string(200, 'x')).ready().has_value());
    EXPECT_FALSE(ServiceNotifier("/nowhere/to/be/found").ready().has_value());
}

}  // namespace
}  // namespace quern::os
