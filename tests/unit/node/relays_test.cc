// Tests requests that a node relays for balancers which do not reach their leader.
#include "system/base/limits.h"
#include "tests/unit/node/leader_fixture.h"

namespace quern::sim {
namespace {

struct PassedOn : LeaderFixture {
    static constexpr UserId greedy{7};
    static constexpr UserId modest{8};
    static constexpr size_t relays_max = limits::relays_bytes_max / limits::relay_bytes_min;

    // Sends a request through a node that does not lead the group.
    uint64_t ask_relay(UserId user, wire::Operation operation) {
        const wire::Encoded request = wire::encode(forward_of(std::move(operation), {}, user));
        wire::Relay relay;
        relay.to = leader().groups().at(group)->status().leader;
        relay.user = user;
        relay.deadline_ms = 30'000;
        relay.head_bytes = static_cast<uint32_t>(request.head.size());
        BufferChain body(request.head);
        body.append(request.attachments);
        relay.body = body.flatten();
        return between().requests().relay(
            std::move(relay), [this, user](const Result<wire::Frame>& frame) { ++(frame ? served : refused)[user]; });
    }
    uint64_t poll(UserId user, int64_t wait_ms) { return ask_relay(user, wire::ReceiveRequest{1, wait_ms, 30'000}); }
    uint64_t send(UserId user, size_t bytes) {
        const std::string body(bytes, 'x');
        return ask_relay(user, wire::SendRequest{{{as_bytes(body), static_cast<uint32_t>(bytes), -1}}});
    }
    replica::ReplicaHost& between() {
        for (const Machine* machine : cluster.storage_machines()) {
            if (machine != &leading_machine()) return *cluster.host_on(*machine);
        }
        return leader();
    }
    std::map<UserId, size_t> served;
    std::map<UserId, size_t> refused;
};

TEST_F(PassedOn, polls_of_one_user_leave_room_for_others) {
    for (size_t i = 0; i < relays_max; ++i) poll(greedy, 20'000);
    world.run_for(Duration::milliseconds(200));
    ASSERT_TRUE(served.empty() && refused.empty());
    poll(modest, 0);
    world.run_for(Duration::seconds(1));
    EXPECT_EQ(served[modest], 1u);
    EXPECT_EQ(refused[greedy], 1u);
    poll(greedy, 20'000);  // takes the room that has become free
    poll(greedy, 20'000);
    world.run_for(Duration::seconds(1));
    EXPECT_EQ(refused[greedy], 2u);
}

TEST_F(PassedOn, requests_that_are_cancelled_give_their_places_back) {
    for (size_t i = 0; i < relays_max + 10; ++i) {
        const uint64_t request = poll(greedy, 20'000);
        between().requests().cancel(request);
    }
    world.run_for(Duration::seconds(1));
    EXPECT_TRUE(served.empty() && refused.empty());
    EXPECT_EQ(leader().data(group)->polls().parked(), 0u);
}

// The link to the leader is full of one user's messages. Others take turns with him on it.
TEST_F(PassedOn, large_messages_of_one_user_leave_room_for_others) {
    constexpr size_t bytes = 1024 * 1024;
    for (size_t i = 0; i < limits::relays_bytes_max / bytes + 5; ++i) send(greedy, bytes);
    for (size_t i = 0; i < 5; ++i) send(modest, 100);
    EXPECT_TRUE(world.run_until([this] { return served[modest] == 5; }, Duration::seconds(2)));
    EXPECT_EQ(refused[modest], 0u);
    world.run_for(Duration::seconds(10));
    EXPECT_GE(refused[greedy], 5u);
    EXPECT_GE(served[greedy], 50u);
}

}  // namespace
}  // namespace quern::sim
