// A consumer test's report as JUnit XML, with one test case per scenario.
#include <fmt/format.h>

#include "harness/campaign/junit.h"
#include "harness/consumer/report.h"

namespace quern::harness::consumer {

namespace {

std::string case_details(const std::vector<Rule>& rules, const RunResult& result, const std::string& replay_command) {
    std::string text = result.details;
    for (size_t i = 0; i < rules.size(); ++i)
        text += rules[i].to_string() + (result.fired.at(i) ? "\n" : "  # did not fire\n");
    text += timeline_text(result.timeline);
    for (const ProgramOutput& output : result.output) {
        if (output.text.empty()) continue;
        text += fmt::format("Output of {}:\n{}{}", output.name, output.text, output.text.ends_with('\n') ? "" : "\n");
    }
    return replay_command.empty() ? text : text + "Replay: " + replay_command + "\n";
}

std::string error_type(Status status) {
    if (status == Status::quern_bug) return "QUERN_BUG";
    if (status == Status::interrupted) return "INTERRUPTED";
    return status == Status::inconclusive ? "INCONCLUSIVE" : "SETUP";
}

}  // namespace

std::string Report::to_junit() const {
    JunitSuite suite("quern-sim test");
    bool verdict_shown = status == Status::passed;
    for (size_t i = 0; i < cases.size(); ++i) {
        const Case& ran = cases[i];
        // An exploration ends with the case that failed. Its shrunk form is the one that the saved file replays.
        const bool shrunk = failure && failure->shrunk && i + 1 == cases.size();
        const RunResult& result = shrunk ? failure->result : ran.result;
        const std::string details =
            case_details(shrunk ? failure->scenario.rules : ran.rules, result, ran.replay_command);
        const JunitCase test{i, ran.name, ran.took.ns};
        if (result.status == Status::passed) {
            suite.add_pass(test, details);
        } else if (result.status == Status::failed) {
            suite.add_failure(test, result.check, result.reason, details);
        } else {
            suite.add_error(test, error_type(result.status), result.reason, details);
        }
        verdict_shown = verdict_shown || result.status == status;
    }
    if (!verdict_shown) suite.add_error({cases.size(), "verdict"}, error_type(status), reason);
    return suite.to_xml(took.ns, to_text());
}

}  // namespace quern::harness::consumer
