#include "harness/workers/scenario_runner.h"

#include <fmt/format.h>
#include <signal.h>

#include <algorithm>
#include <cstdlib>
#include <list>
#include <utility>

#include "harness/workers/dependencies.h"
#include "harness/workers/run_directory.h"
#include "harness/workers/script_problem.h"
#include "harness/workers/test_input.h"
#include "harness/workers/worker_pool.h"
#include "system/base/duration_text.h"
#include "system/base/quantity.h"
#include "system/os/text_file.h"

namespace quern::harness::workers {

namespace {

using consumer::Status;

// How late a deadline may be noticed. Exits and the gateway's progress are noticed at once.
constexpr Duration run_tick = Duration::milliseconds(20);
constexpr Duration dependency_start_time = Duration::seconds(3);
constexpr size_t state_bytes_max = size_t{8} << 20U;
constexpr uint64_t flood_bytes_min = 1024 * 1024;

// SIGHUP stays ignored under nohup.
std::vector<int> interrupting_signals() {
    struct sigaction hangup {};
    ::sigaction(SIGHUP, nullptr, &hangup);
    if (hangup.sa_handler == SIG_IGN) return {SIGINT, SIGTERM};
    return {SIGINT, SIGTERM, SIGHUP};
}

// Returns "check.sh" for "./check.sh", and "check" for a command of several words.
std::string check_label(const std::string& command) {
    if (command.find_first_of(" \t\n") != std::string::npos) return "check";
    return command.substr(command.rfind('/') + 1);
}

}  // namespace

// Each step returns false if the run ends with it, and has then set `verdict_`.
class ScenarioRunner::Run {
public:
    Run(ScenarioRunner& runner, const consumer::Scenario& scenario, const gateway::Patience& patience)
        : runner_(runner),
          gateway_(runner.gateway_),
          scenario_(scenario),
          patience_(patience),
          environment_(gateway_.endpoint()),
          pool_(runner.env_, gateway_, environment_, {scenario.worker, scenario.workers, runner.limits_.stop}) {
        runner_.pool_ = &pool_;
    }
    ~Run() { runner_.pool_ = nullptr; }
    Run(const Run&) = delete;
    Run& operator=(const Run&) = delete;

    Attempt attempt() {
        if (!prepare()) return {verdict_};
        const bool ran = run_step("setup", scenario_.setup) && reach_dependencies() && read_state_before() &&
                         require(gateway_.send_input()) && run_producer() && run_workers();
        if (ran && gateway_.result().status == Status::passed && run_check()) run_state();
        consumer::RunResult result = gateway_.result();
        stop_commands();
        if (runner_.signal_ != 0) end(Status::interrupted, "interrupted");
        if (result.status == Status::passed || !ran || verdict_.status == Status::interrupted) {
            result.status = verdict_.status;
            result.check = verdict_.check;
            result.reason = verdict_.reason;
        }
        for (uint32_t worker = 1; worker <= scenario_.workers; ++worker)
            add_output(fmt::format("worker {}", worker), pool_.output(worker), result);
        for (const Command& command : commands_) add_output(command.name, command.output, result);
        result.ran_workers = ran;
        return {std::move(result), gateway_.observations(), std::move(state_), std::move(state_before_),
                std::move(state_errors_)};
    }

private:
    // What a command leaves running, such as a database, stays until the end of the run.
    struct Command {
        std::string name;
        OutputTail output{};
        std::unique_ptr<os::ProcessTree> tree{};
        os::ChildExit exit{};

        std::string failure() const {
            const std::string line = output.last_line();
            return fmt::format("--{} {}{}{}", name, exit.to_string(), line.empty() ? "" : ": ", line);
        }
    };

    bool end(Status status, std::string reason) {
        verdict_.status = status;
        verdict_.reason = std::move(reason);
        return false;
    }

    template <typename T>
    bool require(const Result<T>& done) {
        return done || end(Status::setup_error, done.error().detail);
    }

    Instant now() const { return runner_.env_.env().clock.now(); }

    // Runs the loop until `done()`, for one tick at most. Returns false after a signal.
    bool tick(std::string_view activity, const std::function<bool()>& done) {
        runner_.activity_(activity);
        runner_.env_.run_until([&] { return runner_.signal_ != 0 || done(); }, now() + run_tick);
        return runner_.signal_ == 0 || end(Status::interrupted, "interrupted");
    }

    bool prepare() {
        if (runner_.signal_ != 0) return end(Status::interrupted, "interrupted");
        const Result<std::vector<std::string>> queues = queue_names(scenario_.queues, "queues");
        const Result<gateway::DeclaredNames> declared = gateway::declared_names(scenario_.queues, "queues");
        if (!require(queues) || !require(declared) || !require(directory_.create(scenario_)) ||
            !require(gateway_.begin_run(scenario_)))
            return false;
        for (const std::string& queue : *queues) environment_.add_queue(queue, gateway_.queue_url(queue));
        for (const std::string& topic : declared->topics)
            environment_.add_topic(topic, gateway::Gateway::topic_arn(topic));
        environment_.set("QUERN_SIM_DIR", directory_.scratch());
        environment_.set("QUERN_SIM_INPUT", directory_.input_file());
        auto found = find_dependencies(scenario_.dependencies, runner_.limits_.allows_remote);
        if (!require(found)) return false;
        dependencies_ = std::move(*found);
        // The environment would hide a variable such as AWS_ENDPOINT_URL_DYNAMODB from the commands.
        for (const std::string& variable : scenario_.dependencies) {
            if (const char* value = std::getenv(variable.c_str())) environment_.set(variable, value);
        }
        return true;
    }

    bool reach_dependencies() {
        for (auto& [variable, address] : dependencies_) {
            const ServerProbe probe(runner_.loop_env_, address.server);
            for (const Instant deadline = now() + dependency_start_time; !probe.reached();) {
                if (now() >= deadline) {
                    return end(Status::setup_error, fmt::format("--dependency {}: cannot connect to {} ({})", variable,
                                                                address.server.to_string(), probe.last_error()));
                }
                if (!tick("connecting to " + variable, [&probe] { return probe.reached().has_value(); })) return false;
            }
            address.server = probe.reached().value_or(Endpoint{});
        }
        return dependencies_.empty() || patience_.bypasses_relay || require(gateway_.relay(dependencies_));
    }

    // Returns true if the command has exited, with whatever status.
    bool run_command(const std::string& name, const std::string& text) {
        Command& command = commands_.emplace_back(Command{name});
        os::TreeOptions options{{"/bin/sh", "-c", text}, environment_.entries(gateway_.command_identity(), 0)};
        // Only standard output is the state.
        const bool is_state = name == "state";
        if (is_state)
            options.command = {"/bin/sh", "-c", R"(exec /bin/sh -c "$0" 2>"$1")", text, directory_.errors_file()};
        auto started =
            os::ProcessTree::start(runner_.env_, options, [this, &command, is_state](std::string_view bytes) {
                if (!is_state) command.output.add(bytes);
                if (is_state && state_.size() <= state_bytes_max) state_ += bytes;
            });
        if (!require(started)) return false;
        command.tree = std::move(*started);
        const Duration limit = runner_.limits_.command;
        const auto exited = [&command] { return command.tree->exit().has_value(); };
        for (const Instant deadline = now() + limit; !exited();) {
            if (now() >= deadline) {
                command.tree->kill();
                return end(Status::setup_error,
                           fmt::format("--{} did not finish within {} and was killed; if it needs longer, raise "
                                       "--command-limit",
                                       name, typed_duration(limit.to_milliseconds())));
            }
            if (!tick("running --" + name, exited)) return false;
        }
        command.exit = command.tree->exit().value_or(os::ChildExit{});
        const std::optional<std::string> problem = command.exit.ok() ? std::nullopt : shell_script_problem(text);
        return !problem || end(Status::setup_error, fmt::format("--{}: {}", name, *problem));
    }

    bool run_step(const std::string& name, const std::string& text) {
        if (text.empty()) return true;
        if (!run_command(name, text)) return false;
        return commands_.back().exit.ok() || end(Status::setup_error, commands_.back().failure());
    }

    // A producer that reports an injected error has done its part. Running it again, as a failed job would be, repeats
    // whatever it did before the error.
    bool run_producer() {
        if (scenario_.produce.empty()) return true;
        for (uint32_t faults = 0;;) {
            if (!run_command("produce", scenario_.produce)) return false;
            if (commands_.back().exit.ok()) return true;
            const gateway::Observations seen = gateway_.observations();
            if (seen.producer_faults == 0) return end(Status::setup_error, commands_.back().failure());
            const bool failed_by_itself = seen.producer_faults == std::exchange(faults, seen.producer_faults);
            if (failed_by_itself || !scenario_.duplicates) {
                runner_.notes_.insert(
                    failed_by_itself
                        ? "Not tried: the workers after an error of --produce, because it failed again without a fault."
                        : "Not tried: running --produce again after it had failed. Add --duplicates.");
                return end(Status::passed, "");
            }
            gateway_.note("the producer exits with an error, and is run again");
        }
    }

    bool run_workers() {
        gateway_.set_patience(patience_);
        gateway_.start_workers();
        const char* running =
            patience_.real_wait > Duration::zero() ? "confirming a failure in real time" : "workers are running";
        for (pool_.advance(); !gateway_.finished() && !pool_.problem(); pool_.advance()) {
            const char* activity = gateway_.anybody_polled() ? running : "waiting for a worker to poll";
            if (!tick(activity, [this] { return gateway_.finished() || pool_.has_exits(); })) return false;
        }
        gateway_.stop_workers();
        for (pool_.stop(); !pool_.stopped(); pool_.advance()) {
            if (!tick("waiting for the workers to exit after SIGTERM", [this] { return pool_.has_exits(); }))
                return false;
        }
        if (pool_.ignored_sigterm()) {
            runner_.notes_.insert(
                fmt::format("A worker was killed because it still ran {} after SIGTERM. If it needs "
                            "longer to finish its work, raise --stop-limit.",
                            typed_duration(runner_.limits_.stop.to_milliseconds())));
        }
        const std::optional<WorkerPool::Problem>& problem = pool_.problem();
        if (!problem) return true;
        if (const std::optional<std::string> cause = script_problem(scenario_.worker))
            return end(Status::setup_error, "cannot start the worker: " + *cause);
        return end(problem->status, problem->reason);
    }

    bool run_check() {
        if (scenario_.check.empty()) return true;
        if (!run_command("check", scenario_.check)) return false;
        const Command& check = commands_.back();
        if (check.exit.ok()) return true;
        if (could_not_run(check.exit)) return end(Status::setup_error, check.failure());
        const std::string line = check.output.last_line();
        verdict_.check = check_label(scenario_.check);
        return end(Status::failed, fmt::format("{}: {}", verdict_.check, line.empty() ? check.exit.to_string() : line));
    }

    // The command may fail until the workers have created what it reads.
    bool read_state_before() {
        if (scenario_.state.empty() || !scenario_.rules.empty()) return true;
        if (!run_command("state", scenario_.state)) return false;
        std::string printed = std::exchange(state_, {});
        if (commands_.back().exit.ok()) state_before_ = std::move(printed);
        commands_.back().tree->kill();
        return true;
    }

    bool run_state() {
        if (scenario_.state.empty()) return true;
        if (!run_command("state", scenario_.state)) return false;
        Command& state = commands_.back();
        state.output.add(os::read_bounded_file(directory_.errors_file(), state_bytes_max).value_or(""));
        state_errors_ = state.output.last_line();
        if (state_.size() > state_bytes_max)
            return end(Status::setup_error, "--state printed more than " + typed_bytes(state_bytes_max));
        if (state.exit.ok()) return true;
        if (could_not_run(state.exit)) return end(Status::setup_error, state.failure());
        // What the command reads may be missing because work was lost, or because it is not done yet.
        verdict_.check = state_command_check;
        return end(Status::failed, state.failure());
    }

    // A server that --setup started gets the chance to shut down cleanly.
    void stop_commands() {
        for (const Command& command : commands_) {
            if (command.tree) command.tree->terminate();
        }
        const auto ended = [this] {
            return std::ranges::all_of(commands_, [](const Command& one) { return !one.tree || one.tree->ended(); });
        };
        const Instant deadline = now() + runner_.limits_.stop;
        while (!ended() && now() < deadline && tick("stopping what the commands left running", ended)) {}
    }

    void add_output(const std::string& name, const OutputTail& output, consumer::RunResult& result) {
        if (output.total_bytes() > 0) result.output.push_back({name, output.text()});
        if (output.total_bytes() < flood_bytes_min) return;
        runner_.notes_.insert(fmt::format("A program wrote more than {} of output. Reports keep only the last {}.",
                                          typed_bytes(flood_bytes_min), typed_bytes(OutputTail::kept_bytes)));
    }

    ScenarioRunner& runner_;
    gateway::Gateway& gateway_;
    const consumer::Scenario& scenario_;
    const gateway::Patience patience_;
    RunDirectory directory_;  // outlives the processes
    Environment environment_;
    std::string state_;  // a command writes here until it is destroyed
    std::list<Command> commands_;
    WorkerPool pool_;
    std::vector<gateway::Dependency> dependencies_;
    std::optional<std::string> state_before_;
    std::string state_errors_;
    consumer::RunResult verdict_;
};

ScenarioRunner::ScenarioRunner(os::OsEnv& env, const RunLimits& limits, ActivityFunction activity,
                               Confirmation::AnnounceFunction announce)
    : env_(env),
      limits_(limits),
      activity_(std::move(activity)),
      loop_env_(env.env()),
      gateway_(loop_env_, {.start_limit = limits.command, .settle_limit = limits.settle}, this),
      signals_(env, interrupting_signals(), [this](int signal) { interrupt(signal); }),
      confirmation_(
          {limits.settle, limits.learns_work_limit, limits.confirms},
          [this](const consumer::Scenario& scenario, const gateway::Patience& patience) {
              return Run(*this, scenario, patience).attempt();
          },
          std::move(announce)) {}

consumer::RunResult ScenarioRunner::run(const consumer::Scenario& scenario) {
    consumer::RunResult result = confirmation_.run(scenario);
    // A verdict rests on several runs, and one that was interrupted is no evidence.
    if (signal_ != 0) return {.status = Status::interrupted, .reason = "interrupted"};
    return result;
}

std::set<std::string> ScenarioRunner::notes() const {
    std::set<std::string> all = confirmation_.notes();
    all.insert(notes_.begin(), notes_.end());
    return all;
}

void ScenarioRunner::interrupt(int signal) {
    if (signal_ == 0) signal_ = signal;
}

void ScenarioRunner::kill(uint32_t worker) {
    if (pool_ != nullptr) pool_->kill(worker);
}

void ScenarioRunner::terminate(uint32_t worker) {
    if (pool_ != nullptr) pool_->terminate(worker);
}

void ScenarioRunner::restart(uint32_t worker) {
    if (pool_ != nullptr) pool_->restart(worker);
}

}  // namespace quern::harness::workers
