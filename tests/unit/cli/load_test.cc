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

}  // namespace
}  // namespace quern::cli
