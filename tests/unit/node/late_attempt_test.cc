// A first attempt is held up on its way, and arrives long after its repetition was answered (S151).
#include "system/client/client.h"
#include "tests/unit/node/cluster_fixture.h"

namespace quern::sim {
namespace {

struct LateAttempt : ClusterFixture {
    void succeed(const std::string& queue, wire::Operation operation) {
        const auto answer = client.call(queue, std::move(operation));
        ASSERT_TRUE(answer.has_value());
        ASSERT_EQ(answer->error.code, ErrorCode::ok) << answer->error.to_string();
    }
    // Returns how long a purge took, while the way to the first balancer is clogged for `clog`.
    Duration purge_past_a_clog(client::Client& user, Machine& machine, const std::string& queue, Duration clog) {
        std::optional<bool> purged;
        user.purge("orders", [&](const auto& answer) { purged = answer.has_value(); });  // connects
        EXPECT_TRUE(world.run_until([&] { return purged == true; }, Duration::seconds(5)));
        purged.reset();
        const SimTime began = world.now();
        const HostIndex balancer = cluster.balancer_machines().front()->index();
        world.fabric().clog(machine.index(), balancer, began + clog);
        user.purge(queue, [&](const auto& answer) { purged = answer.has_value(); });
        // The client's word that it has given up this attempt comes later still.
        world.run_for(Duration::milliseconds(10));
        world.fabric().clog(machine.index(), balancer, began + clog + Duration::milliseconds(200));
        EXPECT_TRUE(world.run_until([&] { return purged == true; }, clog / 2));
        return world.now() - began;
    }
};

// A client draws its first balancer, so only some of these rounds meet the clog.
TEST_F(LateAttempt, of_a_purge_spares_a_new_queue_of_that_name_in_another_group) {
    constexpr Duration clog = Duration::seconds(4);
    constexpr Duration attempt_timeout = Duration::milliseconds(300);
    Machine& machine = world.add_machine({.name = "purger"});
    size_t repeated = 0;
    for (int round = 0; round < 8; ++round) {
        const std::string queue = "q" + std::to_string(round);
        succeed(queue, wire::CreateQueueRequest{});
        client::Options options{
            .endpoints = cluster.client_endpoints(), .key_id = admin_key_id, .secret = admin_secret};
        options.attempt_timeout = attempt_timeout;
        client::Client user(machine.env(), options);
        if (purge_past_a_clog(user, machine, queue, clog) > attempt_timeout / 2) ++repeated;

        succeed(queue, wire::DeleteQueueRequest{});
        succeed(queue + "-in-its-place", wire::CreateQueueRequest{});
        succeed(queue, wire::CreateQueueRequest{});
        succeed(queue, send_request("hello"));
        world.run_for(clog + Duration::seconds(1));
        const auto peek = client.call(queue, wire::PeekRequest{MessageSeq{}, 10});
        ASSERT_TRUE(peek.has_value() && peek->error.code == ErrorCode::ok);
        EXPECT_EQ(std::get<wire::PeekResponse>(peek->body).messages.size(), 1u) << queue;
    }
    EXPECT_GT(repeated, 0u);
}

}  // namespace
}  // namespace quern::sim
