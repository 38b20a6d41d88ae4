// Tests that the page of a run is complete and needs nothing from outside.
#include "harness/explain/view.h"

#include <gtest/gtest.h>

#include <nlohmann/json.hpp>

#include "harness/explain/message_life.h"
#include "system/base/assert.h"

namespace quern::harness {
namespace {

std::string between(const std::string& text, const std::string& begin, const std::string& end) {
    const size_t at = text.find(begin);
    if (at == std::string::npos) return {};
    const size_t from = at + begin.size();
    return text.substr(from, text.find(end, from) - from);
}

RunPlan busy_plan(int64_t chaos_ms) {
    uint64_t seed = 1;
    while (make_plan(seed, true).faults.faults.empty()) ++seed;
    RunPlan plan = make_plan(seed, true);
    plan.clients = 8;
    plan.think_ms = 50;
    for (sim::Fault& fault : plan.faults.faults) fault.at.ns += Duration::seconds(1).ns;  // so that some sends succeed
    plan.chaos_ms = chaos_ms;
    return plan;
}

TEST(View, page_holds_the_run_and_nothing_from_outside) {
    RunRecord record = record_run(busy_plan(3'000));
    record.result.violations.push_back({"Q3", "</script> <b>a text that means harm</b>", 1'000'000});
    const std::string page = view_page(record);
    for (const char* outside : {"http://", "https://", "src=", "@import", "url("}) {
        EXPECT_EQ(page.find(outside), std::string::npos) << outside;
    }
    const std::string text = between(page, "id=\"data\">", "</script>");
    const auto data = nlohmann::json::parse(text, nullptr, false);
    ASSERT_FALSE(data.is_discarded());
    EXPECT_EQ(data["violations"][0]["text"], "</script> <b>a text that means harm</b>");
    EXPECT_EQ(data["flights"].size(), record.flights.size() * 6);
    EXPECT_EQ(data["operations"].size(), record.history.operations.size());
    EXPECT_FALSE(record.leads.empty());
    EXPECT_FALSE(record.flights.empty());
    EXPECT_FALSE(data["messages"].empty());
    size_t named = 0;
    for (const RunRecord::Flight& flight : record.flights) named += flight.kind != 0 ? 1 : 0;
    EXPECT_GT(named * 10, record.flights.size() * 5);  // most segments begin a frame
}

RunPlan plan_with(const std::string& lines) {
    return RunPlan::parse("seed 1\nchaos_ms 2000\nweight_send 3\nweight_receive 1\n" + lines).value();
}

TEST(View, faults_are_shown_where_and_when_they_struck) {
    RunPlan plan = plan_with(
        "fault 1 kill at=0.5 for=0.25 a=@leader group=1\n"
        "fault 2 disk_slow at=1 for=60 a=s1 factor=2\n");
    plan.faults.faults.push_back(sim::Fault::parse("3 kill at=3 for=1 a=s2").value());  // after the heal
    plan.aims.push_back({.fault = sim::Fault::parse("4 disk_slow at=0 for=0.1 a=s1").value(),
                         .state = ProtocolState::recovery,
                         .delay = Duration::milliseconds(1)});
    plan.aims[0].fault.a.clear();
    const RunRecord record = record_run(plan);
    const auto faults = nlohmann::json::parse(between(view_page(record), "id=\"data\">", "</script>"))["faults"];
    ASSERT_EQ(faults.size(), 3u) << faults;
    ASSERT_EQ(record.downs.size(), 1u);
    const auto killed = nlohmann::json::array({record.machines[record.downs[0].machine]});
    EXPECT_EQ(faults[0]["a"], killed);
    EXPECT_EQ(faults[0]["target"], "@leader");
    EXPECT_EQ(faults[0]["until"].get<int64_t>() - faults[0]["from"].get<int64_t>(), 250'000);
    EXPECT_EQ(faults[1]["a"], killed);
    EXPECT_EQ(faults[1]["target"], "aimed at recovery");
    EXPECT_EQ(faults[2]["until"], record.result.begun_ns / 1'000 + 2'000'000);
}

constexpr uint64_t fatal_event = 3'000;

RunResult run_into_assertion(const RunPlan& plan, RunOptions options) {
    options.event = [watch = std::move(options.event), count = uint64_t{0}](const sim::EventRecord& event) mutable {
        if (watch) watch(event);
        ++count;
        QUERN_ASSERT_MSG(count < fatal_event, "planted by the test");
    };
    return run(plan, std::move(options));
}

TEST(View, a_run_that_crashes_is_recorded_up_to_the_crash) {
    const RunRecord record = record_run(plan_with(""), run_into_assertion);
    EXPECT_EQ(record.result.events, fatal_event - 1);
    EXPECT_FALSE(record.flights.empty());
    ASSERT_EQ(record.result.violation_count, 1u);
    const Violation& crash = record.result.violations.at(0);
    EXPECT_TRUE(crash.invariant.starts_with("crash view_test.cc:")) << crash.invariant;
    EXPECT_NE(crash.text.find("planted by the test"), std::string::npos) << crash.text;
    EXPECT_EQ(crash.at_ns, record.result.simulated_ns);
}

// The queue "jobs" has ID 5 and then, created again, ID 9. Each has a message 1.
History history_of_two_queues() {
    History history;
    const auto add = [&history](OpKind kind, uint64_t queue_id) -> Operation& {
        Operation& op = history.operations.emplace_back();
        op.client = 3;
        op.ordinal = static_cast<uint32_t>(history.operations.size() - 1);
        op.kind = kind;
        op.queue = "jobs";
        op.invoked_ns = int64_t{op.ordinal} * 10;
        op.returned_ns = op.invoked_ns + 5;
        op.outcome = OpOutcome::ok;
        op.at.queue = QueueId(queue_id);
        return op;
    };
    Operation& batch = add(OpKind::send, 5);
    for (const uint64_t seq : {1u, 2u}) batch.sent.emplace_back().seq = MessageSeq(seq);
    add(OpKind::receive, 5).seen.emplace_back().seq = MessageSeq(2);
    Operation& refused = add(OpKind::send, 0);
    refused.sent.emplace_back().hash = 77;
    refused.outcome = OpOutcome::fail;
    refused.error = ErrorCode::not_found;
    SeenMessage& seen = add(OpKind::receive, 9).seen.emplace_back();
    seen.seq = MessageSeq(1);
    seen.hash = 77;
    return history;
}

TEST(View, a_life_includes_the_refused_send_of_a_message_that_arrived) {
    const std::vector<MessageLife> lives = message_lives(history_of_two_queues());
    ASSERT_EQ(lives.size(), 3u);
    ASSERT_EQ(lives[2].steps.size(), 2u);
    EXPECT_EQ(lives[2].steps[0].what, "send");
    EXPECT_EQ(lives[2].steps[0].note, "refused: not_found");
    EXPECT_EQ(lives[2].steps[1].what, "receive");
}

TEST(View, a_violation_is_traced_to_its_message_only_if_the_text_is_unambiguous) {
    const History history = history_of_two_queues();
    const std::vector<MessageLife> lives = message_lives(history);
    struct Case {
        const char* text;
        std::optional<size_t> message;
        std::optional<size_t> operation;
    };
    const Case cases[] = {
        {"message 1 of queue 5 is lost: accepted by c3#0 send", 0, 0},
        {"group 1 index 7: message 1 of queue 9 was handed out", 2, {}},
        {"message 2 of jobs is there twice", 1, {}},
        {"message 1 of jobs is there twice", {}, {}},
        {"message 1 of group a was overtaken: c3#3 receive", 2, 3},
        {"a wrong size: c3#1 receive", 1, 1},
        {"a wrong size: c3#0 send", {}, 0},
        {"c3#0 send, and then c3#1 receive", 1, 0},
        {"message 2 is a second copy", {}, {}},
        {"message 8 of queue 5, c9#9, c#, message", {}, {}},
    };
    for (const Case& each : cases) {
        const ViolationSubject subject = violation_subject(each.text, history, lives);
        EXPECT_EQ(subject.message, each.message) << each.text;
        EXPECT_EQ(subject.operation, each.operation) << each.text;
    }
}

TEST(View, it_says_when_the_last_replica_dropped_the_message_of_a_violation) {
    const RunFunction blames_first = [](const RunPlan& plan, RunOptions options) {
        RunResult result = run(plan, std::move(options));
        result.violations.push_back({"Q1", "message 1 of q0 is lost", result.simulated_ns});
        return result;
    };
    const RunRecord record = record_run(RunPlan::parse("chaos_ms 1s\nqueues 1\nweight_send 1\n").value(), blames_first);
    std::vector<std::string> holders;
    for (const RunRecord::Word& word : record.words) {
        if (word.text.starts_with("held ")) holders.push_back(word.text);
    }
    EXPECT_EQ(record.watched, 0U);
    ASSERT_GE(holders.size(), 4U);
    EXPECT_EQ(std::ranges::count(holders[2], '('), 3);
    EXPECT_EQ(holders.back(), "held by no running replica");
}

}  // namespace
}  // namespace quern::harness
