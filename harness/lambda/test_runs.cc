#include "harness/lambda/test_runs.h"

#include <fmt/format.h>

#include "harness/consumer/warnings.h"
#include "harness/lambda/finding.h"
#include "harness/lambda/handler.h"
#include "harness/workers/script_problem.h"

namespace quern::harness::lambda {

namespace {

std::optional<Settings> settings_of(const Words& worker) {
    if (!is_worker_command(worker)) return std::nullopt;
    const Result<Settings> settings = parse_worker_command(worker);
    return settings ? std::optional(*settings) : std::nullopt;
}

void override_settings(Settings& settings, const Settings& given) {
    if (!given.queue.empty()) settings.queue = given.queue;
    if (given.batch_size) settings.batch_size = given.batch_size;
    if (given.timeout) settings.timeout = given.timeout;
    settings.ignores_response |= given.ignores_response;
    settings.lenient |= given.lenient;
}

}  // namespace

Result<Words> choose_worker(const TestOptions& options, const Words& given, const Words& saved) {
    const auto refuse = [](std::string why) { return fail(ErrorCode::invalid_argument, std::move(why)); };
    if (!options.enabled && !options.handler && !is_worker_command(saved)) {
        if (options.settings == Settings{}) return given.empty() ? saved : given;
        return refuse("the options for Lambda functions need --lambda or --handler");
    }
    Result<Settings> settings = is_worker_command(saved) ? parse_worker_command(saved) : Settings{};
    if (!settings) return fail(settings.error());
    override_settings(*settings, options.settings);
    if (options.enabled && !given.empty()) settings->handler.clear();
    if (!given.empty() || (options.handler && settings->handler.empty())) settings->command = given;
    if (options.handler || !settings->handler.empty()) {
        const Result<Handler> handler = find_handler(options.handler.value_or(settings->handler));
        if (!handler) return fail(handler.error());
        settings->handler = handler->to_string();
    } else if (settings->command.empty()) {
        return refuse("--lambda needs the runtime's command after --, such as: -- ./bootstrap");
    }
    if (const std::optional<std::string> problem = workers::script_problem(settings->command))
        return refuse("cannot start the function: " + *problem);
    return worker_command(*settings);
}

consumer::Scenario TestRuns::runnable(consumer::Scenario scenario) const {
    std::optional<Settings> settings = settings_of(scenario.worker);
    if (!settings) return scenario;
    // The event source must give up first, since only it can say why.
    settings->start_limit = Duration::milliseconds(command_limit_.to_milliseconds() * 2 / 3);
    scenario.worker = worker_command(*settings);
    scenario.worker.front() = program_;
    return scenario;
}

consumer::RunResult TestRuns::review(const consumer::Scenario& scenario, consumer::RunResult result) {
    const std::optional<Settings> settings = settings_of(scenario.worker);
    if (!settings) return result;
    result.has_event_source = true;
    // Lambda never extends a lease; the function's timeout bounds the work instead.
    std::erase_if(result.warnings,
                  [](const std::string& warning) { return warning.starts_with(consumer::no_heartbeat_warning); });
    for (const consumer::TimelineEntry& entry : result.timeline) {
        const std::optional<Finding> finding = parse_finding(entry.text);
        if (!finding) continue;
        has_findings_ |= finding->kind != Finding::Kind::warning;
        if (finding->kind == Finding::Kind::failure) {
            if (scenario.rules.empty())
                notes_.emplace("", fmt::format("Without any fault, the function failed to process {}.", finding->what));
            continue;
        }
        const std::string text = fmt::format("{}; {}", finding->what, finding->consequence);
        if (finding->kind == Finding::Kind::warning) {
            notes_.emplace(finding->consequence, fmt::format("Warning: {}.", text));
        } else if (result.status == consumer::Status::passed && !settings->lenient) {
            result.status = consumer::Status::failed;
            result.check = finding->consequence;
            result.reason = "faulty response: " + text;
            notes_[finding->consequence].clear();  // the verdict says it
        } else {
            notes_.emplace(finding->consequence, fmt::format("Faulty response: {}.", text));
        }
    }
    has_passed_ |= result.status == consumer::Status::passed;
    return result;
}

void TestRuns::add_notes(std::vector<std::string>& notes) const {
    for (const auto& [cause, note] : notes_) {
        if (!note.empty()) notes.push_back(note);
    }
    if (has_passed_ && !has_findings_) {
        notes.emplace_back(
            "The function never failed a message. If it should have, it swallows errors; if not, send one that it "
            "rejects to test its error handling.");
    }
}

}  // namespace quern::harness::lambda
