// Dead letters do not expire on their way, so a batch must also move after the cluster was off for weeks.
#include "system/replica/service/queue_service.h"
#include "tests/unit/node/cluster_fixture.h"

namespace quern::sim {
namespace {

using OldBatch = ClusterFixture;

TEST_F(OldBatch, that_no_target_takes_any_more_is_sent_again) {
    ASSERT_EQ(client.call("dead", wire::CreateQueueRequest{}).value().error.code, ErrorCode::ok);
    wire::CreateQueueRequest create;
    create.attributes.receives_max = 1;
    create.policies = metadata::QueuePolicies{.dead_letter_queue = "dead"};
    const wire::Response created = client.call("jobs", create).value();
    client.call("jobs", send_request("letter"));
    client.call("jobs", wire::ReceiveRequest{1, 0, 0});
    client.begin("jobs", wire::ReceiveRequest{1, 0, 0});
    const auto in_transit = [&] {
        return !cluster.leader_of(created.group)->data(created.group)->state().batch(created.queue).empty();
    };
    ASSERT_TRUE(world.run_until(in_transit, Duration::seconds(5)));

    for (Machine* machine : cluster.balancer_machines()) machine->kill();
    for (Machine* machine : cluster.storage_machines()) {
        machine->kill();
        machine->clock().jump_wall(Duration::milliseconds(queue::batch_life_ms + 1000));
        machine->start();
    }
    for (Machine* machine : cluster.balancer_machines()) machine->start();
    ASSERT_TRUE(cluster.wait_healthy(Duration::seconds(20)));
    ASSERT_TRUE(client.connect());

    const wire::Response received =
        client.call("dead", wire::ReceiveRequest{10, 20'000}, Duration::seconds(30)).value();
    ASSERT_EQ(received.error.code, ErrorCode::ok) << received.error.to_string();
    const auto& messages = std::get<wire::ReceiveResponse>(received.body).messages;
    ASSERT_EQ(messages.size(), 1u);
    EXPECT_EQ(messages[0].body(), "letter");
}

}  // namespace
}  // namespace quern::sim
