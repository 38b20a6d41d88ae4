// Tests the text of rules and scenario files, and which calls a rule matches.
#include <gtest/gtest.h>
#include <rapidcheck.h>
#include <rapidcheck/gtest.h>

#include "tests/unit/consumer/fake_consumer.h"

namespace quern::harness::consumer {
namespace {

const std::string version_1 = R"(quern-scenario 1
name "crash-before-delete"
check "./check.sh > \"a b\""
worker "python3" "my worker.py" ""
workers 2
work_limit 1500ms
delivery concurrent
seed 18446744073709551615
queues "[[queues]]\n"
queues "name = \"orders\""
message orders/4 "é\x00\xff\r\n# \\" group "g"
on delete orders/4 delivery=1 before: kill
end
)";

std::string error_of(const std::string& text) {
    const Result<Scenario> scenario = parse_scenario(text, "a.plan");
    return scenario ? "accepted" : scenario.error().detail;
}

TEST(RuleText, is_printed_as_it_was_read) {
    for (const std::string line :
         {"on delete orders/4 delivery=1 before: kill", "on receive orders/2 delivery=1 after: expire",
          "on send invoices/1 after: drop attempts=all", "on receive before: error code=throttled attempts=all",
          "on change_visibility jobs.fifo before: error scope=entry", "on point charged orders/1 delivery=2: overlap",
          "on point after: term", "on receive after: term delay=150ms", "on receive before: hang",
          "on delete after: duplicate", "on call DATABASE_URL orders/1 delivery=1 command=COMMIT nth=2 after: drop",
          "on send before before: kill", "on receive after: fault kill a=@leader for=2s"}) {
        EXPECT_EQ(rule_from(" " + line + "  # a \"note: x").to_string(), line);
    }
    const Rule expected{EventKind::send, "", {"invoices", 1}, 0, Phase::after, {ActionKind::drop, true}};
    EXPECT_EQ(rule_from("on send invoices/1 after: drop attempts=all"), expected);
}

TEST(RuleText, mistakes_are_explained) {
    const std::pair<const char*, const char*> mistakes[] = {
        {"on delete orders/1 before kill", "a rule has the form"},
        {"on delete orders/1: kill", "'before' or 'after'"},
        {"on delte before: kill", "delete"},
        {"on delete orders/0 before: kill", "not a queue or a message"},
        {"on delete orders/4294967296 before: kill", "not a queue or a message"},
        {"on delete delivery=0 before: kill", "delivery="},
        {"on delete before: kill attempts=all", "takes no arguments"},
        {"on delete before: drop scope=entry", "attempts=all"},
        {"on receive orders/1 before: kill", "no message yet"},
        {"on send delivery=1 before: kill", "no delivery="},
        {"on send after: error scope=entry", "only before"},
        {"on delete after: overlap", "not redelivered"},
        {"on call before: kill", "'before' or 'after'"},
        {"on call DB before: error scope=entry", "no arguments"},
        {"on delete before: kill delay=1s", "only after a receive"},
        {"on point: kill", "needs a name"},
        {"on point charged after: kill", "no 'before' or 'after'"},
        {"on send after: fault", "needs a kind"},
        {"on send after: fault bit_rot a=s1", "fault kind"},
        {"on send after: fault kill a=s4", "s4"},
        {"on send after: fault kill a=s1 at=1s", "no at="},
        {"on send after: fault kill a=s1 for=2h", "at most 1h"},
    };
    for (const auto& [line, words] : mistakes) {
        const Result<Rule> rule = parse_rule(line);
        ASSERT_FALSE(rule.has_value()) << line;
        QUERN_EXPECT_CONTAINS(rule.error().detail, words);
    }
    QUERN_EXPECT_CONTAINS(parse_rules("# a\r\n\r\non send after: kill\r\nnonsense").error().detail, "line 4: ");
}

TEST(ScenarioFile, version_1_is_read_and_written) {
    const Scenario expected{.name = "crash-before-delete",
                            .worker = {"python3", "my worker.py", ""},
                            .check = "./check.sh > \"a b\"",
                            .queues = "[[queues]]\nname = \"orders\"",
                            .messages = {{{"orders", 4}, std::string("é\0\xff\r\n# \\", 9), "g"}},
                            .workers = 2,
                            .work_limit = Duration::milliseconds(1500),
                            .delivery = Delivery::concurrent,
                            .seed = UINT64_MAX,
                            .rules = {rule_from("on delete orders/4 delivery=1 before: kill")}};
    EXPECT_EQ(scenario_text(expected), version_1);
    EXPECT_TRUE(parse_scenario(version_1, "a.plan").value() == expected);
    std::string from_windows = "\xef\xbb\xbf# a comment\r\n";
    for (const char c : version_1) from_windows += c == '\n' ? "\r\n" : std::string(1, c);
    EXPECT_TRUE(parse_scenario(from_windows, "a.plan").value() == expected);
}

TEST(ScenarioFile, only_new_settings_need_version_2) {
    const Scenario scenario{
        .state = "cat a", .dependencies = {"A", "B"}, .duplicates = true, .reproduced = 3, .reruns = 5};
    const std::string text = scenario_text(scenario);
    EXPECT_TRUE(text.starts_with("quern-scenario 2\n"));
    EXPECT_TRUE(parse_scenario(text, "a.plan").value() == scenario);
    QUERN_EXPECT_CONTAINS(error_of("quern-scenario 2\nreproduced 6/5\nend"), "a rate such as 3/5");
}

TEST(ScenarioFile, publishes_need_version_3) {
    const std::string topic(256, 't');
    for (const Scenario& scenario : {Scenario{.messages = {{{topic, 1}, "body", "group", true}}},
                                     Scenario{.rules = {rule_from("on publish " + topic + "/2 after: kill")}}}) {
        const std::string text = scenario_text(scenario);
        EXPECT_TRUE(text.starts_with("quern-scenario 3\n"));
        EXPECT_TRUE(parse_scenario(text, "a.plan").value() == scenario);
    }
    QUERN_EXPECT_CONTAINS(error_of("quern-scenario 3\npublish t" + topic + "/1 a\nend"), "is not a topic");
    QUERN_EXPECT_CONTAINS(error_of("quern-scenario 3\non publish delivery=1 after: kill\nend"), "has no delivery=");
}

RC_GTEST_PROP(ScenarioFile, keeps_any_bytes_of_a_body, (const std::vector<uint8_t>& bytes)) {
    const Scenario scenario{.messages = {{{"orders", 1}, {bytes.begin(), bytes.end()}}}};
    RC_ASSERT(parse_scenario(scenario_text(scenario), "a.plan").value().messages[0].body == scenario.messages[0].body);
}

TEST(ScenarioFile, every_truncation_is_rejected) {
    for (size_t size = 0; size + 1 < version_1.size(); ++size)
        EXPECT_TRUE(error_of(version_1.substr(0, size)).starts_with("a.plan:")) << size;
}

TEST(ScenarioFile, damage_is_reported_with_its_line) {
    const std::string head = "quern-scenario 1\n";
    QUERN_EXPECT_CONTAINS(error_of("quern-scenario 4\nnew things\n"), "a.plan:1: the file has format version 4");
    QUERN_EXPECT_CONTAINS(error_of("seed 7\nclients 3\n"), "a.plan:1: not a scenario file");
    QUERN_EXPECT_CONTAINS(error_of(head + "\nworkers 65\nend"), "a.plan:3: workers '65' must be");
    QUERN_EXPECT_CONTAINS(error_of(head + "seed 1\nseed 2\nend"), "a.plan:3: seed is given twice");
    QUERN_EXPECT_CONTAINS(error_of(head + "message q/1 a\nmessage q/1 b\nend"), "a.plan:3: q/1 is given twice");
    QUERN_EXPECT_CONTAINS(error_of(head + "message q/1 \"\\xZ1\"\nend"), "a.plan:2: unknown escape");
    QUERN_EXPECT_CONTAINS(error_of(head + "check ./check.sh now\nend"), "a.plan:2: check takes one value");
    QUERN_EXPECT_CONTAINS(error_of(head + "check \"a\\x00\"\nend"), "a.plan:2: check cannot contain a zero byte");
    QUERN_EXPECT_CONTAINS(error_of(head + "end\nseed 1"), "a.plan:3: there is text after 'end'");
    QUERN_EXPECT_CONTAINS(error_of(head + std::string(scenario_bytes_max, '\n')), "larger than 64 MiB");
    std::string many = head;
    for (size_t i = 0; i <= scenario_rules_max; ++i) many += "on send after: kill\n";
    QUERN_EXPECT_CONTAINS(error_of(many + "end"), "a.plan:1002: more than 1000 rules");
}

TEST(RuleMatcher, a_rule_fires_once_for_its_message_delivery_and_phase) {
    Matcher matcher({rule_from("on delete orders/4 delivery=2 before: kill")});
    const auto removal = [](Phase phase, uint32_t delivery) {
        return Event{EventKind::remove, phase, "", {{{"orders", 3}, 2}, {{"other", 4}, 2}, {{"orders", 4}, delivery}}};
    };
    EXPECT_FALSE(matcher.match(removal(Phase::before, 1)));
    EXPECT_FALSE(matcher.match(removal(Phase::after, 2)));
    EXPECT_EQ(matcher.fired(), std::vector<bool>{false});
    EXPECT_EQ(matcher.match(removal(Phase::before, 2)).value_or(Match()).entry, 2U);
    EXPECT_EQ(matcher.fired(), std::vector<bool>{true});
    matcher.retract(0);
    EXPECT_FALSE(matcher.match(removal(Phase::before, 2)));
    EXPECT_EQ(matcher.fired(), std::vector<bool>{false});
}

TEST(RuleMatcher, an_entry_fails_only_in_a_batch) {
    Matcher matcher({rule_from("on send invoices before: error scope=entry")});
    Event send{.kind = EventKind::send, .entries = {{{"invoices", 7}}}};
    EXPECT_FALSE(matcher.match(send));
    send.batch = true;
    EXPECT_TRUE(matcher.match(send));
}

TEST(RuleMatcher, only_the_last_entry_of_a_fifo_send_can_fail) {
    Matcher matcher(
        {rule_from("on send a.fifo/1 before: error scope=entry"), rule_from("on send before: error scope=entry")});
    const Event send{.kind = EventKind::send, .entries = {{{"a.fifo", 1}}, {{"a.fifo", 2}}}, .batch = true};
    EXPECT_EQ(matcher.match(send).value_or(Match()).entry, 1U);
    EXPECT_EQ(matcher.fired(), (std::vector<bool>{false, true}));
}

TEST(RuleMatcher, repeated_polls_are_recorded_once) {
    Matcher matcher;
    for (uint32_t i = 0; i < 100; ++i) matcher.match({.entries = {{{"orders"}}}, .worker = 1 + i % 2});
    EXPECT_EQ(matcher.seen().size(), 2U);
}

}  // namespace
}  // namespace quern::harness::consumer
