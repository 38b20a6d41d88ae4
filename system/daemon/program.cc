#include "system/daemon/program.h"

#include <fmt/format.h>
#include <sys/stat.h>
#include <unistd.h>

#include <CLI/CLI.hpp>
#include <csignal>
#include <filesystem>
#include <fstream>

#include "system/base/client_limits.h"
#include "system/base/version.h"
#include "system/cli/typed_options.h"
#include "system/daemon/certificate_watch.h"
#include "system/daemon/child_data.h"
#include "system/daemon/config_file.h"
#include "system/daemon/cores.h"
#include "system/daemon/disk_size.h"
#include "system/daemon/emulator.h"
#include "system/daemon/encryption.h"
#include "system/daemon/exit_status.h"
#include "system/daemon/founding.h"
#include "system/daemon/host_checks.h"
#include "system/daemon/loop_watch.h"
#include "system/daemon/parent.h"
#include "system/daemon/reload.h"
#include "system/daemon/reset_admin.h"
#include "system/daemon/supervision.h"
#include "system/http/port.h"
#include "system/metadata/founding_ids.h"
#include "system/os/append_file.h"
#include "system/os/audit_file.h"
#include "system/os/freed_memory.h"
#include "system/os/os_env.h"
#include "system/os/process/bounded_exit.h"
#include "system/os/process/process_limits.h"
#include "system/os/process/signals.h"
#include "system/os/process/usable_cores.h"

namespace quern::daemon {

namespace {

// Raises the limit of descriptors, and returns how many the process may open; 0: not known. A limit that is too low
// is logged now, since otherwise it would show only under load.
uint64_t raise_limits(Log& log) {
    constexpr uint64_t enough = 2 * limits::client_connections_max;
    const Result<uint64_t> descriptors = os::raise_descriptor_limit();
    if (!descriptors) {
        log.write(LogLevel::warning, {"quernd", "descriptors_not_raised"},
                  "cannot raise the open file limit: " + descriptors.error().to_string());
        return 0;
    }
    const bool few = *descriptors < enough;
    log.write(few ? LogLevel::warning : LogLevel::info, {"quernd", "descriptors"},
              fmt::format("up to {} open descriptors (LimitNOFILE, ulimit -n){}", *descriptors,
                          few ? fmt::format(": at most {} client connections; a limit of {} allows the maximum",
                                            *descriptors / 2, enough)
                              : ""));
    return *descriptors;
}

// Logs the files that all users of the machine may use in a way that they should not, and returns how many these are.
// Secrets that they may read keep the node from starting at all.
int64_t count_exposed(const DaemonConfig& config, Log& log) {
    const std::pair<const std::string&, mode_t> files[] = {
        {config.data_directory, S_IRWXO}, {config.audit_file, S_IROTH | S_IWOTH}, {config.file, S_IWOTH}};
    int64_t count = 0;
    for (const auto& [path, forbidden] : files) {
        struct stat facts {};
        if (::stat(path.c_str(), &facts) != 0 || (facts.st_mode & forbidden) == 0 || S_ISCHR(facts.st_mode)) continue;
        log.write(LogLevel::warning, {"quernd", "file_exposed"},
                  path + " is accessible to all users of this machine; fix it with `chmod o=`");
        ++count;
    }
    return count;
}

// Checks that the present user may write all paths. The node may later run as another user.
Result<void> check_paths(const DaemonConfig& config) {
    Result<void> writable = os::may_write(config.data_directory, os::PathKind::directory);
    for (const std::string& log : {config.log_file, config.audit_file, config.trace_file}) {
        if (writable && !log.empty()) writable = os::may_write(log, os::PathKind::file);
    }
    return writable;
}

// The first child's directory includes those of the others, so it speaks for all. A child that is added to a host is
// checked by itself: if it joined and could not start, it would stay a member until it is removed.
Result<void> check_own_disk(const DaemonConfig& config, const Supervision& supervision, Log& log) {
    Result<void> size = check_disk_size(config, supervision.child == 1 ? supervision.children : 1);
    if (size || !holds_node_data(config)) return size;
    log.write(LogLevel::warning, {"quernd", "disk_too_small"}, size.error().detail);
    return {};
}

os::OsOptions os_options(const DaemonConfig& config, const Supervision& supervision) {
    os::OsOptions options;
    options.data_directory = config.data_directory;
    options.log_level = config.log_level;
    options.log_file = config.log_file;
    options.wall_uncertainty = config.wall_uncertainty;
    options.tls = config.tls;
    options.tls_followed = false;  // CertificateWatch does that, and checks that they still name this node
    options.public_tls = config.client_tls.public_files;
    options.client_ports = client_ports_of(config);
    options.nodes_port = config.node.peer_at.port;
    options.log_speaker = supervision.speaker();
    if (supervision.is_child()) options.shared_ports = {config.node.client_at.port};
    if (supervision.is_child() && config.node.sqs_at) options.shared_ports.insert(config.node.sqs_at->port);
    return options;
}

void log_warnings(const DaemonConfig& config, Log& log) {
    for (const Setting& setting : config.settings) {
        if (!setting.warning.empty()) log.write(LogLevel::warning, {"quernd", "relative_path"}, setting.warning);
    }
}

void print_warnings(const DaemonConfig& config) {
    for (const Setting& setting : config.settings) {
        if (!setting.warning.empty()) os::print_to_stderr("quernd: warning: " + setting.warning + "\n");
    }
}

void log_start(const DaemonConfig& config, const node::Node& node, Log& log) {
    log.write(LogLevel::info, {"quernd", "up"},
              node.id() ? fmt::format("node {} is up", node.id().value) : "the balancer is up");
    if (const std::optional<Endpoint>& at = config.node.sqs_at) {
        log.write(
            LogLevel::info, {"quernd", "sqs_port"},
            fmt::format("SQS at {}://{}/", config.tls || config.client_tls.on_sqs ? "https" : "http", at->to_string()));
    }
    if (node.admin() != nullptr) {
        log.write(LogLevel::info, {"quernd", "admin_port"},
                  fmt::format("console, health and metrics at {}://{}/",
                              config.tls || config.client_tls.on_admin ? "https" : "http",
                              node.admin()->local().to_string()));
    }
}

// Nothing that was acknowledged depends on the writes that are abandoned.
void limit_exit(os::ExitDeadline& deadline, int status) {
    deadline.start(std::chrono::seconds(20), status == 0 ? status_failed : status,
                   "quernd: exiting without waiting any longer for the disk\n");
}

// Runs the node until a signal or a fatal error, and returns the exit status.
int serve(const DaemonConfig& config, const Certificates& certificates, const Supervision& supervision) {
    os::ExitDeadline exit_deadline;  // outlives the environment, which waits for its disk threads
    Result<std::unique_ptr<os::OsEnv>> opened = os::OsEnv::open(os_options(config, supervision));
    if (!opened) return supervision.failed(opened.error(), Phase::starting, config);
    os::OsEnv& os_env = **opened;
    os_env.log().set_style(config.log_level, config.log_format);
    Env env = os_env.env();
    if (supervision.child <= 1) log_warnings(config, env.log);
    if (Result<void> size = check_own_disk(config, supervision, env.log); !size)
        return supervision.failed(size.error(), Phase::starting, config);
    const LoopWatch loop_watch(env, supervision.is_child());
    prepare_host(os_env, config, supervision);
    node::Config node_config = config.node;
    node_config.descriptors_max = raise_limits(env.log);
    env.metrics.gauge("descriptors_max").set(static_cast<int64_t>(node_config.descriptors_max));
    env.metrics.gauge("files_exposed").set(count_exposed(config, env.log));
    const CertificateWatch watch(os_env, config, certificates);
    Result<void> writable = os::check_appendable(config.audit_file);
    if (writable) writable = os::check_appendable(config.trace_file);
    if (!writable) return supervision.failed(writable.error(), Phase::starting, config);
    os::AuditFile audit(env.log, config.audit_file.empty() ? config.log_file : config.audit_file);
    TraceFile trace(env.log);
    trace.use(config.trace_file);
    node_config.audit = &audit;
    node_config.spans = &trace;
    node_config.notes_key_uses = true;
    if (!node_config.emulator) node_config.admin_id = metadata::first_id_at({env.clock.wall().earliest.ns / 1'000'000});
    node_config.founding = take_founding(config, env.log);
    int status = 0;
    bool draining = false;
    node::Node node(env, std::move(node_config), [&](const Error& error) {
        status = supervision.failed(error, Phase::running, config);
        os_env.stop();
    });
    os::StopSignals signals(os_env, [&](int number) {
        // A child may get SIGTERM from both its parent and the service manager, which is one request to stop.
        if (draining && number == SIGTERM && supervision.is_child()) return;
        if (std::exchange(draining, true)) return os_env.stop();
        env.log.write(LogLevel::info, {"quernd", "draining"}, "draining");
        supervision.stopping();
        node.drain(config.drain_limit, [&] { os_env.stop(); });
    });
    node::AdminSecretCheck admin_secret(env, node);
    os::BackgroundRead reader(os_env, "configuration");
    os::ReloadSignal hang_up(os_env,
                             [&] { reader.start(reload_job(config, node, os_env.log(), trace, admin_secret)); });
    // Whoever starts the first nodes one after another must not wait for each of them.
    const auto waits = [&] { supervision.ready(); };
    const auto ready = [&](Result<void> started) {
        if (!started) {
            status = supervision.failed(started.error(), Phase::starting, config);
            return os_env.stop();
        }
        note_membership(config, env.log);
        supervision.ready();
        log_start(config, node, env.log);
        admin_secret.check(config.node.admin_key_id, config.node.admin_secret);
    };
    const EmulatorGate emulator_gate(os_env, node, [&](const Error& error) {
        status = supervision.failed(error, Phase::starting, config);
        os_env.stop();
    });
    node.start(ready, waits);
    FoundingWatch founding(env, config, node);
    os_env.run();
    limit_exit(exit_deadline, status);
    return status;
}

int serve_as_child(const DaemonConfig& config, const Certificates& certificates, const Supervision& supervision) {
    ChildPlace place{supervision.child, supervision.children};
    place.first_joins = place.child == 1 && founder_must_join(config, place.count);
    const DaemonConfig own = child_config(config, place);
    // A node that was removed must not take connections at the shared port.
    if (holds_removed_node(own.data_directory)) return supervision.was_removed(own);
    return serve(own, certificates, supervision);
}

std::string data_directory_text(const DaemonConfig& config) {
    std::error_code error;
    const std::string path = std::filesystem::absolute(config.data_directory, error).lexically_normal();
    const Result<storage::Superblock> found = first_identity_below(config.data_directory);
    if (!found) return fmt::format("{} cannot be read: {}", path, found.error().detail);
    if (found->node) return fmt::format("{} holds node {}", path, found->node.value);
    if (!std::filesystem::exists(path, error)) return path + " is empty: it does not exist yet";
    return path + (std::filesystem::is_empty(path, error) ? " is empty" : " holds no node");
}

int print_check(const DaemonConfig& config, const Certificates& certificates, uint32_t count) {
    fmt::print("{} is valid\nits cluster secrets are {}\n", config.file, secrets_text(config.node));
    if (config.tls) fmt::print("its certificate is valid until {}\n", os::date_text(certificates.of_node.expires));
    if (config.client_tls.public_files) {
        fmt::print("its public certificate is valid until {}\n", os::date_text(certificates.of_clients.expires));
    }
    if (config.cores != 1) fmt::print("on this machine cores resolves to {}\n", count);
    if (config.node.role != node::Role::balancer) fmt::print("its data directory {}\n", data_directory_text(config));
    print_host_check(config, count);
    return 0;
}

struct CommandLine {
    std::string path;
    std::vector<std::string> set;
    std::string console_files;
    bool check = false;
    bool print = false;
    bool new_cluster = false;
    bool reset_admin = false;
    std::string admin_user = "admin";
};

Result<DaemonConfig> configuration(const CommandLine& line) {
    std::vector<std::string> environment;
    for (char** variable = environ; *variable != nullptr; ++variable) environment.emplace_back(*variable);
    const Result<Overrides> overrides = find_overrides(line.set, environment);
    return overrides ? load_config(line.path, *overrides) : fail(overrides.error());
}

auto files_of(const std::string& folder) {
    return [folder](std::string_view name) -> std::optional<std::string> {
        std::ifstream file(folder + "/" + std::string(name));
        return file ? std::optional(std::string(std::istreambuf_iterator<char>(file), {})) : std::nullopt;
    };
}

int new_cluster(const DaemonConfig& config, const Supervision& supervision) {
    if (Result<void> ordered = order_new_cluster(config); !ordered)
        return supervision.complain(ordered.error(), status_usage);
    fmt::print(
        "node {} may create a new, empty cluster, once. Start it unless it is waiting already; at least {} of the {} "
        "initial members need this command\n",
        config.node.self.value, config.node.nodes.size() / 2 + 1, config.node.nodes.size());
    return 0;
}

int print_reset(const Result<std::string>& done, const Supervision& supervision) {
    if (!done) return supervision.complain(done.error(), status_failed);
    fmt::print("{}", *done);
    return 0;
}

int start(const CommandLine& line, const Supervision& supervision) {
    const bool check = line.check;
    const bool serves = !check && !line.print && !line.new_cluster && !line.reset_admin;
    // A secret or a certificate may be mounted or renewed after the node first starts, or the clock may be set later.
    const int status_not_yet = serves ? status_failed : status_usage;
    const auto refuse = [&](const Error& error) {
        return supervision.complain(error, error.code == ErrorCode::not_found ? status_not_yet : status_usage);
    };
    Result<DaemonConfig> config = configuration(line);
    if (!config) return refuse(config.error());
    // A node logs them instead, but its log file may be one of the paths in question.
    if (!supervision.is_child() && (!serves || !config->log_file.empty())) print_warnings(*config);
    if (line.print) {
        fmt::print("{}", settings_text(config->settings));
        return 0;
    }
    if (line.new_cluster) return new_cluster(*config, supervision);
    if (!line.console_files.empty()) config->node.console_files = files_of(line.console_files);
    const Result<Certificates> certificates = check_certificates(*config);
    if (!certificates) return refuse(certificates.error());
    for (const std::string& why : {certificates->of_node.untimely, certificates->of_clients.untimely}) {
        if (!why.empty()) return supervision.complain(Error(ErrorCode::certificate_refused, why), status_not_yet);
    }
    if (line.reset_admin) return print_reset(reset_admin(*config, line.admin_user), supervision);
    config->node.certificate = node::certified_node(config->node, certificates->of_node.names);
    // For a child the parent's count holds, whatever the file says by now.
    uint32_t count = supervision.children;
    if (!supervision.is_child()) count = child_count(config->cores, config->cores == 0 ? os::usable_cores() : 0);
    Result<void> valid = check_child_ports(*config, count);
    if (valid && !supervision.is_child()) valid = check_none_left_out(*config, count);
    if (valid && check) valid = check_paths(*config);
    if (!valid) return supervision.complain(valid.error(), status_usage);
    if (const Result<void> size = supervision.is_child() ? Result<void>() : check_disk_size(*config, count); !size) {
        if (!holds_node_data(*config)) return supervision.complain(size.error(), check ? status_usage : status_failed);
        if (check) fmt::print(stderr, "quernd: warning: {}\n", size.error().detail);
    }
    if (check) return print_check(*config, *certificates, count);
    if (!config->core_files) {
        if (Result<void> forbidden = os::forbid_core_files(); !forbidden) {
            return supervision.complain(forbidden.error(), status_failed);
        }
    }
    os::give_back_freed_memory();
    os::flush_logs_on_crash();
    if (supervision.is_child()) return serve_as_child(*config, *certificates, supervision);
    if (count == 1) return serve(*config, *certificates, supervision);
    const Result<int> status = run_parent(*config, count);
    return status ? *status : supervision.complain(status.error(), status_failed);
}

}  // namespace

int run(int argc, char** argv) {
    CLI::App app{"quernd: runs one node of a Quern cluster, or one per core"};
    app.set_version_flag("--version", std::string("quernd ") + program_version_and_commit);
    CommandLine line;
    app.add_option("--config", line.path, "TOML configuration file (docs/reference/configuration.md)")->required();
    app.add_option("--set", line.set, "override a field of the file and the variable QUERND_FIELD")
        ->type_name("FIELD=VALUE");
    app.add_flag("--check", line.check, "validate the configuration and exit");
    app.add_flag("--print", line.print, "show each effective value and its source, and exit")->excludes("--check");
    app.add_flag("--new-cluster", line.new_cluster,
                 "let this empty initial member create a new cluster once, even without the others, and exit")
        ->excludes("--check", "--print");
    CLI::Option* reset =
        app.add_flag("--reset-admin", line.reset_admin,
                     "make admin_secret_file the administrator's only secret in the running cluster, and exit")
            ->excludes("--check", "--print", "--new-cluster");
    app.add_option("--admin-user", line.admin_user, "the user to reset, or to create (default: admin)")
        ->type_name("NAME")
        ->needs(reset);
    app.add_option("--console-files", line.console_files,
                   "serve the console's files from this directory, for development")
        ->type_name("DIR");
    // Only a parent gives these options, so the help leaves them out.
    Supervision supervision;
    const CLI::Range cores(1u, cores_max);
    app.add_option("--child", supervision.child)
        ->group("")
        ->check(cores)
        ->needs(app.add_option("--children", supervision.children)->group("")->check(cores))
        ->needs(app.add_option("--ready-descriptor", supervision.ready_descriptor)->group(""));
    cli::accept_typed_values(app);
    try {
        app.parse(argc, argv);
    } catch (const CLI::ParseError& error) {
        return app.exit(error) == 0 ? 0 : status_usage;
    }
    return start(line, supervision);
}

}  // namespace quern::daemon
