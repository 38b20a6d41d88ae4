// Does the work of `quern receive`: prints messages or passes them to a command, and deletes them.
//
// Without `follow` no message is taken twice. A receive cannot exclude messages, so the next one is made only while
// all messages that were left in the queue are still leased.
#pragma once

#include <optional>
#include <set>
#include <string>

#include "system/cli/session.h"
#include "system/client/leases.h"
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
    Receiver(Session& session, const ReceiveOptions& options, bool json);

    // Receives until there were messages_max, or there are no more; with `follow` until Ctrl-C. Stops at once if the
    // command cannot be run, or the output cannot be written.
    Result<void> run();
    uint64_t received() const { return received_; }
    // Counts messages that may come again although they were to be finished: printing them or their command failed, or
    // their lease was lost. Each was reported on stderr.
    uint64_t unfinished() const { return unfinished_; }

private:
    static constexpr int64_t follow_wait_ms = 20'000;
    static constexpr uint32_t batch_max = 100;
    // The time that a receive is given to reach the queue.
    static constexpr int64_t lease_margin_ms = 250;
    // How long output may stay blocked after Ctrl-C.
    static constexpr Duration output_patience = Duration::seconds(2);

    Result<void> work_on_subscription();
    bool was_interrupted(const Result<os::ChildExit>& exit) const;
    bool leases_outlast_a_receive();
    uint32_t next_count() const;
    Result<size_t> receive_some(uint32_t count_max);
    Result<void> print(const std::vector<wire::ReceivedMessage>& messages, const wire::Response& response);
    Result<void> write_output(std::string text);
    void output_failed(Error error, const std::vector<wire::ReceiptBytes>& receipts);
    Result<void> work_on(const wire::ReceivedMessage& message, QueueId queue);
    void lease_lost(queue::MessageId id, ErrorCode why) const;
    Result<os::ChildExit> run_command(const wire::ReceivedMessage& message, const std::string& id);
    void handle_failure(const Result<os::ChildExit>& exit, const std::string& id,
                        const std::optional<wire::ReceiptBytes>& leased);
    bool give_back(const std::vector<wire::ReceiptBytes>& receipts);
    Result<size_t> remove(std::vector<wire::ReceiptBytes> receipts);

    Session& session_;
    const ReceiveOptions& options_;
    bool json_;
    uint64_t received_ = 0;
    uint64_t unfinished_ = 0;
    bool cannot_go_on_ = false;  // the command cannot be run, or the output cannot be written
    bool may_have_more_ = true;  // the last receive was as large as it could be
    std::string last_line_;      // that the last command wrote to stderr
    // Extends the leases of the messages being handled and, without `follow`, of those whose command failed.
    client::Leases leases_;
    size_t failed_held_ = 0;
    std::optional<queue::MessageId> in_work_;  // its command is running, or it is being deleted
    Instant first_return_ = Instant::never();  // when a message that is not in `leases_` may be ready again
    std::set<queue::MessageId> taken_;         // without `follow`
};

}  // namespace quern::cli
