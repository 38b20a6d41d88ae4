// Tests what the metadata group tells a new balancer.
#include "system/replica/host/peer_requests.h"
#include "tests/unit/node/cluster_fixture.h"

namespace quern::sim {
namespace {

struct Watched : ClusterFixture {
    wire::QueryReply watch_from_the_start() {
        std::optional<wire::QueryReply> reply;
        cluster.leader_of(GroupId{})->requests().query(wire::Watch{},
                                                       [&](const wire::QueryReply& told) { reply = told; });
        EXPECT_TRUE(world.run_until([&] { return reply.has_value(); }, Duration::seconds(5)));
        return reply.value_or(wire::QueryReply{});
    }
};

// With too little information, the balancer would apply a repeated request to a new queue of the same name.
TEST_F(Watched, tells_which_names_have_lost_their_queue_and_until_when) {
    const wire::QueryReply before = watch_from_the_start();
    const auto& first = std::get<wire::WatchAnswer>(before.answer);
    EXPECT_TRUE(first.reset);
    EXPECT_TRUE(first.changes.empty());
    EXPECT_EQ(first.names_kept_since, ClusterTime{});
    world.run_for(Duration::seconds(1));
    ASSERT_TRUE(client.call("orders", wire::DeleteQueueRequest{}).has_value());
    const wire::QueryReply after = watch_from_the_start();
    const auto& then = std::get<wire::WatchAnswer>(after.answer);
    ASSERT_EQ(then.changes.size(), 1u);
    EXPECT_EQ(std::get<metadata::QueueRemoved>(then.changes[0].record).name.name, "orders");
    EXPECT_EQ(then.names_kept_since, ClusterTime{});
    EXPECT_GT(then.names_freed_until, before.time);
    EXPECT_LE(then.names_freed_until, after.time);
}

}  // namespace
}  // namespace quern::sim
