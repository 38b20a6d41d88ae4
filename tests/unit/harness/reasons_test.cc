#include <gtest/gtest.h>

#include "harness/checkers/check_reasons.h"
#include "harness/testbed/judging.h"
#include "tests/unit/harness/written_history.h"

namespace quern::harness {
namespace {

bool passes(const WrittenHistory& written, const Reasons& reasons) {
    Verdict verdict;
    check_reasons(written.history, reasons, verdict);
    return verdict.good();
}

bool may_refuse(ErrorCode error, const Reasons& reasons, const char* user = "") {
    WrittenHistory written;
    Operation& send = written.send(10, "a", 1);
    send.user = user;
    WrittenHistory::fail(send, error);
    return passes(written, reasons);
}

TEST(Reasons, a_refusal_needs_its_own) {
    EXPECT_TRUE(may_refuse(ErrorCode::unavailable, {.faults = true}));
    EXPECT_FALSE(may_refuse(ErrorCode::unavailable, {}));
    EXPECT_TRUE(may_refuse(ErrorCode::insufficient_storage, {.full_disks = true}));
    EXPECT_FALSE(may_refuse(ErrorCode::insufficient_storage, {.faults = true}));
    EXPECT_TRUE(may_refuse(ErrorCode::access_denied, {}, "worker"));
    EXPECT_FALSE(may_refuse(ErrorCode::access_denied, {.faults = true}));
    EXPECT_FALSE(may_refuse(ErrorCode::needs_attributes, {true, true, true}));
}

TEST(Reasons, a_poll_ends_with_its_wait) {
    WrittenHistory written;
    Operation& poll = written.add(OpKind::receive, 10, 5'010);
    poll.wait_ms = 4'000;
    EXPECT_TRUE(passes(written, {}));
    poll.wait_ms = 3'999;
    EXPECT_FALSE(passes(written, {}));
    EXPECT_TRUE(passes(written, {.faults = true}));
}

TEST(Reasons, a_call_has_more_time_if_its_queue_is_made_anew_twice_meanwhile) {
    WrittenHistory written;
    written.add(OpKind::send, 10, 310);
    written.add(OpKind::create_queue, 20, 21);
    written.add(OpKind::create_queue, 400, 401);
    EXPECT_FALSE(passes(written, {.call_ms_max = 250}));
    written.add(OpKind::create_queue, 100, 101);
    EXPECT_TRUE(passes(written, {.call_ms_max = 250}));
    written.add(OpKind::send, 10, 1'011);
    EXPECT_FALSE(passes(written, {.call_ms_max = 250}));
}

TEST(Reasons, faults_excuse_nothing_that_ended_before_them) {
    WrittenHistory written;
    const int64_t returned_ns = written.add(OpKind::send, 10, 210).returned_ns;
    EXPECT_TRUE(passes(written, {.faults = true, .faults_from_ns = returned_ns, .call_ms_max = 199}));
    EXPECT_FALSE(passes(written, {.faults = true, .faults_from_ns = returned_ns + 1, .call_ms_max = 199}));
    EXPECT_TRUE(passes(written, {.faults = true, .faults_from_ns = returned_ns + 1, .call_ms_max = 200}));
}

TEST(Reasons, a_watch_is_narrow_only_with_small_answers_slow_links_and_many_callers) {
    const auto narrow = [](const std::string& knobs) { return has_narrow_watch(RunPlan::parse(knobs).value()); };
    EXPECT_TRUE(narrow("latency_us 1000\nclients 2\nhands 1\nlimit_changes_per_answer_max 1\n"));
    EXPECT_FALSE(narrow("latency_us 1000\nclients 2\nhands 1\n"));
    EXPECT_FALSE(narrow("latency_us 1000\nclients 1\nhands 1\nlimit_changes_per_answer_max 1\n"));
    EXPECT_FALSE(narrow("latency_us 999\nsync_us 9000\nclients 2\nhands 1\nlimit_changes_per_answer_max 1\n"));
}

}  // namespace
}  // namespace quern::harness
