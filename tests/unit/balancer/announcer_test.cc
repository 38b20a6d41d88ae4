#include "system/balancer/announcer.h"

#include <gtest/gtest.h>

#include "sim/world/world.h"
#include "system/wire/handshake.h"

namespace quern::balancer {
namespace {

struct AnnouncerTest : testing::Test {
    using Addresses = std::vector<std::string>;

    std::string announced(const std::string& listens, const std::string& advertised) {
        Options options;
        options.announce = true;
        options.client_at = {listens, 0};
        options.advertised_host = advertised;
        announcer.start(options, {"10.0.0.9", 7400}, false);
        return announcer.next(machine.env()).value().address;
    }
    void hear(Addresses addresses, bool complete) {
        wire::WatchAnswer answer;
        answer.balancers = std::move(addresses);
        answer.balancers_complete = complete;
        announcer.take(answer);
    }
    Addresses for_client(const std::string& host = "10.0.0.1") const { return announcer.others_for({host, 50'000}); }

    sim::World world{{.seed = 1}};
    sim::Machine& machine = world.add_machine({.name = "b1"});
    Announcer announcer;
};

TEST_F(AnnouncerTest, says_nothing_without_the_option) {
    announcer.start(Options{}, {"b1", 7400}, false);
    EXPECT_FALSE(announcer.leave());
    EXPECT_FALSE(announcer.next(machine.env()).has_value());
}

TEST_F(AnnouncerTest, never_announces_a_wildcard) {
    EXPECT_EQ(announced("b1", "elsewhere"), "b1:7400");
    EXPECT_EQ(announced("0.0.0.0", "b1.example"), "b1.example:7400");
    EXPECT_EQ(announced("0.0.0.0", ""), "");
    EXPECT_EQ(announced("[::]", "0.0.0.0"), "");
}

TEST_F(AnnouncerTest, only_a_client_on_this_machine_gets_loopback_addresses) {
    const Addresses all{"127.0.0.1:1", "[::1]:1", "b2:1", "localhost:1"};
    hear(all, true);
    EXPECT_EQ(for_client(), Addresses{"b2:1"});
    EXPECT_EQ(for_client("127.0.0.1"), all);
    EXPECT_EQ(for_client("::ffff:127.0.0.1"), all);
}

TEST_F(AnnouncerTest, keeps_earlier_addresses_while_the_leader_is_new) {
    hear({"a:1", "b:1"}, true);
    hear({"b:1", "c:1"}, false);
    EXPECT_EQ(for_client(), (Addresses{"b:1", "c:1", "a:1"}));
    hear({"c:1"}, true);
    EXPECT_EQ(for_client(), Addresses{"c:1"});
}

TEST_F(AnnouncerTest, keeps_a_bounded_number) {
    for (size_t count = 1; count <= wire::balancers_named_max + 1; ++count) {
        hear({"b:" + std::to_string(count)}, false);
        EXPECT_EQ(for_client().size(), std::min(count, wire::balancers_named_max));
    }
}

}  // namespace
}  // namespace quern::balancer
