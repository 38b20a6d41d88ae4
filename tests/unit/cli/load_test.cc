#include "system/cli/job/load.h"

#include <gtest/gtest.h>

#include "tests/unit/client/fake_balancer.h"

namespace quern::cli {
namespace {

// The four producers once sent together every 8 ms, so that no shorter gap could be measured.
TEST(Load, at_a_rate_is_evenly_spaced) {
    client::ClientWorld w;
    client::FakeBalancer balancer(w.b1, [](auto& self, const auto& seen) { self.answer_send(seen); });
    LoadOptions options;
    options.operation = LoadOperation::send;
    options.queue = "q";
    options.client = w.options();
    options.sends_per_second = 500;
    Load load(w.host.env(), options);
    load.start_sending();
    w.world.run_for(Duration::milliseconds(101));
    load.begin_measuring();
    w.world.run_for(Duration::seconds(1));
    load.end_measuring();
    EXPECT_EQ(load.measured(), 500u);
    EXPECT_LT(load.longest_silence().to_milliseconds(), 5);
}

TEST(Load, tells_the_silence_of_sends_from_that_of_whole_cycles) {
    client::ClientWorld w;
    client::FakeBalancer balancer(w.b1, [](auto& self, const auto& seen) { self.answer_send(seen); });
    LoadOptions options;
    options.queue = "q";
    options.client = w.options();
    options.sends_per_second = 100;
    Load load(w.host.env(), options);
    load.start_sending();
    w.world.run_for(Duration::milliseconds(101));
    load.begin_measuring();
    w.world.run_for(Duration::seconds(1));
    load.stop_sending();
    w.world.run_for(Duration::milliseconds(200));
    load.end_measuring();
    EXPECT_EQ(load.longest_silence(), Duration::milliseconds(1'200)) << "nobody receives";
    EXPECT_GE(load.longest_send_silence(), Duration::milliseconds(190));
    EXPECT_LE(load.longest_send_silence(), Duration::milliseconds(210));
}

}  // namespace
}  // namespace quern::cli
