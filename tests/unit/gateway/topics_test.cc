// Tests how publishes and the deliveries of topics count in a run.
#include "tests/unit/gateway/gateway_run.h"

namespace quern::harness::gateway {
namespace {

// The workers poll orders. The topic `own` delivers to that, and `other` to audit, which has room for one message.
std::string two_topics() {
    return queue_declaration("audit") + "max_messages = 1\n" +
           topic_declarations({{"own=orders", "other=audit"}, true}, {{"orders", "audit"}}).value();
}

TEST_F(GatewayRun, what_a_topic_delivers_to_a_polled_queue_is_work) {
    start(1, 1, "on delete orders/2 before: error", two_topics());
    const Exchange& first = poll(1);
    EXPECT_EQ(publish(1, "own").status, 200U);
    remove(1, first);
    const Exchange& copy = poll(1);
    ASSERT_EQ(copy.bodies, Bodies{"news"});
    EXPECT_EQ(remove(1, copy).status, 503U);
    EXPECT_FALSE(gateway.finished());
    remove(1, copy);
    poll(1);
    EXPECT_TRUE(gateway.finished());
    EXPECT_NE(timeline().find("worker 1 publishes own/1"), std::string::npos);
    EXPECT_EQ(gateway.result().bodies.at({"orders", 2}), "news");
}

TEST_F(GatewayRun, a_run_does_not_pass_while_a_topic_has_deliveries_pending) {
    start(1, 1, "", two_topics());
    const Exchange& first = poll(1);
    publish(1, "other");
    EXPECT_EQ(publish(1, "other").status, 200U);
    remove(1, first);
    poll(1);
    wait_ms(10'000);
    EXPECT_FALSE(gateway.finished());
    wait_ms(6000);
    EXPECT_EQ(gateway.result().status, Status::inconclusive);
    EXPECT_EQ(gateway.result().reason, "the topic other cannot deliver to the queue audit (queue_full)");
}

TEST_F(GatewayRun, a_publish_after_the_drain_matters_only_if_it_reaches_a_polled_queue) {
    start(1, 1, "", two_topics());
    remove(1, poll(1));
    gateway.stop_workers();
    EXPECT_EQ(publish(1, "other").status, 200U);
    EXPECT_EQ(gateway.result().status, Status::passed);
    publish(1, "own");
    EXPECT_EQ(gateway.result().status, Status::inconclusive);
    EXPECT_TRUE(gateway.observations().sent_after_stop);
}

TEST_F(GatewayRun, the_retry_of_a_throttled_publish_keeps_its_name_and_its_fault) {
    start(1, 1, "on publish own/1 before: error code=throttled attempts=all", two_topics());
    poll(1);
    EXPECT_EQ(publish(1, "own", "amz-sdk-invocation-id: a\r\n").status, 429U);
    EXPECT_EQ(publish(1, "own", "amz-sdk-invocation-id: a\r\namz-sdk-request: attempt=2\r\n").status, 429U);
    EXPECT_NE(timeline().find("gets Throttled before its publish of own/1 (attempt 2)"), std::string::npos);
}

}  // namespace
}  // namespace quern::harness::gateway
