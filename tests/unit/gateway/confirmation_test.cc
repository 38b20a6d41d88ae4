// Tests when a failure counts, against models of workers that the shortcuts of a fast run would wrong.
#include "harness/workers/confirmation.h"

#include <gtest/gtest.h>

#include "harness/workers/state_difference.h"

namespace quern::harness::workers {
namespace {

using consumer::Status;
using gateway::Patience;

class Confirming : public testing::Test {
protected:
    static Attempt outcome(bool passes, Duration skipped = Duration::zero()) {
        return {{.status = passes ? Status::passed : Status::failed, .reason = "lost", .fired = {true}},
                {.skipped = skipped, .skips = {{{"orders", 1}, skipped}}}};
    }
    consumer::RunResult run(const std::string& rules = "") {
        return confirmation.run(
            {.state = state, .dependencies = dependencies, .rules = consumer::parse_rules(rules).value()});
    }

    // The model is not asked about runs without faults.
    void pass_without_faults() {
        const auto model = std::exchange(worker, [](const auto&, const auto&) { return Attempt{}; });
        ASSERT_EQ(run().status, Status::passed);
        worker = model;
        runs.clear();
    }

    std::function<Attempt(const consumer::Scenario&, const Patience&)> worker;
    std::string state;
    std::vector<std::string> dependencies;
    std::vector<Patience> runs;
    Confirmation confirmation{{},
                              [this](const consumer::Scenario& scenario, const Patience& patience) {
                                  runs.push_back(patience);
                                  return worker(scenario, patience);
                              },
                              [](const std::string&) {}};
    const std::string crash = "on delete before: kill";
};

TEST_F(Confirming, the_wait_that_an_outbox_needs_is_kept) {
    worker = [](const auto&, const Patience& patience) { return outcome(patience.linger >= Duration::seconds(5)); };
    EXPECT_EQ(run().status, Status::passed);
    runs.clear();
    EXPECT_EQ(run(crash).status, Status::passed);
    ASSERT_EQ(runs.size(), 1U);
    EXPECT_LT(runs[0].linger, Duration::seconds(6));
}

TEST_F(Confirming, a_lock_that_expires_with_the_lease_is_not_blamed) {
    const Duration lease = Duration::seconds(30);
    worker = [&](const auto&, const Patience& patience) { return outcome(patience.real_wait > lease, lease); };
    pass_without_faults();
    EXPECT_EQ(run(crash).status, Status::passed);
    EXPECT_EQ(confirmation.notes().size(), 1U);
}

TEST_F(Confirming, only_the_first_failure_waits) {
    worker = [](const auto&, const auto&) { return outcome(false, Duration::seconds(30)); };
    pass_without_faults();
    EXPECT_EQ(run(crash).status, Status::failed);
    EXPECT_EQ(run(crash).status, Status::failed);
    ASSERT_EQ(runs.size(), 3U);
    EXPECT_GT(runs[1].linger, Duration::seconds(10));
    EXPECT_EQ(runs[2].real_wait, Duration::zero());
}

TEST_F(Confirming, a_later_failure_is_confirmed_on_request) {
    worker = [](const auto&, const auto&) { return outcome(false, Duration::seconds(30)); };
    pass_without_faults();
    EXPECT_EQ(run(crash).status, Status::failed);
    worker = [](const auto&, const Patience& patience) {
        return outcome(patience.real_wait > Duration::zero(), Duration::seconds(30));
    };
    confirmation.confirm_next();
    EXPECT_EQ(run(crash).status, Status::passed);
    EXPECT_EQ(run(crash).status, Status::failed);
}

TEST_F(Confirming, a_wait_that_is_too_long_is_inconclusive) {
    worker = [](const auto&, const auto&) { return outcome(false, Duration::seconds(300)); };
    const consumer::RunResult result = run(crash);
    EXPECT_EQ(result.status, Status::inconclusive);
    EXPECT_NE(result.reason.find("orders/1 returns (5m) is too long"), std::string::npos) << result.reason;
}

TEST_F(Confirming, a_lock_that_outlasts_the_wait_is_inconclusive_and_waited_for_once) {
    worker = [](const consumer::Scenario& scenario, const auto&) {
        if (scenario.rules.empty()) return Attempt{};
        Attempt made = outcome(false, Duration::seconds(45));
        made.result.check = gateway::stuck_check;
        made.observed.unfinished = {{"orders", 1}};
        return made;
    };
    EXPECT_NE(run(crash).reason.find("still unfinished after 1m of real time"), std::string::npos);
    runs.clear();
    EXPECT_EQ(run(crash).status, Status::inconclusive);
    EXPECT_EQ(runs.size(), 1U);
}

TEST_F(Confirming, a_race_gets_further_chances) {
    worker = [this](const auto&, const auto&) { return outcome(runs.size() == 2); };
    pass_without_faults();
    EXPECT_EQ(run("on receive after: overlap").status, Status::failed);
    EXPECT_EQ(runs.size(), 3U);
}

TEST_F(Confirming, a_delayed_signal_gets_further_chances) {
    worker = [this](const auto&, const auto&) { return outcome(runs.size() == 2 || runs.size() == 3); };
    pass_without_faults();
    EXPECT_EQ(run("on receive after: kill delay=50ms").status, Status::failed);
}

TEST_F(Confirming, a_run_in_which_the_fault_does_not_fire_is_no_evidence) {
    worker = [](const auto&, const Patience& patience) {
        return patience.real_wait > Duration::zero() ? Attempt{} : outcome(false);
    };
    pass_without_faults();
    const consumer::RunResult result = run(crash);
    EXPECT_EQ(result.status, Status::inconclusive);
    EXPECT_EQ(result.reason, "lost; this could not be confirmed, because the fault did not fire again");
}

TEST_F(Confirming, background_work_gets_the_time_to_recover_from_a_fault) {
    worker = [](const consumer::Scenario& scenario, const Patience& patience) {
        return outcome(patience.linger >= Duration::seconds(scenario.rules.empty() ? 1 : 30));
    };
    EXPECT_EQ(run().status, Status::passed);
    EXPECT_EQ(run(crash).status, Status::passed);
}

TEST_F(Confirming, workers_that_fail_only_through_the_relay_are_not_blamed) {
    dependencies = {"DB"};
    worker = [](const auto&, const Patience& patience) { return outcome(patience.bypasses_relay); };
    const consumer::RunResult result = run(crash);
    EXPECT_EQ(result.status, Status::inconclusive);
    EXPECT_NE(result.details.find("sslmode=require"), std::string::npos);
}

TEST_F(Confirming, workers_that_fail_without_the_relay_too_are_blamed) {
    dependencies = {"DB"};
    worker = [](const auto&, const auto&) { return outcome(false); };
    EXPECT_EQ(run().status, Status::failed);
}

TEST_F(Confirming, workers_that_swallow_the_errors_of_the_relay_do_not_pass) {
    state = "cat";
    dependencies = {"DB"};
    worker = [](const auto&, const Patience& patience) { return Attempt{.state = patience.bypasses_relay ? "a" : ""}; };
    EXPECT_EQ(run().status, Status::inconclusive);
}

TEST_F(Confirming, late_input_saves_the_second_long_wait) {
    state = "cat";
    bool has_late_input = false;
    worker = [&](const consumer::Scenario& scenario, const auto&) {
        return Attempt{.observed = {.has_late_input = has_late_input}, .state = scenario.rules.empty() ? "a" : "b"};
    };
    const auto long_waits = [this] {
        Confirmation fresh = confirmation;
        runs.clear();
        EXPECT_EQ(fresh.run({.state = state, .rules = consumer::parse_rules(crash).value()}).status, Status::failed);
        return std::ranges::count_if(runs, [](const Patience& one) { return one.linger > Duration::seconds(10); });
    };
    EXPECT_EQ(long_waits(), 2);
    has_late_input = true;
    EXPECT_EQ(long_waits(), 1);
}

TEST(StateRenumbering, only_a_column_that_counts_the_rows_is_taken_for_a_sequence) {
    const std::string rows = "1|ada|10\n2|bob|20\ntotal 30\n";
    EXPECT_EQ(find_renumbering(rows, "3|ada|10\n2|bob|20\ntotal 30\n"), Renumbering::gaps);
    EXPECT_EQ(find_renumbering(rows, "2|ada|10\n1|bob|20\ntotal 30\n"), Renumbering::reordered);
    EXPECT_EQ(find_renumbering("  8 | a\n  9 | b", " 10 | a\n  9 | b"), Renumbering::gaps);
    for (const char* wrong : {"3|ada|20\n2|bob|20\ntotal 30", "3|ada|10\n2|bob|20\ntotal 40", "2|bob|20\ntotal 30",
                              "2|ada|10\n2|bob|20\ntotal 30", "0|ada|10\n2|bob|20\ntotal 30"})
        EXPECT_EQ(find_renumbering(rows, wrong), Renumbering::none) << wrong;
    EXPECT_EQ(find_renumbering("1 a\n1 b", "2 a\n1 b"), Renumbering::none);
    EXPECT_EQ(find_renumbering("1", "2"), Renumbering::none);
}

TEST_F(Confirming, a_long_backoff_is_not_a_dead_poll_loop) {
    worker = [](const auto&, const Patience& patience) {
        Attempt made = outcome(patience.allows_backoff, Duration::seconds(300));
        made.observed.stopped_polling = !patience.allows_backoff;
        return made;
    };
    EXPECT_EQ(run("on delete before: error").status, Status::passed);
}

TEST_F(Confirming, a_dead_poll_loop_is_waited_for_once_if_no_time_was_skipped) {
    worker = [](const auto&, const auto&) {
        Attempt made = outcome(false);
        made.observed.stopped_polling = true;
        return made;
    };
    pass_without_faults();
    EXPECT_EQ(run("on delete before: error").status, Status::failed);
    EXPECT_EQ(run("on delete before: error").status, Status::failed);
    ASSERT_EQ(runs.size(), 2U);
    EXPECT_TRUE(runs[0].allows_backoff);
    EXPECT_FALSE(runs[1].allows_backoff);
}

TEST_F(Confirming, a_dead_poll_loop_after_skipped_time_must_recur_in_real_time) {
    bool stops_in_real_time = false;
    worker = [&](const auto&, const Patience& patience) {
        const bool skips = patience.real_wait == Duration::zero();
        Attempt made = outcome(!skips && !stops_in_real_time, Duration::seconds(skips ? 30 : 0));
        made.result.check = gateway::stuck_check;
        made.observed.stopped_polling = made.result.status == Status::failed;
        return made;
    };
    pass_without_faults();
    EXPECT_EQ(run("on delete before: error").status, Status::passed);
    stops_in_real_time = true;
    runs.clear();
    EXPECT_EQ(run("on delete before: error").status, Status::failed);
    ASSERT_EQ(runs.size(), 2U);
    EXPECT_GT(runs[1].real_wait, Duration::seconds(30));
}

TEST_F(Confirming, a_state_may_change_its_order_but_not_its_lines) {
    state = "cat";
    std::string after_fault = "b\r\na";
    worker = [&](const consumer::Scenario& scenario, const auto&) {
        return Attempt{.state = scenario.rules.empty() ? "a\nb\n" : after_fault};
    };
    EXPECT_EQ(run(crash).status, Status::passed);
    after_fault = "a\nb\na\n";
    const consumer::RunResult result = run(crash);
    EXPECT_EQ(result.status, Status::failed);
    EXPECT_EQ(result.details, "  + a\n");
}

TEST_F(Confirming, a_reference_that_was_stopped_too_early_is_replaced) {
    state = "cat";
    worker = [](const consumer::Scenario& scenario, const Patience& patience) {
        return Attempt{.state = !scenario.rules.empty() || patience.linger > Duration::seconds(8) ? "sent" : ""};
    };
    EXPECT_EQ(run().status, Status::passed);
    EXPECT_EQ(run(crash).status, Status::passed);
}

TEST_F(Confirming, a_state_that_differs_without_faults_is_inconclusive) {
    state = "date";
    worker = [this](const auto&, const auto&) { return Attempt{.state = std::to_string(runs.size())}; };
    const consumer::RunResult result = run();
    EXPECT_EQ(result.status, Status::inconclusive);
    EXPECT_EQ(result.details, "  - 2\n  + 3\n");
}

TEST_F(Confirming, the_work_limit_is_learnt) {
    worker = [](const consumer::Scenario& scenario, const auto&) {
        const Duration work = Duration::seconds(4);
        const bool outlasted = scenario.work_limit <= work;
        return Attempt{{.status = outlasted ? Status::inconclusive : Status::passed},
                       {.work = work, .work_outlasted = outlasted}};
    };
    EXPECT_EQ(run().status, Status::passed);
    EXPECT_EQ(run(crash).status, Status::passed);
    EXPECT_EQ(runs.size(), 3U);
}

}  // namespace
}  // namespace quern::harness::workers
