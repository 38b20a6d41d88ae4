// Tests the order of an exploration, its verdicts, shrinking and replay, against a model of a consumer.
#include <gtest/gtest.h>

#include <algorithm>

#include "harness/consumer/generator.h"
#include "harness/consumer/saved_scenarios.h"
#include "tests/unit/consumer/fake_consumer.h"

namespace quern::harness::consumer {
namespace {

using Explore = WithFakeConsumer;

Counterexample failure_of(const Report& report) {
    EXPECT_EQ(report.exit_status(), 1) << report.to_text();
    return report.failure.value_or(Counterexample());
}

void set_status(RunResult& result, Status status, const std::string& reason) {
    result.status = status;
    result.check = result.reason = reason;
}

TEST_F(Explore, fixed_scenarios_find_and_shrink_each_of_six_bugs) {
    const std::tuple<Bug, const char*, size_t> expected[] = {{Bug::not_idempotent, "crash-before-delete", 1},
                                                             {Bug::deletes_first, "crash-after-delete", 1},
                                                             {Bug::stale_write, "lease-expires", 2},
                                                             {Bug::race, "overlapping-deliveries", 1},
                                                             {Bug::ignores_failed_entry, "failed-send-entry", 1},
                                                             {Bug::stops_polling, "poll-error", 1}};
    for (const auto& [bug, name, messages] : expected) {
        options.directory = root + "/" + name;
        const Counterexample failure = failure_of(explore_with(bug));
        EXPECT_EQ(failure.scenario.name, name);
        EXPECT_EQ(failure.scenario.messages.size(), messages) << name;
        EXPECT_EQ(failure.scenario.rules.size(), 1U) << name;
        EXPECT_EQ(failure.scenario.workers, bug == Bug::race ? 2U : 1U) << name;
        EXPECT_EQ(failure.reproduced, 5U) << name;
        const Scenario saved = read_scenario(failure.file).value();
        EXPECT_TRUE(saved == failure.scenario) << name;
        EXPECT_EQ(replay(options, saved, failure.file, consumer(bug), {}).exit_status(), 1) << name;
        EXPECT_EQ(replay(options, saved, failure.file, consumer(Bug::none), {}).exit_status(), 0) << name;
    }
}

TEST_F(Explore, a_correct_consumer_passes_under_any_dead_letter_limit) {
    options.seeds = 300;
    base.messages.resize(2);
    for (deliveries_max = 0; deliveries_max <= 5; ++deliveries_max) {
        const Report report = explore_with(Bug::none);
        EXPECT_EQ(report.exit_status(), 0) << deliveries_max << report.to_text();
        EXPECT_EQ(report.to_text().find("faults other than poll errors") != std::string::npos, deliveries_max == 1);
    }
    EXPECT_FALSE(std::filesystem::exists(options.directory));
}

TEST_F(Explore, a_shrunk_scenario_that_cannot_be_confirmed_does_not_replace_the_failure) {
    bool confirms = false;
    options.confirm_next = [&confirms] { confirms = true; };
    const RunFunction run = [&](const Scenario& scenario) {
        return consumer(std::exchange(confirms, false) ? Bug::none : Bug::not_idempotent)(scenario);
    };
    const Counterexample failure = failure_of(explore(options, base, run, {}));
    EXPECT_FALSE(failure.shrunk);
    EXPECT_EQ(read_scenario(failure.file).value().messages, base.messages);
}

TEST_F(Explore, a_failure_of_another_check_does_not_confirm_a_shrunk_scenario) {
    bool confirms = false;
    options.confirm_next = [&confirms] { confirms = true; };
    const RunFunction run = [&](const Scenario& scenario) {
        RunResult result = consumer(Bug::not_idempotent)(scenario);
        if (std::exchange(confirms, false)) result.check = "another check";
        return result;
    };
    EXPECT_FALSE(failure_of(explore(options, base, run, {})).shrunk);
}

TEST_F(Explore, a_test_without_time_for_seeds_says_so) {
    options.seeds = 5;
    options.time_limit = Duration::seconds(2);
    EXPECT_NE(explore_with(Bug::none).to_text().find("Not tried: random scenarios"), std::string::npos);
    options.time_limit.reset();
    EXPECT_EQ(explore_with(Bug::none).to_text().find("Not tried: random scenarios"), std::string::npos);
}

TEST_F(Explore, a_function_gets_no_poll_errors_and_on_a_fifo_queue_no_pauses) {
    RunResult fault_free = FakeRun(base, Bug::none, 0).run();
    fault_free.has_event_source = true;
    const auto has = [&](const char* name) {
        return std::ranges::count(Generator(base, fault_free).fixed(), name, &Scenario::name) > 0;
    };
    EXPECT_FALSE(has("poll-error"));
    EXPECT_TRUE(has("lease-expires") && has("overlapping-deliveries"));
    fault_free.queues[0].fifo = true;
    EXPECT_FALSE(has("lease-expires") || has("overlapping-deliveries"));
    EXPECT_TRUE(has("crash-before-delete"));
}

Event call_of(uint32_t message, const char* command, uint32_t nth, const char* target = "") {
    return {.kind = EventKind::dependency,
            .point = "DB",
            .entries = {{{"orders", message}, 1}},
            .command = command,
            .nth = nth,
            .target = target};
}

TEST_F(Explore, calls_with_other_targets_get_their_own_faults) {
    RunResult fault_free = FakeRun(base, Bug::none, 0).run();
    fault_free.events.push_back(call_of(1, "POST", 1, "/email"));
    fault_free.events.push_back(call_of(2, "POST", 1, "/charge"));
    fault_free.events.push_back(call_of(3, "POST", 1, "/charge"));
    std::vector<std::string> names;
    for (const Scenario& scenario : Generator(base, fault_free).fixed()) {
        if (scenario.name.starts_with("error-at-DB")) names.push_back(scenario.name);
    }
    EXPECT_EQ(names, (std::vector<std::string>{"error-at-DB-POST", "error-at-DB-POST-of-message-2"}));
}

TEST_F(Explore, of_too_many_calls_the_writes_get_faults_and_the_rest_are_reported) {
    base.test.clear();
    RunResult fault_free = FakeRun(base, Bug::none, 0).run();
    for (uint32_t nth = 1; nth <= 20; ++nth) {
        fault_free.events.push_back(call_of(1, "SELECT", nth));
        fault_free.events.push_back(call_of(1, "DEALLOCATE", nth));
    }
    fault_free.events.push_back(call_of(1, "INSERT", 1));
    const Generator generator(base, fault_free);
    EXPECT_EQ(std::ranges::count(generator.fixed(), "crash-before-DB-INSERT", &Scenario::name), 1);
    EXPECT_EQ(std::ranges::count(generator.gaps(),
                                 "Not tried, except by random scenarios: faults at 5 further calls to dependencies."),
              1);
}

TEST_F(Explore, seeds_use_every_action_and_both_kinds_of_delivery) {
    options.seeds = 100;
    explore_with(Bug::none);
    std::map<ActionKind, int> actions;
    for (const Scenario& scenario : runs) {
        for (const Rule& rule : scenario.rules) {
            EXPECT_EQ(rule_from(rule.to_string()), rule);
            if (scenario.name.starts_with("seed-")) ++actions[rule.action.kind];
        }
    }
    EXPECT_EQ(actions.size(), 7U);
    EXPECT_EQ(std::ranges::count(runs, Delivery::concurrent, &Scenario::delivery), 50);
    EXPECT_EQ(std::ranges::count(runs, "overlap-at-charged", &Scenario::name), 1);
}

TEST_F(Explore, a_slow_machine_does_not_put_a_signal_before_the_faults_at_calls) {
    const RunResult fault_free{.events = {{EventKind::receive, Phase::after, "", {{{"orders", 1}, 1}}},
                                          {EventKind::send, Phase::before, "", {{{"invoices", 1}}}}},
                               .handling = Duration::milliseconds(100)};
    base.dependencies = {"DB"};
    const std::vector<Scenario> fixed = Generator(base, fault_free, false).fixed();
    EXPECT_EQ(fixed.front().name, "crash-before-send");
    EXPECT_EQ(fixed.back().name, "crash-in-handler");
}

TEST_F(Explore, only_the_last_entry_of_a_fifo_send_fails) {
    const RunResult fault_free{
        .events = {{EventKind::send, Phase::before, "", {{{"a.fifo", 1}}, {{"a.fifo", 2}}}, true}},
        .queues = {{"a.fifo", true}}};
    const Scenario first = Generator(base, fault_free).fixed().at(0);
    EXPECT_EQ(first.rules.at(0).to_string(), "on send a.fifo/2 before: error scope=entry");
}

TEST_F(Explore, a_publish_gets_the_faults_of_a_send) {
    const auto fixed_rules = [this](EventKind kind) {
        RunResult fault_free;
        for (const bool by_producer : {false, true}) {
            for (const Phase phase : {Phase::before, Phase::after}) {
                fault_free.events.push_back({.kind = kind,
                                             .phase = phase,
                                             .entries = {{{"a.fifo", 1}}, {{"a.fifo", 2}}},
                                             .batch = true,
                                             .by_producer = by_producer});
            }
        }
        std::vector<std::string> rules;
        for (Scenario& scenario : Generator(base, fault_free).fixed()) {
            EXPECT_EQ(std::exchange(scenario.rules.at(0).event, EventKind::send), kind);
            rules.push_back(scenario.rules.at(0).to_string());
        }
        return rules;
    };
    EXPECT_EQ(fixed_rules(EventKind::publish).size(), 7U);
    EXPECT_EQ(fixed_rules(EventKind::publish), fixed_rules(EventKind::send));
}

TEST_F(Explore, a_delete_from_the_dead_letter_queue_leaves_deliveries_to_spare) {
    const RunResult fault_free{.events = {{EventKind::remove, Phase::before, "", {{{"orders", 1}, 1}}},
                                          {EventKind::remove, Phase::before, "", {{{"orders", 2}, 3}}}},
                               .queues = {{"orders", false, 2}}};
    EXPECT_EQ(Generator(base, fault_free).fixed().at(0).name, "crash-before-delete");
}

TEST_F(Explore, seeds_end_at_the_time_limit) {
    options.seeds.reset();
    EXPECT_EQ(explore_with(Bug::none).cases.size(), 60U);
    options.time_limit = Duration::zero();
    EXPECT_EQ(explore_with(Bug::none).cases.back().name, "leader-crash");
}

TEST_F(Explore, a_failure_is_saved_and_shown_before_shrinking) {
    size_t saved_messages = 0;
    progress = [&](const Progress& step) {
        if (step.kind != Progress::Kind::failure) return;
        EXPECT_EQ(runs.size(), 2U);
        QUERN_EXPECT_CONTAINS(step.text, "order 1 has 2 charges");
        saved_messages = read_scenario(options.directory + "/crash-before-delete.plan").value().messages.size();
    };
    explore_with(Bug::not_idempotent);
    EXPECT_EQ(saved_messages, 8U);
    EXPECT_EQ(runs.size(), 2U + 3U + 5U);  // finding, shrinking, reproducing
}

TEST_F(Explore, saved_scenarios_run_first_unless_their_commands_differ) {
    const std::string file = failure_of(explore_with(Bug::not_idempotent)).file;
    const Report again = explore_with(Bug::not_idempotent);
    EXPECT_EQ(again.cases.size(), 1U);
    EXPECT_EQ(failure_of(again).file, file);
    const Report fixed = explore_with(Bug::none);
    EXPECT_EQ(fixed.cases.at(0).name + " " + fixed.cases.at(1).name, "crash-before-delete.plan no-faults");
    base.worker = {"another"};
    const Report other = explore_with(Bug::not_idempotent);
    QUERN_EXPECT_CONTAINS(other.to_text(), "Skipped 1 saved scenario");
    EXPECT_EQ(failure_of(other).file, options.directory + "/crash-before-delete-2.plan");
}

TEST_F(Explore, a_saved_scenario_gets_a_raised_work_limit_and_says_that_its_queues_differ) {
    explore_with(Bug::not_idempotent);
    base.work_limit = Duration::seconds(9);
    EXPECT_EQ(explore_with(Bug::not_idempotent).notes.size(), 0U);
    EXPECT_EQ(runs.back().work_limit, base.work_limit);
    base.queues += "visibility = \"1m\"\n";
    QUERN_EXPECT_CONTAINS(explore_with(Bug::not_idempotent).to_text(), "ran with its saved queues");
}

TEST_F(Explore, a_failure_without_faults_keeps_its_input) {
    alter = [](const Scenario&, RunResult& result) { set_status(result, Status::failed, "check.sh"); };
    const Report report = explore_with(Bug::none);
    EXPECT_EQ(failure_of(report).scenario.messages.size(), 8U);
    QUERN_EXPECT_CONTAINS(report.to_text(), "It failed without any fault");
}

TEST_F(Explore, a_damaged_saved_scenario_is_a_setup_error) {
    ASSERT_TRUE(save_file(options.directory + "/a.plan", "quern-scenario 1\nseed x\n").has_value());
    const Report report = explore_with(Bug::none);
    EXPECT_EQ(report.exit_status(), 2);
    QUERN_EXPECT_CONTAINS(report.to_text(), "a.plan:2: seed");
    EXPECT_TRUE(runs.empty());
}

TEST_F(Explore, a_failure_that_cannot_be_saved_is_still_reported) {
    progress = [&](const Progress&) { (void)save_file(options.directory, "a file in the way"); };
    const Report report = explore_with(Bug::not_idempotent);
    EXPECT_EQ(failure_of(report).file, "");
    QUERN_EXPECT_CONTAINS(report.to_text(),
                          "Rule: on delete orders/1 delivery=1 before: kill\nThe scenario was not saved");
}

TEST_F(Explore, a_random_failure_shrinks_to_one_serial_rule) {
    const Generator generator(base, FakeRun(base, Bug::none, 0).run());
    const auto is_large_failure = [](const Scenario& scenario) {
        return scenario.rules.size() >= 3 &&
               FakeRun(scenario, Bug::ignores_failed_entry, 0).run().status == Status::failed;
    };
    uint64_t seed = 2;
    while (seed < 1000 && !is_large_failure(generator.random(seed))) seed += 2;
    options.first_seed = seed;
    alter = [seed](const Scenario& scenario, RunResult& result) {
        if (scenario.seed != seed) set_status(result, Status::passed, "");
    };
    const Scenario shrunk = failure_of(explore_with(Bug::ignores_failed_entry)).scenario;
    EXPECT_EQ(shrunk.delivery, Delivery::serial);
    EXPECT_EQ(shrunk.rules.size(), 1U);
    EXPECT_EQ(shrunk.messages.size(), 1U);
}

TEST_F(Explore, a_check_that_expects_the_whole_input_keeps_it) {
    alter = [](const Scenario& scenario, RunResult& result) {
        if (scenario.messages.size() < 8) set_status(result, Status::failed, "check.sh");
    };
    const Report report = explore_with(Bug::not_idempotent);
    EXPECT_EQ(failure_of(report).scenario.messages.size(), 8U);
    QUERN_EXPECT_CONTAINS(report.to_text(), "No message was removed");
    EXPECT_EQ(explore_with(Bug::none).exit_status(), 0);
}

TEST_F(Explore, a_candidate_must_fail_the_same_check_twice) {
    std::map<std::string, int> attempts;
    alter = [&](const Scenario& scenario, RunResult& result) {
        if (scenario.workers < 3) result.check = "another check";
        if (scenario.messages.size() < 8 && ++attempts[scenario_text(scenario)] > 1) result.status = Status::passed;
    };
    const Scenario shrunk = failure_of(explore_with(Bug::not_idempotent)).scenario;
    EXPECT_EQ(shrunk.messages.size(), 8U);
    EXPECT_EQ(shrunk.workers, 3U);
}

TEST_F(Explore, shrinking_ends_at_its_limit_and_the_rate_is_measured) {
    options.shrink_limit = Duration::seconds(2);
    alter = [&](const Scenario&, RunResult& result) {
        if (runs.size() > 7) result.status = Status::passed;
    };
    const Report report = explore_with(Bug::not_idempotent);
    EXPECT_EQ(runs.size(), 2U + 2U + 5U);
    EXPECT_EQ(failure_of(report).scenario.workers, 3U);
    QUERN_EXPECT_CONTAINS(report.to_text(), "reproduced 3 of 5 times");
}

TEST_F(Explore, a_saved_race_is_repeated_by_its_rate) {
    alter = [&](const Scenario&, RunResult& result) {
        if (runs.size() % 4 != 1) result.status = Status::passed;
    };
    options.shrink_limit = Duration::zero();
    const Scenario saved = read_scenario(failure_of(explore_with(Bug::race)).file).value();
    EXPECT_EQ(saved.reproduced, 1U);
    for (int i = 0; i < 4; ++i) EXPECT_EQ(replay(options, saved, "a.plan", consumer(Bug::race), {}).exit_status(), 1);
    runs.clear();
    EXPECT_EQ(replay(options, saved, "a.plan", consumer(Bug::none), {}).exit_status(), 0);
    EXPECT_EQ(runs.size(), 14U);
}

TEST_F(Explore, each_call_to_a_dependency_gets_each_fault_once) {
    RunResult fault_free;
    for (const uint32_t number : {1U, 2U}) {
        for (const char* command : {"BEGIN", "INSERT", "COMMIT"}) {
            fault_free.events.push_back(
                {EventKind::dependency, Phase::before, "DB", {{{"orders", number}, 1}}, number == 2, 1, command, 1});
        }
    }
    std::map<std::string, std::string> rules;
    for (const Scenario& scenario : Generator(base, fault_free).fixed())
        rules[scenario.name] = scenario.rules[0].to_string();
    EXPECT_EQ(rules.size(), 2U * 7U);
    EXPECT_EQ(rules["lost-response-of-DB-COMMIT"], "on call DB orders/1 delivery=1 command=COMMIT nth=1 after: drop");
    EXPECT_EQ(rules["error-at-DB-INSERT-in-batch"],
              "on call DB orders/2 delivery=1 command=INSERT nth=1 before: error");
}

TEST_F(Explore, a_test_that_shows_nothing_is_inconclusive) {
    alter = [](const Scenario&, RunResult& result) { result.fired.assign(result.fired.size(), false); };
    QUERN_EXPECT_CONTAINS(explore_with(Bug::none).to_text(), "INCONCLUSIVE the check passed, but no fault fired");
    alter = [](const Scenario&, RunResult& result) { set_status(result, Status::inconclusive, "no worker polled"); };
    runs.clear();
    EXPECT_EQ(explore_with(Bug::none).to_text(),
              "INCONCLUSIVE no worker polled\nLast output of worker 1:\n    started\n");
    EXPECT_EQ(runs.size(), 1U);
    alter = {};
    base.messages.clear();
    const Report report = explore_with(Bug::none);
    EXPECT_EQ(report.exit_status(), 3);
    QUERN_EXPECT_CONTAINS(report.reason, "no worker received a message");
}

TEST_F(Explore, an_inconclusive_run_is_repeated_and_does_not_hide_a_failure) {
    alter = [&](const Scenario&, RunResult& result) {
        if (runs.size() == 2) set_status(result, Status::inconclusive, "too slow");
    };
    EXPECT_EQ(explore_with(Bug::none).exit_status(), 0);
    alter = [](const Scenario& scenario, RunResult& result) {
        if (scenario.name == "crash-before-delete") set_status(result, Status::inconclusive, "too slow");
    };
    EXPECT_EQ(explore_with(Bug::none).reason, "crash-before-delete: too slow");
    EXPECT_EQ(explore_with(Bug::deletes_first).exit_status(), 1);
}

TEST_F(Explore, a_replayed_rule_that_does_not_fire_is_inconclusive) {
    base.rules = {rule_from("on delete before: kill"), rule_from("on point gone: kill")};
    const Report report = replay(options, base, "a.plan", consumer(Bug::none), {});
    EXPECT_EQ(report.exit_status(), 3);
    QUERN_EXPECT_CONTAINS(report.reason, "a.plan: the rule 'on point gone: kill' did not fire");
    options.replays = 20;
    QUERN_EXPECT_CONTAINS(replay(options, base, "it's.plan", consumer(Bug::not_idempotent), {}).to_text(),
                          "Reproduced 20 of 20 times.\nReplay: quern-sim test --replay 'it'\\''s.plan'\n");
}

TEST_F(Explore, other_outcomes_end_it_without_blaming_the_consumer) {
    const std::tuple<Status, int, const char*> outcomes[] = {{Status::setup_error, 2, "ERROR shutdown: why\n"},
                                                             {Status::interrupted, 130, "INTERRUPTED after"},
                                                             {Status::quern_bug, 3, "QUERN BUG shutdown: why\n"}};
    for (const auto& [status, exit_status, start] : outcomes) {
        alter = [outcome = status](const Scenario& scenario, RunResult& result) {
            if (scenario.name == "shutdown") set_status(result, outcome, "why");
        };
        const Report report = explore_with(Bug::none);
        EXPECT_EQ(report.exit_status(), exit_status);
        EXPECT_TRUE(report.to_text().starts_with(start)) << report.to_text();
        EXPECT_EQ(runs.back().name, "shutdown");
    }
}

TEST_F(Explore, an_interrupt_while_shrinking_keeps_the_failure) {
    alter = [&](const Scenario&, RunResult& result) {
        if (runs.size() > 2) result.status = Status::interrupted;
    };
    const Report report = explore_with(Bug::not_idempotent);
    EXPECT_EQ(report.exit_status(), 130);
    EXPECT_EQ(runs.size(), 3U);
    QUERN_EXPECT_CONTAINS(report.to_text(), "FAILED crash-before-delete");
    EXPECT_TRUE(read_scenario(options.directory + "/crash-before-delete.plan").has_value());
}

}  // namespace
}  // namespace quern::harness::consumer
