#include <signal.h>

#include <algorithm>
#include <cerrno>
#include <cstdio>
#include <cstring>
#include <filesystem>
#include <memory>

#include <fmt/format.h>
#include <CLI/CLI.hpp>

#include "harness/consumer/explore.h"
#include "harness/main/commands.h"
#include "harness/main/lambda_options.h"
#include "harness/main/program_beside.h"
#include "harness/main/topic_options.h"
#include "harness/workers/progress_printer.h"
#include "harness/workers/scenario_runner.h"
#include "harness/workers/test_input.h"
#include "system/cli/typed_options.h"
#include "system/os/process/streams.h"

namespace quern::harness {

namespace {

constexpr const char* test_footer = R"(Example:
  quern-sim test --queue orders --send orders.txt --setup ./reset.sh \
      --state 'sqlite3 payments.db "SELECT * FROM charges"' -- python3 worker.py

Each run starts a fresh cluster, runs --setup, sends the input, runs --produce, starts the
workers and injects faults. When the queues are drained and the workers are idle, it sends
them SIGTERM, waits for them to exit, and runs --check and --state. Workers that exit earlier
are restarted. A failure that skipped time or the early stop may have caused is confirmed by a
run that skips no time and lets the workers run on. A CMD is run by sh in the current directory.

All programs get these variables, and none of your own AWS_* settings or credential files:
  AWS_ENDPOINT_URL, AWS_ENDPOINT_URL_SQS  the simulated endpoint; pass it to an older SDK
  AWS_ENDPOINT_URL_SNS                    the same
  AWS_ACCESS_KEY_ID, AWS_REGION, ...      dummy credentials, us-east-1, AWS_MAX_ATTEMPTS=2
  QUEUE_URL, QUERN_SIM_QUEUE_URL          the first queue that is not a dead-letter queue
  QUERN_SIM_QUEUE_URL_NAME                each queue, such as QUERN_SIM_QUEUE_URL_ORDERS_FIFO
  TOPIC_ARN, QUERN_SIM_TOPIC_ARN          the first topic, if there is one
  QUERN_SIM_TOPIC_ARN_NAME                each topic
  QUERN_SIM_DIR                           an empty directory, removed after the run
  QUERN_SIM_INPUT                         a file with the bodies sent in this run; check against
                                          it, because shrinking removes messages
  QUERN_SIM_URL                           request $QUERN_SIM_URL/point/NAME to mark a fault point
  QUERN_SIM_WORKER                        the worker's number, from 1

A scenario file contains commands, and --replay runs them. Treat it like a script.

Exit status: 0 passed, 1 failed, 2 usage or setup error, 3 inconclusive.)";

struct TestArguments {
    std::vector<std::string> worker;        // after "--"
    std::vector<std::string> loose_worker;  // without "--"
    workers::TestInput input;
    std::optional<std::string> setup;
    std::optional<std::string> produce;
    std::optional<std::string> check;
    std::optional<std::string> state;
    std::optional<uint32_t> worker_count;
    std::optional<Duration> work_limit;
    std::vector<std::string> dependencies;
    std::vector<std::string> rules;
    bool duplicates = false;
    std::string replay_file;
    std::string junit_file;
    consumer::ExploreOptions explore;
    workers::RunLimits limits;
    lambda::TestOptions lambda;
};

Failure wrong_test_usage(std::string text) { return fail(ErrorCode::invalid_argument, std::move(text)); }

Result<consumer::Scenario> new_test_scenario(const TestArguments& a) {
    consumer::Scenario scenario;
    scenario.workers = 2;
    if (a.worker.empty() && a.loose_worker.empty() && !a.lambda.enabled && !a.lambda.handler)
        return wrong_test_usage("give the worker's command after --, such as: -- python3 worker.py");
    if (a.input.sends.empty() && a.input.publishes.empty() && !a.produce && !a.setup)
        return wrong_test_usage("the workers need messages: give --send FILE, --publish FILE or --produce CMD");
    if (Result<void> added = workers::add_input(a.input, scenario); !added) return fail(added.error());
    return scenario;
}

// Options that are given with --replay replace what the file has.
Result<consumer::Scenario> test_scenario(const TestArguments& a) {
    if (!a.worker.empty() && !a.loose_worker.empty()) {
        return wrong_test_usage(fmt::format("unexpected '{}' before --; quote a CMD that has several words",
                                            printable(a.loose_worker.front())));
    }
    Result<consumer::Scenario> scenario =
        a.replay_file.empty() ? new_test_scenario(a) : consumer::read_scenario(a.replay_file);
    if (!scenario) return scenario;
    const auto worker = lambda::choose_worker(a.lambda, a.worker.empty() ? a.loose_worker : a.worker, scenario->worker);
    if (!worker) return fail(worker.error());
    scenario->worker = *worker;
    scenario->setup = a.setup.value_or(scenario->setup);
    scenario->produce = a.produce.value_or(scenario->produce);
    scenario->check = a.check.value_or(scenario->check);
    scenario->state = a.state.value_or(scenario->state);
    scenario->duplicates |= a.duplicates;
    scenario->workers = a.worker_count.value_or(scenario->workers);
    scenario->work_limit = a.work_limit.value_or(scenario->work_limit);
    for (const std::string& variable : a.dependencies) {
        if (Result<void> added = consumer::add_dependency(*scenario, variable); !added) return fail(added.error());
    }
    if (scenario->worker.empty() || scenario->workers == 0)
        return wrong_test_usage(a.replay_file + " has no workers to start; a C++ test replays its own scenarios");
    if (a.rules.size() > consumer::scenario_rules_max)
        return wrong_test_usage(fmt::format("a scenario may have at most {} rules", consumer::scenario_rules_max));
    for (const std::string& text : a.rules) {
        const Result<consumer::Rule> rule = consumer::parse_rule(text);
        if (!rule) return wrong_test_usage(fmt::format("--rule '{}': {}", printable(text), rule.error().detail));
        if (rule->event == consumer::EventKind::dependency &&
            std::ranges::count(scenario->dependencies, rule->point) == 0)
            return wrong_test_usage(fmt::format("--rule '{}' needs --dependency {}", printable(text), rule->point));
        scenario->rules.push_back(*rule);
        scenario->name = "given-rules";
    }
    return scenario;
}

// The limits are not part of a scenario file.
std::string test_replay_command(const workers::RunLimits& limits, const std::string& path) {
    std::string arguments = "test --replay " + path;
    const auto add = [&](const char* option, Duration workers::RunLimits::*limit) {
        if (limits.*limit == workers::RunLimits().*limit) return;
        arguments += fmt::format(" {} {}", option, typed_duration((limits.*limit).to_milliseconds()));
    };
    add("--command-limit", &workers::RunLimits::command);
    add("--stop-limit", &workers::RunLimits::stop);
    add("--settle-limit", &workers::RunLimits::settle);
    if (limits.allows_remote) arguments += " --allow-remote";
    if (!limits.confirms) arguments += " --no-confirm";
    return own_command(arguments);
}

// Finds an unwritable path before the test has taken its time. Says why on stderr if it returns false.
bool create_junit_file(const TestArguments& a) {
    std::error_code ignored;
    if (std::filesystem::equivalent(a.junit_file, a.replay_file, ignored)) {
        std::fprintf(stderr, "%s is the scenario; give another file for --junit\n", a.junit_file.c_str());
        return false;
    }
    std::filesystem::create_directories(std::filesystem::path(a.junit_file).parent_path(), ignored);
    return write_text_file(a.junit_file, "");
}

// Returns false if a report could not be written.
bool write_test_reports(const TestArguments& a, const consumer::Report& report) {
    const bool saved = a.junit_file.empty() || write_text_file(a.junit_file, report.to_junit());
    const std::string text = report.to_text();
    std::FILE* stream = report.status == consumer::Status::setup_error ? stderr : stdout;
    if (std::fwrite(text.data(), 1, text.size(), stream) == text.size() && std::fflush(stream) == 0) return saved;
    std::fprintf(stderr, "cannot write the report to standard output: %s\n", std::strerror(errno));
    return false;
}

int refuse_test(const Error& error) {
    std::fprintf(stderr, "%s\n", error.detail.c_str());
    return exit_usage;
}

int test_consumer(const TestArguments& a) {
    os::reserve_standard_descriptors();
    const Result<consumer::Scenario> scenario = test_scenario(a);
    if (!scenario) return refuse_test(scenario.error());
    if (!a.junit_file.empty() && !create_junit_file(a)) return exit_usage;
    const Result<std::unique_ptr<os::OsEnv>> env = os::OsEnv::open({});
    if (!env) return refuse_test(env.error());
    workers::ProgressPrinter printer((*env)->env().clock);
    workers::RunLimits limits = a.limits;
    limits.learns_work_limit = !a.work_limit;
    workers::ScenarioRunner runner(
        **env, limits,
        [&](std::string_view activity) {
            printer.show_activity(activity);
            if (printer.reader_gone()) runner.interrupt(SIGPIPE);
        },
        [&printer](const std::string& line) {
            printer.show({consumer::Progress::Kind::failure, line});
        });
    const Duration settle = gateway::raised_settle_limit(limits.settle, scenario->work_limit);
    if (settle != limits.settle && limits.settle != workers::RunLimits().settle) {
        std::fprintf(stderr, "--settle-limit is raised to %s, five times --work-limit.\n",
                     typed_duration(settle.to_milliseconds()).c_str());
    }
    if (const Result<void> listening = runner.listen(); !listening) return refuse_test(listening.error());

    consumer::ExploreOptions options = a.explore;
    options.replay_command = [&a](const std::string& path) { return test_replay_command(a.limits, path); };
    if (limits.confirms) options.confirm_next = [&runner] { runner.confirm_next(); };
    lambda::TestRuns runs(this_program(), a.limits.command);
    const auto run = [&](const consumer::Scenario& next) { return runs.review(next, runner.run(runs.runnable(next))); };
    const auto show = [&printer](const consumer::Progress& progress) { printer.show(progress); };
    consumer::Report report = a.replay_file.empty() && a.rules.empty()
                                  ? consumer::explore(options, *scenario, run, show)
                                  : consumer::replay(options, *scenario, a.replay_file, run, show);
    printer.clear();
    for (const std::string& note : runner.notes()) report.notes.push_back(note);
    runs.add_notes(report.notes);
    if (scenario->check.empty() && scenario->state.empty() && report.status == consumer::Status::passed)
        report.notes.emplace_back("Without --state or --check, a pass shows only that the queues were drained.");
    const bool written = write_test_reports(a, report);
    if (report.status == consumer::Status::interrupted) return 128 + runner.interrupting_signal();
    return written || report.exit_status() != 0 ? report.exit_status() : exit_usage;
}

// `limit` is a Duration or an optional one.
template <typename Limit>
void add_test_limit(CLI::App& command, const std::string& name, Limit& limit, Bounds milliseconds,
                    const std::string& help) {
    const auto set = [&limit](const std::string& digits) { limit = Duration::milliseconds(std::stoll(digits)); };
    cli::rewrite_option(
        command.add_option_function<std::string>(name, set, help)->type_name("DURATION"),
        [milliseconds](const std::string& text) { return cli::plain_digits(parse_duration(text, milliseconds)); });
}

// Takes "N" or "A..B". Returns an error message, or nothing.
std::string choose_test_seeds(const std::string& text, consumer::ExploreOptions& options) {
    const size_t dots = text.find("..");
    const bool range = dots != std::string::npos;
    const Result<uint64_t> first = range ? parse_count(text.substr(0, dots), 1) : uint64_t{1};
    const Result<uint64_t> last = parse_count(range ? text.substr(dots + 2) : text, 0, INT64_MAX);
    if (!first || !last || (range && *first > *last)) return "give a count, or A..B with 0 < A <= B";
    options.first_seed = *first;
    options.seeds = *last + 1 - *first;
    return "";
}

// Returns the options that a scenario file replaces.
std::vector<CLI::Option*> add_test_input_options(CLI::App& command, workers::TestInput& input) {
    CLI::Option* queue =
        command.add_option("--queue", input.queues, "create this queue; NAME.fifo is a FIFO queue; may be repeated");
    queue->allow_extra_args(false)->option_text("NAME");
    CLI::Option* file = command.add_option("--queues", input.queues_file,
                                           "create the queues and topics of a file for `quern queue apply`");
    file->option_text("FILE");
    const auto set_visibility = [&input](const std::string& digits) { input.visibility_ms = std::stoll(digits); };
    cli::rewrite_option(command.add_option_function<std::string>("--visibility", set_visibility,
                                                                 "visibility timeout of each --queue, default 30s"),
                        [](const std::string& text) {
                            return cli::plain_digits(parse_duration(text, {0, 12 * 3'600'000}));
                        })
        ->needs(queue)
        ->option_text("DURATION");
    CLI::Option* dead = command.add_option("--dead-letter-queue", input.dead_letter_queue,
                                           "create this dead-letter queue for each --queue");
    dead->needs(queue)->option_text("NAME");
    command.add_option("--max-receives", input.receives_max, "receives before a message is dead-lettered, default 5")
        ->check(CLI::Range(1, 1000))
        ->needs(dead)
        ->option_text("N");
    CLI::Option* topic = add_topic_options(command, input.topics);
    CLI::Option* send = command.add_option("--send", input.sends,
                                           "send each line as a message, by default to the first queue; for a FIFO "
                                           "queue a line may be GROUP<tab>BODY; may be repeated");
    send->allow_extra_args(false)->option_text("[QUEUE=]FILE");
    CLI::Option* publish =
        command.add_option("--publish", input.publishes, "like --send, but to a topic, by default the first");
    publish->allow_extra_args(false)->option_text("[TOPIC=]FILE");
    return {queue, file, topic, send, publish};
}

void add_test_program_options(CLI::App& command, TestArguments& a) {
    command.add_option("worker", a.loose_worker, "the worker's command and its arguments, after --")->option_text(" ");
    const auto add_command = [&](const char* name, std::optional<std::string>& text, const char* help) {
        command
            .add_option_function<std::string>(
                name, [&text](const std::string& given) { text = given; }, help)
            ->option_text("CMD");
    };
    add_command("--produce", a.produce, "send messages with this command, as Celery needs");
    add_command("--setup", a.setup, "reset your own state before each run");
    add_command("--state", a.state,
                "print your application's state; each run must end with the lines of a run without faults");
    add_command("--check", a.check, "check the result; if it fails, its last line of output is the reason");
    command
        .add_option("--dependency", a.dependencies,
                    "also inject faults at the workers' calls to the server in this variable, such as DATABASE_URL; "
                    "it holds HOST:PORT or a URL; may be repeated")
        ->allow_extra_args(false)
        ->option_text("NAME");
    command.add_flag("--allow-remote", a.limits.allows_remote, "allow a dependency that is not on loopback");
    command
        .add_option_function<uint32_t>(
            "--workers", [&a](uint32_t count) { a.worker_count = count; }, "copies of the worker, default 2")
        ->check(CLI::Range(1U, consumer::scenario_workers_max))
        ->option_text("N");
    const Bounds bounds{10, 3'600'000};
    add_test_limit(command, "--work-limit", a.work_limit, bounds,
                   "the longest that a worker works on a message without calling SQS; default: 2s, or more if the "
                   "workers need it");
    add_test_limit(command, "--command-limit", a.limits.command, bounds,
                   "time for --setup, --produce, --check, --state and a worker's start, default 30s each");
    add_test_limit(command, "--stop-limit", a.limits.stop, bounds, "time from SIGTERM to SIGKILL, default 10s");
    add_test_limit(command, "--settle-limit", a.limits.settle, bounds,
                   "real time without progress after which a message is stuck, default 15s");
    command.add_flag_callback(
        "--no-confirm", [&a] { a.limits.confirms = false; },
        "report a failure without repeating it in real time; this may blame a correct worker");
}

void add_test_search_options(CLI::App& command, consumer::ExploreOptions& options) {
    add_test_limit(command, "--time-limit", options.time_limit, {0, int64_t{365} * 86'400'000},
                   "start no random scenario after this long, default 60s; no default with --seeds");
    command.add_option("--seeds", "run N random scenarios, or those of the seeds A to B")
        ->check([&options](const std::string& text) { return choose_test_seeds(text, options); })
        ->option_text("N|A..B");
    command
        .add_option("--scenarios", options.directory,
                    "failures are saved here, and run first next time; default quern-scenarios")
        ->option_text("DIR");
    command.add_flag_callback(
        "--no-shrink", [&options] { options.shrink_limit = Duration::zero(); }, "do not shrink a failure");
}

}  // namespace

std::vector<std::string> take_worker_command(int& argc, char** argv) {
    if (argc < 2 || std::string_view(argv[1]) != "test") return {};
    char** const end = argv + argc;
    char** const dashes = std::find(argv, end, std::string_view("--"));
    if (dashes == end) return {};
    argc = static_cast<int>(dashes - argv);
    return {dashes + 1, end};
}

void add_test_command(CLI::App& app, Command& chosen, std::vector<std::string> worker) {
    auto a = std::make_shared<TestArguments>();
    a->worker = std::move(worker);
    CLI::App* command =
        app.add_subcommand("test", "Test your own SQS consumer under crashes, expired leases and errors");
    command->footer(test_footer);
    const std::vector<CLI::Option*> input = add_test_input_options(*command, a->input);
    add_test_program_options(*command, *a);
    add_test_search_options(*command, a->explore);
    command->add_flag("--duplicates", a->duplicates, "also send an input twice, as a producer that retries does");
    command->add_flag("--hangs", a->explore.hangs,
                      "also leave calls unanswered; each takes the worker's timeout in real time");
    add_lambda_options(*command, a->lambda);
    CLI::Option* rule = command->add_option("--rule", a->rules,
                                            "run only a scenario with this rule, such as 'on delete orders/1 before: "
                                            "kill'; may be repeated");
    rule->allow_extra_args(false)->option_text("RULE");
    CLI::Option* replay = command->add_option("--replay", a->replay_file,
                                              "run a saved scenario, including the commands in it; commands given here "
                                              "replace them");
    replay->excludes(rule)->option_text("FILE");
    for (CLI::Option* option : input) replay->excludes(option);
    command->add_option("--repeat", a->explore.replays, "run the scenario of --replay or --rule this many times")
        ->check(CLI::Range(1, 10'000))
        ->option_text("N");
    command->add_option("--junit", a->junit_file, "write a JUnit report")->option_text("FILE");
    command->callback([a, &chosen] { chosen = [a] { return test_consumer(*a); }; });
}

}  // namespace quern::harness
