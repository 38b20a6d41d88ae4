// Tests that the workload generates valid operations, and that its features really occur in a run.
#include <gtest/gtest.h>

#include <set>

#include "harness/plan/switches.h"
#include "harness/run/runner.h"
#include "harness/workload/queues.h"
#include "harness/workload/texts.h"
#include "system/metadata/validate.h"
#include "system/queue/label.h"
#include "system/wire/characters.h"
#include "system/wire/last_error_text.h"
#include "system/wire/message_attributes.h"

namespace quern::harness {
namespace {

TEST(Workload, feature_arguments_are_printed_and_parsed) {
    for (const std::string arguments : {
             "send queue=q-a.fifo body=12,group=2,dedup=7,attributes=3,same=4 protocol=sqs_json variant=99",
             "send queue=0 body=20,delay=5,priority=2",
             "send queue=0 body=none",
             "receive queue=q-b.fifo max=1 wait=0 visibility=-1 attempt=5",
             "change_visibility queue=0 receipt=8.0,visibility=0,error=2",
             "status queue=q-dead explain=0",
             "create_queue queue=1 defaults=1 dead_letter_queue=q-dead receives_max=2 tag=1:7 tag=2",
             "set_attributes queue=1 dead_letter_queue=none paused=3",
             "add_permission queue=0 label=2 protocol=sqs_query",
             "list_queues max=2 prefix=q- after=q-dead",
             "redrive queue=q-dead.fifo to=q-a.fifo rate=10",
             "cancel_redrive queue=q-dead id=3",
         }) {
        const std::string line = "c1#2 at=3.000000000 " + arguments;
        const Result<PlannedOperation> op = PlannedOperation::parse(line);
        ASSERT_TRUE(op.has_value()) << line << ": " << op.error().to_string();
        EXPECT_EQ(op->to_string(), line);
    }
}

TEST(Workload, wrong_feature_arguments_are_refused) {
    for (const std::string arguments :
         {"purge queue=q-c.fifo", "purge protocol=ftp", "send body=16,same=1", "send body=20,attributes=11",
          "send body=20,priority=32", "send body=20,colour=1", "set_attributes pause=1", "tag tag=a", "redrive to="}) {
        EXPECT_FALSE(PlannedOperation::parse("c1#2 at=3 " + arguments).has_value()) << arguments;
    }
}

TEST(Workload, an_operation_can_set_every_queue_attribute) {
    for (const metadata::AttributeInfo& info : metadata::attribute_table()) {
        const auto op = PlannedOperation::parse("c1#2 at=3 set_attributes " + std::string(info.name) + "=1");
        ASSERT_TRUE(op.has_value()) << info.name;
        QueueSettings settings;
        EXPECT_EQ(settings.apply(op->settings), info.bit);
        EXPECT_EQ(info.get(settings.attributes), 1);
    }
}

TEST(Workload, texts_are_valid_and_reach_their_limits) {
    for (uint32_t number = 1; number <= 40; ++number) {
        EXPECT_TRUE(queue::is_label_id(id_text('g', number))) << number;
        EXPECT_TRUE(metadata::validate_tags({{tag_key_text(number), tag_value_text(number)}})) << number;
        EXPECT_EQ(wire::as_last_error(error_text(number)), error_text(number));
    }
    EXPECT_EQ(id_text('g', 6).size(), limits::label_id_bytes_max);
    EXPECT_EQ(tag_key_text(6).size(), limits::tag_key_bytes_max);
    EXPECT_EQ(tag_value_text(6).size(), limits::tag_value_bytes_max);
}

TEST(Workload, a_body_is_text_and_announces_its_attributes) {
    for (uint32_t size = unique_message_bytes; size < 300; ++size) {
        const uint32_t count = size % (planned_attributes_max + 1);
        const std::string body = body_text(header_text({3, size, 1, count}), size);
        ASSERT_EQ(body.size(), size);
        EXPECT_TRUE(wire::is_text(body)) << body;
        const auto attributes = wire::decode_message_attributes(attributes_text(body, size));
        ASSERT_TRUE(attributes.has_value());
        EXPECT_EQ(attributes->user.size(), count);
    }
}

RunPlan plan_with_every_feature() {
    RunPlan plan;
    plan.sqs_json = plan.sqs_query = plan.fifo = plan.tenants = plan.priorities = plan.dead_letters = 1;
    plan.pauses = plan.message_attributes = plan.size_limits = plan.partitions = plan.subscriptions = plan.probes = 1;
    plan.queues = 2;
    plan.think_ms = 40;
    plan.chaos_ms = 15'000;
    plan.body_bytes_max = 200;
    plan.visibility_ms_max = 1'000;
    plan.wait_ms_max = plan.delay_ms_max = 500;
    use_default_workload(plan);
    for (size_t kind = 0; kind < op_kind_count; ++kind) {
        if (kind >= static_cast<size_t>(OpKind::redrive)) plan.weights[kind] = 12;
    }
    plan.weights[static_cast<size_t>(OpKind::change_members)] = 0;
    return plan;
}

TEST(Workload, usual_settings_are_valid_with_any_seed) {
    RunPlan plan = plan_with_every_feature();
    plan.queues = 3;
    for (plan.seed = 1; plan.seed < 100; ++plan.seed) {
        plan.short_retention = static_cast<int64_t>(plan.seed % 2);
        for (const uint64_t queue : workload_queues(plan)) {
            const QueueSettings settings = usual_settings(plan, queue);
            const metadata::QueuePolicies policies{settings.dead_letter_queue ? queue_name(*settings.dead_letter_queue)
                                                                              : ""};
            EXPECT_TRUE(metadata::validate_attributes(settings.attributes)) << plan.seed;
            EXPECT_TRUE(metadata::validate_kind(queue_name(queue), settings.attributes, policies)) << plan.seed;
        }
    }
}

TEST(Workload, clients_spread_calls_max_over_the_run) {
    const RunPlan plan =
        RunPlan::parse("clients 2\nthink_ms 1\nchaos_ms 4s\ncalls_max 80\nweight_send 1\nplain_queues 1").value();
    std::vector<int> calls_by_second(4);
    RunOptions options;
    options.written = [&](const PlannedOperation& op) {
        ++calls_by_second.at(static_cast<size_t>(op.at_ns / 1'000'000'000));
    };
    EXPECT_EQ(run(plan, std::move(options)).violation_count, 0U);
    EXPECT_EQ(calls_by_second, std::vector<int>(4, 20));
}

// Names the features that a history shows at work.
std::set<std::string> features_at_work(const History& history) {
    std::set<std::string> seen;
    std::set<std::pair<QueueId, MessageSeq>> sent;
    for (const Operation& op : history.operations) {
        if (!op.ok()) continue;
        seen.emplace(protocol_name(op.protocol));
        for (const SentMessage& one : op.sent) {
            if (one.error == ErrorCode::queue_full) seen.insert("full");
            if (one.error == ErrorCode::queue_paused) seen.insert("paused");
            if (one.error == ErrorCode::ok && !sent.emplace(op.at.queue, one.seq).second) seen.insert("duplicate");
        }
        for (const SeenMessage& one : op.seen) {
            if (!one.from_queue.empty()) seen.insert("dead letter");
            if (one.priority > 0) seen.insert("priority");
            if (!one.group_id.empty()) seen.insert(op.queue.ends_with(".fifo") ? "group" : "tenant");
        }
        for (const RedriveInfo& redrive : op.redrives) {
            if (redrive.moved > 0) seen.insert("redriven");
        }
        if (!op.after.empty()) seen.insert("next page");
    }
    return seen;
}

TEST(Workload, every_feature_and_protocol_occurs_in_one_run) {
    std::set<std::string> seen;
    std::set<QueueId> partitions;
    RunPlan plan = plan_with_every_feature();
    plan.weights[static_cast<size_t>(OpKind::delete_queue)] = 0;
    RunOptions options;
    options.history = [&](const History& history, const CheckOptions&) {
        seen = features_at_work(history);
        for (const Operation& op : history.operations) {
            if (op.kind == OpKind::send && op.queue == "q0" && op.ok() && op.at.queue) partitions.insert(op.at.queue);
        }
    };
    const RunResult result = run(plan, std::move(options));
    ASSERT_EQ(result.violation_count, 0u) << result.violations.front().text;
    EXPECT_EQ(seen, (std::set<std::string>{"native", "sqs_json", "sqs_query", "full", "paused", "duplicate",
                                           "dead letter", "priority", "group", "tenant", "redriven", "next page"}));
    EXPECT_GT(partitions.size(), 1u);
}

TEST(Workload, generated_operations_survive_their_text_form) {
    RunPlan plan = plan_with_every_feature();
    plan.chaos_ms = 3'000;
    size_t count = 0;
    RunOptions options;
    options.written = [&count](const PlannedOperation& op) {
        ++count;
        const Result<PlannedOperation> parsed = PlannedOperation::parse(op.to_string());
        ASSERT_TRUE(parsed.has_value()) << op.to_string();
        PlannedOperation expected = op;
        // The line leaves out what has no effect.
        for (PlannedReceipt& receipt : expected.receipts) receipt.visibility_ms *= op.kind == OpKind::remove ? 0 : 1;
        if (op.kind == OpKind::list_queues || op.kind == OpKind::grant || op.kind == OpKind::revoke) expected.queue = 0;
        EXPECT_TRUE(*parsed == expected) << op.to_string();
    };
    run(plan, std::move(options));
    EXPECT_GT(count, 200u);
}

}  // namespace
}  // namespace quern::harness
