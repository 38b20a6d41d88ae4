#include "harness/history/history_json.h"

#include <gtest/gtest.h>

#include "harness/run/runner.h"
#include "tests/unit/harness/written_history.h"

namespace quern::harness {
namespace {

const std::string head = "{\"type\":\"history\",\"version\":1}\n";
const std::string end = "{\"type\":\"end\",\"ended_ns\":5,\"drained\":true}\n";

std::string complaint(const std::string& text) {
    const auto file = parse_history(text);
    return file ? "none" : file.error().detail;
}

TEST(HistoryJson, a_run_is_written_and_read_the_same) {
    RunPlan plan = make_plan(9, true);
    plan.chaos_ms = std::min<int64_t>(plan.chaos_ms, 5'000);
    std::string written;
    RunOptions options;
    options.history = [&](const History& history, const CheckOptions& check) {
        written = to_json_lines({history, check});
    };
    run(plan, std::move(options));
    const auto file = parse_history(written);
    ASSERT_TRUE(file.has_value()) << file.error().to_string();
    EXPECT_GT(file->history.operations.size(), 10u);
    EXPECT_EQ(to_json_lines(*file), written);
    Verdict verdict;
    check_history(file->history, file->options, verdict);
    EXPECT_TRUE(verdict.good());
}

TEST(HistoryJson, what_is_judged_survives) {
    WrittenHistory h;
    Operation& sent = h.send(10, "a", 1);
    sent.sent[0].group_id = "g";
    sent.sent[0].dedup_id = "d";
    h.receive(20, "b", 1, 1).seen[0].from_queue = "x";  // other bytes: Q12
    h.change(30, 1, 1, 500);
    h.history.phases = {{"hot", 1, 2, "orders"}};
    h.history.operations[0].policy = {true, 300, 5, "dead"};
    const std::string written = to_json_lines({h.history, {.started_wall_ms = 7, .damage = true}});
    const auto file = parse_history(written);
    ASSERT_TRUE(file.has_value()) << file.error().to_string();
    EXPECT_EQ(to_json_lines(*file), written);
    EXPECT_EQ(file->options.started_wall_ms, 7);
    EXPECT_EQ(file->history.operations[0].policy.dead_letter_queue, "dead");
    Verdict verdict;
    check_history(file->history, {}, verdict);
    EXPECT_TRUE(verdict.names("Q12"));
}

TEST(HistoryJson, every_field_of_sqs_and_management_calls_survives) {
    const std::string text =
        R"({"type":"history","version":1,"clock_slack_ms":1000,"changes_recorded":true,"lists_other_queues":true,)"
        R"("catalogue_may_be_full":true})"
        "\n"
        R"({"type":"op","client":1,"ordinal":0,"kind":"create_queue","protocol":"sqs_query","queue":"q","invoked_ns":1,)"
        R"("outcome":"info","attributes":{"message_bytes_max":1,"queue_messages_max":2,"queue_bytes_max":3,)"
        R"("drop_oldest":true,"visibility_ms":4,"delay_ms":5,"retention_ms":6,"receive_wait_ms":7,)"
        R"("leased_messages_max":8,"partitions":9,"content_deduplication":true,"group_deduplication":true,)"
        R"("priority_levels":2,"paused":3,"receives_max":5},"tags":{"a":"1","b":""},"sqs":{"action":"CreateQueue",)"
        R"("attempts":3,"doubtful":2,"own_delay_ms":9,"status":500,"error":"InternalFailure",)"
        R"("retried_after":"unavailable","violation":"no request id","forgery_accepted":true,)"
        R"("withheld":{"queue":7,"seq":8},"skipped":[7,9]}})"
        "\n"
        R"({"type":"op","client":1,"ordinal":1,"kind":"list_queues","invoked_ns":2,"outcome":"info","prefix":"q",)"
        R"("after":"q0","names":["q1","q2"],"more":true,"label":"p","redrives":[{"id":2,"state":"cancelling",)"
        R"("destination":"d","per_second":3,"moved":4,"to_move":5}]})"
        "\n"
        R"({"type":"op","client":1,"ordinal":2,"kind":"send","queue":"q","invoked_ns":3,"outcome":"info",)"
        R"("sent":[{"hash":"0000000000000001","bytes":1,"body_hash":"0000000000000002","priority":3}]})"
        "\n"
        R"({"type":"op","client":1,"ordinal":3,"kind":"receive","queue":"q","invoked_ns":4,"outcome":"info",)"
        R"("default_wait":true,"attempt_id":"a","seen":[{"seq":1,"hash":"0000000000000001","bytes":1,"sent":0,)"
        R"("from_id":7,"dedup_id":"d","priority":3}]})"
        "\n" +
        end;
    const auto file = parse_history(text);
    ASSERT_TRUE(file.has_value()) << file.error().to_string();
    EXPECT_EQ(to_json_lines(*file), text);
    EXPECT_EQ(file->history.operations[0].attributes.receives_max, 5);
}

TEST(HistoryText, an_sqs_call_shows_its_arguments_action_and_error) {
    Operation op;
    op.kind = OpKind::set_attributes;
    op.queue = "orders";
    op.attribute_mask = mask_of(Attribute::visibility_ms);
    op.returned_ns = 2'000'000;
    op.outcome = OpOutcome::fail;
    op.error = ErrorCode::access_denied;
    EXPECT_EQ(to_string(op), "c0#0 set_attributes orders -> fail access_denied (2 ms)");
    op.protocol = Protocol::sqs_json;
    op.sqs.action = "SetQueueAttributes";
    op.sqs.attempts = 2;
    op.sqs.status = 403;
    op.sqs.error = "AccessDenied";
    EXPECT_EQ(to_string(op),
              "c0#0 set_attributes orders visibility_ms=30000 -> fail access_denied "
              "[sqs_json SetQueueAttributes, 2 attempts, 403 AccessDenied] (2 ms)");
}

TEST(HistoryJson, unknown_fields_are_passed_over) {
    EXPECT_EQ(complaint(head +
                        "{\"type\":\"op\",\"kind\":\"purge\",\"queue\":\"q\",\"invoked_ns\":1,"
                        "\"outcome\":\"info\",\"colour\":[1]}\n" +
                        end),
              "none");
}

TEST(HistoryJson, the_line_and_the_reason_are_named) {
    const std::string op = "{\"type\":\"op\",\"kind\":\"purge\",\"queue\":\"q\",\"invoked_ns\":9,";
    EXPECT_EQ(complaint(""), "there is no line");
    EXPECT_EQ(complaint("hello\n"), "line 1: not a JSON object");
    EXPECT_NE(complaint(end).find("line 1: the first line is"), std::string::npos);
    EXPECT_NE(complaint(head).find("the file is cut"), std::string::npos);
    EXPECT_NE(complaint(head + end + end).find("line 3: something follows the end"), std::string::npos);
    EXPECT_NE(complaint(head + op + "\"outcome\":\"fine\"}\n" + end).find("line 2: outcome"), std::string::npos);
    EXPECT_NE(complaint(head + op + "\"outcome\":\"ok\"}\n" + end).find("without returned_ns"), std::string::npos);
    EXPECT_NE(complaint(head + op + "\"returned_ns\":3,\"outcome\":\"ok\"}\n" + end).find("before invoked"),
              std::string::npos);
    EXPECT_NE(complaint(head + op + "\"outcome\":\"info\",\"client\":-1}\n" + end).find("client: a number"),
              std::string::npos);
    EXPECT_NE(complaint(head + op + "\"outcome\":\"info\",\"client\":1e30}\n" + end).find("client: a number"),
              std::string::npos);
    EXPECT_NE(complaint(head + op + "\"outcome\":\"info\",\"seen\":[]}\n" + end), "");
    EXPECT_NE(complaint(head + op + "\"outcome\":\"info\",\"sent\":[{}]}\n" + end).find("hash"), std::string::npos);
    EXPECT_NE(complaint(head + std::string(history_line_bytes_max + 1, ' ') + "\n").find("line 2: longer"),
              std::string::npos);
}

TEST(HistoryJson, an_altered_receipt_may_name_any_queue) {
    HistoryFile file;
    Operation op;
    op.kind = OpKind::remove;
    op.queue = "orders";
    op.returned_ns = 5;
    op.receipts.push_back({{QueueId(UINT64_MAX), MessageSeq(UINT64_MAX), LeaseEpoch(7)}, false, 0, {}});
    file.history.operations.push_back(op);
    const auto read = parse_history(to_json_lines(file));
    ASSERT_TRUE(read) << read.error().detail;
    const queue::Receipt& receipt = read->history.operations.at(0).receipts.at(0).receipt;
    EXPECT_EQ(receipt.queue.value, UINT64_MAX);
    EXPECT_EQ(receipt.seq.value, UINT64_MAX);
}

}  // namespace
}  // namespace quern::harness
