#include "system/replica/host/request_routes.h"

#include <algorithm>

#include "tests/unit/replica/node_parts.h"

namespace quern::replica {
namespace {

// A node with a group that has no leader. It reaches node 2.
struct RoutesTest : NodeParts {
    void SetUp() override {
        NodeParts::SetUp();
        build(2);
        ping();
        routes.emplace(env, parts->links);
        QueueService::Options of;
        of.self = NodeId(1);
        of.keys = &keys;
        of.traffic = &traffic;
        of.room = &room;
        of.users = &users;
        of.requests = of.answers = &turns;
        service = std::make_unique<QueueService>(*parts, parts->links.clock(), of);
        service->set_replica(parts->metadata_replica());
    }
    uint64_t forward(QueueService* to) {
        wire::Forward forward;
        forward.header.group = GroupId(1);
        return routes->forward(to, forward, {}, [this](const wire::Encoded& answer) {
            codes.push_back(wire::decode_response(answer.head, static_cast<uint32_t>(answer.head.size()))->error.code);
        });
    }
    uint64_t relay() {
        wire::Relay relay;
        relay.to = NodeId(2);
        relay.deadline_ms = 10'000;
        return routes->relay(std::move(relay), [this](const Result<wire::Frame>&) { ++relays_answered; });
    }
    void wait() { world.run_for(Duration::milliseconds(100)); }

    MessageRoom room{1 << 20};
    RecentUsers users;
    UserTurns turns{env, users, 1};
    Metrics metrics;
    Traffic traffic{metrics};
    std::unique_ptr<QueueService> service;
    std::optional<RequestRoutes> routes;
    std::vector<ErrorCode> codes;
    size_t relays_answered = 0;
};

TEST_F(RoutesTest, a_request_goes_to_the_service_of_its_group) {
    forward(service.get());
    forward(nullptr);
    EXPECT_TRUE(codes.empty()) << "answered within the call";
    wait();
    std::sort(codes.begin(), codes.end());
    EXPECT_EQ(codes, (std::vector<ErrorCode>{ErrorCode::not_leader, ErrorCode::group_does_not_exist}));
}

TEST_F(RoutesTest, whatever_was_cancelled_is_not_answered) {
    for (const uint64_t request : {forward(service.get()), forward(nullptr), relay()}) routes->cancel(request);
    wait();
    EXPECT_TRUE(codes.empty());
    EXPECT_EQ(followers[2]->taken_back, followers[2]->forwards);
    EXPECT_EQ(followers[2]->forwards.size(), 1u);
}

// The number of a request is never used again for another one.
TEST_F(RoutesTest, a_request_that_ended_takes_no_other_with_it) {
    const uint64_t ended = forward(nullptr);
    wait();
    const uint64_t relayed = relay();
    EXPECT_NE(ended, relayed);
    routes->cancel(ended);
    wait();
    ASSERT_EQ(followers[2]->forwards.size(), 1u);
    followers[2]->answer(followers[2]->forwards[0], wire::FrameKind::forward_reply, {});
    wait();
    EXPECT_EQ(relays_answered, 1u);
}

}  // namespace
}  // namespace quern::replica
