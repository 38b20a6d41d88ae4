// A running emulator (docs/clients/emulator.md): one quernd, and this process's connection to it.
//
//   directory and ports → node is healthy → settings and queues → SQS port opens → serves → stops
//
// The SQS port refuses connections until the queues exist, so any way of waiting for it is correct. The node ends with
// this object, or with this process however that ends.
#pragma once

#include "system/cli/dev/emulator_config.h"
#include "system/cli/dev/emulator_directory.h"
#include "system/cli/queue/queues_apply.h"
#include "system/client/client.h"
#include "system/os/process/child_process.h"
#include "system/os/process/signals.h"

namespace quern::cli {

struct EmulatorRequest : EmulatorSettings {
    std::string directory;  // empty: a temporary one
    QueuesFile queues;
};

class EmulatorSession {
public:
    // `os` must outlive this object.
    explicit EmulatorSession(os::OsEnv& os);
    ~EmulatorSession();
    EmulatorSession(const EmulatorSession&) = delete;
    EmulatorSession& operator=(const EmulatorSession&) = delete;

    // Returns once the SQS port is open. Fails with cancelled after a signal. The report points into `request`.
    Result<ApplyReport> start(const EmulatorRequest& request);
    // Returns after a signal. Fails if the node dies.
    Result<void> serve();
    bool interrupted() const { return interrupted_; }

    // These are valid after start() has succeeded.
    const EmulatorDirectory& directory() const { return *directory_; }
    const EmulatorPorts& ports() const { return ports_; }
    const std::string& account() const { return settings_.account; }
    // Returns the address at which programs on this machine reach the SQS port.
    Endpoint sqs_endpoint() const;
    client::Options client_options() const;

private:
    Result<void> start_node();
    Result<void> change_settings();
    // Repeats `attempt` until it returns true.
    Result<void> wait_until(const char* what, Callback<bool()> attempt);
    bool is_healthy();
    bool sqs_port_is_open();
    Result<wire::Response> ask(wire::Request request);
    bool must_stop() const { return interrupted_ || exit_.has_value(); }
    Failure reason_to_stop() const;

    os::OsEnv& os_;
    Env env_;
    bool interrupted_ = false;
    std::optional<os::ChildExit> exit_;
    os::Signals signals_;
    std::unique_ptr<EmulatorDirectory> directory_;
    EmulatorSettings settings_;
    EmulatorPorts ports_;
    std::unique_ptr<os::ChildProcess> node_;
    std::unique_ptr<client::Client> client_;
};

}  // namespace quern::cli
