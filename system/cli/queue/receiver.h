// Does the work of `quern receive`: prints messages or passes them to a command, and deletes them.
#pragma once

#include <optional>
#include <string>

#include "system/cli/session.h"
#include "system/os/process/child_process.h"

namespace quern::cli {

struct ReceiveOptions {
    std::string queue;
    uint32_t messages_max = 1;
    int64_t wait_ms = -1;
    int64_t visibility_ms = -1;
    bool remove = false;
    bool follow = false;
    std::string command;  // --exec; empty: prints the messages
    std::string attempt_id{};
    uint32_t prefetch = 0;  // with `follow` and a command
};

class Receiver {
public:
    Receiver(Session& session, const ReceiveOptions& options, bool json)
        : session_(session), options_(options), json_(json) {}

    // Receives until there were messages_max, or there are no more; with `follow` until Ctrl-C. Stops at once if the
    // command cannot be run.
    Result<void> run();
    uint64_t received() const { return received_; }
    // Counts messages that will come again, because their command failed or took longer than the lease could be
    // extended.
    uint64_t commands_failed() const { return commands_failed_; }

private:
    static constexpr int64_t follow_wait_ms = 20'000;
    static constexpr uint32_t batch_max = 100;

    Result<void> work_on_subscription();
    bool was_interrupted(const Result<os::ChildExit>& exit) const;
    Result<size_t> receive_some(uint32_t count_max);
    Result<void> print(const wire::ReceiveResponse& messages, QueueId queue);
    Result<void> work_on(const wire::ReceivedMessage& message, QueueId queue);
    Result<os::ChildExit> run_command(const wire::ReceivedMessage& message, const std::string& id);
    void handle_failure(const Result<os::ChildExit>& exit, const std::string& id,
                        const std::optional<wire::ReceiptBytes>& leased);
    bool give_back(const wire::ReceiptBytes& receipt);
    Result<void> remove(std::vector<wire::ReceiptBytes> receipts);

    Session& session_;
    const ReceiveOptions& options_;
    bool json_;
    uint64_t received_ = 0;
    uint64_t commands_failed_ = 0;
    bool command_unusable_ = false;  // it cannot be run, whatever the message
    std::string last_line_;          // that the last command wrote to stderr
};

}  // namespace quern::cli
