#include <gtest/gtest.h>

#include "harness/checkers/check_reasons.h"
#include "harness/testbed/judging.h"
#include "tests/unit/harness/written_history.h"

namespace quern::harness {
namespace {

constexpr int64_t second_ns = 1'000'000'000;

Disturbances disturbed_by(Disturbance disturbance) {
    Disturbances disturbances;
    disturbances.add(std::move(disturbance));
    return disturbances;
}

bool passes(const WrittenHistory& written, const Disturbances& disturbances, LatencyBounds bounds = {}) {
    Verdict verdict;
    check_reasons(written.history, disturbances, bounds, verdict);
    return verdict.good();
}

bool may_fail(ErrorCode error, const Disturbances& disturbances, int64_t at_ms = 10) {
    WrittenHistory written;
    WrittenHistory::fail(written.send(at_ms, "a", 1), error);
    return passes(written, disturbances);
}

TEST(Reasons, an_error_needs_its_own) {
    const Disturbances outage = disturbed_by({"network"});
    const Disturbances all =
        disturbed_by({"disk", Excuse::service | Excuse::storage | Excuse::protocol | Excuse::clock});
    EXPECT_TRUE(may_fail(ErrorCode::unavailable, outage));
    EXPECT_FALSE(may_fail(ErrorCode::unavailable, {}));
    for (const ErrorCode error : {ErrorCode::insufficient_storage, ErrorCode::protocol_error}) {
        EXPECT_TRUE(may_fail(error, all));
        EXPECT_FALSE(may_fail(error, outage));
    }
    EXPECT_FALSE(may_fail(ErrorCode::needs_attributes, all));
    EXPECT_FALSE(may_fail(ErrorCode::stale_catalogue, all));
    EXPECT_FALSE(may_fail(ErrorCode::parts_changed, all));
    EXPECT_FALSE(may_fail(ErrorCode::unauthenticated, all));  // a native login has no date
}

TEST(Reasons, a_fault_excuses_no_call_before_it_or_long_after_it) {
    const Disturbances fault = disturbed_by({"network", Excuse::service, {5 * second_ns, 8 * second_ns}});
    EXPECT_FALSE(may_fail(ErrorCode::unavailable, fault, 4'998));
    EXPECT_TRUE(may_fail(ErrorCode::unavailable, fault, 4'999));
    EXPECT_TRUE(may_fail(ErrorCode::unavailable, fault, 8'000));
    EXPECT_FALSE(may_fail(ErrorCode::unavailable, fault, 8'001));
}

TEST(Reasons, a_fault_excuses_only_the_groups_that_it_affects) {
    Disturbances fault = disturbed_by({.reason = "disk", .groups = {GroupId(2)}});
    EXPECT_TRUE(may_fail(ErrorCode::unavailable, fault));  // the queue may be anywhere
    fault.place("orders", GroupId(1), {0, 2 * second_ns});
    fault.place("orders", GroupId(2), {second_ns, never_ns});
    EXPECT_FALSE(may_fail(ErrorCode::unavailable, fault, 10));
    EXPECT_TRUE(may_fail(ErrorCode::unavailable, fault, 1'000));
}

TEST(Reasons, a_disturbance_of_one_client_excuses_no_other) {
    EXPECT_TRUE(may_fail(ErrorCode::timed_out, disturbed_by({.reason = "network", .clients = {1}})));
    EXPECT_FALSE(may_fail(ErrorCode::timed_out, disturbed_by({.reason = "network", .clients = {2}})));
}

TEST(Reasons, a_poll_ends_with_its_wait) {
    WrittenHistory written;
    Operation& poll = written.add(OpKind::receive, 10, 5'010);
    poll.wait_ms = 4'000;
    EXPECT_TRUE(passes(written, {}));
    poll.wait_ms = 3'999;
    EXPECT_FALSE(passes(written, {}));
    EXPECT_TRUE(passes(written, disturbed_by({"network"})));
    EXPECT_TRUE(passes(written, {}, {.dead_letters_ms = 1}));
}

TEST(Reasons, an_sqs_call_has_the_time_that_its_client_added_and_hides_no_error) {
    WrittenHistory written;
    Operation& send = written.add(OpKind::send, 10, 2'010);
    send.protocol = Protocol::sqs_json;
    send.sqs.own_delay_ms = 999;
    EXPECT_FALSE(passes(written, {}));
    send.sqs.own_delay_ms = 1'000;
    EXPECT_TRUE(passes(written, {}));
    send.sqs.retried_after = ErrorCode::unavailable;
    EXPECT_FALSE(passes(written, {}));
    EXPECT_TRUE(passes(written, disturbed_by({"network"})));
}

TEST(Reasons, a_call_has_more_time_if_its_queue_is_made_anew_twice_meanwhile) {
    WrittenHistory written;
    written.add(OpKind::send, 10, 310);
    written.add(OpKind::create_queue, 20, 21);
    written.add(OpKind::create_queue, 400, 401);
    EXPECT_FALSE(passes(written, {}, {250}));
    written.add(OpKind::create_queue, 100, 101);
    EXPECT_TRUE(passes(written, {}, {250}));
    written.add(OpKind::send, 10, 1'011);
    EXPECT_FALSE(passes(written, {}, {250}));
}

TEST(Reasons, a_policy_edit_has_more_time_for_each_concurrent_change_of_its_queue) {
    WrittenHistory written;
    written.add(OpKind::add_permission, 10, 410);
    written.add(OpKind::list_tags, 20, 21);
    written.add(OpKind::tag, 500, 501);
    written.add(OpKind::tag, 30, 31).queue = "another";
    EXPECT_FALSE(passes(written, {}, {250}));
    written.add(OpKind::tag, 100, 101);
    EXPECT_TRUE(passes(written, {}, {250}));
    EXPECT_FALSE(passes(written, {}, {150}));
    written.add(OpKind::untag, 10, 410);
    EXPECT_FALSE(passes(written, {}, {250}));
}

TEST(Reasons, a_client_with_a_timeout_below_the_bound_may_use_it_up) {
    WrittenHistory written;
    WrittenHistory::fail(written.add(OpKind::send, 10, 410), ErrorCode::timed_out);
    EXPECT_TRUE(passes(written, {}, {.short_timeout_ms = 400}));
    EXPECT_FALSE(passes(written, {}, {.short_timeout_ms = 700}));
}

Operation& add_sqs_call_in_doubt(WrittenHistory& written, OpKind kind, int64_t took_ms) {
    Operation& op = written.add(kind, 10, 10 + took_ms);
    op.protocol = Protocol::sqs_json;
    op.sqs.retried_after = ErrorCode::outcome_unknown;
    return op;
}

TEST(Reasons, only_a_receive_that_outlasts_a_short_attempt_may_be_left_in_doubt) {
    WrittenHistory written;
    Operation& op = add_sqs_call_in_doubt(written, OpKind::receive, 100);
    EXPECT_TRUE(passes(written, {}, {.short_attempt_ms = 100}));
    EXPECT_FALSE(passes(written, {}, {.short_attempt_ms = 101}));
    EXPECT_FALSE(passes(written, {}));
    EXPECT_TRUE(passes(written, {}, {.call_ms_max = 99, .short_attempt_ms = 50}));
    op.sqs.retried_after = ErrorCode::ok;
    EXPECT_FALSE(passes(written, {}, {.call_ms_max = 99, .short_attempt_ms = 50}));
    op.sqs.retried_after = ErrorCode::unavailable;
    EXPECT_FALSE(passes(written, {}, {.short_attempt_ms = 100}));
    op.sqs.retried_after = ErrorCode::outcome_unknown;
    op.kind = OpKind::send;
    EXPECT_FALSE(passes(written, {}, {.short_attempt_ms = 100}));
}

TEST(Reasons, a_receive_left_in_doubt_may_fail_only_if_it_is_not_retried) {
    WrittenHistory written;
    Operation& op = add_sqs_call_in_doubt(written, OpKind::receive, 100);
    WrittenHistory::fail(op, ErrorCode::timed_out);
    EXPECT_TRUE(passes(written, {}, {.short_attempt_ms = 100}));
    op.sqs.doubtful = 1;
    EXPECT_FALSE(passes(written, {}, {.short_attempt_ms = 100}));
    op.sqs.doubtful = 0;
    op.error = ErrorCode::unavailable;
    EXPECT_FALSE(passes(written, {}, {.short_attempt_ms = 100}));
}

TEST(Reasons, only_the_wait_of_a_queue_begins_again_when_that_is_created_again) {
    WrittenHistory written;
    Operation& poll = written.add(OpKind::receive, 10, 7'010);
    poll.wait_ms = 4'000;
    poll.default_wait = true;
    EXPECT_FALSE(passes(written, {}));
    written.add(OpKind::create_queue, 3'000, 3'001);
    EXPECT_TRUE(passes(written, {}));
    poll.default_wait = false;
    EXPECT_FALSE(passes(written, {}));
}

TEST(Reasons, tally_where_the_calls_went) {
    WrittenHistory written;
    written.send(1'000, "a", 1);
    written.send(3'000, "b", 2);
    written.send(4'000, "c", 3).hostile = true;
    Verdict verdict;
    const std::map<std::string, uint64_t> expected = {{"calls", 3}, {"calls.strict", 2}, {"calls.excused.pause", 1}};
    const Disturbances fault = disturbed_by({"pause", Excuse::service, {second_ns, 2 * second_ns}});
    EXPECT_EQ(check_reasons(written.history, fault, {}, verdict), expected);
}

TEST(Reasons, a_receive_left_in_doubt_does_not_count_as_strictly_checked) {
    WrittenHistory written;
    add_sqs_call_in_doubt(written, OpKind::receive, 100);
    Verdict verdict;
    const std::map<std::string, uint64_t> expected = {
        {"calls", 2}, {"calls.strict", 1}, {"calls.excused.small_limits", 1}};
    EXPECT_EQ(check_reasons(written.history, {}, {.short_attempt_ms = 100}, verdict), expected);
}

TEST(Reasons, a_watch_is_narrow_only_with_small_answers_slow_links_and_many_callers) {
    const auto narrow = [](const std::string& knobs) { return has_narrow_watch(RunPlan::parse(knobs).value()); };
    EXPECT_TRUE(narrow("latency_us 1000\nclients 2\nhands 1\nlimit_changes_per_answer_max 1\n"));
    EXPECT_FALSE(narrow("latency_us 1000\nclients 2\nhands 1\n"));
    EXPECT_FALSE(narrow("latency_us 1000\nclients 1\nhands 1\nlimit_changes_per_answer_max 1\n"));
    EXPECT_FALSE(narrow("latency_us 999\nsync_us 9000\nclients 2\nhands 1\nlimit_changes_per_answer_max 1\n"));
}

TEST(Reasons, a_run_without_faults_is_disturbed_by_a_narrow_watch_or_log) {
    const auto undisturbed = [](const std::string& limits) {
        const std::string slow_links = "latency_us 5000\nsync_us 8000\nclients 8\nhands 4\n";
        return undisturbed_before_drill(RunPlan::parse(slow_links + limits).value(), {});
    };
    EXPECT_TRUE(undisturbed(""));
    EXPECT_FALSE(undisturbed("limit_changes_per_answer_max 2\n"));
    const std::string small_entries = "limit_entry_commands_target 1\nlimit_entries_under_way_max 4\n";
    EXPECT_TRUE(undisturbed(small_entries));
    EXPECT_FALSE(undisturbed(small_entries + "limit_attempt_timeout 100\n"));
    EXPECT_FALSE(undisturbed(small_entries + "attempt_timeout_ms 200\n"));
    EXPECT_TRUE(undisturbed("attempt_timeout_ms 400\n"));
    EXPECT_TRUE(undisturbed("attempt_timeout_ms 400\nlimit_entry_messages_target 8\n"));
    EXPECT_FALSE(undisturbed("attempt_timeout_ms 400\nlimit_entry_messages_target 1\n"));
    EXPECT_FALSE(undisturbed("attempt_timeout_ms 400\nlimit_entry_bytes_target 256\n"));
}

}  // namespace
}  // namespace quern::harness
