#include "system/cli/dev/emulator_session.h"

#include <fmt/format.h>
#include <signal.h>

#include "system/cli/dev/dev_nodes.h"
#include "system/cli/session.h"
#include "system/os/secret_file.h"

namespace quern::cli {

namespace {

constexpr Duration emulator_start_timeout = Duration::seconds(60);
constexpr Duration emulator_stop_timeout = Duration::seconds(15);
constexpr Duration emulator_poll_interval = Duration::milliseconds(2);

// A closed terminal stops the emulator cleanly too, unless it runs under nohup.
std::vector<int> emulator_stop_signals() {
    struct sigaction hang_up {};
    ::sigaction(SIGHUP, nullptr, &hang_up);
    if (hang_up.sa_handler == SIG_IGN) return {SIGINT, SIGTERM};
    return {SIGINT, SIGTERM, SIGHUP};
}

}  // namespace

EmulatorSession::EmulatorSession(os::OsEnv& os)
    : os_(os), env_(os.env()), signals_(os, emulator_stop_signals(), [this](int) { interrupted_ = true; }) {}

// The destructor of `node_` kills a node that still runs. Everything that it has acknowledged is on disk.
EmulatorSession::~EmulatorSession() {
    client_.reset();
    if (node_ == nullptr) return;
    node_->signal(SIGTERM);
    os_.run_until([this] { return exit_.has_value(); }, env_.clock.now() + emulator_stop_timeout);
}

Result<ApplyReport> EmulatorSession::start(const EmulatorRequest& request) {
    Result<std::unique_ptr<EmulatorDirectory>> directory = EmulatorDirectory::open(request.directory);
    if (!directory) return fail(std::move(directory.error()));
    directory_ = std::move(*directory);
    settings_ = request;
    Result<EmulatorPorts> ports = configure_emulator(directory_->layout(), settings_, env_.entropy);
    if (!ports) return fail(std::move(ports.error()));
    ports_ = std::move(*ports);

    Result<void> done = start_node();
    if (done) done = wait_until("become healthy", [this] { return is_healthy(); });
    if (done) done = change_settings();
    if (!done) return fail(std::move(done.error()));
    ApplyReport report = apply_queues(request.queues, [this](wire::Request next) { return ask(std::move(next)); });
    if (report.error) return must_stop() ? reason_to_stop() : fail(*report.error);

    directory_->publish();
    ports_.sqs->hand_over();
    node_->signal(SIGUSR1);  // daemon/emulator.h
    done = wait_until("open its SQS port", [this] { return sqs_port_is_open(); });
    if (!done) return fail(std::move(done.error()));
    client_.reset();
    return report;
}

Result<void> EmulatorSession::serve() {
    os_.run_until([this] { return must_stop(); }, Instant::never());
    return interrupted_ ? Result<void>() : reason_to_stop();
}

Endpoint EmulatorSession::sqs_endpoint() const {
    const Endpoint& at = ports_.sqs->endpoint();
    return at.host == "0.0.0.0" || at.host == "[::]" ? Endpoint{"127.0.0.1", at.port} : at;
}

client::Options EmulatorSession::client_options() const {
    client::Options options;
    options.endpoints = {ports_.client->endpoint()};
    options.key_id = "admin";
    if (auto secret = os::read_secret_file(directory_->layout().secret_file())) options.secret = secret->front();
    options.software = "quern-dev";
    return options;
}

Result<void> EmulatorSession::start_node() {
    for (const auto* port : {&ports_.client, &ports_.peer, &ports_.admin}) (*port)->hand_over();
    os::ChildOptions options;
    options.program = quernd_path();
    options.arguments = {"--config", directory_->layout().emulator_file()};
    options.output_file = directory_->layout().log_file(1);
    auto started = os::ChildProcess::start(os_, options, [this](os::ChildExit how) { exit_ = how; });
    if (!started) return fail(std::move(started.error()));
    node_ = std::move(*started);
    client::Options eager = client_options();
    eager.backoff_min = emulator_poll_interval;
    eager.backoff_max = emulator_poll_interval * 2;
    client_ = std::make_unique<client::Client>(env_, std::move(eager));
    return {};
}

// Without encrypted_disks the catalogue would refuse SqsManagedSseEnabled=true.
Result<void> EmulatorSession::change_settings() {
    for (const metadata::Setting setting : {metadata::Setting::late_deletes, metadata::Setting::encrypted_disks}) {
        Result<wire::Response> done = ask(on_queue("", wire::SetClusterRequest{metadata::SetCluster{setting, 1}}));
        if (!done) return fail(std::move(done.error()));
    }
    return {};
}

Result<void> EmulatorSession::wait_until(const char* what, Callback<bool()> attempt) {
    const Instant deadline = env_.clock.now() + emulator_start_timeout;
    while (!attempt()) {
        os_.run_until([this] { return must_stop(); }, env_.clock.now() + emulator_poll_interval);
        if (must_stop()) return reason_to_stop();
        if (env_.clock.now() < deadline) continue;
        const std::string text =
            fmt::format("the emulator did not {} within {} s; its log ends with: {}", what,
                        emulator_start_timeout.to_milliseconds() / 1000, last_log_line(directory_->layout(), 1));
        return fail(Error(ErrorCode::unavailable, text).with_advice());
    }
    return {};
}

bool EmulatorSession::is_healthy() {
    const Result<wire::Response> response = ask(on_queue("", wire::ClusterStatusRequest{}));
    const auto* status = response ? std::get_if<wire::ClusterStatusResponse>(&response->body) : nullptr;
    return status != nullptr && status->healthy;
}

bool EmulatorSession::sqs_port_is_open() {
    const auto open = std::make_shared<std::optional<bool>>();
    env_.network.connect(sqs_endpoint(), [open](Result<std::unique_ptr<Connection>> connection) {
        *open = connection.has_value();
        if (connection) (*connection)->close();
    });
    os_.run_until([this, open] { return open->has_value() || must_stop(); }, Instant::never());
    return open->value_or(false);
}

Result<wire::Response> EmulatorSession::ask(wire::Request request) {
    Result<wire::Response> response =
        ask_and_wait(os_, *client_, std::move(request), {}, [this] { return must_stop(); });
    if (!response && must_stop()) return reason_to_stop();
    return response;
}

Failure EmulatorSession::reason_to_stop() const {
    if (interrupted_ || !exit_) return fail(ErrorCode::cancelled, "interrupted while the emulator was starting");
    const std::string text = fmt::format("the emulator's node {}; its log ends with: {}", exit_->to_string(),
                                         last_log_line(directory_->layout(), 1));
    return fail(Error(ErrorCode::unavailable, text).with_advice());
}

}  // namespace quern::cli
