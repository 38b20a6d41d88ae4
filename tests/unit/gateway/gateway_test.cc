// Tests delivery, faults, skipped time and the end of a run.
#include "tests/unit/gateway/gateway_run.h"

namespace quern::harness::gateway {
namespace {

std::string attempt_headers(int attempt) {
    return fmt::format("amz-sdk-invocation-id: one\r\namz-sdk-request: attempt={}; max=3\r\n", attempt);
}

TEST_F(GatewayRun, serial_delivery_waits_for_all_workers_and_for_the_previous_batch) {
    start(2, 2);
    const Exchange& first = poll(1);
    EXPECT_FALSE(first.done);
    const Exchange& second = poll(2);
    EXPECT_EQ(first.bodies, Bodies{"1"});
    remove(1, first);
    EXPECT_FALSE(second.done);
    poll(1);
    EXPECT_EQ(second.bodies, Bodies{"2"});
    remove(2, second);
    wait_ms(5000);
    EXPECT_FALSE(gateway.finished()) << "worker 2 may be working after its delete";
    const Exchange& last = poll(2);
    EXPECT_TRUE(gateway.finished());
    EXPECT_EQ(gateway.result().status, Status::passed);
    gateway.stop_workers();
    wait_ms(100);
    EXPECT_EQ(last.status, 200U);
}

TEST_F(GatewayRun, a_kill_discards_the_delete_and_the_parked_poll) {
    start(1, 1, "on delete orders/1 delivery=1 before: kill");
    const Exchange& first = poll(1);
    const Exchange& parked = poll(1);
    EXPECT_EQ(remove(1, first).status, 0U);
    EXPECT_TRUE(parked.done);
    EXPECT_EQ(parked.status, 0U);
    gateway.worker_exited(1, "");
    EXPECT_EQ(signals, "kill 1;restart 1;");
    remove(1, poll(1));
    EXPECT_NE(timeline().find("(delivery 2)"), std::string::npos);
    poll(1);
    wait_ms(300);
    EXPECT_TRUE(gateway.finished());
}

TEST_F(GatewayRun, a_terminated_worker_finishes_its_call_and_gets_nothing_more) {
    start(1, 2, "on receive orders/1 after: term");
    const Exchange& first = poll(1);
    EXPECT_EQ(signals, "term 1;");
    wait_ms(100);
    EXPECT_EQ(remove(1, first).status, 200U);
    const Exchange& second = poll(1);
    wait_ms(100);
    EXPECT_EQ(second.status, 200U);
    EXPECT_EQ(second.bodies, Bodies{});
}

TEST_F(GatewayRun, expire_defers_heartbeats_until_the_other_worker_has_finished) {
    start(2, 1, "on point charged orders/1 delivery=1: expire");
    const Exchange& first = poll(1);
    const Exchange& second = poll(2);
    const Exchange& held = point(1, "charged");
    ASSERT_EQ(second.bodies, Bodies{"1"});
    const Exchange& heartbeat = extend(1, first, 30);
    remove(2, second);
    EXPECT_FALSE(held.done);
    EXPECT_FALSE(heartbeat.done);
    poll(2);
    EXPECT_EQ(held.status, 200U);
    EXPECT_EQ(heartbeat.status, 400U);
    EXPECT_FALSE(gateway.observations().has_late_input);
    EXPECT_EQ(gateway.result().fired, std::vector{true});
}

TEST_F(GatewayRun, input_that_another_worker_gets_during_a_pause_is_late_input) {
    start(2, 2, "on point charged orders/1 delivery=1: expire");
    poll(1);
    const Exchange& second = poll(2);
    const Exchange& held = point(1, "charged");
    remove(2, second);
    remove(2, poll(2));
    poll(2);
    ASSERT_TRUE(held.done);
    EXPECT_TRUE(gateway.observations().has_late_input);
}

TEST_F(GatewayRun, overlap_at_a_point_releases_both_workers_there) {
    start(2, 1, "on point checked orders/1 delivery=1: overlap");
    poll(1);
    const Exchange& second = poll(2);
    const Exchange& held = point(1, "checked");
    ASSERT_EQ(second.bodies, Bodies{"1"});
    EXPECT_FALSE(held.done);
    EXPECT_TRUE(point(2, "checked").done);
    EXPECT_TRUE(held.done);
    EXPECT_EQ(gateway.result().fired, std::vector{true});
}

TEST_F(GatewayRun, overlap_has_not_fired_without_a_second_delivery) {
    start(1, 1, "on receive orders/1 after: overlap");
    const Exchange& first = poll(1);
    wait_ms(100);
    EXPECT_EQ(first.bodies, Bodies{"1"});
    EXPECT_EQ(gateway.result().fired, std::vector{false});
}

TEST_F(GatewayRun, a_hold_has_not_fired_if_its_caller_hangs_up) {
    start(2, 2, "on receive orders/1 after: expire");
    Exchange& first = poll(1);
    ASSERT_EQ(poll(2).bodies, Bodies{"2"});
    EXPECT_EQ(gateway.result().fired, std::vector{true});
    first.connection.reset();
    wait_ms(100);
    EXPECT_EQ(gateway.result().fired, std::vector{false});
}

TEST_F(GatewayRun, expire_has_not_fired_if_the_lease_outlasts_the_hold) {
    start(2, 2, "on receive orders/1 after: expire");
    const Exchange& first = poll(1);
    const Exchange& second = poll(2);
    for (int i = 0; i < 11; ++i) {
        wait_ms(1000);
        extend(2, second, 30);
    }
    EXPECT_TRUE(first.done);
    EXPECT_EQ(gateway.result().fired, std::vector{false});
}

TEST_F(GatewayRun, expire_at_a_send_outlasts_the_senders_lease) {
    start(2, 1, "on send before: expire");
    poll(1);
    const Exchange& second = poll(2);
    EXPECT_FALSE(call(1, "SendMessage", R"("MessageBody":"next")").done);
    EXPECT_EQ(second.bodies, Bodies{"1"});
}

TEST_F(GatewayRun, a_failed_entry_of_a_delete_leaves_its_message) {
    start(1, 1, "on delete before: error scope=entry");
    const std::string entries = fmt::format(R"("Entries":[{{"Id":"a","ReceiptHandle":"{}"}}])", poll(1).receipts.at(0));
    EXPECT_EQ(call(1, "DeleteMessageBatch", entries).status, 200U);
    EXPECT_EQ(poll(1).bodies, Bodies{"1"});
}

TEST_F(GatewayRun, concurrent_delivery_does_not_wait_for_the_previous_batch) {
    delivery = consumer::Delivery::concurrent;
    start(2, 2);
    const Exchange& first = poll(1);
    EXPECT_EQ(poll(2).bodies, Bodies{"2"});
    EXPECT_EQ(first.bodies, Bodies{"1"});
}

TEST_F(GatewayRun, time_is_not_skipped_while_a_message_waits_for_a_poll) {
    start(1, 2, "", "retention = \"1m\"\n");
    remove(1, poll(1));
    wait_ms(5000);
    EXPECT_EQ(poll(1).bodies, Bodies{"2"});
}

TEST_F(GatewayRun, time_is_not_skipped_while_an_sdk_backs_off) {
    start(2, 1, "on delete orders/1 before: error attempts=all");
    const Exchange& first = poll(1);
    const Exchange& second = poll(2);
    EXPECT_EQ(remove(1, first, attempt_headers(1)).status, 503U);
    EXPECT_EQ(remove(1, first, attempt_headers(2)).status, 503U);
    wait_ms(3000);
    EXPECT_FALSE(second.done);
    EXPECT_EQ(remove(1, first, attempt_headers(3)).status, 503U);
    poll(1);
    EXPECT_EQ(second.bodies, Bodies{"1"});
    EXPECT_EQ(gateway.result().status, Status::passed);
}

TEST_F(GatewayRun, the_retry_of_a_dropped_receive_gets_the_same_delivery) {
    start(1, 2, "on receive orders/1 after: drop");
    EXPECT_EQ(poll(1, attempt_headers(1)).status, 0U);
    EXPECT_EQ(poll(1, attempt_headers(2)).bodies, Bodies{"1"});
    EXPECT_EQ(timeline().find("delivery 2"), std::string::npos);
}

TEST_F(GatewayRun, heartbeats_keep_a_slow_worker_busy) {
    start(2, 1, "", "visibility = \"3s\"\n");
    const Exchange& first = poll(1);
    const Exchange& second = poll(2);
    for (int i = 0; i < 10; ++i) {
        wait_ms(1500);
        EXPECT_EQ(extend(1, first, 3).status, 200U);
    }
    EXPECT_FALSE(second.done);
}

TEST_F(GatewayRun, a_delete_after_the_work_limit_is_inconclusive) {
    start(2, 1);
    const Exchange& first = poll(1);
    const Exchange& second = poll(2);
    wait_ms(2100);
    EXPECT_EQ(second.bodies, Bodies{"1"});
    remove(1, first);
    EXPECT_EQ(gateway.result().status, Status::inconclusive);
    EXPECT_NE(gateway.result().reason.find("--work-limit"), std::string::npos);
}

TEST_F(GatewayRun, a_long_backoff_after_an_error_is_not_held_against_the_work_limit) {
    start(1, 1, "on send orders before: error");
    const Exchange& first = poll(1);
    EXPECT_EQ(call(1, "SendMessage", R"("MessageBody":"next")").status, 503U);
    wait_ms(5000);
    EXPECT_EQ(remove(1, first).status, 200U);
    poll(1);
    EXPECT_TRUE(gateway.finished());
    EXPECT_EQ(gateway.result().status, Status::passed);
}

TEST_F(GatewayRun, a_silent_worker_with_a_message_is_not_called_faulty) {
    start(1, 1, "on receive orders before: drop");
    poll(1);
    ASSERT_EQ(poll(1).bodies, Bodies{"1"});
    wait_ms(20'000);
    EXPECT_EQ(gateway.result().status, Status::inconclusive);
}

TEST_F(GatewayRun, a_poll_loop_that_ends_after_an_error_fails) {
    start(1, 1, "on receive orders before: error");
    EXPECT_EQ(poll(1).status, 503U);
    wait_ms(14'000);
    EXPECT_FALSE(gateway.finished());
    wait_ms(2000);
    EXPECT_EQ(gateway.result().status, Status::failed);
    EXPECT_NE(gateway.result().reason.find("orders/1"), std::string::npos);
    EXPECT_EQ(gateway.observations().skipped, Duration::zero());
}

TEST_F(GatewayRun, a_message_that_is_never_deleted_fails) {
    start(1, 1);
    for (int i = 0; i < 10 && !gateway.finished(); ++i) {
        wait_ms(1800);
        poll(1);
        wait_ms(300);
    }
    EXPECT_EQ(gateway.result().status, Status::failed);
    EXPECT_NE(gateway.result().reason.find("orders/1 was neither deleted nor dead-lettered in"), std::string::npos);
}

TEST_F(GatewayRun, dead_letters_alone_are_inconclusive_without_a_check) {
    check.clear();
    start(1, 1, "", "dead_letter_queue = \"dead\"\nmax_receives = 1\n" + queue_declaration("dead"));
    extend(1, poll(1), 0);
    poll(1);
    wait_ms(500);
    EXPECT_EQ(gateway.result().status, Status::inconclusive);
}

TEST_F(GatewayRun, only_repeated_heartbeats_after_a_delete_get_a_warning) {
    start(1, 1, "on send before: drop");
    const Exchange& first = poll(1);
    remove(1, first);
    extend(1, first, 30);
    EXPECT_EQ(gateway.result().warnings.size(), 0U);
    extend(1, first, 30);
    EXPECT_EQ(gateway.result().warnings.size(), 1U);
}

TEST_F(GatewayRun, a_dead_poll_loop_fails_although_another_worker_drains_the_queue) {
    start(2, 1, "on delete before: error");
    const Exchange& first = poll(1);
    const Exchange& second = poll(2);
    remove(1, first);
    wait_ms(2500);
    remove(2, second);
    poll(2);
    wait_ms(5000);
    EXPECT_EQ(gateway.result().reason, "worker 1 still runs, but has not polled again after a failed call");
    EXPECT_GT(gateway.observations().skipped, Duration::seconds(25));
}

TEST_F(GatewayRun, a_patient_run_skips_no_time_and_lets_the_workers_run_on) {
    prepare(2, 1, "on receive after: expire", "visibility = \"15s\"\n");
    gateway.set_patience({.real_wait = Duration::seconds(60), .linger = Duration::seconds(3)});
    send_and_start();
    const Exchange& first = poll(1);
    const Exchange& second = poll(2);
    wait_ms(14'000);
    EXPECT_FALSE(first.done || second.done);
    wait_ms(1300);
    remove(2, second);
    poll(2);
    wait_ms(500);
    remove(1, first);
    poll(1);
    wait_ms(2000);
    EXPECT_FALSE(gateway.finished());
    wait_ms(2000);
    EXPECT_TRUE(gateway.finished());
    EXPECT_EQ(gateway.result().fired, std::vector{true});
}

TEST_F(GatewayRun, a_dead_letter_counts_as_settled) {
    start(1, 1, "", "dead_letter_queue = \"dead\"\nmax_receives = 2\n" + queue_declaration("dead"));
    for (int i = 0; i < 2; ++i) extend(1, poll(1), 0);
    poll(1);
    wait_ms(500);
    EXPECT_TRUE(gateway.finished());
    EXPECT_EQ(gateway.result().status, Status::passed);
    EXPECT_NE(timeline().find("orders/1 moves to the dead-letter queue dead"), std::string::npos);
}

TEST_F(GatewayRun, a_dead_letter_is_not_stuck_for_its_deliveries_in_the_source_queue) {
    start(1, 1, "", "dead_letter_queue = \"dead\"\nmax_receives = 9\n" + queue_declaration("dead"));
    queue = "dead";
    poll(1);
    queue = "orders";
    for (int i = 0; i < 9; ++i) {
        const Exchange& received = poll(1);
        wait_ms(1800);
        extend(1, received, 0);
    }
    poll(1);
    wait_ms(500);
    queue = "dead";
    const Exchange& dead = poll(1);
    ASSERT_EQ(dead.bodies, Bodies{"1"});
    remove(1, dead);
    poll(1);
    wait_ms(500);
    EXPECT_TRUE(gateway.finished());
    EXPECT_EQ(gateway.result().status, Status::passed);
}

TEST_F(GatewayRun, a_message_that_outlives_its_retention_is_inconclusive) {
    start(1, 1, "", "visibility = \"2m\"\nretention = \"1m\"\n");
    poll(1);
    poll(1);
    wait_ms(3000);
    EXPECT_EQ(gateway.result().status, Status::inconclusive);
    EXPECT_NE(timeline().find("orders/1 reaches the end of its retention"), std::string::npos);
}

TEST_F(GatewayRun, a_message_from_the_setup_is_numbered_after_the_input) {
    prepare(1, 2);
    call(1, "SendMessage", R"("MessageBody":"early")");
    send_and_start();
    EXPECT_EQ(poll(1).bodies, Bodies{"early"});
    EXPECT_NE(timeline().find("receives orders/3"), std::string::npos);
}

TEST_F(GatewayRun, the_timeline_says_that_a_late_delete_has_no_effect) {
    start(2, 1, "on receive orders/1 after: overlap");
    const Exchange& first = poll(1);
    poll(2);
    remove(1, first);
    EXPECT_NE(timeline().find("stale receipt of delivery 1, which has no effect"), std::string::npos);
}

TEST_F(GatewayRun, an_accepted_late_delete_is_not_taken_for_a_dead_letter) {
    start(2, 1, "on receive orders/1 after: overlap",
          "late_deletes = \"accept\"\ndead_letter_queue = \"dead\"\nmax_receives = 2\n" + queue_declaration("dead"));
    const Exchange& first = poll(1);
    poll(2);
    remove(1, first);
    EXPECT_TRUE(timeline().ends_with("stale receipt of delivery 1\n"));
}

TEST_F(GatewayRun, a_delayed_signal_fires_only_if_it_meets_the_handler) {
    start(1, 2, "on receive orders/1 after: kill delay=300ms\non receive orders/2 after: term delay=300ms");
    remove(1, poll(1));
    EXPECT_EQ(poll(1).bodies, Bodies{"2"});
    EXPECT_EQ(signals, "");
    wait_ms(400);
    EXPECT_EQ(signals, "term 1;");
    EXPECT_EQ(gateway.result().fired, (std::vector{false, true}));
}

TEST_F(GatewayRun, term_has_not_fired_if_the_worker_cancels_its_poll) {
    start(1, 1, "on receive after: term");
    poll(1).connection.reset();
    wait_ms(100);
    EXPECT_EQ(gateway.result().fired, std::vector{false});
}

TEST_F(GatewayRun, a_hung_call_fails_only_a_worker_that_never_gives_up) {
    start(1, 1, "on receive before: hang\non receive before: hang");
    Exchange& first = poll(1);
    wait_ms(61'000);
    first.connection.reset();
    wait_ms(100);
    poll(1);
    wait_ms(70'000);
    EXPECT_FALSE(gateway.finished());
    wait_ms(6000);
    EXPECT_EQ(gateway.result().check, hang_check);
}

TEST_F(GatewayRun, no_poll_is_inconclusive) {
    start(1, 1);
    wait_ms(29'000);
    EXPECT_FALSE(gateway.finished());
    wait_ms(2000);
    EXPECT_EQ(gateway.result().status, Status::inconclusive);
}

TEST_F(GatewayRun, an_outage_of_all_nodes_is_an_error_and_then_passes) {
    start(1, 1, "on delete orders/1 before: fault kill a=s1,s2,s3 for=60s");
    const Exchange& first = poll(1);
    EXPECT_EQ(remove(1, first).status, 503U);
    const Exchange* again = &poll(1);
    for (int i = 0; i < 5 && again->status != 200; ++i) again = &poll(1);
    EXPECT_EQ(again->bodies, Bodies{"1"});
}

}  // namespace
}  // namespace quern::harness::gateway
