// SQS clients with the right time are served after all clocks of the cluster were wrong.
#include "tests/unit/door/door_site.h"

#include "system/replica/peers/time_correction.h"

namespace quern::sim {
namespace {

constexpr Duration one_day = Duration::seconds(86'400);

struct WrongClocks : testing::Test, DoorSite {
    void SetUp() override { ASSERT_EQ(SqsClient(*this).create().status, 200); }
    void jump(Duration by, bool restarts) {
        for (Machine* one : cluster.machines()) one->clock().jump_wall(by);
        if (restarts) restart({1, 2, 3});
        ASSERT_TRUE(settle());
    }
    void expect_service() {
        SqsClient client(*this, 2);
        ASSERT_EQ(client.call("PurgeQueue").status, 200);
        ASSERT_EQ(client.call("SendMessage", R"("MessageBody":"x","DelaySeconds":2)").status, 200);
        const int64_t sent_ms = world.wall_now().ns / 1'000'000;
        for (const int64_t due_ms : {2000, 4000}) {
            const SqsAnswer answer =
                client.call("ReceiveMessage", R"("WaitTimeSeconds":5,"VisibilityTimeout":2,"AttributeNames":["All"])");
            ASSERT_EQ(answer.field("Body"), "x") << answer.body;
            EXPECT_LT(std::abs(world.wall_now().ns / 1'000'000 - sent_ms - due_ms), 200);
            EXPECT_LT(std::abs(std::stoll(answer.field("SentTimestamp")) - sent_ms), 200);
        }
    }
};

TEST_F(WrongClocks, signatures_delays_and_leases_work_once_the_clocks_are_corrected) {
    for (const int64_t days : {-900, 1, 900}) {
        for (const bool restarts : {true, false}) {
            SCOPED_TRACE(fmt::format("{} days, restarts: {}", days, restarts));
            jump(one_day * days, restarts);
            ASSERT_EQ(ask("q", wire::TagQueueRequest{{{"a", "b"}}, {}}).error.code, ErrorCode::ok);
            jump(one_day * -days, restarts);
            expect_service();
        }
    }
}

TEST_F(WrongClocks, a_jump_ahead_restarts_retention_and_is_reported) {
    ask("q", send_request("x"));
    jump(one_day * 30, false);
    const auto status = std::get<wire::ClusterStatusResponse>(
        ask("", wire::ClusterStatusRequest{std::make_shared<metadata::Look>()}).body);
    EXPECT_EQ(status.observation->problems.at(0).code, "clocks_jumped");
    jump(one_day * 3, true);
    EXPECT_EQ(counters().ready, 1U);
    jump(one_day * 2, true);
    EXPECT_EQ(counters().expired, 1U);
}

TEST_F(WrongClocks, a_lease_ends_by_the_new_time_after_a_small_jump) {
    ask("q", send_request("x"));
    ask("q", wire::ReceiveRequest{1, 0, 100'000});
    for (int i = 0; i < 4; ++i) jump(Duration::seconds(25), false);
    EXPECT_EQ(counters().ready, 1U);
}

TEST_F(WrongClocks, hold_expiry_keeps_a_backlog_through_a_long_outage) {
    ask("q", send_request("x"));
    for (Machine* one : cluster.machines()) cluster.config_of(*one).hold_expiry = true;
    jump(one_day * 30, true);
    ask("q", send_request("x"));
    EXPECT_EQ(counters().ready, 2U);
}

TEST_F(WrongClocks, a_time_that_leaves_no_room_for_a_lead_is_never_logged) {
    const Duration to_2250 = one_day * 365 * 280 - Duration{world.wall_now().ns};
    for (Machine* one : cluster.machines()) one->clock().jump_wall(to_2250);
    world.run_for(Duration::seconds(10));
    jump(Duration{} - to_2250, true);
    expect_service();
}

TEST(RestartedMajority, learns_of_the_jump_from_a_peer_that_has_not_followed_it_yet) {
    const ClusterTime right{one_day.to_milliseconds()};
    for (const bool hears_peer_first : {true, false}) {
        replica::TimeCorrection correction;
        if (hears_peer_first) correction.on_report(NodeId(1), {right, 0, {}}, {});
        correction.on_agreement(one_day * 31, {});
        correction.on_report(NodeId(1), {right, 0, {}}, {});
        EXPECT_EQ(correction.jumped_after(), right.plus_ms(30'000));
    }
}

TEST(HeldExpiry, at_an_earlier_level_is_reported_with_its_remedy) {
    ClusterShape shape{.balancers = 0};
    shape.first_level = lossless_level;
    DoorSite site(shape);
    for (Machine* one : site.cluster.machines()) site.cluster.config_of(*one).hold_expiry = true;
    site.restart({1, 2, 3});
    site.world.run_for(Duration::seconds(10));
    const auto status = std::get<wire::ClusterStatusResponse>(
        site.ask("", wire::ClusterStatusRequest{std::make_shared<metadata::Look>()}).body);
    EXPECT_NE(status.observation->sentence.find("level=8"), std::string::npos) << status.observation->sentence;
}

}  // namespace
}  // namespace quern::sim
