// Tests the terminal report, the JUnit file and the page with the timeline.
#include <gtest/gtest.h>

#include <cstdlib>

#include "harness/consumer/saved_scenarios.h"
#include "system/os/text_file.h"
#include "tests/paths.h"
#include "tests/unit/consumer/fake_consumer.h"

namespace quern::harness::consumer {
namespace {

using ReportText = WithFakeConsumer;
using ReportJunit = WithFakeConsumer;
using TimelinePage = WithFakeConsumer;

constexpr const char* hostile_text = "</script><b>&\"\x1b[2J\xff";

int shell(const std::string& command) { return std::system(command.c_str()); }
std::string contents(const std::string& path) { return os::read_bounded_file(path, 1 << 24).value(); }

std::string page_in_browser(const std::string& folder, const std::string& page) {
    EXPECT_EQ(shell("chromium --headless --no-sandbox --disable-gpu --host-resolver-rules='MAP * ~NOTFOUND' "
                    "--user-data-dir=" +
                    folder + "/profile --dump-dom file://" + page + " >" + folder + "/dom 2>/dev/null"),
              0);
    return contents(folder + "/dom");
}

TEST_F(ReportText, a_failure_has_its_timeline_rate_and_replay_command) {
    const std::string stem = options.directory + "/crash-after-delete";
    EXPECT_EQ(explore_with(Bug::deletes_first).to_text(),
              "FAILED crash-after-delete: check.sh: order 1 has 0 charges\n"
              "   0.00 worker 1 receives orders/1\n"
              "   0.01 worker 1 deletes orders/1\n"
              "   0.01 worker 1 is hit by kill\n"
              "Last output of worker 1:\n    started\n"
              "Shrunk to 1 message and 1 fault; reproduced 5 of 5 times.\n"
              "Timeline: " +
                  stem + ".html\nReplay: quern-sim test --replay " + stem + ".plan\n");
}

TEST_F(ReportText, a_long_timeline_is_reduced_to_the_messages_of_its_rules) {
    for (uint32_t i = 9; i <= 100; ++i) base.messages.push_back({{"orders", i}, "order"});
    options.shrink_limit = Duration::zero();
    const std::string text = explore_with(Bug::not_idempotent).to_text();
    QUERN_EXPECT_CONTAINS(text, "deletes orders/1\n        (299 other events not shown)\n");
    QUERN_EXPECT_CONTAINS(text, "\nReproduced 5 of 5 times.");
}

TEST_F(ReportText, a_pass_lists_the_faults_that_fired_and_those_that_did_not) {
    options.seeds = 0;
    base.workers = 1;
    alter = [](const Scenario& scenario, RunResult& result) {
        if (scenario.name == "shutdown") result.fired = {false};
    };
    const std::string text = explore_with(Bug::none).to_text();
    EXPECT_TRUE(text.starts_with("PASSED 17 scenarios in 17.0 s\nFaults that fired:\n")) << text;
    QUERN_EXPECT_CONTAINS(text, "      1 kill before delete\n");
    QUERN_EXPECT_CONTAINS(text, "Faults that did not fire:\n      1 term after receive\nNot tried: overlapping");
}

TEST_F(ReportJunit, has_a_case_per_scenario_with_timeline_output_and_replay_command) {
    const std::string xml = explore_with(Bug::deletes_first).to_junit();
    QUERN_EXPECT_CONTAINS(xml, R"(<testsuites tests="3" failures="1" errors="0")");
    QUERN_EXPECT_CONTAINS(xml,
                          R"(<failure type="check.sh" message="check.sh: order 1 has 0 charges">on delete orders/1)");
    QUERN_EXPECT_CONTAINS(xml, "is hit by kill\nOutput of worker 1:\nstarted\nReplay: quern-sim test --replay ");
    base.messages.clear();
    options.directory.clear();
    QUERN_EXPECT_CONTAINS(explore_with(Bug::none).to_junit(),
                          R"(<error type="INCONCLUSIVE" message="no worker received)");
}

TEST_F(ReportJunit, is_valid_for_every_outcome_and_any_output) {
    if (shell("command -v xmllint >/dev/null") != 0) GTEST_SKIP() << "no xmllint here: apt-get install libxml2-utils";
    options.directory.clear();
    const std::string path = root + "/out.xml";
    const std::string validate = "xmllint --quiet --noout --schema '" + std::string(tests::source_folder()) +
                                 "/tests/unit/consumer/junit.xsd' " + path;
    for (const Status status : {Status::passed, Status::failed, Status::inconclusive, Status::setup_error,
                                Status::quern_bug, Status::interrupted}) {
        alter = [status](const Scenario&, RunResult& result) {
            result.status = status;
            result.check = result.reason = result.output[0].text = hostile_text;
        };
        const Report report = explore_with(Bug::none);
        EXPECT_EQ(report.to_text().find('\x1b'), std::string::npos);
        EXPECT_EQ(report.to_junit().find(R"(failures="0" errors="0")") != std::string::npos, status == Status::passed);
        ASSERT_TRUE(save_file(path, report.to_junit()).has_value());
        EXPECT_EQ(shell(validate), 0) << report.to_junit();
    }
}

TEST_F(TimelinePage, is_saved_beside_the_scenario) {
    alter = [](const Scenario&, RunResult& result) { result.output[0].text = hostile_text; };
    explore_with(Bug::not_idempotent);
    const std::string page = contents(options.directory + "/crash-before-delete.html");
    QUERN_EXPECT_CONTAINS(page, "worker 1 is hit by kill");
    EXPECT_EQ(page.find("</script><b>"), std::string::npos);
}

TEST_F(TimelinePage, a_browser_shows_bodies_as_text_and_a_pause_as_one_fault) {
    if (shell("command -v chromium >/dev/null") != 0) GTEST_SKIP() << "no Chromium here: apt-get install chromium";
    alter = [](const Scenario&, RunResult& result) {
        const MessageName order{"orders", 1};
        result.timeline = {{Duration::milliseconds(400), 1, EntryKind::fault, "is paused", {order}},
                           {Duration::milliseconds(30'400), 1, EntryKind::resume, "resumes", {order}}};
        result.bodies[order] = "<b>bold</b>";
    };
    QUERN_EXPECT_CONTAINS(explore_with(Bug::not_idempotent).to_text(), "Body of orders/1: <b>bold</b>\n");
    const std::string dom = page_in_browser(root, options.directory + "/crash-before-delete.html");
    QUERN_EXPECT_CONTAINS(dom, R"("from":400000,"kind":"worker 1 is paused","until":500000)");
    QUERN_EXPECT_CONTAINS(dom, "30.4 s simulated · 1 message · 1 fault<");
    QUERN_EXPECT_CONTAINS(dom, ">30.400 s</time>");
    QUERN_EXPECT_CONTAINS(dom, ">&lt;b&gt;bold&lt;/b&gt;</pre>");
}

TEST_F(TimelinePage, a_browser_shows_the_failure) {
    if (shell("command -v chromium >/dev/null") != 0) GTEST_SKIP() << "no Chromium here: apt-get install chromium";
    explore_with(Bug::not_idempotent);
    const std::string dom = page_in_browser(root, options.directory + "/crash-before-delete.html");
    QUERN_EXPECT_CONTAINS(dom, R"(<h1 id="title">Failed. check.sh: order 1 has 2 charges</h1>)");
    QUERN_EXPECT_CONTAINS(dom, ">worker 1 is hit by kill</b>");
    QUERN_EXPECT_CONTAINS(dom, ">Output of worker 1</summary>");
}

}  // namespace
}  // namespace quern::harness::consumer
