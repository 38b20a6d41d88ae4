#include "system/daemon/parent.h"

#include <fmt/format.h>

#include <algorithm>
#include <csignal>
#include <deque>
#include <filesystem>

#include "system/base/backoff.h"
#include "system/daemon/cores.h"
#include "system/daemon/exit_status.h"
#include "system/daemon/loop_watch.h"
#include "system/os/background_read.h"
#include "system/os/process/ready_pipe.h"
#include "system/os/process/sd_notify.h"
#include "system/os/process/signals.h"

namespace quern::daemon {

namespace {

constexpr Duration restart_pause_min = Duration::milliseconds(100);
constexpr Duration restart_pause_max = Duration::seconds(30);
// After a life of this length a child is started again with the shortest pause.
constexpr Duration steady_life = Duration::seconds(60);
// A child drains each of its two roles within the drain limit, and then has so long to end.
constexpr Duration exit_patience = Duration::seconds(2);

struct Child {
    Child(Timers& timers, uint32_t own_number) : number(own_number), pause(timers) {}
    bool runs() const { return process != nullptr && process->running(); }

    const uint32_t number;
    std::unique_ptr<os::ChildProcess> process;
    std::unique_ptr<os::ReadyPipe> pipe;
    Instant began;
    bool ready = false;
    bool awaited = true;  // it has neither been ready nor ended yet
    bool reload_due = false;
    std::optional<int> last_status;  // set once it is gone
    Backoff backoff{restart_pause_min, restart_pause_max, 20};
    OwnedTimer pause;
};

class Parent {
public:
    Parent(os::OsEnv& os, const DaemonConfig& config, std::string program)
        : os_(os),
          env_(os.env()),
          config_(config),
          program_(std::move(program)),
          patience_(env_.timers),
          reader_(os, "configuration"),
          stop_signals_(os, [this](int) { stop(); }),
          reload_signal_(os, [this] { reload(); }) {}

    int run(uint32_t count) {
        for (uint32_t number = 1; number <= count; ++number) children_.emplace_back(env_.timers, number);
        for (Child& child : children_) start(child);
        const LoopWatch watch(env_, false);
        os_.run();
        const auto ended_with = [this](int status) {
            return static_cast<uint32_t>(std::ranges::count(children_, status, &Child::last_status));
        };
        if (stopping_) return ended_with(0) + ended_with(status_removed) == count ? 0 : status_failed;
        say(LogLevel::error, "no_child_left", "no child process is left; see each child's log lines for the reason");
        if (ended_with(status_removed) == count) return status_removed;
        return ended_with(status_usage) == count ? status_usage : status_failed;
    }

private:
    void say(LogLevel level, std::string_view event, const std::string& text) {
        env_.log.write(level, {"quernd", event}, text);
    }

    Result<void> spawn(Child& child) {
        Result<std::unique_ptr<os::ReadyPipe>> pipe = os::ReadyPipe::open(os_, [this, &child] { on_ready(child); });
        if (!pipe) return fail(std::move(pipe.error()));
        os::ChildOptions options;
        options.program = program_;
        options.inherited = (*pipe)->descriptor();
        options.arguments = {"--config", config_.file, fmt::format("--child={}", child.number),
                             fmt::format("--children={}", children_.size()),
                             fmt::format("--ready-descriptor={}", options.inherited)};
        for (const auto& [field, given] : config_.overrides) {
            if (given.source == "--set") options.arguments.push_back("--set=" + field + "=" + given.value);
        }
        auto process =
            os::ChildProcess::start(os_, options, [this, &child](os::ChildExit how) { on_exit(child, how); });
        if (!process) return fail(std::move(process.error()));
        child.pipe = std::move(*pipe);
        child.process = std::move(*process);
        return {};
    }

    void start(Child& child) {
        child.began = env_.clock.now();
        child.reload_due = false;
        const Result<void> spawned = spawn(child);
        if (spawned)
            return say(LogLevel::info, "child_started",
                       fmt::format("child {} is process {}", child.number, child.process->pid()));
        start_later(child, fmt::format("cannot be started ({})", spawned.error().detail));
        child.awaited = false;
        report();
    }

    void start_later(Child& child, const std::string& why) {
        if (env_.clock.now() >= child.began + steady_life) child.backoff.reset();
        const Duration pause = child.backoff.next(env_.entropy.next());
        say(LogLevel::warning, "child_restarts",
            fmt::format("child {} {}; restarting it in {} ms", child.number, why, pause.to_milliseconds()));
        child.pause.start(env_.clock.now() + pause, [this, &child] { start(child); });
    }

    void on_ready(Child& child) {
        child.ready = true;
        child.awaited = false;
        if (std::exchange(child.reload_due, false)) child.process->signal(SIGHUP);
        report();
    }

    void on_exit(Child& child, os::ChildExit how) {
        child.pipe.reset();
        child.ready = child.awaited = false;
        if (stopping_) {
            child.last_status = is_orderly_stop(how) ? 0 : status_failed;
            if (child.last_status != 0)
                say(LogLevel::error, "child_failed", fmt::format("child {} {}", child.number, how.to_string()));
        } else if (is_worth_a_restart(how)) {
            start_later(child, how.to_string());
        } else {
            child.last_status = how.status;
            const bool removed = how.status == status_removed;
            say(removed ? LogLevel::warning : LogLevel::error, "child_given_up",
                fmt::format("child {} will not be restarted: {}", child.number,
                            removed ? "its node was removed" : "it would fail in the same way"));
        }
        report();
    }

    // Tells the service manager how things are, and ends the loop when all children are gone.
    void report() {
        if (std::ranges::all_of(children_, [](const Child& child) { return child.last_status.has_value(); })) {
            return os_.stop();
        }
        if (stopping_ || std::ranges::any_of(children_, &Child::awaited)) return;
        const auto ready = std::ranges::count_if(children_, &Child::ready);
        const std::string status = fmt::format("{} of {} children are running", ready, children_.size());
        say(LogLevel::info, "children", status);
        (void)(ready > 0 ? notifier_.ready(status) : notifier_.send("STATUS=" + status));
    }

    // A service manager may send SIGTERM to the children as well, so for them only SIGINT is the second signal.
    void stop() {
        if (std::exchange(stopping_, true)) return signal_all(SIGINT);
        say(LogLevel::info, "stopping", "stopping all children");
        (void)notifier_.stopping();
        for (Child& child : children_) {
            child.pause.cancel();
            if (!child.runs() && !child.last_status) child.last_status = 0;
        }
        signal_all(SIGTERM);
        patience_.start(env_.clock.now() + config_.drain_limit * 2 + exit_patience, [this] { signal_all(SIGKILL); });
        report();
    }

    // SIGHUP would end a child that has no handler yet, so it waits until the child is ready.
    void reload() {
        reader_.start([this, file = config_.file, overrides = config_.overrides] {
            return [this, fresh = load_config(file, overrides)] {
                if (fresh) os_.log().set_style(fresh->log_level, fresh->log_format);
            };
        });
        for (Child& child : children_) {
            if (child.ready) child.process->signal(SIGHUP);
            child.reload_due = !child.ready;
        }
    }

    void signal_all(int number) {
        for (Child& child : children_) {
            if (child.runs()) child.process->signal(number);
        }
    }

    os::OsEnv& os_;
    Env env_;
    const DaemonConfig& config_;
    const std::string program_;
    const os::ServiceNotifier notifier_ = os::ServiceNotifier::from_environment();
    std::deque<Child> children_;
    bool stopping_ = false;
    OwnedTimer patience_;
    os::BackgroundRead reader_;
    os::StopSignals stop_signals_;
    os::ReloadSignal reload_signal_;
};

// The children would not notice that they share the client port with those of another quernd.
Result<void> check_ports_are_free(Network& network, const DaemonConfig& config, uint32_t count) {
    std::vector<Endpoint> wanted;
    if (config.node.role != node::Role::storage) wanted.push_back(config.node.client_at);
    if (config.node.sqs_at) wanted.push_back(*config.node.sqs_at);
    for (uint32_t child = 1; child <= count; ++child) {
        const node::Config own = child_config(config, {child, count}).node;
        if (own.role != node::Role::balancer) wanted.push_back(own.peer_at);
        if (own.admin_at) wanted.push_back(*own.admin_at);
    }
    for (const Endpoint& at : wanted) {
        if (auto listener = network.listen(at, [](std::unique_ptr<Connection>) {}); !listener) {
            return fail(std::move(listener.error()));
        }
    }
    return {};
}

}  // namespace

Result<int> run_parent(const DaemonConfig& config, uint32_t count) {
    os::OsOptions options;
    options.log_level = config.log_level;
    options.log_file = config.log_file;
    options.log_speaker = "parent";
    Result<std::unique_ptr<os::OsEnv>> opened = os::OsEnv::open(options);
    if (!opened) return fail(std::move(opened.error()));
    (*opened)->log().set_style(config.log_level, config.log_format);
    if (Result<void> unused = check_ports_are_free((*opened)->env().network, config, count); !unused) {
        return fail(std::move(unused.error()));
    }
    std::error_code error;
    const std::filesystem::path program = std::filesystem::read_symlink("/proc/self/exe", error);
    if (error) return fail(ErrorCode::io_failed, "cannot locate quernd through /proc/self/exe: " + error.message());
    return Parent(**opened, config, program.string()).run(count);
}

}  // namespace quern::daemon
